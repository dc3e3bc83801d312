name: etcd-leader-loss
title: Lose the etcd leader, by killing its process
why: >-
  Without a leader, etcd accepts no writes. The members must elect a new one within seconds, and the killed member must be
  restarted by its supervisor and catch up.
tags: [etcd, leader]

parameters:
  restarted-by: { optional: true, description: 'what restarts it, if the plan cannot find out' }
  recovers-within: { default: 5m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: leader, kind: process-kill, at: 0s, restartedBy: $restarted-by, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: failed writes spend at most 2 % of the month's error budget, probe: writes, errorBudget: { slo: 99.95%, window: 30d, spend: 2% } }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }
