name: redis-example
reach: { ssh: { user: root } }   # or a user with passwordless sudo
machines:
  - { name: db-1, address: db-1.example.com, roles: [db], tags: { drills: allowed } }
  - { name: db-2, address: db-2.example.com, roles: [db], tags: { drills: allowed } }
  - { name: db-3, address: db-3.example.com, roles: [db], tags: { drills: allowed } }
optIn: { tags: { drills: allowed } }
limits: { instances: 1 }
traffic: { hosts: [127.0.0.1], maxRate: 20/s, maxRequests: 10000 }
commands:
  replication: { use: lookup, run: [redis-cli, -h, $address, info, replication] }
roleLookups:                     # asks each server, as Sentinel would never name two masters
  primary: { among: { role: db }, command: replication, matches: "role:master" }
healthChecks:                    # a replica has only rejoined once its link is up
  replication: { among: { role: db }, command: replication, matches: "role:master|master_link_status:up" }
