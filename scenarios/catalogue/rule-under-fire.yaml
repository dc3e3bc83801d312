name: rule-under-fire
title: Change a firewall rule while the gateway loses a pod
why: >-
  Rules tend to be changed when things are already going wrong. A new rule must take effect just as quickly while the load
  balancer is deregistering a dead target, and customers on the other targets must not be cut off.
tags: [kubernetes, mesh, balancer, firewall]
lab: specimen

parameters:
  namespace: { default: bank, description: the gateway's namespace }
  workload: { default: deployment/api-gateway, description: the workload behind the load balancer }
  web-acl: { default: edge, description: the web ACL that protects it }
  target-group: { default: edge, description: the target group that its pods are in }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1', description: the URL to request through the load balancer }
  holds-within: { default: 10s, description: how long the rule may take to block requests }
  rule-lasts: { default: 25s, description: how long the rule is in place }
  longest-outage: { default: 10s, description: how long some customer requests may fail }
  recovers-within: { default: 2m, description: how long the targets may take to be healthy again, formerly: whole-again-within }

probes:
  blocked: { kind: turned-away, url: $url, rate: 24/s, ordinary: 8/s, every: 500ms, timeout: 5s }
  customers: { kind: http, url: $url, rate: 24/s, every: 250ms, timeout: 5s }
  targets: { kind: targets-healthy, every: 500ms, timeout: 5s, select: { names: [$target-group] } }

baseline: { for: 3s, within: 2m }

faults:
  - { id: pod, kind: pod-kill, at: 0s, graceSeconds: 0, select: { namespace: $namespace, owner: $workload, pick: 1 } }
  - { id: rule, kind: edge-rule, after: pod, for: $rule-lasts, acl: $web-acl, url: $url, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: the rule takes effect, formerly: the rule holds, probe: blocked, longestOutage: $holds-within }
  - { name: customers are not cut off, probe: customers, longestOutage: $longest-outage }
  - { name: every target is healthy again, probe: targets, recoversWithin: $recovers-within }

abort:
  - { probe: customers, badFor: 60s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 1 }
recovery: { timeout: 5m, stableFor: 5s }

failsWhen:
  - { sabotage: rule-lags, slo: the rule takes effect, because: '200, expected 403' }
