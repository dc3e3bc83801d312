name: flood-turned-away
title: Block a flood at the load balancer
why: >-
  A flood of requests that have something in common is best blocked at the edge, by a rule added while it lasts. The rule must
  take effect at every address within seconds, and customers must not notice.
tags: [kubernetes, mesh, balancer, firewall]
lab: specimen

parameters:
  namespace: { default: bank, description: the gateway's namespace }
  workload: { default: deployment/api-gateway, description: the workload behind the load balancer }
  web-acl: { default: edge, description: the web ACL that protects it }
  url: { default: 'http://api.bank.eu-west-1.i.lab.example.com/accounts/acc_1', description: the URL that both the flood and customers request }
  holds-within: { default: 10s, description: how long the flood may still get through }
  flood-lasts: { default: 25s, description: how long the rule is in place }

probes:
  flood: { kind: turned-away, url: $url, rate: 60/s, ordinary: 12/s, every: 250ms, timeout: 5s }
  customers: { kind: http, url: $url, rate: 24/s, every: 250ms, timeout: 5s }

baseline: { for: 3s, within: 2m }

faults:
  - { id: rule, kind: edge-rule, at: 0s, for: $flood-lasts, acl: $web-acl, url: $url, select: { namespace: $namespace, owner: $workload } }

slos:
  - { name: the flood is blocked, formerly: the flood is turned away, probe: flood, longestOutage: $holds-within }
  - { name: customers are served, probe: customers, always: true }

abort:
  - { probe: customers, badFor: 30s }

limits: { zones: 0, instances: 0, etcdMembersDown: 1, pods: 0 }
recovery: { timeout: 2m, stableFor: 5s }

failsWhen:
  - { sabotage: rule-lags, slo: the flood is blocked, because: '200, expected 403' }
