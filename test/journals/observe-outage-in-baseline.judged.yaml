verdict: inconclusive, exit 4, slo
summary: "The run could not show whether the SLO “http-127-0-0-1: downtime” held."
phases: baseline -9204, inject -1, recover 10003, done 15226
leader: ""
notes: "the first “5xx” of probe http-127-0-0-1: 500"
"SLO http-127-0-0-1: downtime": inconclusive, outage-before, nothing, used unknown
fault others: 10001, closed
stream http-127-0-0-1: 171 good, 74 bad, 0 unknown, outage -8605..-8502 to -1205..-1102
