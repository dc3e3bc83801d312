name: mesh-proxy-kill
title: Kill one pod's proxy, or its node's ztunnel
why: >-
  Proxies crash and run out of memory while the application behind them keeps running. Callers must turn to the other pods, and
  the new proxy must take requests again.
tags: [kubernetes, mesh]
# It needs Linkerd 2 or Istio.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload in the mesh }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  at-least: { default: 95%, description: the share of requests that must succeed }
  recovers-within: { default: 2m, description: 'how long until every pod is ready again, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload }, path: $path, mesh: true, rate: 20/s, every: 250ms, timeout: 5s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: proxy, kind: container-signal, at: 0s, signal: KILL, select: { namespace: $namespace, owner: $workload, mesh: proxy, pick: 1 } }

slos:
  - { name: requests keep succeeding, probe: requests, availability: $at-least }
  - { name: requests succeed afterwards, probe: requests, recoversWithin: $recovers-within }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 60s }

# The bystanders are the pods behind a ztunnel.
limits: { zones: 0, instances: 0, etcdMembersDown: 1, bystanders: [pods] }
recovery: { timeout: 5m, stableFor: 5s }
