name: etcd-total-loss
title: Lose all etcd members at once
why: >-
  Only the volumes are left, and the cluster must still recover fully automatically. The groups launch new machines, each
  attaches its volume, and the cluster comes back on its own with every write it ever acknowledged.
tags: [etcd, quorum]

parameters:
  back-within: { default: 5m, description: how long writes may be down }
  recovers-within: { default: 5m, description: how long the groups and the members may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 1s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  data: { kind: etcd-hash, every: 1s, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }
  disks: { kind: volumes-attached, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: all, kind: instance-terminate, at: 0s, select: { role: etcd, pick: all } }

slos:
  # Broken under no-replacement and no-volume: no member is left to elect a leader.
  - { name: quorum recovers on its own, formerly: quorum is back by itself, probe: quorum, recoversWithin: $back-within }
  - { name: writes recover on their own, formerly: writes are back by themselves, probe: writes, longestOutage: $back-within }
  # Broken under data-lost: no member has the data.
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: all members hold the same data, probe: data, recoversWithin: $recovers-within }
  - { name: every group is back at full capacity, formerly: every group is whole again, probe: groups, recoversWithin: $recovers-within }
  - { name: every disk is attached again, probe: disks, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

abort:
  - { probe: writes, badFor: 8m }

limits: { zones: 3, instances: 9, etcdMembersDown: 9, quorumLoss: expected }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: data-lost, slo: no acknowledged write is missing, recoveryTimeout: 60s }
