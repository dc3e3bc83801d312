name: mesh-proxy-frozen
title: Freeze one pod's proxy, or its node's ztunnel
why: >-
  A hung proxy accepts connections but never answers. Its pod stays ready until the proxy's own readiness probe fails, and behind
  ztunnel for good. Requests must be routed around it while it still hangs.
tags: [kubernetes, mesh, gray]
# It needs Linkerd 2 or Istio.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload in the mesh }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  frozen-for: { default: 90s, description: how long it hangs }
  served-again-within: { default: 75s, description: how long requests may keep failing; Istio's readiness probe takes a minute }
  recovers-within: { default: 3m, description: 'how long until every pod is ready again, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload }, path: $path, mesh: true, rate: 20/s, every: 250ms, timeout: 5s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: proxy, kind: container-signal, at: 0s, for: $frozen-for, signal: STOP, select: { namespace: $namespace, owner: $workload, mesh: proxy, pick: 1 } }

slos:
  - { name: requests are routed around it, probe: requests, recoversWithin: $served-again-within }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within, outageUntilUndo: expected }

abort:
  - { probe: requests, badFor: 2m }

# The bystanders are the pods behind a ztunnel.
limits: { zones: 0, instances: 0, etcdMembersDown: 1, bystanders: [pods] }
recovery: { timeout: 5m, stableFor: 5s }
