name: Bug report
description: Report a wrong finding, a wrong or missing failover, a crash or another error.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        Don't report vulnerabilities here. Use **Report a vulnerability** on this repository's **Security** tab.

        Output can name your organization, repositories and clusters. Remove anything private before you paste it.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can we reproduce it?
      description: Include the commands that you ran and the relevant part of your configuration, without secrets.
  - type: textarea
    id: check
    attributes:
      label: Output of check
      description: Run `arc-monitor check --all` with the daemon's configuration. If it fails to start, paste the error.
      render: text
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Run `arc-monitor --version`.
    validations:
      required: true
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: Versions of ARC and Kubernetes, your GitHub edition, and how you installed arc-monitor.
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: The daemon's log from the time of the problem.
      render: text
