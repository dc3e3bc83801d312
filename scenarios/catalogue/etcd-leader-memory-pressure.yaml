name: etcd-leader-memory-pressure
title: Starve the etcd leader's machine of memory
why: >-
  A leak in another process can push the page cache out of memory. The leader must keep up with its heartbeats and writes, or be
  replaced within seconds.
tags: [pressure]
# A lab's machines all share the host's CPUs and memory.
lab: none

parameters:
  take: { default: 50%, description: the share of the available memory to take }
  released-after: { default: 30s, description: how long the pressure lasts }
  recovers-within: { default: 2m, description: how long the member may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: memory, kind: memory-pressure, at: 0s, for: $released-after, take: $take, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
