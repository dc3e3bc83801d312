verdict: held, exit 0, held
summary: 4 of 9 etcd members were terminated and replaced within 4.7 s. Writes failed for 1.4 s at most. Everything was
  back to normal within 6.4 s of the fault.
phases: baseline -4139, inject -80, recover 1678, done 11116
leader: peer-1 in term 6 from -4097, null in term 6 from 122, peer-8 in term 7 from 1407
notes: "firedrill itself stalled and could not observe: 46 times, 390 ms at the longest, 3.16 s in all"
SLO quorum is never lost: held, measured, 101 of 101 answers good, used 0.000
SLO writes are back within 10 s: held, longest-outage, 1.3 s (635 ms to 1.38 s), used 0.130, 635..1377
SLO failed writes spend at most 2 % of the month's error budget: held, measured, 1.99 s (635 ms to 5.09 s), used 0.077
SLO every group is whole again: held, recovered, 3.72 s ± 0.81 s, used 0.012, 2913..4528
SLO every member is back and caught up: held, recovered, 6.14 s ± 0.18 s, used 0.020, 5969..6314
fault zone: 93, closed, peer-1, peer-2, peer-3
fault extra: 1678, closed, peer-9
recovery peer-1: 3209..4270, slowest volume attached, fault 0..93, leader lost 0..122, group noticed 0..134, old
  instance gone 244..758, leader elected 861..1396, first write 887..1396, new instance running 1308..1835, DNS changed
  1462..1714, volume attached 2813..3350, member started 3302..4270, member caught up 3302..4270, SLO met 6062..6314
recovery peer-2: 2722..3813, slowest volume attached, fault 0..93, leader lost 0..122, group noticed 0..134, old
  instance gone 244..758, leader elected 861..1396, first write 887..1396, new instance running 1308..1835, DNS changed
  1463..1714, volume attached 2813..3350, member started 2815..3813, member caught up 2815..3813, SLO met 6062..6314
recovery peer-3: 3209..4348, slowest volume attached, fault 0..93, leader lost 0..122, group noticed 0..134, old
  instance gone 244..758, leader elected 861..1396, first write 887..1396, new instance running 1308..1835, DNS changed
  1463..1715, volume attached 2813..3350, member started 3302..4348, member caught up 3302..4348, SLO met 6062..6314
recovery peer-9: 3623..4679, slowest volume attached, fault 1632..1678, first write 1671..1754, group noticed
  1799..2312, old instance gone 1814..2633, DNS changed 3277..3691, new instance running 3341..4179, volume attached
  5348..5897, member started 5301..6311, member caught up 5301..6311, SLO met 6062..6314
stream quorum: 142 good, 0 bad, 0 unknown
stream writes: 603 good, 22 bad, 1 unknown, outage 19..252 to 887..1396, outage 1671..1754 to 1671..1754, outage
  1851..1935 to 1851..1935, outage 2028..2118 to 2028..2118, outage 2212..2358 to 2249..2558, outage 3028..3101 to
  3028..3101, outage 3209..3330 to 3209..3330
stream members: 36 good, 24 bad, 0 unknown, outage -183..123 to 6062..6314
stream groups: 11 good, 4 bad, 1 unknown, outage -992..271 to 3006..4528
life peer-1 eu-west-1a: running, shutting-down, terminated, pending, running
life peer-2 eu-west-1a: running, shutting-down, terminated, pending, running
life peer-3 eu-west-1a: running, shutting-down, terminated, pending, running
life peer-9 eu-west-1c: running, shutting-down, terminated, pending, running
