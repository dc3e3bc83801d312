name: survey-pod-killed
title: Kill one pod, as a survey does
why: >-
  A pod dies without warning. The others must take its requests within seconds, and it must be replaced.
tags: [survey]
# It needs Services that carry requests.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload to hit }
  service: { names: service, optional: true, requiredBy: [requests, served], description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  rate: { default: 50/s, description: how many requests are sent }
  timeout: { default: 2s, description: how long a request may take }
  served-again-within: { default: 5s, description: how long requests may keep failing }
  stable-for: { default: 3s, description: how long the new pods have to stay up }
  recovers-within: { default: 5m, description: how long until all replicas are available again, formerly: whole-again-within }
  max-down: { optional: true, description: 'how many of its pods may be down, or all; by default all but one' }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, tcpFallback: true, rate: $rate, timeout: $timeout }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  served: { kind: endpoints, every: 250ms, timeout: 2s, select: { namespace: $namespace, names: [$service] } }

baseline: { for: 2s, within: 30s }

faults:
  - { id: pod, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  # A kill loses what is in flight, and what is sent before the endpoints follow.
  - { name: requests move to the other pods, probe: requests, recoversWithin: $served-again-within }
  # A replacement that starts within that limit must not hide that no pod was left.
  - { name: the service always has an address, probe: served, always: true }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 2m }
  - { probe: workload, badFor: 1h }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: $max-down }
recovery: { timeout: $recovers-within, stableFor: $stable-for }
