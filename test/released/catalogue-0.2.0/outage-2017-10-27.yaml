name: outage-2017-10-27
title: The outage of 27 October 2017, step by step
why: >-
  A service was scaled to zero, which left its Endpoints without addresses. The linkerds stopped receiving updates, so after the
  payment service was deployed they sent payments to addresses that no longer existed. Restarting all linkerds was meant to fix
  that, but that version could not read an empty Endpoints object: none of them started, and nothing worked for 81 minutes. On a
  sound platform, each step is harmless.
tags: [kubernetes, mesh]
lab: specimen

parameters:
  namespace: { default: bank, description: the services' namespace }
  empty: { default: deployment/pots, description: the service that is scaled to zero }
  deployed: { default: deployment/payments, description: the service that is redeployed }
  mesh: { default: mesh, description: linkerd's namespace }
  daemon: { default: daemonset/linkerd, description: linkerd's DaemonSet }
  payments: { default: 'http://api-gateway/payments', description: the URL that payments are posted to }
  payment: { default: '{"account":"acc_1","to":"acc_2","amountPence":1}', description: the body of a payment }
  customers: { default: 'http://api-gateway/accounts/acc_1', description: an unrelated request }
  served-again-within: { default: 60s, description: how long all requests may fail while linkerd restarts }
  ready-again-within: { default: 2m, description: how long the new linkerds may take to be ready }

probes:
  payments: { kind: http, url: $payments, method: POST, body: $payment, headers: { content-type: application/json }, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }
  customers: { kind: http, url: $customers, via: node-local, rate: 30/s, every: 250ms, timeout: 5s }
  daemons: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $mesh, owner: $daemon } }
  deployed: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $deployed } }

baseline: { for: 3s, within: 2m }

faults:
  # The day before: a new service has problems, and is scaled to zero.
  - { id: empty, kind: deployment-scale, at: 0s, for: 70s, to: 0, select: { namespace: $namespace, owner: $empty } }
  # A routine deployment: all its pods get new addresses.
  - { id: deploy, kind: rollout-restart, at: 5s, select: { namespace: $namespace, owner: $deployed } }
  # The attempted fix: make the linkerds reload their endpoints.
  - { id: restart, kind: daemon-kill, at: 40s, select: { namespace: $mesh, owner: $daemon } }

slos:
  # Broken under mesh-stale-endpoints: payments go to dead addresses for more than half of the drill. The limit is low because
  # restarting all linkerds at once, as was done then, costs about ten seconds out of seventy on any platform.
  - { name: payments succeed during the deployment, formerly: payments go on while they are deployed, probe: payments, availability: 65% }
  # Broken under mesh-crash-on-empty-endpoints: no linkerd starts.
  - { name: everything gets through again after the restart, probe: customers, recoversWithin: $served-again-within, from: restart }
  - { name: every linkerd is ready again, probe: daemons, recoversWithin: $ready-again-within, from: restart }
  - { name: the deployment is complete, probe: deployed, recoversWithin: $ready-again-within, from: deploy }

abort:
  - { probe: customers, badFor: 4m }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, podsOfWorkload: all }
recovery: { timeout: 5m, stableFor: 3s }

failsWhen:
  - { sabotage: [mesh-stale-endpoints, mesh-crash-on-empty-endpoints], slo: payments succeed during the deployment }
  - { sabotage: [mesh-stale-endpoints, mesh-crash-on-empty-endpoints], slo: everything gets through again after the restart }
  - { sabotage: [mesh-stale-endpoints, mesh-crash-on-empty-endpoints], slo: every linkerd is ready again }
