name: dependency-loss
title: Take one dependency away from a workload
why: >-
  A service can be running and still be down, because something that it calls doesn't answer. It should fall back where it can,
  and serve again without a restart once the dependency is back.
tags: [dependency]
# It needs pods with a network of their own.
lab: none

parameters:
  namespace: { names: namespace, description: the workload's namespace }
  workload: { names: workload, description: the workload whose pods all lose the dependency }
  service: { names: service, description: its Service; follows from the workload }
  port: { optional: true, description: the Service's port to request }
  path: { optional: true, description: a path that uses the dependency; by default that of the readiness probe }
  dependency: { example: payments, alternatives: [host, cidr], description: 'the Service to take away, as name or namespace/name' }
  host: { optional: true, description: a host name or address to take away instead }
  cidr: { optional: true, description: an address range to take away instead }
  dependency-port: { optional: true, description: its port; by default all }
  away-for: { default: 10s, description: how long it hangs; longer than the timeout and than a liveness probe takes to fail }
  rate: { default: 20/s, description: how many requests are sent }
  timeout: { default: 8s, description: how long a caller waits }
  availability: { default: 99%, description: the share of requests that must succeed meanwhile; 0% for a hard dependency }
  served-again-within: { default: 80s, description: 'how long until requests succeed again, counted from the start' }

probes:
  requests: { kind: http, service: { namespace: $namespace, workload: $workload, name: $service, port: $port }, path: $path, rate: $rate, timeout: $timeout }
  restarts: { kind: no-restarts, select: { namespace: $namespace, owner: $workload } }

baseline: { for: 2s }

faults:
  - id: dependency
    kind: dependency-failure
    for: $away-for
    # Only a wait shows that a request used a dependency that it can do without.
    mode: hang
    requireUse: false
    to: { service: $dependency, host: $host, cidr: $cidr, port: $dependency-port }
    select: { namespace: $namespace, owner: $workload }

slos:
  - { name: enough requests succeed without it, probe: requests, availability: $availability, during: fault, exercises: dependency }
  - { name: requests succeed once it is back, probe: requests, recoversWithin: $served-again-within, outageUntilUndo: expected }
  - { name: no container restarts, probe: restarts, always: true }

undoEarly: true
abort:
  - { probe: requests, badFor: 10m }

limits: { zones: 0, instances: 0, etcdMembersDown: 0, podsOfWorkload: all }
recovery: { timeout: $served-again-within, stableFor: 2s }
