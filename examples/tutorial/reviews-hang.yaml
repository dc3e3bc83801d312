name: reviews-hang
title: The reviews service hangs
why: Customers must be able to shop without reviews.
probes:                  # what to watch
  page: { kind: http, url: "http://127.0.0.1:7080/", rate: 5/s, timeout: 3s }
baseline: { for: 2s }    # how long it must be good before the fault
faults:                  # what to break
  - { id: hang, kind: command, run: freeze-reviews, for: 15s }
slos:                    # what must stay true
  - { name: the page stays up, probe: page, longestOutage: 6s }
recovery: { timeout: 1m, stableFor: 2s }
