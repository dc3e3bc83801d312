verdict: inconclusive, exit 4, ended-early
summary: The run failed.
phases: baseline 1331, inject 5872, done 8757
leader: ""
notes: ""
SLO quorum is never lost: inconclusive, no-fault, nothing, used unknown
stream quorum: 28 good, 1 bad, 0 unknown, outage 5748..8579 to 5748..8665
