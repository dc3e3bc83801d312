name: etcd-member-replace
title: Replace an etcd member
why: >-
  A member whose disk is lost has to be removed and added again, and the cluster can afford one failure less until then. Your
  procedure must end with a new member that votes and has caught up, while writes continue.
tags: [chore, membership]
# It runs your own commands: see docs/how-to/etcd-chores.md.
lab: none

parameters:
  max-write-outage: { default: 5s, description: how long writes may fail or stall }
  max-member-outage: { default: 5m, description: how long the cluster may be a voter short }

probes:
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 2s, election: 10s }
  writes: { kind: etcd-write, every: 100ms, timeout: 2s, readBack: { rate: 10/s, noun: etcd write, maxLag: 2s } }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }

baseline: { for: 3s }

faults:
  - { id: replace, kind: etcd-member-replace, at: 0s, select: { follower: true, pick: 1 } }

slos:
  - { name: quorum is never lost, probe: quorum, always: true }
  - { name: writes continue, probe: writes, longestOutage: $max-write-outage }
  - { name: no acknowledged write is lost, probe: writes, lossless: true }
  - { name: the new member votes in time, probe: members, longestOutage: $max-member-outage }

abort:
  - { probe: quorum, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }
