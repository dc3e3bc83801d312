# Pin the image to the digest of the one that you have built: <registry>/firedrill:<version>@sha256:…
#
# For Argo and Tekton: undoes overdue faults, such as those of a lost pod, and leaves a run that is under way alone. It reads the
# environment file from the ConfigMap firedrill-gate, and needs the same service account and credentials as the gate.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: firedrill-sweep
spec:
  schedule: '*/10 * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels: { sidecar.istio.io/inject: 'false', istio.io/dataplane-mode: none }
          annotations: { linkerd.io/inject: disabled }
        spec:
          serviceAccountName: firedrill
          restartPolicy: Never
          containers:
            - name: sweep
              image: registry.invalid/firedrill:0.5.0
              workingDir: /gate
              command: [/usr/bin/tini, --, /nodejs/bin/node, /app/dist/cli/main.js]
              args: [recover, --sweep, --expired, --yes, --env=environment.yaml]
              volumeMounts:
                - { name: gate, mountPath: /gate, readOnly: true }
                - { name: tmp, mountPath: /tmp }
              securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumes:
            - { name: gate, configMap: { name: firedrill-gate } }
            - { name: tmp, emptyDir: {} }
