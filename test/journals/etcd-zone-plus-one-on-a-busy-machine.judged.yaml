verdict: inconclusive, exit 4, slo
summary: The run could not show whether the SLO “quorum is never lost” held.
phases: baseline -4204, inject -271, recover 2094, done 13083
leader: peer-5 in term 3 from -4160
notes: "firedrill itself stalled and could not observe: 10 times, 1.35 s at the longest, 1.73 s in all"
SLO quorum is never lost: inconclusive, gap, 76 of 76 answers good, used unknown
fault zone: 369, closed, peer-7, peer-8, peer-9
fault extra: 2092, closed, peer-2
recovery peer-7: not seen, slowest null, fault 0..369, group noticed not seen, old instance gone not seen, new instance
  running not seen, volume attached not seen, DNS changed not seen, member started not seen, member caught up not seen,
  SLO met 0..369
recovery peer-8: not seen, slowest null, fault 0..369, group noticed not seen, old instance gone not seen, new instance
  running not seen, volume attached not seen, DNS changed not seen, member started not seen, member caught up not seen,
  SLO met 0..369
recovery peer-9: not seen, slowest null, fault 0..369, group noticed not seen, old instance gone not seen, new instance
  running not seen, volume attached not seen, DNS changed not seen, member started not seen, member caught up not seen,
  SLO met 0..369
recovery peer-2: 4669..6131, slowest volume attached, fault 1649..2092, SLO met 1649..2092, group noticed 1970..2480,
  old instance gone 1980..2558, new instance running 3604..4802, DNS changed 3709..4807, volume attached 6691..7433,
  member started 6762..7780, member caught up 6762..7780
stream quorum: 110 good, 0 bad, 1 unknown
life peer-2 eu-west-1a: running, down, shutting-down, terminated, pending, running
