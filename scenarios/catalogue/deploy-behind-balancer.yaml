name: deploy-behind-balancer
title: Roll out the gateway behind its load balancer
why: >-
  A rollout replaces every pod behind the load balancer. Requests in flight must complete, and no new request may go to a
  terminating pod. That needs pods that keep serving while they drain, and a load balancer that deregisters them in time.
tags: [kubernetes, mesh, balancer]
lab: specimen

parameters:
  namespace: { default: bank, description: the gateway's namespace }
  workload: { default: deployment/api-gateway, description: the workload to roll out }
  target-group: { default: edge, description: the target group that its pods are in }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1', description: the URL that customers request from the load balancer }
  recovers-within: { default: 3m, description: how long the rollout may take, formerly: whole-again-within }

probes:
  requests: { kind: http, url: $url, rate: 48/s, every: 250ms, timeout: 5s }
  targets: { kind: targets-healthy, every: 500ms, timeout: 5s, select: { names: [$target-group] } }
  pods: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: rollout, kind: rollout-restart, at: 0s, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: no request fails while targets drain, probe: requests, always: true }
  - { name: every target is healthy again, probe: targets, recoversWithin: $recovers-within }
  - { name: every pod runs the new version, formerly: every pod is of the new version, probe: pods, recoversWithin: $recovers-within }

abort:
  - { probe: requests, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 3 }
recovery: { timeout: 5m, stableFor: 8s }

failsWhen:
  - { sabotage: balancer-keeps-dead-targets, slo: no request fails while targets drain, because: 5xx }
