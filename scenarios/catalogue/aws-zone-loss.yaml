name: aws-zone-loss
title: Lose the machines, databases and caches of one zone
why: >-
  When a zone loses power, its machines stop, nothing can be launched there, and its databases and caches fail over. The other
  zones must keep serving and make up the capacity, and all must be well again once the power is back.
# It hits databases, so a suite that selects aws or zone must not get it.
tags: [managed-services, whole-zone]

parameters:
  zone: { default: any, description: 'the zone that loses its power, by name or id' }
  url: { optional: true, requiredBy: [requests], description: 'what your users request; without it, no requests are measured' }
  requests-back-within: { default: 2m, description: how long requests to that URL may fail }
  power-is-back-after: { default: 10m, description: how long the power stays off }
  refill-within: { default: 8m, description: how long the other zones may take to make up the capacity; shorter than the outage }
  recovers-within: { default: 30m, description: 'how long everything may take to recover, from the start of the outage', formerly: whole-again-within }

# Each probe and fault is left out where the account has nothing of its kind.
probes:
  requests: { kind: http, url: $url, rate: 2/s, every: 1s, timeout: 5s }
  targets: { kind: targets-healthy, optional: true, atLeast: 1 }
  workloads: { kind: workload-available, optional: true, every: 1s, timeout: 5s, atLeast: 1% }
  # With atLeast, a shortage that lasts until the undo is never held.
  deployments: { kind: workload-available, optional: true, every: 1s, timeout: 5s, atLeast: 100%, select: { owner: deployment/* } }
  # ECS may restart a task in the zone, where it doesn't count, so a full refill can't be asked for.
  services: { kind: ecs-tasks, optional: true, atLeast: 1 }
  refill: { kind: asg-capacity, optional: true, every: 1s, timeout: 5s, only: hit-multi-zone }
  groups: { kind: asg-capacity, optional: true, every: 1s, timeout: 5s, only: hit }
  balance: { kind: asg-balanced, optional: true, every: 1s, timeout: 5s, only: hit-rebalancing }

baseline: { for: 5s }

faults:
  - { id: databases, kind: rds-failover, optional: true, at: 0s, select: { zone: $zone, optedIn: true } }
  - { id: caches, kind: elasticache-failover, optional: true, at: 0s, select: { zone: $zone, optedIn: true } }
  - { id: tasks, kind: ecs-task-stop, optional: true, at: 0s, select: { zone: $zone, optedIn: true } }
  - { id: power, kind: zone-power-loss, optional: true, at: 0s, for: $power-is-back-after, machines: stop, select: { zone: $zone, optedIn: true } }

slos:
  - { name: requests soon succeed again, probe: requests, longestOutage: $requests-back-within }
  - { name: every target group keeps a healthy target, probe: targets, always: true }
  - { name: groups refill in the other zones, probe: refill, recoversWithin: $refill-within, from: power }
  - { name: every group is back at full capacity, probe: groups, recoversWithin: $recovers-within, outageUntilUndo: expected }
  - { name: groups spread over their zones again, probe: balance, recoversWithin: $recovers-within }
  # Not recoversWithin: pods move once more when their groups rebalance.
  # A StatefulSet's pod waits for its volume, so one replica elsewhere is enough.
  - { name: no workload stays down with the zone, probe: workloads, longestOutage: $refill-within }
  - { name: Deployments refill in the other zones, probe: deployments, longestOutage: $refill-within }
  - { name: no ECS service stays down with the zone, probe: services, longestOutage: $refill-within }

undoEarly: true
abort:
  - { probe: requests, badFor: 5m }
  - { probe: targets, badFor: 5m }

# The environment's limits and opt-in decide how large the zone may be.
limits: { zones: 1, instances: 1000, etcdMembersDown: 3, tasksOfService: all, quorumLoss: refuse }
recovery: { timeout: 30m, stableFor: 5s }

failsWhen:
  - { sabotage: launch-stays-suspended, undo: power, because: aws autoscaling resume-processes }
