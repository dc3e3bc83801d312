name: control-plane-quorum-loss
title: Lose quorum in the control plane's etcd, by freezing a majority of its processes
why: >-
  Kubernetes keeps its state in etcd. Without quorum the API accepts no writes, and nothing is scheduled or replaced. Running pods
  must keep running, and once the members are resumed everything must recover without help.
tags: [kubernetes, etcd, quorum]

parameters:
  namespace: { names: namespace, default: shop, description: the service's namespace }
  workload: { names: workload, default: deployment/web, description: a workload whose pods must survive }
  # Longer than the controllers' leases, and shorter than the liveness probe that kubeadm gives etcd.
  continues-after: { default: 30s, description: how long the members are frozen }
  back-within: { default: 5m, description: 'how long the API may be down, including the freeze' }
  recovers-within: { default: 5m, description: how long everything may take to recover, formerly: whole-again-within }

probes:
  api: { kind: kube-api, every: 250ms, timeout: 2s }
  pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  workload: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: $namespace, owner: $workload } }
  nodes: { kind: nodes-ready, every: 250ms, timeout: 2s }
  quorum: { kind: etcd-quorum, every: 100ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }

baseline: { for: 3s }

faults:
  - { id: majority, kind: process-pause, at: 0s, for: $continues-after, select: { pick: majority } }

slos:
  - { name: quorum recovers on its own, probe: quorum, recoversWithin: $back-within }
  - { name: the API recovers on its own, probe: api, recoversWithin: $back-within }
  - { name: every pod is ready, probe: pods, recoversWithin: $recovers-within }
  - { name: all replicas are available, probe: workload, recoversWithin: $recovers-within }
  - { name: every node is ready, probe: nodes, recoversWithin: $recovers-within }
  - { name: every member is back and caught up, probe: members, recoversWithin: $recovers-within }

abort:
  - { probe: api, badFor: 8m }

limits: { zones: 0, instances: 5, etcdMembersDown: 5, quorumLoss: expected }
recovery: { timeout: 10m, stableFor: 3s }
