name: pod-kill
title: Kill one pod of a service
why: >-
  The smallest failure a service can have: one pod dies without warning. The others must keep serving, and the workload must start
  a replacement that takes requests.
tags: [kubernetes, pod]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: the workload whose pod is killed }
  service: { names: service, optional: true, requiredBy: [served], default: web, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  availability: { default: 90%, description: the share of requests that must succeed }
  recovers-within: { default: 2m, description: how long the replacement may take to be ready, formerly: whole-again-within }

probes:
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  served: { kind: endpoints, every: 250ms, timeout: 2s, select: { namespace: $namespace, names: [$service] } }
  gone: { kind: pods-gone, every: 250ms, timeout: 2s, select: { namespace: $namespace } }
  requests: { kind: http, optional: true, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: pod, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  - { name: the service always has an address, probe: served, always: true }
  # Broken under no-reschedule (the replacement stays Pending) and slow-start; only the killed pod's replacement counts.
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  # Broken under stuck-terminating: a finalizer that is never removed keeps the pod around.
  - { name: killed pods have ended, formerly: what was killed is gone, probe: gone, recoversWithin: $recovers-within }
  # A few are lost with a killed pod. Broken if its replacement gets requests before it can answer them.
  - { name: requests keep succeeding, probe: requests, availability: $availability }

abort:
  - { probe: served, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: 50%, podsOfOtherWorkloads: all }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-reschedule, slo: every pod is ready again }
