name: capacity-loss-under-load
title: Scale a service down while it is under load
why: >-
  When capacity is lost, its load falls on the pods that are left. Nothing replaces these replicas but the autoscaler, which has to
  notice that those pods are overloaded, and add enough of them in time.
tags: [kubernetes, autoscaling]
# It needs metrics, and pods that use real CPU.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a Deployment with an autoscaler }
  service: { names: service, optional: true, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: a path that costs what real requests do; by default that of its readiness probe }
  rate: { default: 20/s, description: the load; it should need all the replicas }
  replicas: { default: 1, description: how many replicas are left }
  timeout: { default: 2s, description: how long a request may take }
  carried-within: { default: 60s, description: how long until all requests succeed again }
  availability: { default: 50%, description: the share of requests that must succeed meanwhile }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: $rate, every: 500ms, timeout: $timeout }
  autoscaler: { kind: autoscaler, select: { namespace: $namespace, owner: $workload } }

# Long enough for the autoscaler to see the load.
baseline: { for: 30s, within: 3m }

faults:
  - { id: replicas, kind: deployment-scale, to: $replicas, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: the load is carried again in time, probe: requests, recoversWithin: $carried-within }
  - { name: enough requests succeed meanwhile, probe: requests, availability: $availability, during: fault }
  - { name: the autoscaler comes to rest, probe: autoscaler, recoversWithin: 10m, outageUntilUndo: expected }

undoEarly: true
abort:
  - { probe: requests, badFor: 10m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1 }
recovery: { timeout: 10m, stableFor: 10s }
