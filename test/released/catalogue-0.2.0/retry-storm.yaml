name: retry-storm
title: Slow down a dependency of clients that retry
why: >-
  A few slow seconds fill a queue, clients time out and retry, and their retries can keep the queue full long after the cause is
  gone. The service must recover by itself. To find the load at which it no longer does, use firedrill margin with --vary rate.
tags: [kubernetes, mesh, gray]
lab: specimen

parameters:
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  service: { default: accounts.bank, description: the dependency to slow down }
  slow-for: { default: 4s, description: how long the slowdown lasts }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/statements/acc_1', description: a request that depends on it and is retried }
  rate: { default: 10/s, description: how many of those are sent }
  back-within: { default: 15s, description: 'how long they may fail, from the start of the slowdown' }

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
  - { sabotage: gateway-single-replica, slo: requests succeed again }
