# The values with which the other files in this folder were rendered.
image: {repository: registry.example/arc-monitor}
config:
  github:
    acme: {url: https://github.com/acme, token_file: /etc/arc-monitor/token}
  clusters:
    eu-west: {kubeconfig: /etc/arc-monitor/eu-west}
  pools:
    linux:
      members: [{cluster: eu-west, runner_group: arc-eu}]
