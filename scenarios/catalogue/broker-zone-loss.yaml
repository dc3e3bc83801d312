name: broker-zone-loss
title: Lose a zone's nodes, including a broker and some consumers
why: >-
  A broker's disk is tied to its zone, so the broker can't move. Until power returns, two brokers of three must be enough to
  accept and deliver events.
tags: [kubernetes, events, zone]
lab: specimen

parameters:
  zone: { default: any, description: the zone whose nodes are lost }
  topic: { default: payments.made, description: the topic that events are published to }
  output-topic: { default: notifications.sent, description: the topic where the last consumer reports each event it has processed, formerly: told-in }
  event: { default: '{"id":"{id}","account":"acc_{key}","amountPence":1}', description: 'the body of an event, with its id and key' }
  power-is-back: { default: 60s, description: 'how long launches are suspended; longer than events may be delayed' }
  flows-again-within: { default: 40s, description: how long events may be delayed }
  recovers-within: { default: 5m, description: how long the nodes may take to recover, formerly: whole-again-within }

probes:
  events: { kind: events, topic: $topic, readFrom: $output-topic, text: $event, rate: 40/s, every: 250ms, timeout: 5s, overdueAfter: 10s, lostAfter: 30s }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }

baseline: { for: 3s, within: 3m }

faults:
  - { id: launches, kind: asg-suspend, at: 0s, for: $power-is-back, processes: [Launch], select: { role: worker } }
  - { id: nodes, kind: node-loss, after: launches, select: { zone: $zone } }

slos:
  - { name: events soon flow again, formerly: events are soon published and delivered again, probe: events, longestOutage: $flows-again-within }
  - { name: no event is lost, probe: events, lossless: true }
  - { name: every node is ready again, probe: nodes, recoversWithin: $recovers-within }

undoEarly: true
abort:
  - { probe: events, badFor: 2m }

limits: { zones: 1, instances: 2, etcdMembersDown: 1, nodes: 2, podsOfWorkload: 67% }
recovery: { timeout: 10m, stableFor: 8s }

# The zone decides which stream is lost: the one that is published to, or one that consumers read. An event for a lost stream
# times out, or is rejected at once because no broker is there to take it.
failsWhen:
  - { sabotage: broker-unreplicated, slo: events soon flow again, because: [timeout, unreachable, events are overdue] }
