name: broker-cut-off
title: Cut the leading broker off from the other machines
why: >-
  A leader that has lost its followers still hears from clients. It must not acknowledge events that the next leader won't
  have, and it must catch up afterwards.
tags: [events, failover]
# It needs the role lookups that firedrill init writes for Kafka or NATS.
lab: none

parameters:
  role: { default: topic-leader, description: 'the broker to hit, by its name under roleLookups in the environment file, such as controller' }
  topic: { default: drills.events, defaultFrom: topic, description: the topic that events are published to }
  event: { default: '{"id":"{id}","key":"{key}"}', description: 'the body of an event, with its id and key' }
  peers: { optional: true, description: the role of the machines that it is cut off from; by default all others }
  cut-for: { optional: true, description: how long it is cut off; by default as long as events may be delayed }
  back-within: { default: 40s, description: how long events may be rejected or delayed }

probes:
  events: { kind: events, topic: $topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 5s }

baseline: { for: 3s }

faults:
  - { id: cut, kind: network-cut, at: 0s, for: $cut-for, peers: { role: $peers }, select: { role: $role } }

slos:
  - { name: events soon flow again, probe: events, longestOutage: $back-within }
  - { name: no event is lost, probe: events, lossless: true }

abort:
  - { probe: events, badFor: 5m }

undoEarly: true
limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 10m, stableFor: 5s }
