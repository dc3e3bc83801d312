name: etcd-power-cut
title: Cut the power to the etcd leader's machine
why: >-
  No API can do to a machine in a rack what a tripped fuse does: nothing is flushed, and its peers get no warning. A command of
  your own can, through the machine's power controller. Writes must resume within seconds, and the member must come back with its
  data.
tags: [etcd, leader, hosts]
# A lab's machines have no power supply. The environment file defines the command, for example
#   commands: { power-off: { run: [./power.sh, off, $names], undo: [./power.sh, on, $names], inForce: [./power.sh, is-off, $names] } }
lab: none

parameters:
  command: { default: power-off, description: the command's name in the environment file }
  power-is-back-after: { default: 30s, description: how long the machine is without power, formerly: on-again-after }
  recovers-within: { default: 5m, description: how long it may take to boot and catch up, formerly: whole-again-within }

probes:
  writes: { kind: etcd-write, every: 20ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
  consistency: { kind: etcd-consistency, every: 1s, timeout: 2s, rate: 20/s }

baseline: { for: 3s }

faults:
  - { id: power, kind: command, at: 0s, for: $power-is-back-after, run: $command, select: { leader: true } }

slos:
  - { name: writes are back within 10 s, probe: writes, longestOutage: 10s }
  - { name: the member is back and caught up, probe: members, recoversWithin: $recovers-within }
  - { name: etcd stays consistent, probe: consistency, consistent: true }

undoEarly: true
abort:
  - { probe: writes, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-restart, slo: the member is back and caught up }
