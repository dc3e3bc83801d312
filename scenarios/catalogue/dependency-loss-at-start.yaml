name: dependency-loss-at-start
title: Restart one pod while a dependency is away
why: >-
  Pods also start during an outage. One that needs a dependency to start must at least get ready by itself once that is back.
tags: [dependency]
# It needs pods with a network of their own.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload of which one pod is restarted }
  service: { names: service, optional: true, requiredBy: [requests], description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  dependency: { example: payments, alternatives: [host, cidr], description: 'the Service to take away, as name or namespace/name' }
  host: { optional: true, description: a host name or address to take away instead }
  cidr: { optional: true, description: an address range to take away instead }
  dependency-port: { optional: true, description: its port; by default all }
  away-for: { default: 30s, description: how long it hangs; longer than the application takes to start }
  recovers-within: { default: 3m, description: 'how long until the pod is ready, counted from the start', formerly: whole-again-within }
  max-down: { optional: true, description: 'how many of its pods may be down, or all; by default all but one' }

probes:
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  requests: { kind: http, optional: true, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 1s }

faults:
  - id: dependency
    kind: dependency-failure
    for: $away-for
    mode: hang
    restart: true
    requireUse: false
    to: { service: $dependency, host: $host, cidr: $cidr, port: $dependency-port }
    select: { namespace: $namespace, owner: $workload, pick: 1 }

slos:
  - { name: the pod is ready once it is back, probe: workload, recoversWithin: $recovers-within, outageUntilUndo: expected }
  - { name: requests succeed once it is back, probe: requests, recoversWithin: $recovers-within, outageUntilUndo: expected }

abort:
  - { probe: workload, badFor: 15m }
  - { probe: requests, badFor: 15m }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, pods: 1, podsOfWorkload: $max-down }
recovery: { timeout: $recovers-within, stableFor: 1s }
