name: etcd-leader-loss
title: Lose the etcd leader
why: >-
  Without a leader, etcd accepts no writes. The remaining members must elect a new one within seconds, and the lost machine must
  be replaced automatically and get its data back.
tags: [etcd, leader]

parameters:
  recovers-within: { default: 5m, description: how long the group and the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: leader, kind: etcd-member-kill, at: 0s, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - name: failed writes spend at most 2 % of the month's error budget
    probe: writes
    errorBudget: { slo: 99.95%, window: 30d, spend: 2% }
  - { name: every group is back at full capacity, formerly: every group is whole again, probe: groups, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-volume, slo: every member is back and caught up, because: not attached }
