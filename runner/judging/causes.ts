import type { JudgedConsistency } from "../consistency/index.ts";
import { faultTraits, isOwnedBy, keptByFinalizer, shortName, type Bar, type Target } from "../core/index.ts";
import type { Milestone } from "../journal/index.ts";
import type { Cause } from "./facts/slo.ts";
import { faultBar } from "./fault-times.ts";
import type { Outage, RecoveryFacts, SloFacts } from "./judged-run.ts";
import { wasRefused, waitIn, type FaultHistory, type History, type ProbeHistory } from "./run-history.ts";
import { outagesIn } from "./slo/finding.ts";
import { newsOf } from "./waterfall/steps.ts";

interface CauseInput {
  readonly history: History;
  readonly recoveries: readonly RecoveryFacts[];
  readonly consistency: readonly JudgedConsistency[];
}

/** An SLO that didn't hold, with the evidence. Times count from the first fault. */
interface Trouble extends CauseInput {
  readonly slo: SloFacts;
  readonly probe: ProbeHistory;
  /** From the first answer that wasn't good to the last; infinite if it never became good again. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The targets that this probe may depend on. */
  readonly missed: readonly Missed[];
}

interface Missed {
  readonly target: Target;
  readonly fault: FaultHistory;
  readonly begun: Bar;
  readonly news: readonly Milestone[];
}

type FindCause = (trouble: Trouble) => Cause | undefined;

interface Holdup<What> {
  /** Plain data; several targets may share it. */
  readonly what: What;
  /** Left out if it never ended. */
  readonly overMs?: number | undefined;
}

function troubleOf(slo: SloFacts, probe: ProbeHistory, input: CauseInput): Trouble {
  const { history } = input;
  const { fromMs: beginMs, toMs: endMs } = slo.part ?? { fromMs: 0, toMs: history.endMs };
  let fromMs = Infinity;
  let toMs = -Infinity;
  for (const { observations } of probe.streams) {
    let overMs = -Infinity;
    observations.each((start, end, value) => {
      if (start < beginMs || start > endMs) return;
      if (value === "good") {
        if (overMs === Infinity) overMs = end;
        return;
      }
      fromMs = Math.min(fromMs, start);
      overMs = Infinity;
    });
    toMs = Math.max(toMs, overMs);
  }
  const missed = history.faults.flatMap((fault) =>
    fault.targets
      .filter((target) => concerns(probe, target, history))
      .map((target): Missed => {
        const begun = faultBar(fault);
        return {
          target,
          fault,
          begun,
          news: newsOf(target, history.milestones).filter(({ seen }) => seen >= begun.min),
        };
      }),
  );
  return { ...input, slo, probe, fromMs, toMs, missed };
}

/** Whether a probe of that kind may be bad because that target is down. */
export function concerns({ name, traits }: ProbeHistory, target: Target, { started }: History): boolean {
  const { role, owner, namespace } = started.scenario.probes[name]?.select ?? {};
  if (role !== undefined && !target.roles.includes(role)) return false;
  if (target.kind === "pod" && (!isOwnedBy(target, owner) || (namespace ?? target.namespace) !== target.namespace))
    return false;
  if (isOfMachines({ traits })) return target.kind === "instance";
  if (traits.layer === "etcd" || traits.layer === "api-server") return target.etcdMember !== undefined;
  return target.node !== undefined || (target.kind !== "instance" && target.kind !== "member");
}

/** Probes that only ask AWS: they don't see what runs on the machines. */
function isOfMachines({ traits: { layer } }: Pick<ProbeHistory, "traits">): boolean {
  return layer === "machines" || layer === "volumes";
}

/**
 * The largest group of missing targets with the same holdup. A holdup only counts if it ended when the trouble did, or
 * neither ended. For a probe that needs a majority, the holdups must have cost the quorum.
 */
function eachHeldUp<What>(
  trouble: Trouble,
  holdupOf: (missed: Missed) => Holdup<What> | undefined,
): { what: What; missed: Missed[]; who: { targets: string[]; others: number } } | undefined {
  const found = trouble.missed.flatMap((missed) => {
    const holdup = holdupOf(missed);
    const overMs = holdup?.overMs ?? Infinity;
    const fits = overMs === Infinity ? trouble.toMs === Infinity : overMs > trouble.fromMs && overMs <= trouble.toMs;
    return holdup && fits ? [{ missed, what: holdup.what }] : [];
  });
  const quorum = trouble.history.plan?.quorum;
  if (quorum && trouble.probe.traits.needsMajority && quorum.voters - quorum.down - found.length >= quorum.needed)
    return undefined;
  const [alike] = [...Map.groupBy(found, ({ what }) => JSON.stringify(what)).values()].sort(
    (a, b) => b.length - a.length,
  );
  if (!alike) return undefined;
  const missed = alike.map((one) => one.missed);
  return {
    what: alike[0]!.what,
    missed,
    who: { targets: [...new Set(missed.map(({ target }) => calledOf(target)))], others: found.length - alike.length },
  };
}

function calledOf({ kind, name }: Target): string {
  return kind === "node" ? shortName(name) : name;
}

/** The first informative sentences of the platform's message; the rest is advice, and varies. */
function gistOf(message: string): string {
  const enough = 40;
  const most = 220;
  let said = "";
  for (const sentence of message.trim().split(/(?<=[.!?])\s+/)) {
    if (said.length >= enough) break;
    said = `${said} ${sentence}`.trim();
  }
  return said.length > most ? `${said.slice(0, most)}…` : said.replace(/\.$/, "");
}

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

const memberLied: FindCause = ({ slo, consistency }) => {
  if (slo.form !== "consistent") return undefined;
  const findings = consistency.find(({ probe }) => probe === slo.probe)?.findings ?? [];
  const blamed = findings.find(({ verdict, counterexample }) => verdict === "broken" && counterexample?.blamed)
    ?.counterexample?.blamed;
  return blamed && { code: "wrong-member", ...blamed };
};

/** A controller normally removes its finalizer within this time. */
const finalizesWithinMs = 1_000;

interface Held {
  readonly name: string;
  readonly workload: string;
  /** What several pods share: their messages name the pod or its image. */
  readonly reason: string;
  readonly why: string;
  readonly finalizers: readonly string[];
}

const namesOf = (pods: readonly Held[]): string[] => [...new Set(pods.map(({ name }) => name))];

function heldUp({ history, fromMs, toMs }: Trouble): Held[] {
  const pods = Map.groupBy(
    history.milestones.filter(({ facet, seen }) => facet === "pod" && seen >= 0),
    ({ detail }) => detail?.["uid"],
  );
  return [...pods.values()].flatMap((life) => {
    const last = life.findLast(({ state }) => state === "waiting");
    if (!last) return [];
    const why = String(last.detail?.["why"]);
    const { reason, finalizers } = waitIn(last.detail);
    const over = life.find(({ state, seen }) => (state === "ready" || state === "gone") && seen >= last.seen);
    const fits = over ? over.seen > fromMs && over.seen <= toMs && toMs < Infinity : toMs === Infinity;
    const isPassing = reason === keptByFinalizer && over !== undefined && over.seen - last.seen < finalizesWithinMs;
    return fits && !isPassing
      ? [{ name: last.subject, workload: String(last.detail?.["workload"]), reason, why, finalizers }]
      : [];
  });
}

/** A pod can't be deleted, started or scheduled: its finalizers, the kubelet or the scheduler say why. */
const podWaits: FindCause = (trouble) => {
  const { layer, waitsForDeletion } = trouble.probe.traits;
  // An API server may itself run in pods.
  if (layer !== undefined && layer !== "api-server") return undefined;
  const { kept = [], waiting = [] } = Object.groupBy(heldUp(trouble), ({ reason }) =>
    reason === keptByFinalizer ? "kept" : "waiting",
  );
  // Only a StatefulSet waits for a pod to be gone before replacing it.
  const inTheWay = kept.filter(({ workload }) => waitsForDeletion || workload.startsWith("statefulset/"));
  if (inTheWay.length > 0)
    return {
      code: "pod-kept",
      targets: namesOf(inTheWay),
      finalizers: [...new Set(inTheWay.flatMap(({ finalizers }) => finalizers))],
    };
  if (waitsForDeletion) return undefined;
  const [most] = [...Map.groupBy(waiting, ({ reason }) => reason).values()].sort((a, b) => b.length - a.length);
  return most && { code: "pod-waits", targets: namesOf(most), why: gistOf(most[0]!.why) };
};

/** A group could not launch a machine: its activity has EC2's reason. */
const launchRefused: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, ({ target, news }) => {
    const last = news.findLast(
      ({ facet, state, detail }) =>
        facet === "group" && /^activity: (Failed|Cancelled)$/.test(state) && detail?.["message"] !== undefined,
    );
    if (!last) return undefined;
    const launched = news.find(
      ({ facet, state, detail, seen }) =>
        facet === "instance" && state === "running" && detail?.["id"] !== target.id && seen >= last.seen,
    );
    return { what: gistOf(String(last.detail!["message"])), overMs: launched?.seen };
  });
  return found && { code: "launch-refused", ...found.who, why: found.what };
};

const machineGone: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "instance");
    return last && last.state !== "running" ? { what: last.state } : undefined;
  });
  return found && { code: "machine-gone", ...found.who, state: found.what };
};

const volumeGone: FindCause = (trouble) => {
  if (trouble.probe.traits.layer === "machines") return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "volume");
    return last && last.state !== "attached" ? { what: last.state } : undefined;
  });
  return found && { code: "volume-gone", ...found.who, state: found.what };
};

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
    return last < 0 || !next ? undefined : { what: { after: own[last]!.step, before: next.step } };
  });
  return found && { code: "stuck", ...found.who, ...found.what };
};

/** Steps that are not about the target itself. */
const elsewhere = new Set(["leader lost", "leader elected", "first write", "proven back", "SLO met"]);

/** The steps that matter to a probe that only asks AWS. */
const ofMachines = new Set([
  "group noticed",
  "old instance gone",
  "new instance running",
  "in service",
  "volume attached",
  "machine running again",
]);

/** Everything came back, but too late: gives the limit and the slowest step. */
const tooLate: FindCause = ({ slo, probe, missed, recoveries, toMs }) => {
  const limitMs = slo.slo.recoversWithin;
  if (limitMs === undefined || slo.verdict !== "broken" || toMs === Infinity) return undefined;
  const names = new Set(missed.map(({ target, fault }) => `${fault.id} ${target.name}`));
  const steps = recoveries
    .filter(({ fault, target }) => names.has(`${fault} ${target}`))
    .flatMap(({ target, steps: all }) => all.map((step) => ({ ...step, target })))
    .filter(
      ({ step, at, tookMs }) =>
        (isOfMachines(probe) ? ofMachines.has(step) : step !== "SLO met") &&
        tookMs !== null &&
        at !== null &&
        at.min <= toMs,
    );
  const slowest = steps.reduce<(typeof steps)[number] | undefined>(
    (a, b) => (a && a.tookMs! >= b.tookMs! ? a : b),
    undefined,
  );
  return {
    code: "too-late",
    limitMs,
    ...(slowest && { slowest: { step: slowest.step, target: slowest.target, tookMs: slowest.tookMs! } }),
  };
};

/**
 * The first match is reported. Causes closest to the SLO's subject come first, then their dependencies: a member needs
 * a disk, and a disk a machine.
 */
const causes: readonly FindCause[] = [
  memberLied,
  alarmRaised,
  podWaits,
  launchRefused,
  machineGone,
  volumeGone,
  stillCutOff,
  memberDown,
  stuck,
  tooLate,
];

/**
 * Why an SLO did not hold; undefined if unknown. One that held only gets a cause if something besides the fault got in
 * its way.
 */
export function causeOf(slo: SloFacts, input: CauseInput): Cause | undefined {
  // What holds up a recovery doesn't explain a silent alert, or lost data.
  if (slo.form === "firesWithin" || slo.form === "rpo" || slo.noun !== undefined) return undefined;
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
