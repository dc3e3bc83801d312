import { quickPlatform, type DrawnFault } from "../life.ts";
import type { Edit, Incident, Job, TeamLife } from "./life.ts";

const member = (zone: string): object => ({ role: "etcd", zone: `eu-west-1${zone}` });
const isolate = (zone: string): DrawnFault => ({
  id: "alone",
  kind: "instance-isolate",
  for: "40s",
  select: member(zone),
});
const partition = (zone: string): DrawnFault => ({ ...isolate(zone), kind: "zone-partition" });
const reboot = (zone: string, at = "0s"): DrawnFault => ({
  id: `reboot-${zone}`,
  kind: "instance-reboot",
  at,
  select: member(zone),
});
/** No limit counts it, so only a lock or its marks keep another run out. */
const suspend: DrawnFault = {
  id: "suspend",
  kind: "asg-suspend",
  processes: ["Launch"],
  for: "40s",
  select: member("a"),
};

function job(faults: readonly DrawnFault[], more: Partial<Job> = {}): Job {
  return { startMs: 0, skewMs: 0, faults, retryAfterMs: [], ...more };
}

/** @param runs how many get to inject, so that no example passes because its drill was refused */
function life(
  runs: number,
  jobs: readonly Job[],
  incidents: readonly Incident[] = [],
  more: Partial<TeamLife> = {},
): TeamLife & { readonly runs: number } {
  return {
    runs,
    seed: 1,
    platform: { ...quickPlatform, membersByZone: [1, 1, 1], healthCheckMs: 300_000 },
    limits: { etcdMembersDown: 1, instances: 2, zones: 2 },
    store: { maxLatencyMs: 50, lostShare: 0 },
    jobs,
    incidents,
    ...more,
  };
}

const soon = { afterInjection: 1, atMs: 3_000 };
const storeDown: Incident = { ...soon, atMs: 0, what: "store down", how: "hangs", from: "everywhere", forMs: 200_000 };
const cutOff: Incident = { ...storeDown, from: "runner" };
const waits = { lockTimeoutMs: 300_000 };
const fastClock = { skewMs: 240_000 };
const fiveMembers = {
  platform: { ...quickPlatform, membersByZone: [1, 1, 3] },
  limits: { etcdMembersDown: 2, instances: 3, zones: 2 },
};
const twoFaults = (secondAt: string): DrawnFault[] => [reboot("a"), reboot("b", secondAt)];
const overtaker = job([suspend], { startMs: 1_000, ...waits, ...fastClock });

const edit = (how: Edit): Incident => ({ ...soon, what: "edit", how });
const later = { ...soon, atMs: 5_000 };
const gateOf = (...faults: DrawnFault[]): Job => job(faults, { isGate: true });

/** Lives that `npm test` always plays, by what they show. */
export const examples = {
  "three jobs that start together take turns": life(
    3,
    ["a", "b", "c"].map((zone) => job([partition(zone)], waits)),
  ),
  "a job waits while another is between two faults": life(
    2,
    [job(twoFaults("35s")), job([suspend], { startMs: 10_000, ...waits })],
    [],
    fiveMembers,
  ),
  "a lost runner's fault keeps the next job out until the timer has swept it": life(
    2,
    [job([suspend]), job([reboot("b")], { startMs: 80_000, retryAfterMs: [120_000] })],
    [{ ...soon, what: "runner lost" }],
    { timer: { everyMs: 60_000, skewMs: 0 } },
  ),
  "without a store, its marks keep the next job out": life(
    1,
    [job([suspend]), job([reboot("b")], { startMs: 20_000 })],
    [{ ...soon, what: "runner lost" }],
    { store: undefined },
  ),
  "without a store, the timer leaves a live run's fault alone": life(1, [job([suspend])], [], {
    store: undefined,
    timer: { everyMs: 10_000, skewMs: 0 },
  }),
  "a cancelled job undoes its fault within the grace while the store is down": life(
    1,
    [job([isolate("a")])],
    [storeDown, { ...soon, what: "cancel", graceMs: 7_500, kills: "machine" }],
  ),
  "the watchdog undoes within 10 s of the run's death while the store is down": life(
    1,
    [job([isolate("a")])],
    [storeDown, { ...soon, what: "run killed" }],
  ),
  "the watchdog undoes within 10 s once a hanging run's fault is overdue": life(
    1,
    [job([isolate("a")])],
    [storeDown, { ...soon, what: "run hangs", forMs: 200_000 }],
  ),
  "nothing starts while the store is down": life(
    1,
    [job([reboot("a")]), job([reboot("b")], { startMs: 100_000 })],
    [storeDown],
  ),
  "stop from another machine ends a gate between its runs": life(
    1,
    [job([reboot("a")], { isGate: true })],
    [{ ...soon, atMs: 10_000, what: "stop", skewMs: 0 }],
  ),
  "a hold ends the run, and keeps the next job out": life(
    1,
    [job([isolate("a")]), job([reboot("b")], { startMs: 30_000 })],
    [{ ...soon, what: "hold", skewMs: 0, forMs: 60_000 }],
  ),
  "a run that is cut off from the store injects nothing once a job with a fast clock has its lock": life(
    2,
    [job(twoFaults("35s")), overtaker],
    [cutOff],
    fiveMembers,
  ),
  "nor does a run that was paused meanwhile": life(
    2,
    [job(twoFaults("20s")), overtaker],
    [{ ...soon, what: "runner paused", forMs: 33_000 }],
    { ...fiveMembers, store: { maxLatencyMs: 600, lostShare: 0 } },
  ),
  "a run that has lost the store for long injects nothing more": life(
    2,
    [job(twoFaults("100s")), { ...overtaker, skewMs: 0 }],
    [cutOff],
    fiveMembers,
  ),
  "a timer whose clock is ahead leaves a live run's fault alone, even if answers are lost": life(
    1,
    [job([suspend], { retryAfterMs: [1_000, 1_000, 1_000] })],
    [],
    {
      // With this seed, enough answers arrive for the run to take both places of its lock.
      seed: 5,
      store: { maxLatencyMs: 50, lostShare: 0.1 },
      timer: { everyMs: 5_000, ...fastClock },
    },
  ),
  "a timer whose clock is ahead leaves a live run's fault alone, even if a slow store delays its renewals": life(
    1,
    [job([{ ...suspend, for: "4m" }], { skewMs: -240_000 })],
    [],
    {
      store: { maxLatencyMs: 4_000, lostShare: 0 },
      timer: { everyMs: 5_000, ...fastClock },
    },
  ),
  "a gate never follows its file to another account": life(1, [gateOf(reboot("a"))], [edit("other account")]),
  "a gate keeps its targets when its environment and drill are replaced": life(
    2,
    [gateOf(reboot("a"))],
    [edit("other targets")],
  ),
  "a gate goes on when its files are deleted": life(2, [gateOf(reboot("a"))], [edit("deleted")]),
  "a gate keeps its limits when they are removed from the file": life(
    0,
    [gateOf(isolate("a"), reboot("b", "10s"))],
    [{ atMs: 2, what: "edit", how: "no limits" }],
    { platform: fiveMembers.platform },
  ),
  "a new blackout keeps a run from its next fault": life(1, [job(twoFaults("35s"))], [edit("blackout")], fiveMembers),
  "a gate starts no further run once its environment is protected": life(1, [gateOf(reboot("a"))], [edit("protected")]),
  "a gate starts no further run once its environment file is invalid": life(
    1,
    [gateOf(reboot("a"))],
    [edit("invalid")],
  ),
  "the watchdog of a gate's second run undoes, although the files were deleted before it started": life(
    2,
    [gateOf(isolate("a"))],
    [edit("deleted"), { ...later, afterInjection: 2, what: "run killed" }],
  ),
  "the watchdog undoes in the run's account, although the file names another by now": life(
    1,
    [job([isolate("a")])],
    [edit("other account"), { ...later, what: "run killed" }],
  ),
  "stop ends a gate whose file names another platform by now": life(
    1,
    [gateOf(isolate("a"))],
    [edit("other platform"), { ...later, what: "stop on the runner" }],
  ),
  "stop ends a gate whose files are deleted": life(
    1,
    [gateOf(isolate("a"))],
    [edit("deleted"), { ...later, what: "stop on the runner" }],
  ),
  "a run whose gate is killed undoes its fault within seconds, and injects no other": life(
    1,
    [gateOf(isolate("a"), reboot("b", "60s"))],
    [edit("deleted"), { ...later, what: "gate killed" }],
    fiveMembers,
  ),
};
