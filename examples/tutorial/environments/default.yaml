name: tutorial
machines:
  - { name: reviews, address: 127.0.0.1, tags: { drills: allowed } }
optIn: { tags: { drills: allowed } }   # nothing else is ever hit
limits: { instances: 1 }
traffic: { hosts: [127.0.0.1], maxRate: 20/s, maxRequests: 20000 }
commands:                              # faults of your own
  freeze-reviews:
    run: [node, freeze.mjs, pause]
    undo: [node, freeze.mjs, resume]
    inForce: [node, freeze.mjs, check]
    hits: { names: [reviews] }
healthChecks:                          # what has to work again afterwards
  reviews: { among: { names: [reviews] }, url: "http://{address}:7081/" }
