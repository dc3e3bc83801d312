name: etcd-clock-skew
title: Set the etcd leader's clock ahead
why: >-
  Clocks drift, and they jump when a machine wakes up or reconnects to its time server. etcd times leases and elections by elapsed
  time, not by the wall clock, so no leadership, lease or write may be lost because one machine thinks it is tomorrow.
tags: [etcd, leader, clock, gray]
# A lab's machines all share the host's clock.
lab: none

parameters:
  ahead: { default: 1h, description: 'how far ahead; the member will reject TLS certificates that expire before then' }
  restored-after: { default: 30s, description: how long the clock is wrong, formerly: right-again-after }
  recovers-within: { default: 1m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: clock, kind: clock-skew, at: 0s, for: $restored-after, ahead: $ahead, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes continue, formerly: writes go on, probe: writes, longestOutage: 2s }
  - { name: every member is healthy, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 30s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-restart, slo: every member is healthy }
