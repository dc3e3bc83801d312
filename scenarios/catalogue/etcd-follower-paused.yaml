name: etcd-follower-paused
title: Pause an etcd follower
why: >-
  A member that hangs keeps its connections open, and falls behind. The others must not wait for it, and when it resumes it must
  catch up without serving stale reads.
tags: [etcd, gray]

parameters:
  continues-after: { default: 20s, description: how long the follower hangs }
  recovers-within: { default: 1m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: pause, kind: process-pause, at: 0s, for: $continues-after, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 5 s, probe: writes, longestOutage: 5s }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
