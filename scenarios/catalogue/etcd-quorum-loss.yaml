name: etcd-quorum-loss
title: 'Lose quorum: a majority of the etcd members at once'
why: >-
  A failed etcd cluster must recover fully automatically. The groups launch new machines, which attach the volumes of the lost
  ones, and the cluster comes back on its own with every write it ever acknowledged.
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
  - { id: majority, kind: instance-terminate, at: 0s, select: { role: etcd, pick: majority } }

slos:
  # Broken under no-replacement, no-volume and data-lost: four of nine members can't elect a leader.
  - { name: quorum recovers on its own, formerly: quorum is back by itself, probe: quorum, recoversWithin: $back-within }
  - { name: writes recover on their own, formerly: writes are back by themselves, probe: writes, longestOutage: $back-within }
  # Inconclusive under data-lost: members won't start on empty disks, and nothing can be read without a majority.
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: all members hold the same data, probe: data, recoversWithin: $recovers-within }
  - { name: every group is back at full capacity, formerly: every group is whole again, probe: groups, recoversWithin: $recovers-within }
  - { name: every disk is attached again, probe: disks, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

abort:
  - { probe: writes, badFor: 8m }

limits: { zones: 2, instances: 5, etcdMembersDown: 5, quorumLoss: expected }
recovery: { timeout: 10m, stableFor: 3s }

# This drill expects the loss of quorum, so none of its SLOs marks where that begins.
margin:
  probes:
    majority: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  slos:
    - { name: quorum is never lost, probe: majority, always: true }

failsWhen:
  - { sabotage: no-volume, slo: writes recover on their own, because: not attached }
