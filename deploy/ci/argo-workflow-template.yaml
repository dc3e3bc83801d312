# Pin the image to the digest of the one that you have built: <registry>/firedrill:<version>@sha256:…
#
# An Argo workflow template: runs a suite of drills that is mounted from a ConfigMap, with an environment file beside it. The image is
# that of deploy/Dockerfile, which has no shell.
#
# The journal is on an emptyDir, and is lost with the pod. So the environment file needs `watchdog.job`, or a
# killed pod leaves its faults in force, and a webhook under `notify`, which gets the receipts. sweep-cron-job.yaml covers lost pods too.
# Workflows take turns through the mutex; other jobs through the lock and lock-timeout.
# Approvals go into the ConfigMap, with `requireApproval.folder: .` in the environment file.
apiVersion: argoproj.io/v1alpha1
kind: WorkflowTemplate
metadata:
  name: firedrill-gate
spec:
  entrypoint: gate
  serviceAccountName: firedrill
  podMetadata:
    labels: { sidecar.istio.io/inject: 'false', istio.io/dataplane-mode: none }
    annotations: { linkerd.io/inject: disabled }
  # Drills of two workflows at once would be refused by the environment's lock.
  synchronization:
    mutexes: [{ name: firedrill }]
  arguments:
    parameters:
      - { name: image }
      - { name: suite, value: gate.yaml }
      - { name: env, value: environment.yaml }
      - { name: baseline, value: none }
      - { name: within, value: none }
      # The environment's name, if it is protected.
      - { name: allow-protected, value: '' }
      # How long to wait while another job uses the environment.
      - { name: lock-timeout, value: 0s }
  volumes:
    - { name: gate, configMap: { name: firedrill-gate } }
    - { name: runs, emptyDir: {} }
    - { name: tmp, emptyDir: {} }
  templates:
    - name: gate
      # A drill that is terminated undoes its faults: give it time for that.
      podSpecPatch: '{"terminationGracePeriodSeconds": 600}'
      container:
        image: '{{workflow.parameters.image}}'
        workingDir: /gate
        command: [/usr/bin/tini, --, /nodejs/bin/node, /app/dist/cli/main.js]
        args:
          - gate
          - '{{workflow.parameters.suite}}'
          - --yes
          - --junit=/runs/junit.xml
          - --out=/runs
          - --env={{workflow.parameters.env}}
          - --baseline={{workflow.parameters.baseline}}
          - --within={{workflow.parameters.within}}
          - --allow-protected={{workflow.parameters.allow-protected}}
          - --lock-timeout={{workflow.parameters.lock-timeout}}
        env:
          # For the record of who ran it.
          - { name: ARGO_WORKFLOW_NAME, value: '{{workflow.name}}' }
          # So that firedrill doesn't hit its own pod, node or zone.
          - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
          - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        volumeMounts:
          - { name: gate, mountPath: /gate, readOnly: true }
          - { name: runs, mountPath: /runs }
          - { name: tmp, mountPath: /tmp }
        securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
      outputs:
        artifacts:
          - { name: runs, path: /runs, optional: true }
