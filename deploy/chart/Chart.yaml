apiVersion: v2
name: arc-monitor
description: Multi-cluster health monitor and failover daemon for GitHub Actions Runner Controller (ARC)
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.27.0-0"
home: https://github.com/arc-monitor/arc-monitor
sources: [https://github.com/arc-monitor/arc-monitor]
keywords: [github-actions, actions-runner-controller, self-hosted-runners, monitoring, failover]
