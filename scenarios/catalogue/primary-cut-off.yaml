name: primary-cut-off
title: Cut the primary off from the other machines
why: >-
  A primary that has lost its replicas may go on acknowledging writes, which are gone once a replica takes over. Writes must
  come back elsewhere, and none may be lost.
tags: [failover]
# It needs a replicated database.
lab: none

parameters:
  role: { default: primary, description: the primary's name under roleLookups in the environment file }
  peers: { optional: true, description: the role of the machines that it is cut off from; by default all others }
  cut-for: { optional: true, description: how long it is cut off; by default as long as writes may fail }
  back-within: { default: 60s, description: how long writes may fail }
  postgres: { optional: true, description: the database's name in the environment file; by default the only one }
  write-url: { optional: true, requiredBy: [api], replaces: [database], description: an API to POST to in place of PostgreSQL }
  body: { default: '{"id":"{{uuid}}"}', description: the JSON to post }
  read-url: { optional: true, description: 'where the API lists all writes, or with {{uuid}} the copies of one' }
  items: { optional: true, description: 'the JSON path of that list, unless it is the whole response' }
  noun: { default: write, description: 'what the report calls one write, such as payment' }
  timeout: { default: 2s, description: how long one request may take }

probes:
  database: { kind: postgres-writes, database: $postgres, noun: $noun, timeout: $timeout }
  api:
    kind: http-writes
    write: { url: $write-url, headers: { content-type: application/json, idempotency-key: '{{uuid}}' }, body: $body }
    read: { url: $read-url, items: $items }
    retries: 2
    noun: $noun
    timeout: $timeout
  primaries: { kind: role-holders, role: $role }

baseline: { for: 3s }

faults:
  - { id: cut, kind: network-cut, at: 0s, for: $cut-for, peers: { role: $peers }, select: { role: $role } }

slos:
  - { name: the database accepts writes again, probe: database, longestOutage: $back-within }
  - { name: no committed row is lost, probe: database, lossless: true }
  - { name: the API accepts writes again, probe: api, longestOutage: $back-within }
  - { name: no acknowledged write is lost, probe: api, lossless: true }
  - { name: no write is stored twice, probe: api, duplicates: 0 }
  - { name: there is at most one primary, probe: primaries, always: true }

undoEarly: true
abort:
  - { probe: database, badFor: 5m }
  - { probe: api, badFor: 5m }

limits: { zones: 1, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 5s }
