verdict: inconclusive, exit 4, slo
summary: Can't tell whether “quorum is never lost” held. No data from probe quorum for 654 ms, starting at 3.91 s, as
  firedrill itself stalled for 654 ms of it.
phases: baseline -4204, inject -271, recover 2094, done 13083
leader: peer-5 in term 3 from -4160
notes: "firedrill itself stalled and could not observe: 86 times, 1.94 s at the longest, 13.68 s in all"
SLO quorum is never lost: inconclusive, gap, 76 of 76 answers good, used unknown
fault zone: 369, closed, peer-7, peer-8, peer-9
fault extra: 2092, closed, peer-2
recovery peer-7: 7147..7764, slowest volume attached, fault 0..369, SLO met 0..369, group noticed 321..1007, old
  instance gone 360..1053, DNS changed 1856..2288, new instance running 1980..2558, volume attached 5621..7108, member
  started 7516..7764, member caught up 7516..7764
recovery peer-8: 7147..7773, slowest volume attached, fault 0..369, SLO met 0..369, group noticed 321..1007, old
  instance gone 360..1053, DNS changed 1857..2288, new instance running 1980..2558, volume attached 5621..7108, member
  started 7516..7773, member caught up 7516..7773
recovery peer-9: 7147..7777, slowest member started, fault 0..369, SLO met 0..369, group noticed 321..1007, old instance
  gone 360..1053, DNS changed 1857..2288, new instance running 1980..2558, volume attached 4443..5082, member started
  7516..7777, member caught up 7516..7777
recovery peer-2: 4669..6131, slowest volume attached, fault 1649..2092, SLO met 1649..2092, group noticed 1970..2480,
  old instance gone 1980..2558, new instance running 3604..4802, DNS changed 3709..4807, volume attached 6691..7433,
  member started 6762..7780, member caught up 6762..7780
stream quorum: 110 good, 0 bad, 1 unknown
life peer-2 eu-west-1a: running, shutting-down, terminated, pending, running
life peer-7 eu-west-1c: running, shutting-down, terminated, pending, running
life peer-8 eu-west-1c: running, shutting-down, terminated, pending, running
life peer-9 eu-west-1c: running, shutting-down, terminated, pending, running
