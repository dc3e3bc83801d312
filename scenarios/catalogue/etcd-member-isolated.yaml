name: etcd-member-isolated
title: Isolate one etcd member with a security group
why: >-
  A wrong security group is the most common way to cut a network, and an easy one to miss: open connections stay open, and only
  new ones fail. Clients should barely notice, and the member must recover once its groups are restored.
tags: [etcd, network]

parameters:
  groups-are-back-after: { default: 10s, description: how long the member is isolated }
  recovers-within: { default: 2m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  connections: { kind: etcd-reachable, every: 500ms, timeout: 1s, formerly: doors }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: isolation, kind: instance-isolate, at: 0s, for: $groups-are-back-after, select: { role: etcd, follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
  - { name: no machine is replaced, probe: groups, always: true }
  - { name: every member takes new connections again, probe: connections, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads, etcd-watch-gap and, if volumes are reattached, etcd-lost-write.
  - { name: etcd stays consistent, formerly: etcd tells no lie, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: groups-stay, slo: every member takes new connections again, because: still does not answer }
