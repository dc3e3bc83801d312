name: traffic-surge-without-metrics
title: Raise the load while the autoscaler gets no metrics
why: >-
  Without its metric, an autoscaler adds no pods. The service needs enough spare capacity, or a second metric from another source.
  Every autoscaler in the cluster that uses this metrics server is blind meanwhile.
tags: [kubernetes, autoscaling]
# It needs metrics, and pods that use real CPU.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload with an autoscaler }
  service: { names: service, optional: true, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: a path that costs what real requests do; by default that of its readiness probe }
  metrics-namespace: { default: kube-system, description: the namespace of the metrics server }
  metrics-server: { default: deployment/metrics-server, description: the Deployment that serves the autoscaler's metric }
  rate: { default: 20/s, description: the load before the surge }
  to: { default: 2x, description: 'the peak, as a multiple or a rate' }
  timeout: { default: 2s, description: how long a request may take }
  carried-within: { default: 60s, description: how long until all requests succeed at the peak }
  availability: { default: 50%, description: the share of requests that must succeed meanwhile }
  max-duration: { default: 90s, description: when to give up if the load is still not carried }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: $rate, connection: close, every: 500ms, timeout: $timeout }
  autoscaler: { kind: autoscaler, select: { namespace: $namespace, owner: $workload } }

# Long enough for the autoscaler to see the load before the surge.
baseline: { for: 30s, within: 3m }

faults:
  - { id: metrics, kind: deployment-scale, to: 0, select: { namespace: $metrics-namespace, owner: $metrics-server } }
  # An autoscaler asks every 15 s by default.
  - { id: surge, kind: surge, after: metrics, at: 15s, probe: requests, to: $to, maxDuration: $max-duration }

slos:
  - { name: the load is carried in time, probe: requests, recoversWithin: $carried-within, from: surge }
  - { name: enough requests succeed meanwhile, probe: requests, availability: $availability, during: fault }
  - { name: the autoscaler comes to rest, probe: autoscaler, recoversWithin: 10m, outageUntilUndo: expected }

abort:
  - { probe: requests, badFor: 10m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 10m, stableFor: 10s }
