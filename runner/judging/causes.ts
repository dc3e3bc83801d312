import { definitionOf } from "../../scenarios/slo-forms.ts";
import { faultTraits } from "../core/index.ts";
import type { Milestone } from "../journal/index.ts";
import { memberAtFault } from "./causes/etcd-members.ts";
import { podFails } from "./causes/failing-pods.ts";
import { podWaits } from "./causes/kubernetes.ts";
import { launchRefused, machineGone, replacementEnded, replacementUnhealthy, volumeGone } from "./causes/machines.ts";
import {
  eachHeldUp,
  isOfMachines,
  minShare,
  troubleOf,
  type CauseInput,
  type FindCause,
  type Missed,
  type Trouble,
} from "./causes/trouble.ts";
import type { Cause } from "./facts/slo.ts";
import type { Outage, SloFacts } from "./judged-run.ts";
import { wasRefused, type FaultHistory } from "./run-history.ts";
import { outagesIn } from "./slo/finding.ts";

/** etcd's errors for writes during an alarm, which only a human can disarm. */
const alarms = [
  { alarm: "NOSPACE", message: "mvcc: database space exceeded" },
  { alarm: "CORRUPT", message: "corrupt cluster" },
] as const;

/**
 * The longest outage was etcd refusing writes. If a fault did that on purpose, it is only reported for a broken SLO.
 */
const alarmRaised = ({ probe, slo, history }: Pick<Trouble, "probe" | "slo" | "history">): Cause | undefined => {
  const part = slo.part ?? { fromMs: 0, toMs: history.endMs };
  const [outage] = probe.streams.flatMap((stream) => outagesIn(stream, part)).sort((a, b) => b.lengthMs - a.lengthMs);
  const raised = alarms.find(({ message }) => outage?.why.includes(message));
  if (!outage || !raised) return undefined;
  const meant = history.faults.find(
    (fault) => faultTraits(fault.kind, history.started).raisesAlarm === raised.alarm && isWithin(outage, fault),
  );
  if (meant && slo.verdict === "held") return undefined;
  return { code: "etcd-alarm", ...raised, ...(meant && { fault: meant.id }) };
};

/** Whether an outage may have begun and ended with a fault, going by its error bars. */
function isWithin({ start, end }: Outage, { injectedMs, intentMs, undone }: FaultHistory): boolean {
  return (
    injectedMs !== null &&
    start.max >= intentMs &&
    (undone?.verified !== true || (end !== null && end.min <= undone.atMs))
  );
}

/** The machine is running with its disk, but etcd isn't. */
const memberDown: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe)) return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "member");
    if (last?.state === "starting") return { what: "no answer" };
    return last?.state === "down" ? { what: String(last.detail?.["why"] ?? "no answer") } : undefined;
  });
  return found && { code: "member-down", ...found.who, why: found.what, keepsCrashing: found.missed.every(endsAgain) };
};

function endsAgain({ news }: Missed): boolean {
  return news.filter(({ facet, state }) => facet === "member" && state === "starting").length > 1;
}

/** Targets that stay unreachable after a verified undo: AWS shows the original rules, but doesn't apply them. */
const stillCutOff: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe)) return undefined;
  const found = eachHeldUp(trouble, ({ target, fault, news }) => {
    if (!target.survives || fault.undone?.verified !== true) return undefined;
    // Security groups don't affect open connections: a member may answer on those but accept no new ones.
    const last = (["member", "door", "node"] as const).flatMap(
      (wanted) => news.findLast(({ facet }) => facet === wanted) ?? [],
    );
    return last.some(isSilent) ? { what: fault.id } : undefined;
  });
  if (!found) return undefined;
  const zone = wholeZone(found.missed);
  return { code: "still-cut-off", ...found.who, fault: found.what, ...(zone !== undefined && { zone }) };
};

/** A refused connection means that the host was reached. */
function isSilent({ facet, state, detail }: Milestone): boolean {
  if (facet === "member") return state === "down" && !wasRefused(detail);
  return facet === "door" ? state === "closed" : state === "not ready";
}

/** The zone that a fault hit, if all its targets there are still unreachable. */
function wholeZone(missed: readonly Missed[]): string | undefined {
  const [{ target, fault }] = missed as [Missed, ...Missed[]];
  const isWhole =
    missed.length > 1 &&
    missed.length === fault.targets.length &&
    fault.targets.every(({ zone }) => zone === target.zone);
  return isWhole && target.zone !== "" ? target.zone : undefined;
}

/** Nothing explains why it is stuck, so this says how far it got. */
const stuck: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe)) return undefined;
  const found = eachHeldUp(trouble, ({ target, fault }) => {
    const way = trouble.recoveries.find((one) => one.fault === fault.id && one.target === target.name);
    if (!way || way.whole !== null || way.notReplaced !== undefined) return undefined;
    const own = way.steps.filter(({ step }) => !elsewhere.has(step));
    const last = own.findLastIndex(({ at }) => at !== null);
    const next = own[last + 1];
    if (last < 0 || !next) return undefined;
    return { what: { after: own[last]!.step, before: next.step, ...(target.survives && { survived: true as const }) } };
  });
  return found && { code: "stuck", ...found.who, ...found.what };
};

/** Steps that only say that it was over. */
const restatesOutage = new Set(["first write", "restored", "proven back", "SLO met"]);
/** Steps that are not about the target itself. */
const elsewhere = new Set(["leader lost", "leader elected", ...restatesOutage]);

/** The steps that matter to a probe that only asks AWS. */
const ofMachines = new Set([
  "group noticed",
  "old instance gone",
  "new instance running",
  "in service",
  "volume attached",
  "machine running again",
]);

/** Everything recovered, but too late: gives the slowest step, if that was the platform's and took much of the time. */
const tooLate: FindCause = ({ slo, probe, missed, recoveries, toMs }) => {
  const limitMs = slo.slo.recoversWithin;
  if (limitMs === undefined || slo.verdict !== "broken" || toMs === Infinity) return undefined;
  const steps = missed.flatMap(({ target, fault }) => {
    const way = recoveries.find((one) => one.fault === fault.id && one.target === target.name);
    return (way?.steps ?? []).flatMap(({ step, at, tookMs }) => {
      const matters = isOfMachines(probe) ? ofMachines.has(step) : !restatesOutage.has(step);
      if (!matters || tookMs === null || at === null || at.min > toMs) return [];
      return { step, target: target.name, tookMs, ...(target.survives && { survived: true as const }) };
    });
  });
  const [slowest] = steps.sort((a, b) => b.tookMs - a.tookMs);
  const tookMs = toMs - Math.min(...missed.map(({ begun }) => begun.min));
  return slowest && slowest.tookMs >= minShare * tookMs ? { code: "too-late", limitMs, slowest } : undefined;
};

/**
 * The first match is reported. Causes closest to the SLO's subject come first, then their dependencies: a member needs
 * a disk, and a disk a machine.
 */
const causes: readonly FindCause[] = [
  memberAtFault,
  alarmRaised,
  podWaits,
  podFails,
  launchRefused,
  replacementEnded,
  machineGone,
  volumeGone,
  stillCutOff,
  memberDown,
  replacementUnhealthy,
  stuck,
  tooLate,
];

/**
 * Why an SLO did not hold; undefined if unknown. One that held only gets a cause if something besides the fault got in
 * its way.
 */
export function causeOf(slo: SloFacts, input: CauseInput): Cause | undefined {
  // What holds up a recovery doesn't explain a silent alert, or lost data.
  if (definitionOf(slo.slo).ignoresRecovery || slo.noun !== undefined) return undefined;
  const probe = input.history.probes.find(({ name }) => name === slo.probe);
  // A breach or a drift is the finding itself, not the result of something being down.
  if (!probe || probe.traits.isSecurityCheck || input.history.faults.length === 0) return undefined;
  if (slo.verdict === "held") return alarmRaised({ ...input, slo, probe });
  const trouble = troubleOf(slo, probe, input);
  for (const find of causes) {
    const cause = find(trouble);
    if (cause !== undefined) return cause;
  }
  return undefined;
}
