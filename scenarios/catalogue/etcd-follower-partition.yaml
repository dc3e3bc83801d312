name: etcd-follower-partition
title: Cut an etcd follower off from the other machines
why: >-
  A member that is cut off keeps calling elections, and without pre-vote it unseats the leader when it returns. Writes must
  continue while it is away, and pause only briefly when it is back.
tags: [etcd, network]

parameters:
  heals-after: { default: 15s, description: how long the follower is cut off }
  recovers-within: { default: 1m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: cut, kind: network-cut, at: 0s, for: $heals-after, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
