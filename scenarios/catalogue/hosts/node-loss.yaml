name: node-loss
title: Lose a node and all pods on it, by cutting its machine off
why: >-
  A machine disappears without warning. Kubernetes must notice that the node is gone and start its pods on other nodes. The
  machine is only reconnected after the time allowed for that, and then its node must rejoin the cluster.
tags: [kubernetes, node]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: a workload that has pods on many nodes }
  node: { default: '*', description: the node to lose; by default one that runs the workload }
  # By default, Kubernetes takes up to 50 s to miss a node, and then waits for 5 minutes.
  recovers-within: { default: 7m, description: how long the pods may take to be ready elsewhere, formerly: whole-again-within }
  rejoins-within: { default: 10m, description: 'how long the node may be missing, including the time that it is cut off' }

probes:
  api: { kind: kube-api, every: 250ms, timeout: 2s }
  # With atLeast, the SLOs don't wait for the lost pods themselves: others have to take their place.
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, atLeast: 100%, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, atLeast: 100%, select: { namespace: $namespace, owner: $workload } }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }

baseline: { for: 3s }

faults:
  - { id: node, kind: network-cut, at: 0s, peers: everything, select: { node: $node, pick: 1 } }

slos:
  - { name: the API is never down for long, probe: api, longestOutage: 10s }
  - { name: every pod is ready again, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within }
  - { name: every node is ready again, probe: nodes, recoversWithin: $rejoins-within }

undoEarly: true
abort:
  - { probe: api, badFor: 60s }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, nodes: 1, podsOfWorkload: 50%, podsOfOtherWorkloads: all, bystanders: [pods] }
recovery: { timeout: 10m, stableFor: 3s }
