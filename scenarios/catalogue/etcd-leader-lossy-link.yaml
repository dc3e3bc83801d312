name: etcd-leader-lossy-link
title: Drop packets between the etcd leader and its peers
why: >-
  Every write passes through the leader, and a lossy link may never be bad enough for the others to replace it. Writes must keep
  flowing, with this leader or another.
tags: [etcd, leader, network, gray]

parameters:
  lost: { default: 10%, description: the share of packets that are dropped }
  heals-after: { default: 20s, description: how long packets are dropped }
  recovers-within: { default: 1m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: link, kind: network-slow, at: 0s, for: $heals-after, loss: $lost, peers: { role: etcd }, select: { leader: true } }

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
