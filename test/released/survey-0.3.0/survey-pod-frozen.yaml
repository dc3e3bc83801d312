name: survey-pod-frozen
title: Freeze one pod, as a survey does
why: >-
  A pod that hangs keeps its share of the requests until a probe takes it out of its Service.
tags: [survey]
# It needs Services that carry requests.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload to hit }
  service: { names: service, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  rate: { default: 50/s, description: how many requests are sent }
  timeout: { default: 2s, description: how long a request may take }
  container: { optional: true, description: the container to freeze; by default the application's }
  frozen-for: { optional: true, description: how long it hangs; by default until the limit is known to be met or missed }
  served-again-within: { default: 15s, description: how long requests may keep failing }
  recovers-within: { default: 5m, description: how long until all replicas are available again, formerly: whole-again-within }
  max-down: { optional: true, description: 'how many of its pods may be down, or all; by default all but one' }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: $rate, timeout: $timeout }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 2s, within: 30s }

faults:
  - { id: freeze, kind: container-signal, at: 0s, for: $frozen-for, signal: STOP, container: $container, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  - { name: requests are routed around it, probe: requests, recoversWithin: $served-again-within }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within, outageUntilUndo: expected }

abort:
  - { probe: requests, badFor: 2m }
  - { probe: workload, badFor: 1h }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: $max-down }
recovery: { timeout: $recovers-within, stableFor: 3s }
