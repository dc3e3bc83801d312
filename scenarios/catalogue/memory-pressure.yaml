name: memory-pressure
title: Starve a machine of memory
why: >-
  A leak in another process can push the page cache out of memory. The service on that machine must keep answering in time, or its
  traffic must go elsewhere.
tags: [hosts, pressure]
# A lab's machines all share the host's CPUs and memory.
lab: none

parameters:
  machine: { example: app-1, description: the name of the machine }
  url: { names: url, example: 'https://api.example.com/orders', description: a URL that depends on it }
  take: { default: 50%, description: the share of the available memory to take }
  released-after: { default: 30s, description: how long the pressure lasts }
  availability: { default: 99%, description: the share of requests that must succeed }
  p99: { default: 1s, description: how long 99% of them may take }

probes:
  requests: { kind: http, url: $url, rate: 10/s, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: memory, kind: memory-pressure, at: 0s, for: $released-after, take: $take, select: { names: [$machine], pick: 1 } }

slos:
  - { name: requests keep succeeding, probe: requests, availability: $availability, during: fault }
  - { name: requests stay fast, probe: requests, latency: { p99: $p99 }, during: fault }

undoEarly: true
abort:
  - { probe: requests, badFor: 2m }

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 3s }
