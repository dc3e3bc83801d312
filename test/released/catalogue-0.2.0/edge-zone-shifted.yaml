name: edge-zone-shifted
title: Shift traffic away from a slow zone
why: >-
  The gateway in one zone is healthy, but every call it makes is seconds slower. Health checks can't see that, so people have
  to step in. A zonal shift must move all customers out of the zone at once, before anyone knows what is wrong.
tags: [kubernetes, mesh, zone, gray, balancer]
lab: specimen

parameters:
  zone: { default: any, description: the zone to slow down }
  namespace: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  delay: { default: 6s, description: 'the delay added to each request there; longer than customers wait' }
  slow-for: { default: 40s, description: how long the slowdown lasts }
  load-balancer: { default: edge, description: the load balancer whose traffic is shifted }
  people-act-after: { default: 5s, description: how long people take to notice and act }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1', description: the URL that customers request from the load balancer }
  served-again-within: { default: 20s, description: how long some customers may see timeouts }

probes:
  customers: { kind: http, url: $url, rate: 12/s, every: 500ms, timeout: 2s, connection: close }

baseline: { for: 3s, within: 2m }

faults:
  - { id: slow, kind: mesh-latency, at: 0s, for: $slow-for, delay: $delay, select: { namespace: $namespace, owner: $daemon, zone: $zone } }

respond:
  - { id: shift, kind: zonal-shift, after: slow, at: $people-act-after, select: { names: [$load-balancer], zone: $zone } }

slos:
  - { name: every customer is served again, probe: customers, recoversWithin: $served-again-within }

abort:
  - { probe: customers, badFor: 90s }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 5s }

failsWhen:
  - { sabotage: shift-ignored, slo: every customer is served again, because: still resolves to an address in }
