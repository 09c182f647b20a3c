#!/bin/sh
# Create a read-only service account for arc-monitor in one cluster, and print its kubeconfig:
#
#   deploy/reader-kubeconfig.sh CONTEXT > eu-west.kubeconfig
#
# CONTEXT is a context in your kubeconfig that can create RBAC objects. The token doesn't expire. To revoke it, delete
# the Secret arc-monitor-reader in the arc-monitor namespace. For a token that expires and must be renewed:
#
#   DURATION=720h deploy/reader-kubeconfig.sh CONTEXT > eu-west.kubeconfig
#
# Set LISTENER_METRICS=1 to also grant 'get pods/proxy', which clusters.NAME.listener_metrics needs.
set -eu

context=${1:?"missing kubeconfig context. Usage: $0 CONTEXT > NAME.kubeconfig"}
own() { kubectl --context "$context" "$@"; }

own apply -f "$(dirname "$0")/watched-cluster-rbac.yaml" >&2
if [ -n "${LISTENER_METRICS:-}" ]; then
  own apply -f - >&2 <<'END'
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: arc-monitor-listener-metrics}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: arc-monitor-listener-metrics}
subjects: [{kind: ServiceAccount, name: arc-monitor-reader, namespace: arc-monitor}]
END
fi
if [ -n "${DURATION:-}" ]; then
  token=$(own -n arc-monitor create token arc-monitor-reader --duration "$DURATION")
else
  own apply -f - >&2 <<'END'
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: arc-monitor-reader
  namespace: arc-monitor
  annotations: {kubernetes.io/service-account.name: arc-monitor-reader}
END
  token=
  for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
    token=$(own -n arc-monitor get secret arc-monitor-reader --output 'jsonpath={.data.token}' | base64 -d)
    [ -z "$token" ] || break
    sleep 1
  done
  [ -n "$token" ] || { echo "Timed out waiting for a token in Secret arc-monitor-reader. Try again with DURATION=720h." >&2; exit 1; }
fi
cluster=$(own config view --raw --minify --flatten --output 'jsonpath={.clusters[0].cluster}')

cat <<END
apiVersion: v1
kind: Config
current-context: arc-monitor
contexts: [{name: arc-monitor, context: {cluster: it, user: arc-monitor-reader}}]
clusters: [{name: it, cluster: $cluster}]
users: [{name: arc-monitor-reader, user: {token: $token}}]
END
