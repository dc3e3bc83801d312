name: etcd-leader-slow-disk
title: Slow down the etcd leader's disk
why: >-
  The leader writes to its own disk before it tells the others, so that disk sets the pace of all writes. It loses leadership only
  if a write takes longer than the election timeout. A disk that is merely slow keeps every client waiting, and nothing fails.
tags: [etcd, leader, disk, gray]

parameters:
  delay: { default: 300ms, description: 'the delay added to each fsync; with 3s, another member becomes leader' }
  slow-for: { default: 15s, description: how long the disk is slow }
  recovers-within: { default: 1m, description: how long the member may take to catch up, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 5s, election: 10s }
  writes: { kind: etcd-write, every: 100ms, timeout: 5s, hedge: 5s }
  members: { kind: etcd-members, every: 250ms, timeout: 5s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 5s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: disk, kind: disk-slow, at: 0s, for: $slow-for, delay: $delay, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: half of the writes take under 2 s during the fault, formerly: half of the writes take less than 2 s meanwhile, probe: writes, latency: { p50: 2s }, during: fault }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads and etcd-watch-gap.
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
