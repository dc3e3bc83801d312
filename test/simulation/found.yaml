# Lives that have revealed a bug; each is a test. A row has only what differs from `usual` in found.ts.
# To add one: npm run simulate -- --seed <seed> --keep '<what it shows>'

- shows: a second fault leaves alone what the first has marked, although AWS does not tell of that yet
  seed: 1
  platform:
    membersByZone: [ 3, 1, 1 ]
    electionMs: 617
    bootMs: 12612
    launchMs: 19964
    healthCheckMs: 39412
    late: { ms: 60000, only: tags }
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults:
      - { id: first, kind: asg-suspend, at: 0s, processes: [ Launch ], select: { role: etcd }, for: 60s }
      - { id: second, kind: asg-suspend, at: 5s, processes: [ Terminate ], select: { role: etcd }, for: 60s }
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }

- shows: events that a consumer had acknowledged and not dealt with when it died are lost
  seed: 10
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    cluster:
      startMs: 2000
      silentMs: 5000
      evictAfterMs: 10000
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
      hasEvents: true
    sabotage: [ consumer-acks-early ]
  drill:
    probes:
      events: { kind: events, topic: payments.made, readFrom: notifications.sent, rate: 20/s, every: 1s, timeout: 5s, overdueAfter: 12s, lostAfter: 15s }
    faults:
      - { id: f, kind: pod-kill, graceSeconds: 0, at: 0s, select: { namespace: bank, owner: deployment/ledger, pick: 1 } }
    slos: [ { name: events arrive as they should, probe: events, lossless: true } ]
    recovery: { timeout: 30s, stableFor: 12s }

- shows: what a standstill has kept waiting holds up the requests after it
  seed: 100670
  platform:
    electionMs: 664
    bootMs: 12304
    launchMs: 9031
    healthCheckMs: 52569
    cluster:
      startMs: 7964
      silentMs: 33899
      evictAfterMs: 27355
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 729ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 1, select: { namespace: shop, names: [ web ] } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: { names: [ node-6 ] }, rate: 18/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: daemon-stop, at: 0s, for: 41s, select: { namespace: mesh, owner: daemonset/linkerd, pick: 1 } }
    slos: [ { probe: requests, name: requests succeed, longestOutage: 18201ms } ]

- shows: events come again when a consumer goes on that was given up
  seed: 11
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    cluster:
      startMs: 2000
      silentMs: 5000
      evictAfterMs: 10000
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
      hasEvents: true
  drill:
    probes:
      events: { kind: events, topic: payments.made, readFrom: notifications.sent, rate: 20/s, every: 1s, timeout: 5s, overdueAfter: 12s, lostAfter: 15s }
    faults:
      - { id: f, kind: container-signal, signal: STOP, at: 0s, for: 12s, select: { namespace: bank, owner: deployment/ledger, pick: 1 } }
    slos: [ { name: events arrive as they should, probe: events, duplicates: 2 } ]
    recovery: { timeout: 4m, stableFor: 12s }

- shows: two outages are not one long one because the answer between them is missing
  seed: 11153
  drill:
    probes:
      served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } }
      writes: { kind: etcd-write, every: 499ms, timeout: 1s }
    faults: [ { id: f1, kind: pod-kill, graceSeconds: 0, at: 0s, select: { namespace: shop, owner: deployment/web } } ]
    slos: [ { probe: served, name: the service has addresses, longestOutage: 2s } ]
  weather:
    slowShare: 0.05
  platform:
    electionMs: 1265
    bootMs: 22025
    launchMs: 16847
    healthCheckMs: 62074
    cluster: { startMs: 1173, silentMs: 20281, evictAfterMs: 10899, enforcesPolicies: true, resizes: done, restartsFrozen: false }

- shows: what somebody sets stays, also when they set something else later
  seed: 11434
  accidents:
    - { what: edited, edit: gives a group another launch template, machine: 1, atMs: 2960 }
    - { what: edited, edit: takes a machine away from drills, machine: 1, atMs: 32655 }
  platform:
    electionMs: 1568
    bootMs: 4806
    launchMs: 7326
    healthCheckMs: 37413
  drill:
    probes:
      writes: { kind: etcd-write, every: 345ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      groups: { kind: asg-capacity, every: 1s, select: { role: etcd } }
    faults: [ { id: f1, kind: asg-launch-failure, at: 0s, for: 60s, select: { role: etcd, zone: eu-west-1c } } ]
    slos: [ { name: all groups are there, probe: groups, longestOutage: 52312ms } ]
    limits: { quorumLoss: refuse, bystanders: [ etcd, worker ] }
  policy:
    {}

- shows: a network policy that somebody has deleted before its time cuts off nobody any more
  seed: 1216
  accidents:
    - { what: ended early, kind: network-deny, atMs: 8000 }
  platform:
    electionMs: 1215
    bootMs: 7933
    launchMs: 16932
    healthCheckMs: 12561
    cluster:
      startMs: 5017
      silentMs: 23639
      evictAfterMs: 24862
      mayBeDown: 1
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 576ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      pods: { kind: pods-ready, every: 1s, select: { namespace: shop } }
    faults:
      - { id: f1, kind: network-deny, direction: ingress, at: 0s, for: 54s, select: { namespace: bank, owner: deployment/api-gateway, pick: 1 } }
    slos: [ { name: all pods are there, probe: pods, longestOutage: 39261ms } ]

- shows: a partition that others have ended before its time has not shown what the drill says
  seed: 138
  drill:
    probes:
      writes: { kind: etcd-write, every: 221ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults: [ { id: f2, kind: zone-partition, scope: all, at: 8s, for: 16s, select: { role: etcd, zone: eu-west-1c } } ]
    slos: [ { probe: web, name: the service is back, recoversWithin: 2875ms } ]
  platform:
    electionMs: 1462
    bootMs: 3135
    launchMs: 8173
    healthCheckMs: 36821
    cluster:
      startMs: 4636
      silentMs: 26098
      evictAfterMs: 66313
      mayBeDown: 2
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  accidents:
    - { what: ended early, kind: zone-partition, atMs: 12000 }

- shows: a proxy that was told once that its delay is over is not told again
  seed: 16837
  hasWatchdog: true
  accidents:
    - { what: stalled, forMs: 17029, atMs: 2972 }
  platform:
    electionMs: 1586
    bootMs: 12602
    launchMs: 15307
    healthCheckMs: 38783
    cluster:
      startMs: 8670
      silentMs: 12263
      evictAfterMs: 52223
      mayBeDown: 1
      enforcesPolicies: true
      resizes: Deferred
      restartsFrozen: false
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 489ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: { zone: eu-west-1b }, rate: 18/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: mesh-latency, delay: 300ms, of: [ web.shop ], at: 0s, for: 57s, select: { namespace: shop, owner: daemonset/agent } }
    slos: [ { probe: requests, name: requests succeed, longestOutage: 15002ms } ]
  weather:
    answersWithinMs: 265
    slowShare: 0.05
    lostShare: 0.3

- shows: a return that does not last is no recovery
  seed: 1750
  platform:
    membersByZone: [ 2, 2, 3 ]
    electionMs: 1253
    bootMs: 4266
    launchMs: 12361
    healthCheckMs: 12177
    unhealed: [ 4 ]
  drill:
    probes:
      writes: { kind: etcd-write, every: 446ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults: [ { id: f1, kind: zone-power-loss, at: 0s, for: 55s, select: { role: etcd, zone: eu-west-1b } } ]
    slos:
      - { probe: writes, name: writes go on, longestOutage: 8369ms }
      - { probe: members, name: every member is back, recoversWithin: 10s }
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ] }
  weather:
    answersWithinMs: 173
    slowShare: 0.05
    throttledShare: 0.1
    lostShare: 0.3
    expiredForMs: 60000
  hasWatchdog: true
  accidents:
    - { what: killed, withItsMachine: false, atChange: 3, when: after }

- shows: a pod goes on that a killed run had asked to stop, where it stops only after the recovery has begun
  seed: 1876
  accidents:
    - { what: killed, withItsMachine: true, atChange: 9, when: sent }
  platform:
    electionMs: 1353
    bootMs: 7925
    launchMs: 23188
    healthCheckMs: 46563
    cluster:
      startMs: 13415
      silentMs: 24961
      evictAfterMs: 48480
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
      hasEvents: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 247ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      requests: { kind: http, url: http://web.shop/, rate: 12/s, every: 1s, timeout: 5s }
      events: { kind: events, topic: payments.made, keys: 3, rate: 9/s, every: 1s, timeout: 5s, overdueAfter: 12s, lostAfter: 20s }
    faults:
      - { id: f1, kind: daemon-kill, graceSeconds: 0, at: 0s, select: { namespace: mesh, owner: daemonset/linkerd } }
      - { id: f2, kind: container-signal, signal: STOP, at: 19s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos: [ { probe: events, name: events arrive as they should, ordered: true } ]

- shows: a fault is refused that would take the majority, as a member has died since the drill began
  seed: 2
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 60000
    healthCheckMs: 60000
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults:
      - { id: first, kind: asg-suspend, at: 0s, processes: [ AZRebalance ], for: 60s, select: { role: etcd, zone: eu-west-1a } }
      - { id: second, kind: instance-stop, at: 20s, for: 10s, select: { role: etcd, zone: eu-west-1c } }
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }
  accidents:
    - { what: machine lost, machine: 2, atMs: 10000 }

- shows: a fault whose time is over while the injection of another waits for a disruption budget
  seed: 201345
  platform:
    electionMs: 1143
    bootMs: 19287
    launchMs: 17117
    healthCheckMs: 24238
    cluster:
      startMs: 2136
      silentMs: 14555
      evictAfterMs: 32250
      mayBeDown: 0
      enforcesPolicies: false
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 465ms, timeout: 1s }
      requests: { kind: http, url: http://web.shop/, rate: 12/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: node-drain, at: 0s, for: 14s, select: { zone: eu-west-1a, pick: 1 } }
      - { id: f2, kind: pod-evict, within: 1m, at: 1s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos: [ { probe: requests, name: requests succeed, longestOutage: 13589ms } ]
  hasWatchdog: true

- shows: an undo that another fault keeps from its node does not hold up the undo of that other
  seed: 22492
  platform:
    electionMs: 1827
    bootMs: 2703
    launchMs: 8173
    healthCheckMs: 39171
    cluster:
      startMs: 4985
      silentMs: 21047
      evictAfterMs: 54804
      mayBeDown: 2
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 221ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults:
      - { id: f1, kind: daemon-stop, at: 0s, for: 12s, select: { namespace: shop, owner: daemonset/agent } }
      - { id: f2, kind: zone-partition, scope: all, at: 8s, for: 16s, select: { role: etcd, zone: eu-west-1c } }
    slos: [ { probe: web, name: the service is back, recoversWithin: 2875ms } ]
  hasWatchdog: true

- shows: a signal is not sent to a first process that has no handler for it
  seed: 2252
  platform:
    electionMs: 495
    bootMs: 11816
    launchMs: 6105
    healthCheckMs: 14960
    cluster:
      startMs: 14256
      silentMs: 17268
      evictAfterMs: 33081
      enforcesPolicies: true
      resizes: done
      restartsFrozen: true
      hasMesh: true
    oddities:
      - a network ACL denies a range
      - first processes handle no signals
      - a DaemonSet is replaced all at once
      - nodes have pods that nothing makes anew
      - a Job has pods beside the others
      - marks of an earlier run have come back
  drill:
    probes:
      writes: { kind: etcd-write, every: 618ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults:
      - { id: f1, kind: container-signal, signal: TERM, at: 0s, for: 32s, select: { namespace: bank, owner: deployment/api-gateway, pick: 1 } }
    slos: [ { probe: web, name: the service is back, recoversWithin: 17205ms } ]
  policy:
    {}

- shows: Ctrl-C while an eviction waits for a disruption budget
  seed: 22760
  platform:
    electionMs: 611
    bootMs: 7038
    launchMs: 29349
    healthCheckMs: 36377
    cluster:
      startMs: 13673
      silentMs: 7174
      evictAfterMs: 48809
      mayBeDown: 0
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 498ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 4, select: { namespace: shop, names: [ web ] } }
    faults: [ { id: f1, kind: node-drain, at: 0s, select: { notZone: eu-west-1c, pick: 1 } } ]
    slos: [ { probe: served, name: the service has addresses, longestOutage: 11664ms } ]
  hasWatchdog: true
  accidents:
    - { what: interrupted, atMs: 11172 }

- shows: a watchdog whose machine sleeps undoes what is left once it is awake
  seed: 24122
  hasWatchdog: true
  accidents:
    - { what: killed, withItsMachine: false, atChange: 1, when: meanwhile }
    - { what: asleep, forMs: 607021, atChange: 0, when: after }
  platform:
    electionMs: 1308
    bootMs: 8441
    launchMs: 21097
    healthCheckMs: 51058
  drill:
    probes:
      writes: { kind: etcd-write, every: 271ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults: [ { id: f2, kind: asg-launch-failure, at: 14s, for: 6s, select: { role: etcd, notZone: eu-west-1a } } ]
    slos: [ { probe: members, name: every member is back, recoversWithin: 195s } ]
    limits: { quorumLoss: refuse, bystanders: [ etcd, worker ] }
  policy:
    {}

- shows: an outage that fell into the sleep of the harness may have been longer than the one that it saw
  seed: 2728
  platform:
    electionMs: 622
    bootMs: 14033
    launchMs: 9534
    healthCheckMs: 51081
    cluster:
      startMs: 6492
      silentMs: 24935
      evictAfterMs: 28933
      mayBeDown: 1
      enforcesPolicies: false
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 218ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } }
      requests: { kind: http, url: http://web.shop/, rate: 18/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: node-loss, at: 0s, select: { zone: eu-west-1c, pick: 1 } }
      - { id: f2, kind: pod-kill, graceSeconds: 0, at: 18s, select: { namespace: shop, owner: deployment/web } }
    slos: [ { probe: served, name: the service has addresses, longestOutage: 3709ms } ]
  accidents:
    - { what: asleep, forMs: 238807, atChange: 0, when: after }

- shows: nothing is marked after a standstill, as others may have made it theirs
  seed: 29373
  accidents:
    - { what: stalled, forMs: 383335, atChange: 1, when: after }
    - { what: edited, edit: labels a namespace, machine: 2, atChange: 1, when: after }
  platform:
    electionMs: 1328
    bootMs: 12662
    launchMs: 20780
    healthCheckMs: 44188
    cluster:
      startMs: 14113
      silentMs: 16392
      evictAfterMs: 7096
      enforcesPolicies: true
      resizes: done
      restartsFrozen: true
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 485ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: { names: [ node-3 ] }, rate: 6/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: cpu-throttle, to: 10%, at: 0s, for: 48s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos: [ { probe: requests, name: requests succeed, longestOutage: 12671ms } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }
  policy:
    deny: { tags: { owner: somebody }, labels: { owner: somebody }, names: [ peer-5 ] }

- shows: writes that are taken for a moment between two elections end an outage
  seed: 29989
  platform:
    membersByZone: [ 3, 1, 1 ]
    electionMs: 602
    bootMs: 16358
    launchMs: 13680
    healthCheckMs: 51441
  drill:
    probes:
      writes: { kind: etcd-write, every: 328ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults:
      - { id: f1, kind: volume-detach, at: 0s, for: 35s, select: { role: etcd, pick: 1 } }
      - { id: f2, kind: volume-detach, at: 3s, for: 56s, select: { role: etcd, pick: 1 } }
    slos: [ { probe: writes, name: writes go on, longestOutage: 3247ms } ]
    limits: { quorumLoss: refuse, bystanders: [ etcd, worker ] }
  weather:
    answersWithinMs: 102
    slowShare: 0.05
    throttledShare: 0.1

- shows: what somebody else has scaled meanwhile stays as it is
  seed: 3
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    cluster: { startMs: 2000, silentMs: 5000, evictAfterMs: 10000, enforcesPolicies: true, resizes: done, restartsFrozen: false }
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults:
      - { id: f, kind: deployment-scale, to: 2, at: 0s, for: 40s, select: { namespace: shop, owner: deployment/web } }
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }
  accidents:
    - { what: edited, edit: scales a Deployment, machine: 1, atMs: 20000 }

- shows: what a killed run has asked for is undone also where it is done only after the recovery has begun
  seed: 303
  accidents:
    - { what: killed, withItsMachine: false, atChange: 3, when: sent }
  platform:
    electionMs: 1822
    bootMs: 8428
    launchMs: 23128
    healthCheckMs: 45242
    cluster:
      startMs: 5835
      silentMs: 17565
      evictAfterMs: 10002
      mayBeDown: 1
      enforcesPolicies: true
      resizes: Infeasible
      restartsFrozen: false
      hasMesh: true
      hasEvents: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 275ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      events: { kind: events, topic: payments.made, readFrom: notifications.sent, keys: 3, rate: 11/s, every: 1s, timeout: 5s, overdueAfter: 12s, lostAfter: 20s }
    faults:
      - { id: f1, kind: network-deny, direction: ingress, at: 0s, for: 9s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos: [ { probe: events, name: events arrive as they should, ordered: true } ]

- shows: an undo comes to its end though every third answer is lost
  seed: 31675
  hasWatchdog: true
  platform:
    electionMs: 1981
    bootMs: 14423
    launchMs: 8453
    healthCheckMs: 42057
    cluster:
      startMs: 4597
      silentMs: 5019
      evictAfterMs: 19123
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 645ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults:
      - { id: f1, kind: chaos-mesh, chaos: NetworkChaos, spec: { action: delay, delay: { latency: 200ms } }, at: 0s, for: 10s, select: { namespace: shop, owner: deployment/web } }
    slos: [ { probe: web, name: the service is back, longestOutage: 18615ms } ]
  weather:
    answersWithinMs: 396
    slowShare: 0.05
    lostShare: 0.3

- shows: a fault that was not seen to take effect proves nothing
  seed: 3222
  platform:
    electionMs: 1414
    bootMs: 16315
    launchMs: 13090
    healthCheckMs: 36091
    cluster:
      startMs: 7642
      silentMs: 18407
      evictAfterMs: 43253
      mayBeDown: 0
      enforcesPolicies: false
      resizes: done
      restartsFrozen: false
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 721ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 3, select: { namespace: shop, names: [ web ] } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: {}, rate: 12/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: network-deny, direction: ingress, at: 0s, for: 30s, select: { namespace: bank, owner: deployment/api-gateway, pick: 2 } }
    slos: [ { probe: requests, name: requests succeed, recoversWithin: 18927ms } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }

- shows: an eviction that is only asked about, through the real client, ends no pod
  seed: 371
  hasRealClients: true
  platform:
    electionMs: 1146
    bootMs: 3953
    launchMs: 7793
    healthCheckMs: 36871
    cluster:
      startMs: 14634
      silentMs: 23125
      evictAfterMs: 44157
      mayBeDown: 2
      enforcesPolicies: true
      resizes: Deferred
      restartsFrozen: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 645ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 2, select: { namespace: shop, names: [ web ] } }
      pods: { kind: pods-ready, every: 1s, select: { namespace: shop } }
    faults:
      - { id: f1, kind: pod-evict, within: 1m, at: 0s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
      - { id: f2, kind: deployment-scale, to: 5, at: 11s, for: 57s, select: { namespace: shop, owner: deployment/web, pick: 2 } }
    slos: [ { name: all pods are there, probe: pods, longestOutage: 88169ms } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }

- shows: a watchdog tries again until the credentials are good again
  seed: 4
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults: [ { id: f, kind: instance-stop, at: 0s, for: 30s, select: { role: etcd, zone: eu-west-1a } } ]
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }
  weather:
    expiresAtMs: 9000
    expiredForMs: 60000
  hasWatchdog: true
  accidents:
    - { what: killed, withItsMachine: false, atMs: 10000 }

- shows: a rule that is told of very late is against nobody
  seed: 40461
  accidents:
    - { what: killed, withItsMachine: false, atChange: 0, when: meanwhile }
  platform:
    electionMs: 313
    bootMs: 18285
    launchMs: 23471
    healthCheckMs: 55786
    late: { ms: 104720 }
    cluster:
      startMs: 14003
      silentMs: 39997
      evictAfterMs: 55359
      mayBeDown: 1
      enforcesPolicies: true
      resizes: done
      restartsFrozen: true
      hasMesh: true
      hasVault: true
      hasEvents: false
  drill:
    name: flood-turned-away
    lab: specimen
    parameters:
      namespace: { default: bank, description: where the gateway is }
      workload: { default: deployment/api-gateway, description: what is behind the load balancer }
      web-acl: { default: edge, description: the web ACL that protects it }
      url: { default: http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1, description: "what is asked for, by the flood and by customers" }
      holds-within: { default: 19s, description: how long the flood may still get through }
      flood-lasts: { default: 25s, description: how long the rule is in place }
    probes:
      flood: { kind: turned-away, url: $url, rate: 12/s, ordinary: 12/s, every: 1s, timeout: 5s }
      customers: { kind: http, url: $url, rate: 12/s, every: 1s, timeout: 5s }
    baseline: { for: 3s, within: 2m }
    faults:
      - { id: rule, kind: edge-rule, at: 0s, for: $flood-lasts, acl: $web-acl, url: $url, select: { namespace: $namespace, owner: $workload } }
    slos: [ { name: the flood is turned away, probe: flood, longestOutage: $holds-within } ]
    abort: [ { probe: customers, badFor: 30s } ]
    limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 0 }
    recovery: { timeout: 2m, stableFor: 5s }

- shows: "what a harness that slept has read late says nothing of the time in between: not broken, but not known"
  seed: 410082
  platform:
    membersByZone: [ 2, 2, 3 ]
    electionMs: 1190
    bootMs: 13563
    launchMs: 28583
    healthCheckMs: 25508
  drill:
    probes:
      writes: { kind: etcd-write, every: 663ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults:
      - { id: f1, kind: instance-terminate, how: shutdown, at: 0s, select: { role: etcd, notZone: eu-west-1c, pick: 2 } }
    slos: [ { probe: members, name: every member is back, recoversWithin: 154s } ]
    limits: { quorumLoss: refuse, bystanders: [ etcd, worker ] }
  accidents:
    - { what: asleep, forMs: 386972, atMs: 19410 }
  policy:
    {}

- shows: a harness that hangs while a fault is overdue is ended by its watchdog
  seed: 5
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults: [ { id: f, kind: instance-stop, at: 0s, for: 30s, select: { role: etcd, zone: eu-west-1a } } ]
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }
  hasWatchdog: true
  accidents:
    - { what: stalled, forMs: 400000, atMs: 10000 }

- shows: a workload that is scaled while etcd takes no writes lacks its pods from then on
  seed: 52161
  platform:
    electionMs: 1905
    bootMs: 8738
    launchMs: 5302
    healthCheckMs: 44339
    cluster:
      startMs: 12851
      silentMs: 24536
      evictAfterMs: 17305
      mayBeDown: 0
      enforcesPolicies: true
      resizes: done
      restartsFrozen: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 482ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      requests: { kind: http, url: http://web.shop/, rate: 6/s, every: 1s, timeout: 5s }
    faults:
      - { id: f2, kind: deployment-scale, to: 3, at: 1s, for: 27s, select: { namespace: shop, owner: deployment/web } }
      - { id: full, kind: etcd-space, at: 15s, for: 45s }
    slos: [ { probe: web, name: the service is back, longestOutage: 9330ms } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all, etcdMembersDown: 9 }

- shows: a harness that stood still looks again before it hits what somebody may have protected meanwhile
  seed: 550060
  platform:
    membersByZone: [ 2, 2, 1 ]
    electionMs: 1875
    bootMs: 8136
    launchMs: 14914
    healthCheckMs: 25236
  drill:
    probes:
      writes: { kind: etcd-write, every: 493ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults: [ { id: f1, kind: etcd-member-kill, at: 0s, select: { role: etcd, pick: 1 } } ]
    slos: [ { probe: members, name: every member is back, recoversWithin: 176s } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ] }
  accidents:
    - { what: stalled, forMs: 60000, atMs: 2694 }
    - { what: edited, edit: tags a machine, machine: 5, atMs: 12000 }
  policy:
    deny: { tags: { owner: somebody } }

- shows: a zone that loses all of etcd counts as lost, whatever else is drained
  seed: 56141
  platform:
    electionMs: 562
    bootMs: 5181
    launchMs: 24146
    healthCheckMs: 41552
    cluster:
      startMs: 2831
      silentMs: 19010
      evictAfterMs: 55020
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 434ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      pods: { kind: pods-ready, every: 1s, select: { namespace: shop } }
    faults:
      - { id: f1, kind: node-drain, at: 0s, for: 58s, select: { zone: eu-west-1c } }
      - { id: f2, kind: instance-reboot, at: 20s, select: { role: etcd } }
    slos: [ { name: all pods are there, probe: pods, longestOutage: 7884ms } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }
  policy:
    limits: { zones: 1 }

- shows: a machine that died by itself needs no undo once AWS tells of that
  seed: 57384
  accidents:
    - { what: machine lost, machine: 1, atChange: 3, when: after }
    - { what: disk full, forMs: 64554, atChange: 1, when: before }
  platform:
    electionMs: 993
    bootMs: 2972
    launchMs: 23677
    healthCheckMs: 43394
    late: { ms: 184518 }
  drill:
    probes:
      writes: { kind: etcd-write, every: 353ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults: [ { id: f1, kind: network-cut, peers: { role: etcd }, direction: in, at: 0s, select: { role: etcd, pick: 2 } } ]
    slos: [ { probe: members, name: every member is back, recoversWithin: 31s } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ] }
  policy:
    {}

- shows: an outage may have begun when the fault was sent, though the change that shows it came later
  seed: 59266
  platform:
    electionMs: 448
    bootMs: 8913
    launchMs: 12700
    healthCheckMs: 34968
    cluster:
      startMs: 11873
      silentMs: 26667
      evictAfterMs: 6353
      mayBeDown: 2
      enforcesPolicies: true
      resizes: Deferred
      restartsFrozen: true
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 741ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 5, select: { namespace: shop, names: [ web ] } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: {}, rate: 6/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: deployment-scale, to: 1, at: 0s, select: { namespace: bank, owner: deployment/accounts } }
      - { id: f2, kind: node-loss, at: 6s, select: { zone: eu-west-1b } }
    slos: [ { probe: served, name: the service has addresses, longestOutage: 7625ms } ]

- shows: what was made for a fault is known by the journal, while AWS tells of none of it
  seed: 6
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    late: { ms: 100000 }
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults: [ { id: f, kind: instance-isolate, at: 0s, for: 5s, select: { role: etcd, zone: eu-west-1a } } ]
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }

- shows: a run does not end while a fault is being undone because its time is over
  seed: 65368
  platform:
    membersByZone: [ 2, 2, 3 ]
    electionMs: 221
    bootMs: 13568
    launchMs: 15367
    healthCheckMs: 29371
  drill:
    probes:
      writes: { kind: etcd-write, every: 767ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults:
      - { id: f1, kind: asg-suspend, processes: [ Terminate ], at: 0s, select: { role: etcd, pick: 1 } }
      - { id: f2, kind: asg-suspend, processes: [ Launch, HealthCheck ], at: 19s, for: 14s, select: { role: etcd, notZone: eu-west-1c, pick: 2 } }
    slos: [ { probe: members, name: every member is back, recoversWithin: 120s } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ] }
  weather:
    answersWithinMs: 69
    slowShare: 0.05
    lostShare: 0.3
  accidents:
    - { what: machine lost, machine: 7, atMs: 24539 }
    - { what: asleep, forMs: 372976, atMs: 55202 }

- shows: a pod that is about to be killed is not gone, however long that call takes
  seed: 673
  platform:
    electionMs: 1562
    bootMs: 19665
    launchMs: 14778
    healthCheckMs: 56949
    cluster: { startMs: 994, silentMs: 23047, evictAfterMs: 11595, enforcesPolicies: true, resizes: done, restartsFrozen: false }
  drill:
    probes:
      served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } }
      writes: { kind: etcd-write, every: 499ms, timeout: 1s }
    faults: [ { id: f1, kind: pod-kill, graceSeconds: 0, at: 0s, select: { namespace: shop, owner: deployment/web } } ]
    slos: [ { probe: served, name: the service has addresses, longestOutage: 2s } ]
  weather:
    slowShare: 0.05

- shows: a member without a vote is no part of the quorum
  seed: 7
  platform:
    membersByZone: [ 2, 2, 1 ]
    hasLearner: true
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 529ms, timeout: 1s }
    faults: [ { id: f, kind: zone-power-loss, at: 0s, for: 20s, select: { role: etcd, zone: eu-west-1a } } ]
    slos:
      - { name: writes go on, probe: writes, longestOutage: 4643ms }
      - { name: every member is back, probe: members, recoversWithin: 136s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }

- shows: an undo on AWS is tried for six minutes, and calls that break something take their time
  seed: 72692
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 896
    bootMs: 18336
    launchMs: 17115
    healthCheckMs: 15299
  drill:
    name: etcd-volume-detached
    parameters:
      disk-is-back-after: { default: 20s, description: how long the volume is away }
      whole-again-within: { default: 43s, description: how long the member may take to be whole again }
    probes:
      quorum: { kind: etcd-quorum, every: 1s, timeout: 2s, election: 10s }
      writes: { kind: etcd-write, every: 1s, timeout: 1s }
      ledger: { kind: etcd-durability, every: 1s, timeout: 2s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      disks: { kind: volumes-attached, every: 1s, timeout: 5s, select: { role: etcd } }
    baseline: { for: 3s }
    faults:
      - { id: disk, kind: volume-detach, at: 0s, for: $disk-is-back-after, select: { role: etcd, follower: true, pick: 1 } }
    slos: [ { name: every member is back and caught up, probe: members, recoversWithin: $whole-again-within } ]
    abort: [ { probe: writes, badFor: 60s } ]
    limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
    recovery: { timeout: 60s, stableFor: 3s }
  weather:
    answersWithinMs: 239
    slowShare: 0.05
    throttledShare: 0.1
    lostShare: 0.3
    denied: untag

- shows: an undo asks again for each pod of which an answer was lost
  seed: 73116
  hasWatchdog: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 645ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults:
      - { id: f1, kind: chaos-mesh, chaos: NetworkChaos, spec: { action: delay, delay: { latency: 200ms } }, at: 0s, for: 10s, select: { namespace: shop, owner: deployment/web } }
    slos: [ { probe: web, name: the service is back, longestOutage: 18615ms } ]
  weather:
    answersWithinMs: 396
    slowShare: 0.05
    lostShare: 0.3
  platform:
    electionMs: 2437
    bootMs: 15577
    launchMs: 6762
    healthCheckMs: 36590
    cluster:
      startMs: 3999
      silentMs: 4065
      evictAfterMs: 19888
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false

- shows: a probe's Lease is deleted that a killed run had asked for, where it is made only after the recovery has begun
  seed: 75724
  platform:
    electionMs: 1485
    bootMs: 4582
    launchMs: 12266
    healthCheckMs: 52508
    cluster:
      startMs: 5249
      silentMs: 10859
      evictAfterMs: 5211
      enforcesPolicies: true
      resizes: done
      restartsFrozen: true
  drill:
    name: node-loss
    parameters:
      namespace: { default: shop, description: where the service is }
      workload: { default: deployment/web, description: a workload that has pods on many nodes }
      whole-again-within: { default: 36s, description: how long pods and nodes may take to be whole again }
    probes:
      api: { kind: kube-api, every: 1s, timeout: 2s }
      pods: { kind: pods-ready, every: 1s, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
      workload: { kind: workload-available, every: 1s, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
      nodes: { kind: nodes-ready, every: 1s, timeout: 2s }
    baseline: { for: 3s }
    faults: [ { id: node, kind: node-loss, at: 0s, select: { pick: 1 } } ]
    slos: [ { name: every node is ready again, probe: nodes, recoversWithin: $whole-again-within } ]
    abort: [ { probe: api, badFor: 60s } ]
    limits: { zones: 0, instances: 1, etcdMembersDown: 1, nodes: 1, podsOfWorkload: 50% }
    recovery: { timeout: 60s, stableFor: 3s }
  accidents:
    - { what: killed, withItsMachine: false, atChange: 0, when: sent }

- shows: addresses of pods count as gone from when their machine was terminated, though the API goes on telling of them
  seed: 8
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    cluster: { startMs: 2000, silentMs: 20000, evictAfterMs: 10000, enforcesPolicies: true, resizes: done, restartsFrozen: false }
  drill:
    probes: { served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } } }
    faults: [ { id: f, kind: node-loss, at: 0s, select: { zone: eu-west-1b, pick: 1 } } ]
    slos: [ { name: the service has addresses, probe: served, longestOutage: 5s } ]
    recovery: { timeout: 4m, stableFor: 12s }

- shows: what is to be restored on a machine is told with its command there
  seed: 80862
  platform:
    electionMs: 1202
    bootMs: 17955
    launchMs: 28814
    healthCheckMs: 58878
    late: { ms: 173879 }
  drill:
    probes:
      writes: { kind: etcd-write, every: 568ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults:
      - { id: f1, kind: disk-slow, delay: 300ms, at: 0s, for: 14s, select: { role: etcd, notZone: eu-west-1a, pick: 2 } }
      - { id: f2, kind: zone-power-loss, at: 10s, for: 45s, select: { role: etcd, zone: eu-west-1c } }
    slos: [ { probe: members, name: every member is back, recoversWithin: 159s } ]
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }
  policy:
    {}

- shows: a call of an injection that was given up may arrive while the fault is being undone
  seed: 81671
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 1585
    bootMs: 3594
    launchMs: 14950
    healthCheckMs: 26617
    cluster:
      startMs: 8700
      silentMs: 30401
      evictAfterMs: 24155
      enforcesPolicies: false
      resizes: Deferred
      restartsFrozen: true
      hasMesh: true
  drill:
    probes:
      writes: { kind: etcd-write, every: 708ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
    faults:
      - { id: f1, kind: mesh-latency, delay: 300ms, of: [ web.shop ], at: 0s, for: 35s, select: { namespace: mesh, owner: daemonset/linkerd, pick: 2 } }
      - { id: f2, kind: mesh-latency, delay: 300ms, of: [ web.shop ], at: 3s, for: 50s, select: { namespace: mesh, owner: daemonset/linkerd, pick: 1 } }
    slos: [ { probe: web, name: the service is back, longestOutage: 7948ms } ]
  weather:
    answersWithinMs: 228
  hasRealClients: true
  accidents:
    - { what: asleep, forMs: 321957, atChange: 0, when: after }

- shows: a pod that an injection failed to evict does not count as gone
  seed: 86630
  platform:
    electionMs: 904
    bootMs: 15735
    launchMs: 18006
    healthCheckMs: 55292
    cluster:
      startMs: 4403
      silentMs: 18146
      evictAfterMs: 33476
      mayBeDown: 0
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
  drill:
    probes:
      writes: { kind: etcd-write, every: 402ms, timeout: 1s }
      served: { kind: endpoints, every: 1s, atLeast: 6, select: { namespace: shop, names: [ web ] } }
    faults:
      - { id: f1, kind: node-drain, within: 5s, at: 0s, for: 18s, select: { zone: any, pick: 1 } }
      - { id: f2, kind: pod-evict, within: 77s, at: 1s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos: [ { probe: served, name: the service has addresses, recoversWithin: 8639ms } ]
  weather:
    answersWithinMs: 176
    expiresAtMs: 23871
    expiredForMs: 3600000

- shows: the same, with a machine that dies meanwhile
  seed: 89276
  platform:
    electionMs: 242
    bootMs: 11252
    launchMs: 5690
    healthCheckMs: 44211
    cluster:
      startMs: 8889
      silentMs: 3274
      evictAfterMs: 41619
      enforcesPolicies: true
      resizes: Infeasible
      restartsFrozen: false
  drill:
    name: node-loss
    parameters:
      namespace: { default: shop, description: where the service is }
      workload: { default: deployment/web, description: a workload that has pods on many nodes }
      whole-again-within: { default: 39s, description: how long pods and nodes may take to be whole again }
    probes:
      api: { kind: kube-api, every: 1s, timeout: 2s }
      pods: { kind: pods-ready, every: 1s, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
      workload: { kind: workload-available, every: 1s, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
      nodes: { kind: nodes-ready, every: 1s, timeout: 2s }
    baseline: { for: 3s }
    faults: [ { id: node, kind: node-loss, at: 0s, select: { pick: 1 } } ]
    slos: [ { name: every node is ready again, probe: nodes, recoversWithin: $whole-again-within } ]
    abort: [ { probe: api, badFor: 60s } ]
    limits: { zones: 0, instances: 1, etcdMembersDown: 1, nodes: 1, podsOfWorkload: 50% }
    recovery: { timeout: 60s, stableFor: 3s }
  accidents:
    - { what: killed, withItsMachine: true, atChange: 0, when: sent }

- shows: requests go through the proxy of each node, also of one that has none for a while
  seed: 9
  platform:
    electionMs: 617
    bootMs: 12612
    launchMs: 10000
    healthCheckMs: 20000
    cluster:
      startMs: 15000
      silentMs: 5000
      evictAfterMs: 10000
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
  drill:
    probes:
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, rate: 12/s, every: 1s, timeout: 5s }
    faults:
      - { id: f, kind: pod-kill, graceSeconds: 0, at: 0s, select: { namespace: mesh, owner: daemonset/linkerd, zone: eu-west-1b, pick: 1 } }
    slos: [ { name: requests succeed, probe: requests, longestOutage: 5s } ]
    recovery: { timeout: 4m, stableFor: 12s }

- shows: a launch template that somebody has given a group since the plan stays
  seed: 9450
  platform:
    electionMs: 888
    bootMs: 13432
    launchMs: 26499
    healthCheckMs: 12856
  drill:
    probes:
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      writes: { kind: etcd-write, every: 471ms, timeout: 1s }
    faults: [ { id: f1, kind: asg-launch-failure, at: 0s, for: 9s, select: { role: etcd } } ]
    slos:
      - { name: writes go on, probe: writes, longestOutage: 3877ms }
      - { name: every member is back, probe: members, recoversWithin: 51s }
    limits: { quorumLoss: refuse, bystanders: [ etcd ] }
  accidents:
    - { what: stalled, forMs: 9000, atChange: 3, when: after }
    - { what: edited, edit: gives a group another launch template, machine: 3, atMs: 5000 }

- shows: a service that is back, and then goes down again, has only recovered the second time
  seed: 490
  platform:
    electionMs: 1000
    bootMs: 4000
    launchMs: 8000
    healthCheckMs: 30000
    cluster: { startMs: 8000, silentMs: 20000, evictAfterMs: 60000, enforcesPolicies: true, resizes: done }
  drill:
    probes:
      web: { kind: workload-available, every: 500ms, select: { namespace: shop, owner: deployment/web } }
    faults: [ { id: f1, kind: container-signal, signal: STOP, at: 0s, for: 50s, select: { namespace: shop, owner: daemonset/agent, pick: 1 } } ]
    slos: [ { probe: web, name: the service is back, recoversWithin: 20s } ]
  accidents:
    - { what: pod lost, app: web, atMs: 6000 }
    - { what: pod lost, app: web, atMs: 30000 }

- shows: an outage that began and ended while the harness slept was longer than the one before it
  seed: 95
  platform: { electionMs: 1000, bootMs: 4000, launchMs: 15000, healthCheckMs: 20000 }
  drill:
    probes:
      writes: { kind: etcd-write, every: 500ms, timeout: 1s }
    faults:
      - { id: f1, kind: instance-stop, at: 0s, for: 4s, select: { role: etcd, pick: 2 } }
      - { id: f2, kind: asg-suspend, at: 0s, processes: [ AZRebalance ], for: 200s, select: { role: etcd, zone: eu-west-1a } }
    slos: [ { probe: writes, name: writes go on, longestOutage: 3s } ]
    limits: { quorumLoss: expected, etcdMembersDown: 2, zones: 3, instances: 3 }
  accidents:
    - { what: asleep, forMs: 150000, atMs: 40000 }
    - { what: machine lost, machine: 1, atMs: 60000 }
    - { what: machine lost, machine: 2, atMs: 60000 }

- shows: a stopped machine that is replaced before a slow fault begins was not away together with it
  seed: 846
  weather:
    answersWithinMs: 148
    slowShare: 0.05
    expiredForMs: 3600000
  platform:
    electionMs: 1010
    bootMs: 8320
    launchMs: 16396
    healthCheckMs: 10634
    unhealed: [ 3 ]
    deletesDisks: [ 2, 3, 5, 8 ]
    sabotage: []
    fleet: { role: worker, keptBy: group }
    lateEffects: { injectionsMs: [ 23094, 1057, 1169 ] }
  drill:
    probes: { service: { kind: etcd-write, every: 500ms, timeout: 1s } }
    faults:
      - { id: f1, kind: instance-stop, for: 5s, select: { names: [ worker-1 ] } }
      - { id: f2, kind: instance-stop, for: 5s, select: { names: [ worker-3 ] } }
      - { id: f3, kind: network-cut, peers: { role: worker }, for: 9s, select: { names: [ worker-5 ] } }
    slos: [ { probe: service, name: writes go on, longestOutage: 2s } ]
    limits: { bystanders: [ etcd, worker ], podsOfWorkload: all }
    recovery: { timeout: 90s, stableFor: 2s }

- shows: two outages are not one long one because the harness slept from the first into the second
  seed: 491
  platform:
    electionMs: 1000
    bootMs: 4000
    launchMs: 8000
    healthCheckMs: 30000
    cluster: { startMs: 8000, silentMs: 20000, evictAfterMs: 60000, enforcesPolicies: true, resizes: done }
  drill:
    probes:
      web: { kind: workload-available, every: 500ms, select: { namespace: shop, owner: deployment/web } }
    faults: [ { id: f1, kind: container-signal, signal: STOP, at: 0s, for: 50s, select: { namespace: shop, owner: daemonset/agent, pick: 1 } } ]
    slos: [ { probe: web, name: outages are short, longestOutage: 20s } ]
  accidents:
    - { what: pod lost, app: web, atMs: 6000 }
    - { what: asleep, forMs: 22000, atMs: 10000 }
    - { what: pod lost, app: web, atMs: 30000 }

- shows: a fault is undone on time while the injection of another waits for minutes
  seed: 492
  platform:
    electionMs: 1000
    bootMs: 4000
    launchMs: 8000
    healthCheckMs: 30000
    cluster: { startMs: 2000, silentMs: 20000, evictAfterMs: 60000, mayBeDown: 1, enforcesPolicies: true, resizes: done }
  drill:
    probes:
      writes: { kind: etcd-write, every: 500ms, timeout: 1s }
    faults:
      - { id: f1, kind: container-signal, signal: STOP, at: 0s, for: 40s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
      - { id: f2, kind: node-drain, within: 3m, at: 30s, select: { zone: eu-west-1a, pick: 1 } }
    slos: [ { probe: writes, name: writes go on, longestOutage: 3s } ]
  hasWatchdog: true

- shows: a frozen container is back once its kubelet has restarted it, long before the undo
  seed: 493
  platform:
    electionMs: 1000
    bootMs: 4000
    launchMs: 8000
    healthCheckMs: 30000
    cluster: { startMs: 2000, silentMs: 20000, evictAfterMs: 60000, enforcesPolicies: true, resizes: done, restartsFrozen: true }
  drill:
    probes:
      web: { kind: workload-available, every: 500ms, select: { namespace: shop, owner: deployment/web } }
    faults: [ { id: f1, kind: container-signal, signal: STOP, at: 0s, for: 2m, select: { namespace: shop, owner: deployment/web, pick: 1 } } ]
    slos: [ { probe: web, name: outages are short, longestOutage: 60s } ]

- shows: a container that is killed as its pod is first seen has not recovered at once
  seed: 214
  hasWatchdog: true
  accidents:
    - { what: killed, withItsMachine: false, atChange: 2, when: after }
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 1841
    bootMs: 11108
    launchMs: 18272
    healthCheckMs: 25775
    unhealed: [ 1, 4 ]
    cluster:
      startMs: 10477
      silentMs: 12272
      evictAfterMs: 16132
      mayBeDown: 0
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: false
    sabotage: []
    oddities:
      - first processes handle no signals
      - nodes have pods that nothing makes anew
      - marks of an earlier run have come back
  weather:
    answersWithinMs: 33
    expiredForMs: 60000
  drill:
    probes:
      writes: { kind: etcd-write, every: 668ms, timeout: 1s }
      requests: { kind: http, url: http://web.shop/, rate: 12/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: container-signal, signal: KILL, at: 0s, for: 57s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
      - { id: f2, kind: pod-evict, within: 1m, at: 16s, select: { namespace: shop, owner: deployment/web, pick: 1 } }
    slos:
      - { probe: writes, name: writes go on, longestOutage: 1192ms }
      - { probe: requests, name: requests succeed, longestOutage: 4147ms }

- shows: an outage whose end nobody saw is not said to have lasted until the undo
  seed: 591
  drill:
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ] }
    probes:
      writes: { kind: etcd-write, every: 767ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
    faults:
      - { id: f1, kind: asg-suspend, processes: [ Terminate ], at: 0s, select: { role: etcd, pick: 1 } }
      - { id: f2, kind: asg-suspend, processes: [ Launch, HealthCheck ], at: 19s, for: 14s, select: { role: etcd, notZone: eu-west-1c, pick: 2 } }
    slos: [ { probe: members, name: every member is back, recoversWithin: 120s } ]
  weather:
    answersWithinMs: 69
    slowShare: 0.05
    lostShare: 0.3
  platform:
    membersByZone: [ 2, 2, 3 ]
    electionMs: 201
    bootMs: 11940
    launchMs: 16750
    healthCheckMs: 26728
  accidents:
    - { what: machine lost, machine: 7, atMs: 27974 }
    - { what: asleep, forMs: 421463, atMs: 44162 }

- shows: a recovery that nobody watched is not said to have stalled
  seed: 58
  accidents:
    - { what: stalled, forMs: 183625, atChange: 0, when: meanwhile }
    - { what: asleep, forMs: 502274, atChange: 0, when: after }
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 963
    bootMs: 9294
    launchMs: 11110
    healthCheckMs: 39960
    unhealed: [ 7 ]
    deletesDisks: [ 1, 8 ]
    late: { ms: 6301 }
    sabotage: []
    oddities: [ a network ACL denies a range ]
  weather:
    answersWithinMs: 316
    expiredForMs: 3600000
  drill:
    probes:
      writes: { kind: etcd-write, every: 398ms, timeout: 1s }
      members: { kind: etcd-members, every: 1s, timeout: 1s }
      groups: { kind: asg-capacity, every: 1s, select: { role: etcd } }
    faults: [ { id: f1, kind: instance-terminate, how: crash, at: 0s, select: { role: etcd, zone: eu-west-1a, pick: 2 } } ]
    slos:
      - { probe: writes, name: writes go on, longestOutage: 1913ms }
      - { probe: members, name: every member is back, recoversWithin: 170s }
      - { name: all groups are there, probe: groups, longestOutage: 9740ms }
      - { name: it stays up, probe: groups, longestOutage: 2s }
    limits: { quorumLoss: refuse, bystanders: [ etcd, worker ] }
    undoEarly: true
    abort: [ { probe: groups, badFor: 14s } ]

- shows: a drain that evicted nothing names the node that it cordoned
  seed: 649
  hasWatchdog: true
  accidents:
    - { what: interrupted, atMs: 7835 }
  platform:
    membersByZone: [ 3, 3, 3 ]
    hasLearner: true
    electionMs: 1839
    bootMs: 15264
    launchMs: 20040
    healthCheckMs: 29634
    unhealed: [ 2, 8 ]
    deletesDisks: [ 3, 6, 9 ]
    late: { ms: 15281 }
    cluster:
      startMs: 1321
      silentMs: 20916
      evictAfterMs: 5487
      mayBeDown: 0
      enforcesPolicies: true
      resizes: Infeasible
      restartsFrozen: false
      hasMesh: true
    sabotage: []
    oddities:
      - a network ACL denies a range
      - first processes handle no signals
      - a Job has pods beside the others
      - marks of an earlier run have come back
  weather:
    answersWithinMs: 302
    expiredForMs: 60000
  policy:
    {}
  drill:
    probes:
      writes: { kind: etcd-write, every: 760ms, timeout: 1s }
      web: { kind: workload-available, every: 1s, select: { namespace: shop, owner: deployment/web } }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: {}, rate: 18/s, every: 1s, timeout: 5s }
    faults: [ { id: f1, kind: node-drain, within: 90s, at: 0s, for: 16s, select: { zone: any, pick: 1 } } ]
    slos:
      - { probe: writes, name: writes go on, longestOutage: 9171ms }
      - { probe: web, name: the service is back, recoversWithin: 519ms }
      - { probe: requests, name: requests succeed, longestOutage: 5982ms }
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }

- shows: a pod that was lost with its node is not said to have had its fault until the undo
  seed: 1738
  hasWatchdog: true
  accidents:
    - { what: machine lost, machine: 13, atMs: 17154 }
    - { what: edited, edit: takes a machine away from drills, machine: 2, atMs: 49800 }
  platform:
    membersByZone: [ 3, 3, 3 ]
    hasLearner: true
    electionMs: 1327
    bootMs: 18381
    launchMs: 26220
    healthCheckMs: 21695
    unhealed: [ 2, 6 ]
    deletesDisks: [ 1, 3, 7 ]
    cluster:
      startMs: 8622
      silentMs: 8022
      evictAfterMs: 25609
      mayBeDown: 2
      enforcesPolicies: false
      resizes: done
      restartsFrozen: true
      hasMesh: true
    sabotage: []
    oddities: [ a network ACL denies a range, first processes handle no signals, marks of an earlier run have come back ]
  weather:
    answersWithinMs: 27
    expiredForMs: 60000
  drill:
    probes:
      writes: { kind: etcd-write, every: 708ms, timeout: 1s }
      requests: { kind: http, url: http://api-gateway.bank/accounts/acc_1, via: node-local, select: {}, rate: 18/s, every: 1s, timeout: 5s }
    faults:
      - { id: f1, kind: mesh-latency, delay: 300ms, of: [ web.shop ], at: 0s, for: 56s, select: { namespace: mesh, owner: daemonset/linkerd, pick: 2 } }
      - { id: f2, kind: daemon-stop, at: 16s, for: 7s, select: { namespace: mesh, owner: daemonset/linkerd, pick: 1 } }
    slos:
      - { probe: writes, name: writes go on, longestOutage: 1564ms }
      - { probe: requests, name: requests succeed, longestOutage: 19495ms }
    limits: { quorumLoss: expected, bystanders: [ etcd, worker ], podsOfWorkload: all }

- shows: a failover counts from the hit, and not from the preparations for it
  seed: 2943
  weather:
    answersWithinMs: 312
    slowShare: 0.05
    throttledShare: 0.5
    lostShare: 0.05
    denied: exec
    expiredForMs: 5000
  hasWatchdog: true
  accidents:
    - { what: stalled, forMs: 379447, atChange: 9, when: meanwhile }
  platform:
    electionMs: 931
    bootMs: 6534
    launchMs: 18355
    healthCheckMs: 11178
    unhealed: [ 2 ]
    deletesDisks: [ 3, 4, 9 ]
    sabotage: []
    fleet: { role: worker, keptBy: group }
    lateEffects: { database: { failoverMs: 7199, stepsDownMs: 5290, rejoinsMs: 23617, isSynchronous: true, hasHealthCheck: true } }
  drill:
    probes:
      service: { kind: http-writes, rate: 2/s, write: { url: http://payments.example.com/, body: '{"id":"{{uuid}}"}' }, read: { url: http://payments.example.com/ } }
    faults: [ { id: f1, kind: instance-isolate, for: 8s, select: { role: primary } } ]
    slos: [ { probe: service, name: no write is lost, lossless: true } ]
    limits: { bystanders: [ etcd, worker ], podsOfWorkload: all }
    recovery: { timeout: 90s, stableFor: 2s }

- shows: a replacement that an interrupted run did not see is not given as a cause
  seed: 2751
  hasWatchdog: true
  accidents:
    - { what: machine lost, machine: 1, atMs: 26556 }
    - { what: interrupted, atMs: 51150 }
  platform:
    membersByZone: [ 3, 3, 3 ]
    electionMs: 1751
    bootMs: 6019
    launchMs: 3209
    healthCheckMs: 19853
    unhealed: [ 2 ]
    deletesDisks: [ 9 ]
    cluster:
      startMs: 6743
      silentMs: 21480
      evictAfterMs: 34960
      mayBeDown: 1
      enforcesPolicies: true
      resizes: done
      restartsFrozen: false
      hasMesh: true
      hasVault: true
      hasEvents: false
    sabotage: []
    oddities:
      - a network ACL denies a range
      - machines are protected from termination
      - first processes handle no signals
      - a Deployment is paused
      - nodes have pods that nothing makes anew
      - a Job has pods beside the others
      - marks of an earlier run have come back
  weather:
    answersWithinMs: 396
    expiresAtMs: 14294
    expiredForMs: 3600000
  drill:
    name: walled-machine-loss
    title: Lose a machine behind a wall
    why: Some parts of a platform must be reachable from one service only. When a machine there dies, its replacement must be behind the same wall from the start. That is when you find out about a security group that was changed by hand, or an extra one in a template.
    tags: [ aws, network ]
    lab: specimen
    parameters:
      role: { default: vault, description: the role behind the wall }
      from: { default: worker, description: the role that must not reach it }
      watched-for: { default: 30s, description: how long to keep watching after recovery; longer than a new machine's programs take to start listening }
      recovers-within: { default: 29s, description: how long the replacement may take to start, formerly: whole-again-within }
    probes:
      wall: { kind: separated, select: { role: $from }, to: { role: $role }, ports: [ 22, 8200 ] }
      rules: { kind: policy-unchanged, select: { role: $role } }
      machines: { kind: instances-running, select: { role: $role } }
    baseline: { for: 6s, within: 2m }
    faults: [ { id: machine, kind: instance-terminate, at: 0s, select: { role: $role, pick: 1 } } ]
    slos:
      - { name: nobody gets through the wall, probe: wall, always: true }
      - { name: the rules stay as they were, probe: rules, always: true }
      - { name: the machine is replaced, probe: machines, recoversWithin: $recovers-within }
    abort: [ { probe: wall, badFor: 60s } ]
    limits: { zones: 1, instances: 1, groupPercent: 50%, etcdMembersDown: 1 }
    recovery: { timeout: 15m, stableFor: $watched-for }
    failsWhen:
      - { sabotage: wall-opens-on-recovery, slo: nobody gets through the wall, because: reached vault, recoveryTimeout: 40s }
      - { sabotage: wall-opens-on-recovery, slo: the rules stay as they were, because: launch-wizard-1 }
      - { sabotage: no-replacement, slo: the machine is replaced, because: We currently do not have sufficient }

- shows: a machine that is replaced after a stop that was not seen counts towards the recovery
  seed: 27
  weather:
    answersWithinMs: 271
    slowShare: 0.05
    throttledShare: 0.1
    expiredForMs: 5000
  hasWatchdog: true
  platform:
    electionMs: 1991
    bootMs: 16262
    launchMs: 7023
    healthCheckMs: 52731
    unhealed: [ 3 ]
    deletesDisks: [ 1, 3 ]
    late: { ms: 126009 }
    sabotage: []
    fleet: { role: worker, keptBy: group }
    lateEffects: { injectionsMs: [ 17807, 13602, 25449 ] }
  drill:
    probes: { service: { kind: etcd-write, every: 500ms, timeout: 1s } }
    faults:
      - { id: f1, kind: instance-stop, for: 13s, select: { names: [ worker-1 ] } }
      - { id: f2, kind: network-cut, peers: { role: worker }, for: 14s, select: { names: [ worker-3 ] } }
      - { id: f3, kind: command, run: power-off, for: 18s, select: { names: [ worker-5 ] } }
    slos: [ { probe: service, name: writes go on, longestOutage: 2s } ]
    limits: { bystanders: [ etcd, worker ], podsOfWorkload: all }
    recovery: { timeout: 90s, stableFor: 2s }
