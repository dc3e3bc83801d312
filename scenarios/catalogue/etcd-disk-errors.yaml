name: etcd-disk-errors
title: Make an etcd follower's disk fail
why: >-
  etcd exits when it can't flush its log. The other members must carry on, and the member must be restarted by its supervisor and
  come back with its data.
tags: [etcd, disk]

parameters:
  restored-after: { default: 20s, description: how long each fsync fails, formerly: works-again-after }
  recovers-within: { default: 2m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: disk, kind: disk-fail, at: 0s, for: $restored-after, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: no-restart, slo: every member is back and caught up }
