name: broker-frozen
title: Freeze the leading broker's process
why: >-
  A broker that hangs keeps its connections open, so nobody gets an error. Another must take over with every acknowledged
  event, and the first must catch up when it resumes.
tags: [events, failover]
# It needs the role lookups that firedrill init writes for Kafka or NATS.
lab: none

parameters:
  role: { default: topic-leader, description: 'the broker to hit, by its name under roleLookups in the environment file, such as controller' }
  topic: { default: drills.events, defaultFrom: topic, description: the topic that events are published to }
  event: { default: '{"id":"{id}","key":"{key}"}', description: 'the body of an event, with its id and key' }
  port: { default: 9092, defaultFrom: broker-port, description: a port that the broker listens on }
  frozen-for: { optional: true, description: how long it hangs; by default as long as events may be delayed }
  back-within: { default: 40s, description: how long events may be rejected or delayed }

probes:
  events: { kind: events, topic: $topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 5s }

baseline: { for: 3s }

faults:
  - { id: freeze, kind: process-pause, at: 0s, for: $frozen-for, process: { port: $port }, select: { role: $role } }

slos:
  - { name: events soon flow again, probe: events, longestOutage: $back-within }
  - { name: no event is lost, probe: events, lossless: true }

abort:
  - { probe: events, badFor: 5m }

undoEarly: true
limits: { zones: 0, instances: 1, etcdMembersDown: 0 }
recovery: { timeout: 10m, stableFor: 5s }
