# docs/how-to/helm.md shows how to install this chart.

image:
  # Required: where you pushed the image that deploy/Dockerfile builds, without its tag.
  repository: ''
  # By default, the chart's appVersion.
  tag: ''
  # A digest such as sha256:…, which pins the image.
  digest: ''
  # The names of Secrets with the registry's credentials.
  pullSecrets: []

# The scheduler needs these two files. Give them as text, as with --set-file gameday=gameday.yaml.
gameday: ''
environment: ''
# The files that those two refer to, such as your own drills: the text of each, by its relative path.
files: {}
# The name of the environment, if it is protected.
allowProtected: ''
# A Secret with the variables that the files use as ${env:NAME}. By default, the one that is named like the Deployment, if it exists.
existingSecret: ''

scheduler:
  # With false, only the watchdog's account is installed, for runs that start from CI or a laptop.
  enabled: true
  serviceAccountAnnotations: {}
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }
  # The pods meet the restricted Pod Security Standard. Set a key to null to leave it to the cluster.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile: { type: RuntimeDefault }
  nodeSelector: {}
  tolerations: []
  affinity: {}
  extraVolumes: []
  extraVolumeMounts: []

watchdog:
  serviceAccountAnnotations: {}

# The volume with the runs and the schedule's state. It is kept when the release is uninstalled.
persistence:
  size: 5Gi
  # By default, the cluster's default class.
  storageClass: ''
  # A claim of your own, in place of the chart's.
  # To switch from the plain manifests, delete all their objects except the namespace and the claim, and name it here.
  existingClaim: ''
