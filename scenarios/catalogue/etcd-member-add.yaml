name: etcd-member-add
title: Add an etcd member, and remove it again
why: >-
  A new voter raises the quorum before it has any data, and the leader has to send it the whole database. Writes must continue
  while it joins, and when it leaves.
tags: [chore, membership]
# It runs your own commands: see docs/how-to/etcd-chores.md.
lab: none

parameters:
  remove-after: { default: 30s, description: how long the new member stays }
  max-write-outage: { default: 5s, description: how long writes may fail or stall }
  max-member-outage: { default: 1m, description: how long a voter may be down or behind }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 100ms, timeout: 2s, readBack: { rate: 10/s, noun: etcd write, maxLag: 2s } }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }

baseline: { for: 3s }

faults:
  - { id: add, kind: etcd-member-add, at: 0s, for: $remove-after }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes continue, probe: writes, longestOutage: $max-write-outage }
  - { name: no acknowledged write is lost, probe: writes, lossless: true }
  - { name: every voter catches up in time, probe: members, longestOutage: $max-member-outage }

abort:
  - { probe: quorum, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }
