name: etcd-one-way-partition
title: Let the etcd leader send but not receive
why: >-
  A faulty cable, switch or firewall rule can drop packets in one direction only. The others still hear from the leader, but it
  gets no replies. It must notice and step down, and must not serve stale reads in the meantime.
tags: [etcd, leader, network, gray]

parameters:
  restored-after: { default: 15s, description: how long the leader receives nothing, formerly: hears-again-after }
  recovers-within: { default: 1m, description: how long the member may take to catch up, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: deaf, kind: network-cut, at: 0s, for: $restored-after, direction: in, select: { leader: true } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  # Broken under etcd-stale-reads and etcd-watch-gap.
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
