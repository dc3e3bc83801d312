name: zone-power-loss
title: Terminate a zone's etcd machines, and block launches there
why: >-
  The zone's machines are gone, and nothing can be launched there until power returns: a volume and a group of one are tied to
  their zone. The other two zones keep quorum, and the zone must come back on its own as soon as it can.
tags: [etcd, zone]

parameters:
  zone: { default: any, description: the zone that loses its power }
  power-is-back-after: { default: 15s, description: how long nothing can be launched in the zone }
  recovers-within: { default: 5m, description: how long the groups and the members may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }
  machines: { kind: instances-running, every: 1s, timeout: 5s, select: { role: etcd } }
  disks: { kind: volumes-attached, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: power, kind: zone-power-loss, at: 0s, for: $power-is-back-after, select: { role: etcd, zone: $zone } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  # Broken under launch-stays-suspended and no-replacement: nothing is launched when power returns.
  - { name: every machine is running again, formerly: every machine runs again, probe: machines, recoversWithin: $recovers-within }
  - { name: every group is back at full capacity, formerly: every group is whole again, probe: groups, recoversWithin: $recovers-within }
  # Broken under no-volume: machines without their disks.
  - { name: every disk is attached again, probe: disks, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 3, etcdMembersDown: 3, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: launch-stays-suspended, undo: power, because: aws autoscaling resume-processes }
