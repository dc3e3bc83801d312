verdict: inconclusive, exit 4, slo
summary: The run could not show whether the SLO “every group is whole again” held.
phases: baseline -4271, inject -327, recover 301, done 20441
leader: peer-5 in term 4 from -4198, null in term 4 from 479, peer-1 in term 5 from 1477
notes: ""
SLO every group is whole again: inconclusive, not-recovered, not recovered after 20.44 s, used unknown, 19572..Infinity
fault leader: 301, closed, peer-5
recovery peer-5: not seen, slowest old instance gone, fault 0..301, leader lost 187..479, group noticed 257..844, old
  instance gone 348..1498, leader elected 726..1477, new instance running not seen, volume attached not seen, DNS
  changed not seen, member started not seen, member caught up not seen, SLO met not seen
stream groups: 4 good, 21 bad, 0 unknown, outage -1128..456 to not seen
life peer-5 eu-west-1b: running, down, shutting-down, terminated
