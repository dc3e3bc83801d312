name: zone-power-loss-workers
title: Lose all worker nodes of a zone
why: >-
  A zone loses power, and all its nodes with it. Two thirds of the nodes are left. The service must stay up, its pods must start
  in the other zones, and the group must replace the machines.
tags: [kubernetes, node, zone]

parameters:
  zone: { default: any, description: the zone whose nodes are lost }
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: a workload that is spread over the zones }
  service: { names: service, default: web, description: the Service whose addresses are counted }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  power-is-back-after: { default: 10s, description: how long launches are suspended }
  recovers-within: { default: 5m, description: how long pods and nodes may take to recover, formerly: whole-again-within }

probes:
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  served: { kind: endpoints, every: 250ms, timeout: 2s, select: { namespace: $namespace, names: [$service] } }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }
  requests: { kind: http, optional: true, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  # Nothing is launched while the power is off; the group spans the zones, so it would refill the others at once.
  - { id: launches, kind: asg-suspend, at: 0s, for: $power-is-back-after, processes: [Launch], select: { role: worker } }
  - { id: nodes, kind: node-loss, after: launches, select: { zone: $zone } }

slos:
  - { name: the service always has an address, probe: served, always: true }
  # Broken under no-reschedule.
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  - { name: every node is ready again, probe: nodes, recoversWithin: $recovers-within }
  - { name: requests succeed again, probe: requests, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: served, badFor: 60s }

limits: { zones: 1, instances: 2, etcdMembersDown: 1, nodes: 2, podsOfWorkload: 50% }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-replacement, slo: every node is ready again, because: We currently do not have sufficient }
