name: etcd-robustness
title: Look for correctness bugs in etcd
why: >-
  Most of etcd's known correctness bugs need a load like that of Kubernetes, and a crash or a pause at an unlucky moment. This
  drill keeps hitting one member at a time, in an order that is drawn from the seed, and checks every answer that etcd gave.
# A game day that draws from tag:etcd must not get a drill that compacts etcd, and may leave a member corrupted.
tags: [consistency]

parameters:
  duration: { default: 2m, description: for how long faults are injected }
  rate: { default: 200/s, description: 'how many operations the clients send, up to etcd.maxRate of the environment' }
  recovers-within: { default: 3m, description: 'how long a member may be away, including the time for which it is paused' }

probes:
  consistency: { kind: etcd-consistency, workload: kubernetes, clients: 18, rate: $rate, every: 1s, timeout: 2s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }

baseline: { for: 3s }

faults:
  - { id: crash, kind: process-kill, during: etcd-transactions, select: { role: etcd, pick: 1 }, repeat: { for: $duration } }
  - { id: defrag, kind: process-kill, during: etcd-defrag, select: { role: etcd, pick: 1 }, repeat: { for: $duration } }
  - { id: compaction, kind: process-kill, during: etcd-compaction, select: { role: etcd, pick: 1 }, repeat: { for: $duration } }
  - { id: behind, kind: process-pause, until: etcd-snapshot, for: 2m, select: { follower: true, pick: 1 }, repeat: 2 }

slos:
  - { name: etcd stays consistent, probe: consistency, consistent: true }
  - { name: every member comes back, probe: members, recoversWithin: $recovers-within }

abort:
  - { probe: consistency, badFor: 60s }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 3m, stableFor: 1s }

failsWhen:
  - { sabotage: etcd-stale-reads, slo: etcd stays consistent, because: gave a stale answer }
