name: etcd-rolling-replacement
title: Replace all etcd members, one at a time
why: >-
  This is how new images and certificates are rolled out: each machine is shut down cleanly, and the next only once the previous
  one has recovered. The cluster must carry its load throughout, and still have all its data when every machine has been replaced.
tags: [etcd, maintenance]

parameters:
  each-within: { default: 2m, description: how long a member may be down }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  data: { kind: etcd-hash, every: 500ms, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  groups: { kind: asg-capacity, every: 500ms, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: each, kind: instance-terminate, how: orderly, rolling: true, at: 0s, select: { role: etcd } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are never down for 10 s, formerly: writes are never away for 10 s, probe: writes, longestOutage: 10s }
  - { name: no group is below capacity for long, formerly: no group is incomplete for longer, probe: groups, longestOutage: $each-within }
  # Broken under no-volume and data-lost: the first replacement finds no disk, or an empty one.
  - { name: no member is down for long, formerly: no member is away for longer, probe: members, longestOutage: $each-within }
  # Holds even under data-lost: eight members have every entry, and the drill stops while the ninth is down.
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: 10m }
  - { name: all members hold the same data, probe: data, recoversWithin: 10m }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

# One at a time, but in the end every machine and every zone is hit.
limits: { zones: 3, instances: 9, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 1s }

failsWhen:
  - { sabotage: no-replacement, slo: no group is below capacity for long, because: We currently do not have sufficient }
