# What `swath launch kubernetes` needs.
apiVersion: v1
kind: ServiceAccount
metadata: {name: swath}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: swath}
rules:
  - {apiGroups: [batch], resources: [jobs], verbs: [create, get, list, delete]}
  - {apiGroups: [""], resources: [pods, pods/log, events], verbs: [get, list]} # to report why a job waits or failed
  - {apiGroups: [""], resources: [secrets], verbs: [create, get, patch]} # for the workers' join token
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: swath}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: swath}
subjects: [{kind: ServiceAccount, name: swath}]
