name: etcd-lossy-zone
title: Drop packets to and from the etcd members of a zone
why: >-
  A lossy link is worse than a dead one: the members behind it are neither up nor down. The others must carry on as if they were
  down, without repeated elections (etcd 3.4 needs --pre-vote for that), and no write may be lost.
tags: [etcd, zone, network, gray]

parameters:
  zone: { default: any, description: the zone with the lossy link }
  lost: { default: 20%, description: the share of packets that are dropped }
  restored-after: { default: 20s, description: how long packets are dropped, formerly: line-is-good-after }
  recovers-within: { default: 1m, description: how long the members may take to catch up, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: line, kind: network-slow, at: 0s, for: $restored-after, loss: $lost, select: { role: etcd, zone: $zone } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 15 s, probe: writes, longestOutage: 15s }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads and etcd-watch-gap.
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 3, etcdMembersDown: 3, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-watch-gap, slo: etcd stays consistent }
