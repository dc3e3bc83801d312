name: etcd-volume-detached
title: Detach the disk of a running etcd member
why: >-
  A member that can no longer write must not take the cluster down with it. Once the disk is attached again, the member must
  recover on its own, with its data.
tags: [etcd, disk]

parameters:
  disk-is-back-after: { default: 10s, description: how long the volume is detached }
  recovers-within: { default: 5m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  disks: { kind: volumes-attached, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: disk, kind: volume-detach, at: 0s, for: $disk-is-back-after, select: { role: etcd, follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  # Broken under no-volume and volume-stays-detached.
  - { name: every disk is attached again, probe: disks, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: volume-stays-detached, undo: disk, because: aws ec2 attach-volume }
