name: mesh-discovery-down
title: Roll out a service while the mesh's discovery is down
why: >-
  Without discovery, proxies keep the addresses that they know, and all looks well until the next rollout takes those away. That
  is how the outage of 27 October 2017 began. The rollout must wait or be harmless, and finish once discovery is back.
tags: [kubernetes, mesh]
# It needs Linkerd 2 or Istio.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload in the mesh }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  down-for: { default: 2m, description: how long it stays down; at least as long as it takes to start a pod and stop an old one }
  at-least: { default: 99%, description: the share of requests that must succeed }
  longest-outage: { default: 5s, description: how long all requests may fail }
  # A controller that failed to create a pod may pause for up to 1000 s.
  recovers-within: { default: 20m, description: 'how long until every pod is ready again, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload }, path: $path, mesh: true, rate: 20/s, every: 250ms, timeout: 5s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: discovery, kind: deployment-scale, at: 0s, for: $down-for, to: 0, select: { namespace: $namespace, owner: $workload, mesh: discovery } }
  - { id: rollout, kind: rollout-restart, after: discovery, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: requests keep succeeding, probe: requests, availability: $at-least }
  # The longer the recovery takes, the smaller the share that an outage costs.
  - { name: the service stays up, probe: requests, longestOutage: $longest-outage }
  - { name: requests succeed afterwards, probe: requests, recoversWithin: $recovers-within }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: requests, badFor: 60s }

# All pods of that part of the control plane are stopped.
limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 21m, stableFor: 5s }
