name: walled-machine-loss
title: Kill a firewalled machine, and check the firewall of its replacement
why: >-
  Some parts of a platform must be reachable from one service only. When a machine there dies, its replacement must be behind the
  same wall from the start. That is when you find out about a security group that was changed by hand, or an extra one in a
  template.
tags: [aws, network]
lab: specimen

parameters:
  role: { default: vault, description: the role behind the wall }
  from: { default: worker, description: the role that must not reach it }
  watched-for: { default: 30s, description: 'how long to keep watching after recovery; longer than a new machine''s programs take to start listening' }
  recovers-within: { default: 10m, description: how long the replacement may take to start, formerly: whole-again-within }

probes:
  wall: { kind: separated, select: { role: $from }, to: { role: $role }, ports: [22, 8200] }
  rules: { kind: policy-unchanged, select: { role: $role } }
  machines: { kind: instances-running, select: { role: $role } }

baseline: { for: 6s, within: 2m }

faults:
  - { id: machine, kind: instance-terminate, at: 0s, select: { role: $role, pick: 1 } }

slos:
  - { name: nobody gets through the wall, probe: wall, always: true }
  - { name: the rules stay as they were, probe: rules, always: true }
  - { name: the machine is replaced, probe: machines, recoversWithin: $recovers-within }

abort:
  - { probe: wall, badFor: 60s }

limits: { zones: 1, instances: 1, groupPercent: 50%, etcdMembersDown: 1 }
recovery: { timeout: 15m, stableFor: $watched-for }

failsWhen:
  - { sabotage: wall-opens-on-recovery, slo: nobody gets through the wall, because: reached vault, recoveryTimeout: 40s }
  - { sabotage: wall-opens-on-recovery, slo: the rules stay as they were, because: launch-wizard-1 }
  - { sabotage: no-replacement, slo: the machine is replaced, because: We currently do not have sufficient }
