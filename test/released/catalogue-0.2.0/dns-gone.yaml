name: dns-gone
title: Break DNS for the nodes of a zone
why: >-
  Name servers fail, and their answers get lost more often than you'd think. Services that have already found each other must keep
  talking: one that resolves a name before every request takes its callers down with it.
tags: [kubernetes, mesh, network]
lab: specimen

parameters:
  zone: { default: any, description: the zone whose nodes get no DNS answers }
  role: { default: worker, description: the role of the nodes in the environment file }
  url: { default: 'http://api-gateway/accounts/acc_1', description: the URL to request }
  answers-are-back-after: { default: 15s, description: how long DNS is down }
  served-again-within: { default: 60s, description: how long requests may take to recover for good }

probes:
  requests: { kind: http, url: $url, via: node-local, rate: 10/s, every: 250ms, timeout: 5s, select: { zone: $zone } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: names, kind: dns-failure, at: 0s, for: $answers-are-back-after, select: { role: $role, zone: $zone } }

slos:
  - { name: requests keep succeeding, formerly: requests go on succeeding, probe: requests, availability: 90%, during: fault }
  - { name: requests succeed again on every node, probe: requests, recoversWithin: $served-again-within }

abort:
  - { probe: requests, badFor: 60s }

limits: { zones: 1, instances: 4, etcdMembersDown: 0 }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: mesh-needs-dns, slo: requests keep succeeding }
