name: zone-partition-with-leader
title: Cut off the etcd machines of the leader's zone
why: >-
  The leader is running but can no longer reach a majority. It must step down, the others must elect a new one, and no write
  acknowledged on either side may be lost. Afterwards, all members must follow the new leader.
tags: [etcd, zone, network]

parameters:
  network-is-back-after: { default: 10s, description: how long the zone is cut off }
  recovers-within: { default: 2m, description: how long the members may take to agree on a leader again, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  data: { kind: etcd-hash, every: 1s, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: network, kind: zone-partition, at: 0s, for: $network-is-back-after, scope: all, select: { role: etcd, leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: no machine is replaced, probe: groups, always: true }
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: all members hold the same data, probe: data, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 3, etcdMembersDown: 3, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: acl-stays, slo: every member is back and caught up, because: is still cut off }
