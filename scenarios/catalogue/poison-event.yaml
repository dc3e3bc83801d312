name: poison-event
title: Publish an event that a consumer can't process
why: >-
  A malformed event is published by mistake and stays in the log. A consumer that retries it forever blocks every event behind it,
  so it has to be set aside.
tags: [kubernetes, events]
lab: specimen

parameters:
  namespace: { default: bank, description: the consumer's namespace }
  workload: { default: deployment/ledger, description: the consumer that can't process the event }
  topic: { default: payments.made, description: the topic that events are published to }
  output-topic: { default: notifications.sent, description: the topic where the last consumer reports each event it has processed, formerly: told-in }
  event: { default: '{"id":"{id}","account":"acc_{key}","amountPence":1}', description: 'the body of a valid event, with its id and key' }
  held-up-for: { default: 5s, description: how long other events may be delayed }

probes:
  events: { kind: events, topic: $topic, readFrom: $output-topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 5s, lostAfter: 10s }

baseline: { for: 3s, within: 3m }

faults:
  - { id: poison, kind: event-poison, at: 0s, topic: $topic, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: other events are still delivered, formerly: all others go on being delivered, probe: events, longestOutage: $held-up-for }
  - { name: no other event is lost, formerly: no other is lost, probe: events, lossless: true }

abort:
  - { probe: events, badFor: 2m }

limits: { zones: 0, instances: 0, etcdMembersDown: 0 }
recovery: { timeout: 2m, stableFor: 10s }

failsWhen:
  - { sabotage: consumer-retries-forever, slo: other events are still delivered, because: events are overdue }
