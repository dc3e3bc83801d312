name: rolling-crash
title: Kill every broker in turn
why: Each broker must be in sync again before the next one goes, and no acknowledged event may be lost.
probes:
  events: { kind: events, topic: drills.events, rate: 20/s, timeout: 5s, overdueAfter: 5s }
baseline: { for: 3s }
faults:
  - { id: kill, kind: process-kill, rolling: true, process: { port: 9092 }, select: { role: kafka } }
slos:
  - { name: no event is lost, probe: events, lossless: true }
recovery: { timeout: 5m, stableFor: 5s }
