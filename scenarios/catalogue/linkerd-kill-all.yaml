name: linkerd-kill-all
title: Kill linkerd on all nodes at once
why: >-
  While no node has a linkerd, no service can reach another. The outage must end as soon as the daemons are back, and each of them
  must rediscover its services on its own.
tags: [kubernetes, mesh]
lab: specimen

parameters:
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  url: { default: 'http://api-gateway/accounts/acc_1', description: the URL to request }
  served-again-within: { default: 60s, description: how long all requests may fail }
  ready-again-within: { default: 2m, description: how long the new linkerds may take to be ready }

probes:
  requests: { kind: http, url: $url, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }
  daemons: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $daemon } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: linkerd, kind: daemon-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $daemon } }

slos:
  - { name: requests succeed again on every node, probe: requests, recoversWithin: $served-again-within }
  - { name: every linkerd is ready again, probe: daemons, recoversWithin: $ready-again-within }

abort:
  - { probe: requests, badFor: 4m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: slow-start, slo: every linkerd is ready again }
