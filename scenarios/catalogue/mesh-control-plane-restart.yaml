name: mesh-control-plane-restart
title: Restart the mesh's control plane under load
why: >-
  Every upgrade of a mesh restarts its control plane, and a proxy that fails to follow looks healthy. Proxies must reconnect without dropping
  requests, and learn the addresses of the new pods.
tags: [kubernetes, mesh]
# It needs Linkerd 2 or Istio.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload in the mesh }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  at-least: { default: 99%, description: the share of requests that must succeed }
  recovers-within: { default: 5m, description: 'how long until every pod is ready again, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload }, path: $path, mesh: true, rate: 20/s, every: 250ms, timeout: 5s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: control-plane, kind: rollout-restart, at: 0s, select: { namespace: $namespace, owner: $workload, mesh: control-plane } }
  # Only new addresses show whether the proxies still get updates.
  - { id: rollout, kind: rollout-restart, after: control-plane, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: requests keep succeeding, probe: requests, availability: $at-least }
  - { name: requests succeed afterwards, probe: requests, recoversWithin: $recovers-within }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: 50% }
recovery: { timeout: 6m, stableFor: 5s }
