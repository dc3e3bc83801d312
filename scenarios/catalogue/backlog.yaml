name: backlog
title: Stop an event consumer for a minute
why: >-
  Payments keep coming in while nothing books them. Customers must not notice, and once the consumers are back they must clear the
  backlog without losing an event.
tags: [kubernetes, events]
lab: specimen

parameters:
  namespace: { default: bank, description: the consumer's namespace }
  workload: { default: deployment/ledger, description: the consumer to stop }
  group: { default: ledger, description: the name of its consumer group }
  topic: { default: payments.made, description: the topic that events are published to }
  output-topic: { default: notifications.sent, description: the topic where the last consumer reports each event it has processed, formerly: told-in }
  event: { default: '{"id":"{id}","account":"acc_{key}","amountPence":1}', description: 'the body of an event, with its id and key' }
  url: { default: 'http://api-gateway/payments', description: the URL that customers post payments to }
  payment: { default: '{"account":"acc_1","to":"acc_2","amountPence":1}', description: the body of a payment }
  away-for: { default: 60s, description: how long the consumers are stopped }
  caught-up-within: { default: 2m, description: 'how long clearing the backlog may take, counted from when the consumers stopped' }

probes:
  events: { kind: events, topic: $topic, readFrom: $output-topic, text: $event, rate: 20/s, every: 250ms, timeout: 5s, lostAfter: 20s }
  backlog: { kind: consumer-lag, topic: $topic, groups: [$group], atMost: 100, every: 250ms, timeout: 2s }
  requests: { kind: http, url: $url, method: POST, body: $payment, headers: { content-type: application/json }, via: node-local, rate: 24/s, every: 250ms, timeout: 5s }

baseline: { for: 3s, within: 3m }

faults:
  - { id: consumers, kind: deployment-scale, to: 0, at: 0s, for: $away-for, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: the backlog is cleared, formerly: the backlog is worked off, probe: backlog, recoversWithin: $caught-up-within }
  - { name: no event is lost, probe: events, lossless: true }
  - { name: customers don't notice, probe: requests, availability: 95% }

undoEarly: true
abort:
  - { probe: requests, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: no-reschedule, slo: the backlog is cleared, because: still bad (events are waiting to be processed) }
