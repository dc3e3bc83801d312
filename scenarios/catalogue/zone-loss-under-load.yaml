name: zone-loss-under-load
title: Lose the worker nodes of a zone under load
why: >-
  A third of all pods vanish without warning, and connections to them hang. Requests that come in through the other zones must be
  routed around them.
tags: [kubernetes, mesh, zone]
lab: specimen

parameters:
  zone: { default: any, description: the zone whose nodes are lost }
  url: { default: 'http://api-gateway/accounts/acc_1', description: the URL to request }
  at-least: { default: 60%, description: 'the share of requests that must succeed. Unobserved requests count against it; raise it unless firedrill and the platform share two CPUs, as in a lab' }
  power-is-back-after: { default: 10s, description: how long launches are suspended }
  recovers-within: { default: 5m, description: how long the nodes may take to recover, formerly: whole-again-within }

probes:
  elsewhere: { kind: http, url: $url, via: node-local, rate: 20/s, every: 250ms, timeout: 8s, select: { notZone: $zone } }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }

baseline: { for: 3s, within: 2m }

faults:
  - { id: launches, kind: asg-suspend, at: 0s, for: $power-is-back-after, processes: [Launch], select: { role: worker } }
  - { id: nodes, kind: node-loss, after: launches, select: { zone: $zone } }

slos:
  - { name: requests in other zones keep succeeding, formerly: requests of the other zones go on succeeding, probe: elsewhere, availability: $at-least }
  - { name: every node is ready again, probe: nodes, recoversWithin: $recovers-within }

abort:
  - { probe: elsewhere, badFor: 60s }

limits: { zones: 1, instances: 2, etcdMembersDown: 1, nodes: 2, podsOfWorkload: 67% }
recovery: { timeout: 10m, stableFor: 8s }

failsWhen:
  - { sabotage: no-replacement, slo: every node is ready again }
