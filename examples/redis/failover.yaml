name: failover
title: Cut the master off from its replicas
why: A replica must take over, and it must have every payment that was acknowledged.
probes:
  pay:
    kind: http-writes
    noun: payment
    rate: 5/s
    write: { url: "http://127.0.0.1:7083/payments", body: '{"id":"{{uuid}}"}' }
    read: { url: "http://127.0.0.1:7083/payments" }
baseline: { for: 3s }
faults:                          # longer than Sentinel's down-after-milliseconds, 30 s by default
  - { id: cut, kind: network-cut, for: 45s, select: { role: primary } }
slos:
  - { name: no payment is lost, probe: pay, lossless: true }
recovery: { timeout: 3m, stableFor: 5s }
