name: consumer-loss
title: Kill a consumer in the middle of a batch
why: >-
  Events are processed long after the request was answered, so no client will retry them. The events that a consumer held when it
  died must go to another one: none is lost, and at most one batch is delivered twice.
tags: [kubernetes, events]
lab: specimen

parameters:
  namespace: { default: bank, description: the consumer's namespace }
  workload: { default: deployment/ledger, description: the workload whose pod is killed }
  topic: { default: payments.made, description: the topic that events are published to }
  output-topic: { default: notifications.sent, description: the topic where the last consumer reports each event it has processed, formerly: told-in }
  event: { default: '{"id":"{id}","account":"acc_{key}","amountPence":1}', description: 'the body of an event, with its id and key' }
  batch: { default: 100, description: the most events that a consumer holds at once }
  ready-again-within: { default: 2m, description: how long the replacement may take to be ready }

probes:
  events: { kind: events, topic: $topic, readFrom: $output-topic, text: $event, rate: 80/s, every: 250ms, timeout: 5s, overdueAfter: 12s, lostAfter: 20s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 3m }

faults:
  - { id: consumer, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, pick: 1 } }

slos:
  - { name: no event is lost, probe: events, lossless: true }
  - { name: at most one batch is delivered twice, formerly: at most a batch comes twice, probe: events, duplicates: $batch }
  - { name: every pod is ready again, probe: pods, recoversWithin: $ready-again-within }

abort:
  - { probe: events, badFor: 2m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1, podsOfWorkload: 50% }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: consumer-acks-early, slo: no event is lost, because: "was acknowledged and never arrived, though later ones did" }
