# Generated from deploy/state-rbac.yaml by 'make generate'. Do not edit.
- apiGroups: ['']
  resources: [configmaps]
  verbs: [get, list, create, update, delete]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
