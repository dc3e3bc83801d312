# Generated from deploy/helm/firedrill/templates/scheduler.yaml by `npm run manifests`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: firedrill
  namespace: "firedrill"
spec:
  # There are never two schedulers, even briefly: the second would refuse to start, as the first holds the state.
  replicas: 1
  strategy: { type: Recreate }
  # A scheduler exits within seconds if one of its files is invalid, and must not count as available before that.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: firedrill
  template:
    metadata:
      labels:
        app.kubernetes.io/name: firedrill
        sidecar.istio.io/inject: 'false'
        istio.io/dataplane-mode: none
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: 'false'
        karpenter.sh/do-not-disrupt: 'true'
        linkerd.io/inject: disabled
    spec:
      serviceAccountName: firedrill
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      # On termination the scheduler undoes its faults.
      terminationGracePeriodSeconds: 1800
      containers:
        - name: firedrill
          image: "registry.invalid/firedrill:0.5.0"
          envFrom: [ { secretRef: { name: "firedrill", optional: true } } ]
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ ALL ] } }
          args:
            - gameday
            - schedule
            - /etc/firedrill/gameday.yaml
            - --env
            - /etc/firedrill/environment.yaml
            - --state
            - /var/lib/firedrill/state
            - --out
            - /var/lib/firedrill/runs
          # These tell the scheduler where it runs, so that it refuses to hit its own pod, node and zone.
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: NODE_NAME, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: NODE_ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
          volumeMounts:
            - { name: config, mountPath: /etc/firedrill, readOnly: true }
            - { name: data, mountPath: /var/lib/firedrill }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap:
            name: firedrill
        - { name: data, persistentVolumeClaim: { claimName: "firedrill" } }
        - { name: tmp, emptyDir: {} }
