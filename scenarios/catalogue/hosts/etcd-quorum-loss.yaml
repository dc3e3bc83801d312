name: etcd-quorum-loss
title: Lose quorum, by freezing a majority of etcd's processes
why: >-
  Without a majority, etcd must accept no writes, and afterwards it must recover on its own with every write it ever acknowledged.
  The members are frozen and then resumed, because killed ones may be restarted before anyone misses them.
tags: [etcd, quorum]

parameters:
  continues-after: { default: 15s, description: how long the members are frozen }
  back-within: { default: 1m, description: 'how long writes may be down, including the freeze' }
  recovers-within: { default: 5m, description: how long the members may take to recover, formerly: whole-again-within }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 1s }
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  ledger: { kind: etcd-durability, every: 500ms, timeout: 2s }
  data: { kind: etcd-hash, every: 1s, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: majority, kind: process-pause, at: 0s, for: $continues-after, select: { pick: majority } }

slos:
  - { name: quorum recovers on its own, probe: quorum, recoversWithin: $back-within }
  - { name: writes recover on their own, probe: writes, longestOutage: $back-within }
  - { name: no acknowledged write is missing, probe: ledger, recoversWithin: $recovers-within }
  - { name: all members hold the same data, probe: data, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

abort:
  - { probe: writes, badFor: 8m }

limits: { zones: 0, instances: 5, etcdMembersDown: 5, quorumLoss: expected }
recovery: { timeout: 10m, stableFor: 3s }

# This drill expects the loss of quorum, so none of its SLOs marks where that begins.
margin:
  probes:
    majority: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  slos:
    - { name: quorum is never lost, probe: majority, always: true }
