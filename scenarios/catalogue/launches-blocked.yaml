name: launches-blocked
title: Lose one etcd member while launches fail
why: >-
  A zone can run out of capacity just when you need it. The group must keep trying, and the member must come back on its own once
  a launch succeeds. Until then, eight of nine members carry the load.
tags: [etcd, capacity]

parameters:
  launches-work-after: { default: 15s, description: "how long launches are blocked, or longer until one has failed" }
  recovers-within: { default: 5m, description: how long the group and the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: capacity, kind: asg-launch-failure, at: 0s, minDuration: $launches-work-after, select: { role: etcd } }
  - { id: member, kind: etcd-member-kill, after: capacity, at: 0s, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
  - { name: every group is back at full capacity, formerly: every group is whole again, probe: groups, recoversWithin: $recovers-within }
  # Broken under no-volume.
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-replacement, slo: every group is back at full capacity, because: We currently do not have sufficient }
