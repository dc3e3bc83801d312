name: etcd-leader-partition
title: Cut the etcd leader off from the other machines
why: >-
  To its peers, this looks like a machine that has lost power: no connection is closed, and nothing answers. They must elect a new
  leader within seconds, and the old one must follow it when it returns.
tags: [etcd, leader, network]

parameters:
  heals-after: { default: 15s, description: how long the leader is cut off }
  recovers-within: { default: 1m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: cut, kind: network-cut, at: 0s, for: $heals-after, select: { leader: true } }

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
