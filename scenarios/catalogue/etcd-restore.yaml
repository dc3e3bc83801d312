name: etcd-restore
title: Restore etcd from a snapshot
why: >-
  A backup is only proven by restoring it. This takes a snapshot, restores the whole cluster from it, and measures how long that
  takes and which writes are gone. Whatever any client writes after the snapshot is lost for good.
tags: [restore]
# It runs your own commands: see docs/how-to/etcd-chores.md.
lab: none

parameters:
  snapshot-age: { default: 5s, description: how long after the snapshot the restore begins }
  rpo: { default: 30s, description: the longest span of acknowledged writes that may be lost }
  rto: { default: 5m, description: how long etcd may be down }

probes:
  writes: { kind: etcd-write, every: 100ms, timeout: 2s, readBack: { rate: 10/s, noun: etcd write, maxLag: 2s } }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }

baseline: { for: 3s }

faults:
  - { id: restore, kind: etcd-restore, at: 0s, snapshotAge: $snapshot-age }

slos:
  - { name: only the newest writes are lost, probe: writes, rpo: $rpo }
  - { name: writes are back in time, probe: writes, longestOutage: $rto }
  - { name: every member is back in time, probe: members, longestOutage: $rto }

# Stopping a restore halfway helps nobody, so this comes late.
abort:
  - { probe: writes, badFor: 1h }

limits: { zones: 0, instances: 0, etcdMembersDown: 9, quorumLoss: expected }
recovery: { timeout: 10m, stableFor: 3s }
