name: zones-split
title: Cut two zones off from each other, but not from the third
why: >-
  When the link between two zones fails, everything still looks fine from the third, and from outside. Only an observer in each
  zone can tell whether its clients find their way around the gap.
tags: [etcd, kubernetes, zone, network, gray]

parameters:
  zone: { default: eu-west-1b, description: the zone whose machines drop the packets }
  other: { default: eu-west-1c, description: the zone that it is cut off from }
  apart-for: { default: 15s, description: how long the two are apart }

probes:
  writes: { kind: etcd-write, every: 100ms, timeout: 1s, observers: each-zone }
  members: { kind: etcd-write, via: each, every: 1s, timeout: 1s, observers: each-zone }

baseline: { for: 3s }

faults:
  - { id: split, kind: network-cut, at: 0s, for: $apart-for, select: { zone: $zone }, peers: { zone: $other } }

slos:
  # Broken under one-zone-endpoint, which goes unnoticed without observers. An observer that firedrill can't reach
  # proves only the first 10 s of an outage, so the limit is well below that.
  - { name: every zone can write again within 5 s, probe: writes, longestOutage: 5s }
  - { name: every zone reaches every member again, probe: members, recoversWithin: 1m }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 6, nodes: 2, etcdMembersDown: 3, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: one-zone-endpoint, slo: every zone can write again within 5 s, because: etcd writes failed }
