{{/* A Job's name has at most 63 characters, and this one gets a suffix. */}}
{{- define "firedrill.name" -}}
{{- ternary .Release.Name (printf "%s-firedrill" .Release.Name) (contains "firedrill" .Release.Name) | trunc 53 | trimSuffix "-" -}}
{{- end }}

{{- define "firedrill.labels" -}}
app.kubernetes.io/name: firedrill
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "firedrill.image" -}}
{{- $repository := required "image.repository is required: build deploy/Dockerfile, push the image, and add --set image.repository=<registry>/firedrill" .Values.image.repository -}}
{{- if regexMatch "[:@][^/]*$" $repository -}}
{{- fail (printf "image.repository %s has a tag or a digest: give those as image.tag and image.digest" $repository) -}}
{{- end -}}
{{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion | toJson | trimAll "\"" }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* The accounts carry these, because the watchdog's Job, which each run creates, can get them in no other way. */}}
{{- define "firedrill.pullSecrets" -}}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "firedrill.lockSetting" -}}
lock: { lease: { namespace: {{ quote .Release.Namespace }}, name: firedrill } }
{{- end }}

{{- define "firedrill.watchdogSetting" -}}
watchdog: { job: { namespace: {{ quote .Release.Namespace }}, image: {{ include "firedrill.image" . | quote }}, serviceAccount: {{ include "firedrill.name" . }}-watchdog } }
{{- end }}

{{- define "firedrill.gameday" -}}
{{- $text := required "gameday is required: add --set-file gameday=<a game day with a schedule>" .Values.gameday -}}
{{- $given := fromYaml $text -}}
{{- if $given.Error -}}
{{- fail (printf "gameday is not the text of a game day: give it with --set-file, and check it with firedrill validate (%s)" $given.Error) -}}
{{- else if not $given.schedule -}}
{{- fail "the game day has no schedule, so the scheduler would have nothing to run: see firedrill explain gameday" -}}
{{- end -}}
{{ $text }}
{{- end }}

{{/*
The user's environment file, with a watchdog if it has none, and a Lease in place of a lock in its store. Its text is extended and never rewritten, because
Helm reads YAML 1.1, in which a notification's key `on` means true.
*/}}
{{- define "firedrill.environment" -}}
{{- $text := required "environment is required: add --set-file environment=<your environment file>" .Values.environment -}}
{{- $given := fromYaml $text -}}
{{- if $given.Error -}}
{{- fail (printf "environment is not the text of an environment file: give it with --set-file, and check it with firedrill validate (%s)" $given.Error) -}}
{{- end -}}
{{- if not (and (kindIs "map" $given.kubernetes) (eq (toString $given.kubernetes.kubeconfig) "in-cluster")) -}}
{{- fail "the scheduler reaches the cluster with its service account: in the environment file, set kubernetes.kubeconfig and kubernetes.context to in-cluster" -}}
{{- end -}}
{{- if and (hasKey $given "store") (not (hasKey $given "lock")) -}}
{{- $text = printf "%s\n%s" (trimSuffix "\n" $text) (include "firedrill.lockSetting" .) -}}
{{- else if and (hasKey $given "lock") (not (and (kindIs "map" $given.lock) $given.lock.lease)) -}}
{{- fail "the watchdog follows a run by its Lease: in the environment file, use lock.lease, or leave out lock" -}}
{{- end -}}
{{- if not (hasKey $given "watchdog") -}}
{{- $text = printf "%s\n%s" (trimSuffix "\n" $text) (include "firedrill.watchdogSetting" .) -}}
{{- end -}}
{{- $extended := fromYaml $text -}}
{{- if not (and (or $extended.lock (not $extended.store)) $extended.watchdog) -}}
{{- fail "lock and watchdog can't be added to the end of the environment file: write it as one YAML document, with each top-level key at the start of a line" -}}
{{- end -}}
{{ $text }}
{{- end }}

{{/* A ConfigMap's key can't contain a slash. The volume restores each file's path. */}}
{{- define "firedrill.configKey" -}}
{{- if or (not (regexMatch "^(\\w[\\w.-]*/)*\\w[\\w.-]*$" .)) (has . (list "gameday.yaml" "environment.yaml")) -}}
{{- fail (printf "files can't have %s: give a path below the game day's folder, such as drills/checkout.yaml, other than gameday.yaml and environment.yaml" .) -}}
{{- end -}}
{{ replace "/" "__" . | quote }}
{{- end }}

{{- define "firedrill.configVolume" -}}
- name: config
  configMap:
    name: {{ include "firedrill.name" . }}
    {{- with .Values.files }}
    items:
      - { key: gameday.yaml, path: gameday.yaml }
      - { key: environment.yaml, path: environment.yaml }
      {{- range $path, $_ := . }}
      - { key: {{ include "firedrill.configKey" $path }}, path: {{ quote $path }} }
      {{- end }}
    {{- end }}
{{- end }}

{{/* What the scheduler's pod shares with the one that stops its drill. */}}
{{- define "firedrill.pod" -}}
serviceAccountName: {{ include "firedrill.name" . }}
securityContext:
  {{- toYaml .Values.scheduler.podSecurityContext | nindent 2 }}
{{- range $key, $value := pick .Values.scheduler "nodeSelector" "tolerations" "affinity" }}
{{- with $value }}
{{ $key }}:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{- define "firedrill.container" -}}
image: {{ include "firedrill.image" . | quote }}
envFrom: [{ secretRef: { name: {{ .Values.existingSecret | default (include "firedrill.name" .) | quote }}, optional: {{ empty .Values.existingSecret }} } }]
resources:
  {{- toYaml .Values.scheduler.resources | nindent 2 }}
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}
