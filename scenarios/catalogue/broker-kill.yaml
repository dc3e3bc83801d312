name: broker-kill
title: Kill the leading broker's process
why: >-
  A broker can crash at any moment. Another must take over with every acknowledged event, and the first must restart and
  catch up.
tags: [events, failover]
# It needs the role lookups that firedrill init writes for Kafka or NATS.
lab: none

parameters:
  role: { default: topic-leader, description: 'the broker to hit, by its name under roleLookups in the environment file, such as controller' }
  topic: { default: drills.events, defaultFrom: topic, description: the topic that events are published to }
  event: { default: '{"id":"{id}","key":"{key}"}', description: 'the body of an event, with its id and key' }
  port: { default: 9092, defaultFrom: broker-port, description: a port that the broker listens on }
  restarted-by: { optional: true, description: 'what restarts the broker, if the plan cannot find out' }
  back-within: { default: 40s, description: how long events may be rejected or delayed }

probes:
  events: { kind: events, topic: $topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 5s }

baseline: { for: 3s }

faults:
  - { id: kill, kind: process-kill, at: 0s, process: { port: $port }, restartedBy: $restarted-by, select: { role: $role } }

slos:
  - { name: events soon flow again, probe: events, longestOutage: $back-within }
  - { name: no event is lost, probe: events, lossless: true }

abort:
  - { probe: events, badFor: 5m }

limits: { zones: 0, instances: 1, etcdMembersDown: 0 }
recovery: { timeout: 10m, stableFor: 5s }
