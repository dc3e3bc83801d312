{{- if .Values.scheduler.enabled -}}
# Helm deletes the accounts without waiting for their pods, so neither the scheduler nor the watchdog could undo a fault
# afterwards. This Job stops the current drill first, and the release stays installed unless everything is undone.
# For an undo that takes more than five minutes, raise Helm's --timeout. The Job also fails if the image is wrong or the
# environment is invalid. In those two cases, uninstall with --no-hooks.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "firedrill.name" . }}-stop
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "firedrill.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 1800
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: firedrill
        app.kubernetes.io/component: stop
        sidecar.istio.io/inject: 'false'
        istio.io/dataplane-mode: none
      annotations:
        linkerd.io/inject: disabled
    spec:
      {{- include "firedrill.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: stop
          {{- include "firedrill.container" . | nindent 10 }}
          args: [stop, --env, /etc/firedrill/environment.yaml]
          volumeMounts:
            - { name: config, mountPath: /etc/firedrill, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- with .Values.scheduler.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "firedrill.configVolume" . | nindent 8 }}
        - { name: tmp, emptyDir: {} }
        {{- with .Values.scheduler.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
