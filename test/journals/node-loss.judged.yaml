verdict: held, exit 0, held
summary: The API stayed up.
phases: baseline -4190, inject -712, recover 376, done 13649
leader: ""
notes: "firedrill itself stalled and could not observe: 8 times, 2.08 s at the longest, 5.96 s in all, 110 calls to AWS,
  9 in the busiest second: DescribeInstances 30, DescribeVolumes 30, DescribeAutoScalingGroups 30,
  DescribeScalingActivities 17, GetCallerIdentity 2, TerminateInstances 1"
SLO the API is never away for long: held, longest-outage, at most 3.51 s, used 0.300, 0..3504
SLO every pod is ready again: held, recovered, 10.11 s ± 0.21 s, used 0.034, 9906..10309
SLO the workload has all that it wants: held, recovered, 10.19 s ± 0.31 s, used 0.034, 9886..10493
SLO every node is ready again: held, recovered, 7.87 s ± 0.37 s, used 0.026, 7510..8233
fault node: 376, closed, worker, agent-4wdls, web-69bc4ccb7c-9vjfx
recovery worker: 3687..7660, slowest node lost, fault 0..376, instance gone 363..1273, new instance running 2078..2807,
  node lost 4209..4829, node registered 4063..7660, node ready 4063..7660, SLO met 10282..10493
recovery agent-4wdls: 8960..10344, slowest replacement created, fault 0..376, replacement created 4064..7668, scheduled
  4064..7668, started 4064..7670, gone 4064..7671, ready 7859..8985, address of its Service 9336..10344, SLO met
  10282..10493
recovery web-69bc4ccb7c-9vjfx: 8960..10361, slowest replacement created, fault 0..376, replacement created 4961..8371,
  gone 4961..8371, scheduled 4961..8371, started 8802..9201, address of its Service 9336..10345, ready 9336..10361, SLO
  met 10282..10493
stream api/read: 57 good, 0 bad, 0 unknown, outage -153..671 to -153..671
stream api/write: 56 good, 0 bad, 0 unknown, outage 4167..5766 to 5282..7672
stream pods: 29 good, 27 bad, 2 unknown, outage 16..374 to 10282..10309
stream workload: 52 good, 3 bad, 4 unknown, outage 5044..5271 to 10262..10493
stream nodes: 37 good, 17 bad, 2 unknown, outage 16..374 to 7886..8233
life worker eu-west-1a: pending, running
life ip-10-200-1-10.eu-west-1.compute.internal eu-west-1a: ready, down, not ready
life agent-4wdls ip-10-200-1-10.eu-west-1.compute.internal: ready, down, not ready, terminating
life web-69bc4ccb7c-9vjfx ip-10-200-1-10.eu-west-1.compute.internal: ready, down, not ready, terminating
life ip-10-200-1-19.eu-west-1.compute.internal eu-west-1a: pending, ready
life agent-9jp7b ip-10-200-1-19.eu-west-1.compute.internal: pending, started, ready
life web-69bc4ccb7c-m57b4 ip-10-200-1-19.eu-west-1.compute.internal: pending, started, ready
