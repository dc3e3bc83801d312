name: pod-kill-half
title: Kill half of a service's pods at once
why: >-
  A bad node group or a bad rollout can take out half of a service at once. The other half must keep serving, and the workload
  must recover on its own.
tags: [kubernetes, pod]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: the workload whose pods are killed }
  service: { names: service, optional: true, requiredBy: [served], default: web, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  availability: { default: 85%, description: the share of requests that must succeed }
  recovers-within: { default: 2m, description: how long the replacements may take to be ready, formerly: whole-again-within }

probes:
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  served: { kind: endpoints, every: 250ms, timeout: 2s, select: { namespace: $namespace, names: [$service] } }
  requests: { kind: http, optional: true, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: half, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, pick: 50% } }

slos:
  - { name: the service always has an address, probe: served, always: true }
  # Broken under slow-start (the replacements are ready late) and no-reschedule.
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  # A few are lost with a killed pod. Broken if its replacement gets requests before it can answer them.
  - { name: requests keep succeeding, probe: requests, availability: $availability }

abort:
  - { probe: served, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: 50% }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: slow-start, slo: every pod is ready again }
