name: pod-kill-zone
title: Kill all pods of a service in one zone
why: >-
  This does to one service what losing a zone would, and touches nothing else. Pods in the other zones must keep serving, and the
  workload must recover on its own.
tags: [kubernetes, pod, zone]

parameters:
  zone: { default: any, description: the zone whose pods are killed }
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
  - { id: pods, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, zone: $zone } }

slos:
  # Broken if all pods are in that zone. firedrill forecast finds such services, and suggests this drill to confirm it.
  - { name: the service always has an address, probe: served, always: true }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  # A few are lost with a killed pod. Broken if its replacement gets requests before it can answer them.
  - { name: requests keep succeeding, probe: requests, availability: $availability }

abort:
  - { probe: served, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-reschedule, slo: every pod is ready again }
