name: tutorial
reach: { local: {} }                   # faults happen on this machine
machines:
  - { name: laptop, address: 127.0.0.1, tags: { drills: allowed } }
optIn: { tags: { drills: allowed } }   # nothing else is ever hit
limits: { instances: 1 }
traffic: { hosts: [127.0.0.1], maxRate: 20/s, maxRequests: 20000 }
healthChecks:                          # what has to work again afterwards
  reviews: { among: { names: [laptop] }, url: "http://{address}:7081/" }
