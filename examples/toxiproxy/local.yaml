name: toxiproxy-example
plugins: [latency.ts]
optIn: { labels: { upstream: "127.0.0.1:7084" } }
limits: { external: 1 }
traffic: { hosts: [127.0.0.1], maxRate: 50/s, maxRequests: 50000 }
