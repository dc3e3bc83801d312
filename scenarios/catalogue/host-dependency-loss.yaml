name: host-dependency-loss
title: Take one dependency away from machines
why: >-
  A service can be running and still be down, because something that it calls doesn't answer. It should fall back where it can,
  and serve again once the dependency is back.
tags: [dependency]
# It needs a service of your own.
lab: none

parameters:
  role: { example: app, alternatives: [auto-scaling-group], description: the role of the machines that lose the dependency }
  auto-scaling-group: { optional: true, description: their Auto Scaling Group instead }
  machines: { default: 3, description: how many machines that may be at most }
  url: { names: url, example: 'https://api.example.com/orders', description: a URL that they serve with the dependency }
  host: { example: db.example.com, alternatives: [cidr], description: the host name or address to take away }
  cidr: { optional: true, description: an address range to take away instead }
  dependency-port: { optional: true, description: its port; by default all }
  away-for: { default: 10s, description: how long it hangs; longer than the timeout }
  rate: { default: 20/s, description: how many requests are sent }
  timeout: { default: 8s, description: how long a caller waits }
  availability: { default: 99%, description: the share of requests that must succeed meanwhile; 0% for a hard dependency }
  served-again-within: { default: 80s, description: 'how long until requests succeed again, counted from the start' }

probes:
  requests: { kind: http, url: $url, rate: $rate, timeout: $timeout }

baseline: { for: 2s }

faults:
  - id: dependency
    kind: dependency-failure
    for: $away-for
    mode: hang
    requireUse: false
    to: { host: $host, cidr: $cidr, port: $dependency-port }
    select: { role: $role, tags: { 'aws:autoscaling:groupName': $auto-scaling-group } }

slos:
  - { name: enough requests succeed without it, probe: requests, availability: $availability, during: fault, exercises: dependency }
  - { name: requests succeed once it is back, probe: requests, recoversWithin: $served-again-within, outageUntilUndo: expected }

undoEarly: true
abort:
  - { probe: requests, badFor: 10m }

limits: { zones: 0, instances: $machines, etcdMembersDown: 0 }
recovery: { timeout: $served-again-within, stableFor: 2s }
