name: broker-loss
title: Freeze one event broker
why: >-
  A hung broker keeps its connections and still leads some of the streams. While it hangs, the other brokers must take over those
  streams, with every acknowledged event.
tags: [kubernetes, events]
lab: specimen

parameters:
  namespace: { default: events, description: the brokers' namespace }
  workload: { default: statefulset/nats, description: the brokers }
  topic: { default: payments.made, description: the topic that events are published to }
  output-topic: { default: notifications.sent, description: the topic where the last consumer reports each event it has processed, formerly: told-in }
  event: { default: '{"id":"{id}","account":"acc_{key}","amountPence":1}', description: 'the body of an event, with its id and key' }
  frozen-for: { default: 60s, description: 'how long it hangs; longer than events may be delayed' }
  flows-again-within: { default: 40s, description: how long events may be delayed }

probes:
  events: { kind: events, topic: $topic, readFrom: $output-topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 10s, lostAfter: 30s }

baseline: { for: 3s, within: 3m }

faults:
  - { id: broker, kind: container-signal, signal: STOP, at: 0s, for: $frozen-for, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  - { name: events soon flow again, formerly: events are soon published and delivered again, probe: events, longestOutage: $flows-again-within }
  - { name: no event is lost, probe: events, lossless: true }

undoEarly: true
abort:
  - { probe: events, badFor: 2m }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, pods: 1, podsOfWorkload: 34% }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: broker-unreplicated, slo: events soon flow again, because: events are overdue }
