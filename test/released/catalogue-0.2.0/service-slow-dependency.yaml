name: service-slow-dependency
title: Slow down one service
why: >-
  A slow service is worse than a dead one: nothing fails, and its callers wait. Requests that don't depend on it must stay fast,
  and they won't if they share connections, threads or a queue with those that are waiting.
tags: [kubernetes, mesh, gray]
lab: specimen

parameters:
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  service: { default: accounts.bank, description: the service to slow down }
  delay: { default: 800ms, description: the delay added to each of its responses }
  slow-for: { default: 15s, description: how long the slowdown lasts }
  url: { default: 'http://api-gateway/accounts/acc_1', description: a request that depends on it }
  other-url: { default: 'http://api-gateway/cards/acc_1', description: a request that doesn't depend on it }

probes:
  waiting: { kind: http, url: $url, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }
  others: { kind: http, url: $other-url, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }

baseline: { for: 3s, within: 2m }

faults:
  - { id: slow, kind: mesh-latency, at: 0s, for: $slow-for, delay: $delay, of: [$service], select: { namespace: $namespace, owner: $daemon } }

slos:
  - { name: requests that depend on it succeed, formerly: who needs it gets an answer, probe: waiting, availability: 95%, during: fault }
  - { name: other requests succeed, formerly: all others get one as well, probe: others, availability: 95%, during: fault }
  - { name: other requests stay fast, formerly: all others are as quick as ever, probe: others, latency: { p50: 250ms }, during: fault }
  - { name: requests succeed again on every node, probe: waiting, recoversWithin: 60s }

abort:
  - { probe: others, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: mesh-one-line, slo: [other requests succeed, other requests stay fast] }
