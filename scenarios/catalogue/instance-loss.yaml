name: instance-loss
title: Lose one machine of a group
why: >-
  Machines die without warning. Their Auto Scaling Group must notice and launch a replacement without anyone's help.
tags: [aws, capacity]

parameters:
  auto-scaling-group: { names: auto-scaling-group, default: '*', description: 'the Auto Scaling Group that loses a machine; * for any' }
  recovers-within: { default: 10m, description: how long the group may take to get back to full capacity, formerly: whole-again-within }

probes:
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { names: [$auto-scaling-group] } }

baseline: { for: 3s }

faults:
  - { id: machine, kind: instance-terminate, at: 0s, select: { tags: { 'aws:autoscaling:groupName': $auto-scaling-group }, pick: 1 } }

slos:
  - { name: the group has all its machines again, probe: groups, recoversWithin: $recovers-within }

abort:
  - { probe: groups, badFor: 14m }

# It may be the only machine in its zone.
limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 15m, stableFor: 3s }

failsWhen:
  - { sabotage: no-replacement, slo: the group has all its machines again, because: We currently do not have sufficient }
