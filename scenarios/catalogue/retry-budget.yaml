name: retry-budget
title: Slow down a dependency of clients that have a retry budget
why: >-
  A retry budget keeps retries to a small share of all requests. With it, the service must recover by itself at a load at which
  retry-storm stays down.
tags: [kubernetes, mesh, gray]
lab: specimen

parameters:
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  service: { default: accounts.bank, description: the dependency to slow down }
  slow-for: { default: 4s, description: how long the slowdown lasts }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/statements/acc_1?budget', description: a request that depends on it and is retried }
  rate: { default: 30/s, description: how many of those are sent }
  back-within: { default: 18s, description: 'how long they may fail, from the start of the slowdown' }

probes:
  requests: { kind: http, url: $url, rate: $rate, every: 250ms, timeout: 3s }

baseline: { for: 3s, within: 1m }

faults:
  - { id: slow, kind: mesh-latency, at: 0s, for: $slow-for, delay: 800ms, of: [$service], select: { namespace: $namespace, owner: $daemon } }

slos:
  - { name: requests succeed again, probe: requests, recoversWithin: $back-within }

abort:
  - { probe: requests, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, podsOfWorkload: all }
recovery: { timeout: 20s, stableFor: 3s }

failsWhen:
  - { sabotage: no-retry-budget, slo: requests succeed again }
