name: pod-slow-network
title: Delay one pod's packets with Chaos Mesh
why: >-
  A pod on a congested link stays ready, and pays the delay on every round trip to its dependencies. Requests must still succeed
  in time.
tags: [kubernetes, pod, network, gray]
# It needs Chaos Mesh, and Services that carry requests.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload whose pod is hit }
  service: { names: service, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  delay: { default: 100ms, description: the delay added to each packet that it sends }
  heals-after: { default: 60s, description: how long packets are delayed }
  availability: { default: 99%, description: the share of requests that must succeed }
  p99: { default: 1s, description: how long 99% of them may take }
  recovers-within: { default: 3m, description: 'how long until all pods are ready, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s }

faults:
  - { id: delay, kind: chaos-mesh, at: 0s, for: $heals-after, chaos: NetworkChaos, spec: { action: delay, delay: { latency: $delay } }, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  - { name: requests keep succeeding, probe: requests, availability: $availability, during: fault }
  - { name: requests stay fast, probe: requests, latency: { p99: $p99 }, during: fault }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within, outageUntilUndo: expected }

undoEarly: true
abort:
  - { probe: requests, badFor: 2m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: 50% }
recovery: { timeout: 5m, stableFor: 5s }
