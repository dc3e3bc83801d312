name: etcd-member-reboot
title: Reboot an etcd member's machine
why: >-
  Every kernel update ends in a reboot. The machine keeps its disk and its address, so nothing needs replacing. Clients should
  barely notice, and the member must come back on its own, with its data.
tags: [etcd, maintenance]

parameters:
  back-within: { default: 5m, description: how long the member may take to be back and caught up }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  data: { kind: etcd-hash, every: 500ms, timeout: 2s }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: reboot, kind: instance-reboot, at: 0s, select: { role: etcd, follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
  - { name: no machine is replaced, probe: groups, always: true }
  - { name: the member is back and caught up, probe: members, recoversWithin: $back-within }
  - { name: all members hold the same data, probe: data, recoversWithin: $back-within }

abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: data-lost, slo: the member is back and caught up, because: etcd does not come up }
