name: etcd-disk-full
title: Fill the etcd leader's disk
why: >-
  etcd exits when it can't write, and exits again on every restart. The other members must elect a leader, and once there is free
  space the member must come back on its own, with its data.
tags: [etcd, leader, disk]

parameters:
  data: { default: /var/lib/etcd, description: a folder on the disk that holds etcd's database }
  restored-after: { default: 20s, description: how long the disk is full, formerly: room-again-after }
  recovers-within: { default: 2m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: disk, kind: disk-fill, at: 0s, for: $restored-after, path: $data, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads and etcd-watch-gap.
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-restart, slo: every member is back and caught up }
