name: linkerd-rolling-restart
title: Restart linkerd one node at a time
why: >-
  This is what a mesh upgrade does. Each node in turn is briefly without its linkerd, and the next is restarted only once the
  previous one is back. Customers must not notice.
tags: [kubernetes, mesh]
lab: specimen

parameters:
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  url: { default: 'http://api-gateway/accounts/acc_1', description: the URL to request }
  served-again-within: { default: 30s, description: how long a node may be without its linkerd }
  ready-again-within: { default: 5m, description: how long it may take until all are replaced and ready }

probes:
  requests: { kind: http, url: $url, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }
  daemons: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $daemon } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: linkerd, kind: daemon-kill, at: 0s, rolling: true, select: { namespace: $namespace, owner: $daemon } }

slos:
  - { name: no node is without linkerd for long, formerly: no node is without for long, probe: requests, longestOutage: $served-again-within }
  - { name: every linkerd is new and ready, probe: daemons, recoversWithin: $ready-again-within }

abort:
  - { probe: daemons, badFor: 4m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: slow-start, slo: every linkerd is new and ready }
