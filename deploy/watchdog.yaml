# What the watchdog of a run needs in the cluster, when the environment file sets watchdog.job: an account of its own, with
# the rights to follow the harness (the lock), to read what has to be undone, and to undo it. For the undos add what
# `firedrill permissions <drills> --watchdog --env <file>` prints; its IAM policy is for the AWS role that your cluster gives this account.
#
#   kubectl create namespace firedrill
#   kubectl -n firedrill apply -f deploy/watchdog.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: firedrill-watchdog
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: firedrill-watchdog
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update, delete]
  - apiGroups: ['']
    resources: [secrets]
    # delete: some clusters require it to make a Job the owner of a Secret.
    verbs: [delete, get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: firedrill-watchdog
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: firedrill-watchdog
subjects:
  - kind: ServiceAccount
    name: firedrill-watchdog
