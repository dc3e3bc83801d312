name: edge-zone-loss
title: Cut off a zone's machines behind the load balancer
why: >-
  A third of the targets go silent, and so does the load balancer's own address in that zone. While the zone is cut off, DNS must
  point elsewhere and the load balancer must stop sending to the silent targets. Once the zone is back, it must get traffic again.
tags: [kubernetes, mesh, zone, network, balancer]
lab: specimen

parameters:
  zone: { default: any, description: the zone that is cut off }
  role: { default: worker, description: the machines behind the load balancer }
  target-group: { default: edge, description: the load balancer's target group }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1', description: the URL that customers request from the load balancer }
  longest-outage: { default: 10s, description: how long some requests may fail }
  zone-is-away-for: { default: 30s, description: 'how long the zone is cut off; longer than requests may fail' }
  recovers-within: { default: 5m, description: how long the targets may take to be healthy again, formerly: whole-again-within }

probes:
  requests: { kind: http, url: $url, rate: 48/s, every: 250ms, timeout: 3s }
  targets: { kind: targets-healthy, every: 500ms, timeout: 5s, select: { names: [$target-group] } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: network, kind: zone-partition, at: 0s, for: $zone-is-away-for, scope: all, select: { role: $role, zone: $zone } }

slos:
  - { name: customers are served by the other zones, probe: requests, longestOutage: $longest-outage }
  - { name: every target is healthy again, probe: targets, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 60s }

# Everything else in the zone is cut off too.
limits: { zones: 1, instances: 6, etcdMembersDown: 3, nodes: 2, podsOfWorkload: 67%, bystanders: [etcd, master, vault] }
recovery: { timeout: 10m, stableFor: 8s }

failsWhen:
  - { sabotage: balancer-keeps-dead-targets, slo: customers are served by the other zones, because: [timeout, 5xx] }
