name: etcd-zone-plus-one
title: Lose the etcd members of a zone, and one more
why: >-
  A zone can fail while another machine is down for maintenance. That leaves five of nine members, a bare majority. Writes must
  continue, and every lost member must come back on its own, with its data.
tags: [etcd, zone]

parameters:
  zone: { default: any, description: the zone to lose }
  recovers-within: { default: 5m, description: how long the groups and the members may take to recover, formerly: whole-again-within }

probes:
  # The remaining five may need an election in which all five agree, and that can take a few rounds.
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s, formerly: lies }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { role: etcd } }

baseline: { for: 3s }

faults:
  - { id: zone, kind: instance-terminate, at: 0s, select: { role: etcd, zone: $zone } }
  - { id: extra, kind: instance-terminate, at: 1s, select: { role: etcd, notZone: $zone, pick: 1 } }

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

limits: { zones: 1, instances: 4, etcdMembersDown: 4, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-replacement, slo: every group is back at full capacity, because: We currently do not have sufficient }
  - { sabotage: no-volume, slo: every member is back and caught up, because: not attached }
