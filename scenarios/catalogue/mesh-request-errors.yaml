name: mesh-request-errors
title: Fail a fifth of the requests to one Service
why: >-
  A bad replica or a bad release fails some requests, not all. Callers must retry or do without, and neither their retries nor their
  health checks may turn that into a larger outage.
tags: [kubernetes, mesh]
# It needs Linkerd 2 or Istio.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: a workload in the mesh }
  path: { optional: true, description: the path to request; by default that of its readiness probe }
  caller: { optional: true, requiredBy: [caller], description: a Service in the same namespace that calls the workload }
  caller-path: { default: /, description: a path of the caller that makes it call the workload }
  share: { default: 20%, description: the share of requests that fail }
  for: { default: 30s, description: how long they fail }
  rate: { default: 20/s, description: how many requests each Service gets }
  at-least: { default: 70%, description: the share of requests to the workload that must succeed meanwhile }
  caller-at-least: { default: 95%, description: the same for the caller }
  recovers-within: { default: 3m, description: 'how long until all requests succeed again, counted from the start', formerly: whole-again-within }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload }, path: $path, mesh: true, rate: $rate, every: 250ms, timeout: 5s }
  caller: { kind: http, service: { namespace: $namespace, name: $caller }, path: $caller-path, mesh: true, rate: $rate, every: 250ms, timeout: 5s }
  pods: { kind: pods-ready, select: { namespace: $namespace } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: errors, kind: route-error, at: 0s, for: $for, share: $share, path: $path, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: the caller keeps answering, probe: caller, availability: $caller-at-least, during: fault }
  - { name: the other requests succeed, probe: requests, availability: $at-least, during: fault }
  - { name: every pod of the namespace stays ready, probe: pods, always: true }
  - { name: requests succeed afterwards, probe: requests, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: pods, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1 }
recovery: { timeout: 5m, stableFor: 5s }
