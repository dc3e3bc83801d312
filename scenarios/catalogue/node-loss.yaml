name: node-loss
title: Lose a node and all pods on it
why: >-
  A machine dies without warning. Kubernetes must notice that the node is gone and start its pods on other nodes, and the group
  must launch a new machine that joins the cluster.
tags: [kubernetes, node]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: a workload that has pods on many nodes }
  recovers-within: { default: 5m, description: how long pods and nodes may take to recover, formerly: whole-again-within }

probes:
  api: { kind: kube-api, every: 250ms, timeout: 2s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: node, kind: node-loss, at: 0s, select: { pick: 1 } }

slos:
  - { name: the API is never down for long, formerly: the API is never away for long, probe: api, longestOutage: 10s }
  # Broken under no-reschedule.
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, formerly: the workload has all that it wants, probe: workload, recoversWithin: $recovers-within }
  - { name: every node is ready again, probe: nodes, recoversWithin: $recovers-within }

abort:
  - { probe: api, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, nodes: 1, podsOfWorkload: 50% }
recovery: { timeout: 10m, stableFor: 3s }

failsWhen:
  - { sabotage: no-replacement, slo: every node is ready again, because: We currently do not have sufficient }
