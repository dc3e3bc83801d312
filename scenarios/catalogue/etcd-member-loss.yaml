name: etcd-member-loss
title: Lose one etcd follower
why: >-
  The smallest and most common failure: one machine dies. A client that fails over should barely notice, and the machine must be
  replaced automatically and get its data back.
tags: [etcd]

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
  - { id: member, kind: etcd-member-kill, at: 0s, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  # No election is needed, so this is all about how fast a client finds another member.
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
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
  - { sabotage: no-replacement, slo: every group is back at full capacity, because: We currently do not have sufficient }
