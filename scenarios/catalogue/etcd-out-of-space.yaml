name: etcd-out-of-space
title: Let etcd run out of space
why: >-
  Once etcd exceeds its quota, it rejects all writes until the alarm is cleared. Reads must keep working and stay correct, no
  member may leave or be restarted because of it, and writes must resume as soon as the alarm is cleared.
tags: [etcd, disk, quorum]

parameters:
  restored-after: { default: 20s, description: how long etcd refuses writes, formerly: room-again-after }
  writes-back-within: { default: 30s, description: 'how long writes may be down, including the time of the alarm' }
  recovers-within: { default: 2m, description: how long a member that has left may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: space, kind: etcd-space, at: 0s, for: $restored-after }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: written data stays readable, formerly: what was written can be read all the time, probe: ledger, always: true }
  - { name: writes resume when the alarm is cleared, formerly: writes are back with the end of the alarm, probe: writes, recoversWithin: $writes-back-within }
  - { name: every member is present and caught up, formerly: every member is there and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads and etcd-watch-gap.
  - { name: etcd stays consistent, probe: consistency, consistent: true }

abort:
  - { probe: quorum, badFor: 60s }

# No machine is hit, but no member accepts writes.
limits: { zones: 0, instances: 0, etcdMembersDown: 9, quorumLoss: expected }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
