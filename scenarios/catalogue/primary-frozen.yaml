name: primary-frozen
title: Freeze the primary's server process
why: >-
  A primary that hangs keeps its connections open, so nobody gets an error. A replica must take over, and the old primary
  must step down when it resumes.
tags: [failover]
# It needs a replicated database.
lab: none

parameters:
  role: { default: primary, description: the primary's name under roleLookups in the environment file }
  port: { default: 5432, description: the port that the server listens on }
  frozen-for: { optional: true, description: how long it hangs; by default as long as writes may fail }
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
  - { id: freeze, kind: process-pause, at: 0s, for: $frozen-for, process: { port: $port }, select: { role: $role } }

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

limits: { zones: 0, instances: 1, etcdMembersDown: 1, quorumLoss: refuse }
recovery: { timeout: 5m, stableFor: 5s }
