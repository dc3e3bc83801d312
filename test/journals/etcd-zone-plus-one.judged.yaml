verdict: held, exit 0, held
summary: etcd writes failed for about 1.2 s, within the limit of 10 s.
phases: baseline -5089, inject -195, recover 1774, done 11247
leader: peer-1 in term 3 from -5043, null in term 3 from 217, peer-7 in term 4 from 1244
notes: "firedrill itself stalled and could not observe: 46 times, 300 ms at the longest, 2.22 s in all, 126 calls to
  AWS, 9 in the busiest second: DescribeInstances 34, DescribeVolumes 33, DescribeAutoScalingGroups 32,
  DescribeScalingActivities 17, DescribeAvailabilityZones 4, GetCallerIdentity 3, TerminateInstances 3"
SLO quorum is never lost: held, measured, 109 of 109 answers good, used 0.000
SLO writes are back within 10 s: held, longest-outage, 1.16 s (752 ms to 1.21 s), used 0.116, 753..1205
SLO failed writes spend at most 2 % of the month's error budget: held, measured, 3.1 s ± 2.4 s, used 0.206
SLO every group is whole again: held, recovered, 3.16 s ± 0.81 s, used 0.011, 2352..3962
SLO every member is back and caught up: held, recovered, 7.69 s ± 0.18 s, used 0.026, 7517..7861
SLO etcd tells no lie: held, checked, no violation in 291 operations, used 0.000
fault zone: 85, closed, peer-1, peer-2, peer-3
fault extra: 1774, closed, peer-8
recovery peer-1: 5516..5855, slowest volume attached, fault 0..85, leader lost 17..217, group noticed 0..780, old
  instance gone 0..839, leader elected 1111..1233, first write 1111..1233, DNS changed 1981..2233, new instance running
  1836..2922, volume attached 3936..4790, member started 5601..5855, member caught up 5601..5855, SLO met 7601..7861
recovery peer-2: 6032..6358, slowest volume attached, fault 0..85, leader lost 17..217, group noticed 0..780, old
  instance gone 0..839, leader elected 1111..1233, first write 1111..1233, DNS changed 1982..2234, new instance running
  1836..2922, volume attached 3936..4790, member started 6117..6358, member caught up 6117..6358, SLO met 7601..7861
recovery peer-3: 6267..6610, slowest member started, fault 0..85, leader lost 17..217, group noticed 0..780, old
  instance gone 0..839, leader elected 1111..1233, first write 1111..1233, DNS changed 1982..2234, new instance running
  1836..2922, volume attached 3936..4790, member started 6352..6610, member caught up 6352..6610, SLO met 7601..7861
recovery peer-8: 5827..6787, slowest volume attached, leader lost 1111..1244, leader elected 1111..1244, fault
  1073..1774, group noticed 1073..2048, first write 1777..1805, old instance gone 1836..2922, DNS changed 3234..3567,
  new instance running 3425..3960, volume attached 6113..6688, member started 7601..7860, member caught up 7601..7860,
  SLO met 7601..7861
stream quorum: 159 good, 0 bad, 2 unknown, outage 4309..4886 to 4778..5197, outage 5092..5461 to 5092..5461, outage
  5710..5934 to 5710..5934, outage 5910..6218 to 5910..6218, outage 6245..6416 to 6510..6787
stream writes: 709 good, 12 bad, 2 unknown, outage 27..304 to 1057..1233, outage 4378..4972 to 4891..5178, outage
  5118..5450 to 5118..5450, outage 5497..5724 to 5497..5724, outage 5758..5993 to 5758..5993, outage 5913..6000 to
  5913..6078, outage 6159..6379 to 6318..6591, outage 6510..6591 to 6618..6846
stream members: 34 good, 31 bad, 0 unknown, outage -53..218 to 7601..7861
stream lies: 17 good, 0 bad, 0 unknown
stream groups: 13 good, 3 bad, 0 unknown, outage -562..1816 to 2437..3962
life peer-1 eu-west-1a: running, down, terminated, pending, running
life peer-2 eu-west-1a: running, down, terminated, pending, running
life peer-3 eu-west-1a: running, down, terminated, pending, running
life peer-8 eu-west-1c: running, down, shutting-down, terminated, pending, running
