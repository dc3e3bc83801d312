name: survey-evicted
title: Evict one pod, as a survey does
why: >-
  Node upgrades and autoscalers evict pods every day. The pod is warned, so no request may fail.
tags: [survey]
# It needs Services that carry requests.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload to hit }
  service: { names: service, optional: true, requiredBy: [requests], description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  rate: { default: 50/s, description: how many requests are sent }
  timeout: { default: 2s, description: how long a request may take }
  no-failures: { optional: true, default: true, description: no request may fail; leave it empty to set availability }
  availability: { optional: true, description: the share of requests that must succeed }
  stable-for: { default: 3s, description: how long the new pods have to stay up }
  recovers-within: { default: 5m, description: how long until all replicas are available again, formerly: whole-again-within }
  max-down: { optional: true, description: 'how many of its pods may be down, or all; by default all but one' }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, tcpFallback: true, rate: $rate, timeout: $timeout }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 2s, within: 30s }

faults:
  - { id: pod, kind: pod-evict, at: 0s, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  # Broken if a pod exits as soon as it gets SIGTERM, or is ready before it listens.
  - { name: requests keep succeeding, probe: requests, always: $no-failures, availability: $availability }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 2m }
  - { probe: workload, badFor: 1h }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: $max-down }
recovery: { timeout: $recovers-within, stableFor: $stable-for }
