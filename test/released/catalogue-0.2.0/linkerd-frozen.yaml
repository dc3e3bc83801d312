name: linkerd-frozen
title: Freeze linkerd on the nodes of a zone
why: >-
  A hung daemon is worse than a dead one: it accepts connections but never answers, and nothing restarts it. Requests that come in
  through other zones must be routed around the services behind it.
tags: [kubernetes, mesh]
lab: specimen

parameters:
  zone: { default: any, description: the zone whose linkerds are frozen }
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  url: { default: 'http://api-gateway/accounts/acc_1', description: the URL to request }
  at-least: { default: 90%, description: 'the share of requests in other zones that must succeed. Unobserved requests count against it; raise it unless firedrill and the platform share two CPUs, as in a lab' }
  frozen-for: { default: 10s, description: how long they hang }
  served-again-within: { default: 60s, description: 'how long requests through them may take to recover, counted from the freeze' }

probes:
  requests: { kind: http, url: $url, via: node-local, rate: 10/s, every: 250ms, timeout: 5s, select: { zone: $zone } }
  # A low rate: whatever the rate, each linkerd lets only one request at a time wait on a hung service.
  elsewhere: { kind: http, url: $url, via: node-local, rate: 4/s, every: 1s, timeout: 5s, select: { notZone: $zone } }
  daemons: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $daemon } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: freeze, kind: daemon-stop, at: 0s, for: $frozen-for, select: { namespace: $namespace, owner: $daemon, zone: $zone } }

slos:
  - { name: requests in other zones keep succeeding, formerly: requests of other zones go on succeeding, probe: elsewhere, availability: $at-least, during: fault }
  - { name: requests succeed again on every node, probe: requests, recoversWithin: $served-again-within }
  - { name: every linkerd is ready again, probe: daemons, recoversWithin: $served-again-within }

abort:
  - { probe: elsewhere, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: 50% }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: mesh-no-retries, slo: requests in other zones keep succeeding }
