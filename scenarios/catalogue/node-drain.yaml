name: node-drain
title: Drain a node for maintenance
why: >-
  Nodes are replaced all the time: one is cordoned and its pods are evicted, as disruption budgets allow. The drain must
  complete, the service must stay up, and its pods must start elsewhere.
tags: [kubernetes, node]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: a workload that has pods on many nodes }
  service: { names: service, optional: true, requiredBy: [served], default: web, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  availability: { default: 99%, description: the share of requests that must succeed }
  node: { names: node, optional: true, description: the node to drain; by default one that runs the workload }
  addresses: { names: min-available, default: 4, description: "how many ready addresses must stay; by default what the workload's disruption budget guarantees, or 1" }
  evicts-within: { default: 30s, description: how long a disruption budget may refuse an eviction }
  force: { optional: true, description: "true also evicts pods that have no controller, which nothing recreates" }
  extra-namespace: { optional: true, description: one of the environment's extraNamespaces whose pods may be evicted too }
  recovers-within: { default: 2m, description: how long the pods may take to be ready elsewhere, formerly: whole-again-within }

probes:
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  served: { kind: endpoints, every: 250ms, timeout: 2s, atLeast: $addresses, select: { namespace: $namespace, names: [$service] } }
  gone: { kind: pods-gone, every: 250ms, timeout: 2s, select: { namespace: $namespace } }
  requests: { kind: http, optional: true, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: drain, kind: node-drain, at: 0s, within: $evicts-within, force: $force, select: { node: $node, pick: 1 } }

slos:
  - { name: the disruption budget is kept, probe: served, always: true }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  # Broken under stuck-terminating: a finalizer that is never removed keeps the pod around.
  - { name: evicted pods have ended, formerly: what was evicted is gone, probe: gone, recoversWithin: $recovers-within }
  # Broken if pods exit while they still get requests.
  - { name: requests keep succeeding, probe: requests, availability: $availability }

undoEarly: true
abort:
  - { probe: served, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, nodes: 1, podsOfWorkload: 50%, podsOfOtherWorkloads: all, namespaces: [$extra-namespace] }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-reschedule, slo: every pod is ready again }
