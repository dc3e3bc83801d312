name: slow-dependency
title: A dependency of the product page is slow
why: The page must not wait for its optional parts.
parameters:
  proxy: { default: reviews, description: The proxy to slow down }
probes:
  page: { kind: http, url: "http://127.0.0.1:7083/", rate: 5/s, timeout: 2s }
baseline: { for: 2s }
faults:
  - { id: slow, kind: toxiproxy-latency, latencyMs: 5000, for: 10s, select: { names: [$proxy] } }
slos:
  - { name: the page stays up, probe: page, longestOutage: 4s }
recovery: { timeout: 1m, stableFor: 2s }
