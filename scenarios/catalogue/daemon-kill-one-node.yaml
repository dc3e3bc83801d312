name: daemon-kill-one-node
title: Kill the daemon on one node
why: >-
  Every service on a node depends on that node's daemon, and no other can stand in for it. It must come back on the same node.
tags: [kubernetes, daemon]

parameters:
  namespace: { names: namespace, default: shop, description: the daemon's namespace }
  daemon: { names: daemonset, default: daemonset/agent, description: the workload whose pod is killed }
  service: { names: service, optional: true, requiredBy: [requests], description: 'its Service if it has one, or one that depends on it' }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  recovers-within: { default: 2m, description: how long the daemon may take to be ready again, formerly: whole-again-within }

probes:
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $daemon } }
  daemons: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $daemon } }
  gone: { kind: pods-gone, every: 250ms, timeout: 2s, select: { namespace: $namespace } }
  requests: { kind: http, optional: true, service: { namespace: $namespace, name: $service, port: $port }, path: $path, rate: 20/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: daemon, kind: daemon-kill, at: 0s, select: { namespace: $namespace, owner: $daemon, pick: 1 } }

slos:
  - { name: the daemon is ready again on its node, probe: pods, recoversWithin: $recovers-within }
  - { name: every node has its daemon, probe: daemons, recoversWithin: $recovers-within }
  - { name: killed pods have ended, formerly: what was killed is gone, probe: gone, recoversWithin: $recovers-within }
  - { name: requests succeed again, probe: requests, recoversWithin: $recovers-within }

abort:
  - { probe: daemons, badFor: 4m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1 }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: slow-start, slo: the daemon is ready again on its node }
  - { sabotage: stuck-terminating, slo: killed pods have ended }
