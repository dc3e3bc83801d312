# yaml-language-server: $schema=../../schema/gameday.schema.json
name: spring
title: The spring game day of the payments platform
why: A zone may fail while a node is down for maintenance, and nobody should notice.

tell:
  - { who: Payments on-call, where: '#payments-oncall' }
  - { who: The service desk, where: desk@example.com }
announcement: Pages about etcd are expected until 16:00. Those about payments are not.

environment: ../environments/staging.yaml
timeZone: Europe/London
windows: [{ days: [tue, wed, thu], from: '10:00', to: '16:00' }]
blackouts: [{ from: 2026-12-20, to: 2027-01-03, why: the holidays }]

countdown: 30s
onBroken: ask
onNoGo: skip

drills:
  - { ask: 'Is on-call at the dashboards, and has the desk been told?' }
  - { drill: etcd-leader-loss }
  - { pause: 15m }
  - { drill: etcd-zone-plus-one, set: { zone: eu-west-1a }, ask: Are all nine members healthy?, onBroken: stop }
  - { draw: 'pick 1 of tag:zone', countdown: 1m, onNoGo: end }

schedule:
  - { name: weekly, cron: 30 10 * * tue, jitter: 15m, draw: 'pick 1 of etcd-leader-loss, etcd-member-loss' }
betweenKills: 24h
