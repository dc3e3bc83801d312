# Pin the image to the digest of the one that you have built, as shown below and in your environment.yaml.
#
# firedrill in the cluster: one scheduler, with no more rights than its lock and its watchdog need. Use it as a base, replace the
# gameday.yaml and environment.yaml in config/ with your own, and bind the service account to the roles that your drills need:
#
#   firedrill permissions <drills> --only kubernetes
#
# kubectl apply -k <your folder>; more in docs/reference/gameday.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# Nothing can be pulled from registry.invalid. In your own kustomization:
#   images: [{ name: registry.invalid/firedrill, newName: <registry>/firedrill, digest: 'sha256:…' }]
resources: [namespace.yaml, service-account.yaml, role.yaml, runs.yaml, scheduler.yaml]
configMapGenerator:
  - name: firedrill
    namespace: firedrill
    files: [config/gameday.yaml, config/environment.yaml]
