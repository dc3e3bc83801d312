# Pin the image to the digest of the one that you have built: <registry>/firedrill:<version>@sha256:…
#
# A Tekton task: runs a suite of drills from a workspace, which holds the suite and the environment file. The image is that of
# deploy/Dockerfile, which has no shell: the last step reports the exit code.
#
# A cancel deletes the pod, which leaves 30 s to undo, and runs no later step; keep-pod-on-cancel and a step's timeout leave no time.
# So the environment file needs `watchdog.job`, or apply sweep-cron-job.yaml.
# Tekton has no queue: runs take turns through the lock and lock-timeout.
# This task doesn't fetch: the one that clones must fetch the protected branch each time.
apiVersion: tekton.dev/v1
kind: Task
metadata:
  name: firedrill-gate
spec:
  description: Runs a suite of drills, and fails when an SLO breaks or recovery became slower
  params:
    - { name: image, type: string, description: The image that you have built }
    - { name: shell-image, type: string, default: 'docker.io/library/busybox:1.37.0@sha256:a7dbc319b1438115a207e11930dc4bb3e643dcb3ec0bdd694bb36cd8fad289ec' }
    - { name: suite, type: string, default: gate.yaml }
    - { name: env, type: string, default: environment.yaml }
    - { name: env-from, type: string, default: main, description: The protected branch that the environment file is read from; none for the file in the workspace }
    - { name: baseline, type: string, default: none }
    - { name: within, type: string, default: none }
    - { name: allow-protected, type: string, default: '', description: "The environment's name, if it is protected" }
    - { name: lock-timeout, type: string, default: 0s, description: How long to wait while another job uses the environment }
  workspaces:
    - { name: source, description: Where the suite and the environment file are; runs are kept there }
  results:
    - { name: exit-code, description: "The gate's exit code: the worst of all drills" }
  volumes:
    - { name: tmp, emptyDir: {} }
  steps:
    # A later task that uploads the results would follow links that a pull request committed in their place, and
    # `recover` would find its journals. Earlier runs are moved aside, not deleted: one may still have to be undone.
    - name: clear
      image: $(params.shell-image)
      workingDir: $(workspaces.source.path)
      script: |
        #!/bin/sh
        set -e
        rm -rf firedrill-junit.xml
        [ ! -L runs ] || rm runs
        if [ -d runs ]; then
          find runs -type l -exec rm {} +
          before=$(mktemp -d runs-before.XXXXXX)
          mv runs "$before"
          mkdir -m 700 runs
          find "$before/runs" -maxdepth 1 -type f -name '*.approval' -exec cp {} runs ';'
        fi
      securityContext: { runAsNonRoot: true, runAsUser: 65532, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
    - name: gate
      image: $(params.image)
      workingDir: $(workspaces.source.path)
      # The last step fails instead.
      onError: continue
      command: [/usr/bin/tini, --, /nodejs/bin/node, /app/dist/cli/main.js]
      args:
        - gate
        - $(params.suite)
        - --yes
        - --junit=firedrill-junit.xml
        - --env=$(params.env)
        - --env-from=$(params.env-from)
        - --baseline=$(params.baseline)
        - --within=$(params.within)
        - --allow-protected=$(params.allow-protected)
        - --lock-timeout=$(params.lock-timeout)
      # For the record of who ran it.
      env:
        - { name: TEKTON_TASK_RUN, value: $(context.taskRun.name) }
        - { name: TEKTON_NAMESPACE, value: $(context.taskRun.namespace) }
        # So that firedrill doesn't hit its own pod, node or zone.
        - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
        - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
        - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
        # Another user may have cloned the workspace.
        - { name: GIT_CONFIG_COUNT, value: '1' }
        - { name: GIT_CONFIG_KEY_0, value: safe.directory }
        - { name: GIT_CONFIG_VALUE_0, value: $(workspaces.source.path) }
      volumeMounts: [{ name: tmp, mountPath: /tmp }]
      securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
    # Into the task log: they show later whether a run was cut or deleted. A gate that ran nothing has none.
    - name: receipts
      image: $(params.image)
      workingDir: $(workspaces.source.path)
      onError: continue
      command: [/usr/bin/tini, --, /nodejs/bin/node, /app/dist/cli/main.js]
      args: [verify, --receipts]
      volumeMounts: [{ name: tmp, mountPath: /tmp }]
      securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
    - name: exit-code
      image: $(params.shell-image)
      env:
        - { name: EXIT_CODE, value: $(steps.step-gate.exitCode.path) }
        - { name: RESULT, value: $(results.exit-code.path) }
      script: |
        #!/bin/sh
        code=$(cat "$EXIT_CODE")
        printf %s "$code" > "$RESULT"
        exit "$code"
      securityContext: { runAsNonRoot: true, runAsUser: 65532, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
