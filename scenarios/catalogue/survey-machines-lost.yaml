name: survey-machines-lost
title: Terminate machines of a group, as a survey does
why: >-
  One machine dies, or all that a group has in one zone. The others must keep serving, and the group must replace what it lost.
tags: [survey]
# It needs a service of your own.
lab: none

parameters:
  auto-scaling-group: { example: web, description: the Auto Scaling Group that loses machines }
  target-group: { optional: true, requiredBy: [targets, served], description: a target group that it registers them with }
  url: { optional: true, requiredBy: [requests], description: 'what your users request; without it, no requests are measured' }
  rate: { default: 50/s, description: how many requests are sent }
  timeout: { default: 2s, description: how long a request may take }
  zone: { optional: true, description: 'the zone whose machines are terminated, or any' }
  pick: { default: 1, description: 'how many are terminated, or all' }
  max-down: { default: 1, description: the most machines that this may be }
  served-again-within: { default: 2m, description: how long requests may keep failing }
  recovers-within: { default: 10m, description: how long the group may take to get back to full capacity, formerly: whole-again-within }

probes:
  requests: { kind: http, url: $url, rate: $rate, timeout: $timeout }
  groups: { kind: asg-capacity, every: 1s, timeout: 5s, select: { names: [$auto-scaling-group] } }
  targets: { kind: targets-healthy, select: { names: [$target-group] } }
  served: { kind: targets-healthy, atLeast: 1, select: { names: [$target-group] } }

baseline: { for: 3s }

faults:
  - { id: machines, kind: instance-terminate, at: 0s, select: { tags: { 'aws:autoscaling:groupName': $auto-scaling-group }, zone: $zone, pick: $pick } }

slos:
  - { name: requests move to the other machines, probe: requests, recoversWithin: $served-again-within }
  - { name: the target group keeps a healthy target, probe: served, always: true }
  - { name: all targets are healthy again, probe: targets, recoversWithin: $recovers-within }
  - { name: the group has all its machines again, probe: groups, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 5m }
  - { probe: groups, badFor: 1h }

limits: { zones: 1, instances: $max-down, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: $recovers-within, stableFor: 3s }
