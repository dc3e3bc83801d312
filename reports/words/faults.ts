import { isAlert } from "./alerts.ts";
import { countOf, plural } from "./nouns.ts";
import { count, listed, listedInProse } from "../../runner/core/counts.ts";
import { roughTime, time } from "../../runner/core/durations.ts";
import type { Target } from "../../runner/core/index.ts";
import { faultTraits } from "../../runner/core/recorded-traits.ts";
import type {
  Doubt,
  EffectFacts,
  FaultFacts,
  JudgedFault,
  Noticed,
  RunFacts,
  Spared,
} from "../../runner/judging/index.ts";
import { absenceInWords } from "./endings.ts";
import { aside, because, clauses, firstClauses, targetsByZone, was } from "./sentences.ts";
import { failedLoginInWords } from "./logins.ts";
import { holderInWords, missedFailoverInWords } from "./roles.ts";
import { missedOverlapInWords, tooShortInWords } from "./timing.ts";
import { qualificationInWords } from "./looks.ts";

export function faultInWords<Fault extends FaultFacts>(
  fault: Fault,
): Omit<Fault, "effect"> & Pick<JudgedFault, "effect"> {
  const { effect, ...rest } = fault;
  if (!effect) return rest;
  const { over, ...seen } = effect;
  return {
    ...rest,
    effect: { ...seen, says: effectOf(fault, effect), ...(over && { over: { ...over, says: overOf(fault, over) } }) },
  };
}

function effectOf(fault: FaultFacts, { value, saw, noticed }: EffectFacts): string {
  if (value === "hit-nothing") return allSpared(fault.spared);
  const seen = noticed ? noticeOf(noticed) : saw.length > 0 ? listed(saw, 3) : "";
  return value === "seen" ? clauses(seen, sparedInPart(fault)) : seen || "nobody looked";
}

function noticeOf(noticed: Noticed): string {
  switch (noticed.code) {
    case "outage":
      return `probe ${noticed.stream} had an outage meanwhile${because(noticed.why)}`;
    case "alert":
      return `the alert (probe ${noticed.stream}) fired meanwhile`;
    case "silence":
      return `${noticed.target ?? "a target"} stopped answering`;
    case "got-past":
      return `probe ${noticed.probe} saw consumers get past it`;
  }
}

function overOf({ lastsMs }: FaultFacts, { lastedMs, saw }: NonNullable<EffectFacts["over"]>): string {
  return `ended by somebody else after at most ${time(lastedMs, "up")}${lastsMs === undefined ? "" : ` of ${time(lastsMs)}`}: ${listed(saw, 3)}`;
}

function whySpared(spared: Spared): string {
  return clauses(...new Set(spared.map(({ why }) => why)));
}

function allSpared(spared: Spared): string {
  return `${spared.length > 3 ? `all ${spared.length} targets` : listed(spared.map(({ target }) => target.name))} ${was(spared.length)} spared${aside(whySpared(spared))}`;
}

/** `1 of 6 pods was spared (web-2): …`; empty if it hit all of its targets, or none. */
function sparedInPart({ targets, spared }: FaultFacts): string {
  if (targets.length === 0 || spared.length === 0) return "";
  const parts = [...Map.groupBy(spared, ({ target }) => target.kind)].map(
    ([kind, { length }]) =>
      `${length} of ${count(length + targets.filter((target) => target.kind === kind).length, kind)}`,
  );
  return `${listedInProse(parts)} ${was(spared.length)} spared (${listed(
    spared.map(({ target }) => target.name),
    3,
  )})${because(whySpared(spared))}`;
}

/** What a fault aimed at, for a table. */
export function targetsInWords({ targets, surge }: Pick<FaultFacts, "targets" | "surge">): string {
  return surge ? `probe ${surge.probe}, ${riseOf(surge)} requests a second` : targetsByZone(targets);
}

function riseOf({ baseRate, peakRate }: NonNullable<FaultFacts["surge"]>): string {
  return `from ${Number(baseRate.toFixed(2))} to ${Number(peakRate.toFixed(2))}`;
}

/** What a fault hit besides its targets, to follow their names; empty if nothing. */
export function alsoHitInWords({ id }: Pick<FaultFacts, "id">, { plan }: Pick<RunFacts, "plan">): string {
  const names = plan?.faults.find((fault) => fault.id === id)?.alsoHit ?? [];
  return names.length === 0 ? "" : `; also ${listed(names, 10)}`;
}

/** Faults and responses, each with its label: `fault zone`. */
export function actsOf({ faults, responses }: RunFacts): (FaultFacts & { readonly called: string })[] {
  return [
    ...faults.map((fault) => ({ ...fault, called: `fault ${fault.id}` })),
    ...(responses?.given ?? []).map((response) => ({ ...response, called: `response ${response.id}` })),
  ];
}

/** An id such as `zone` reads badly in a sentence: it is quoted, or left out if there is only one fault. */
function inProse(fault: FaultFacts, run: RunFacts): string {
  return actsOf(run).length === 1 ? "the fault" : `${"to" in fault ? "response" : "fault"} “${fault.id}”`;
}

/**
 * What a held verdict doesn't cover, a clause each: faults that were spared, unobservable, or only partly effective.
 */
export function caveatsOf(run: RunFacts): string[] {
  return actsOf(run).flatMap((fault) => {
    const { value, saw = [], partly = [] } = fault.effect ?? {};
    return [
      sparedInPart(fault),
      value === "unobservable" ? `nobody could see whether ${fault.called} took effect: ${saw.join(", ")}` : "",
      partly.length === 0
        ? ""
        : fault.tookMs !== undefined
          ? clauses(...partly)
          : `${inProse(fault, run)} took effect only in part: ${partly.length > 2 ? `${partly[0]!}; the same goes for ${partly.length - 1} more` : clauses(...partly)}`,
    ].filter(Boolean);
  });
}

export function doubtInWords(doubt: Doubt, run: RunFacts): string {
  const fault = "fault" in doubt ? actsOf(run).find(({ id }) => id === doubt.fault)! : undefined;
  switch (doubt.code) {
    case "no-requests":
      return `measured requests are required, but ${qualificationInWords(doubt)}`;
    case "no-effect":
      return `${inProse(fault!, run)} ${fault!.effect!.value === "hit-nothing" ? "hit nothing" : "was not seen to take effect"}: ${effectOf(fault!, fault!.effect!)}`;
    case "untried":
      return `none of the pods that “${doubt.slo}” is about was hit: ${allSpared(doubt.spared)}`;
    case "ended-by-others": {
      const { called, effect, undone } = fault!;
      return effect?.over
        ? clauses(`${called} was ${overOf(fault!, effect.over)}`, ...(undone?.notAsBefore ?? []))
        : `${called} was ended early by somebody else${because(undone?.hadEnded?.join(", "))}`;
    }
    case "not-confirmed": {
      const [why] = run.notes.flatMap(({ fact }) =>
        fact.code === "not-watched" && fact.what === "fault" && fact.name === doubt.fault ? fact.why : [],
      );
      return `it couldn't be checked that ${inProse(fault!, run)} stayed in force until its undo${because(why)}`;
    }
    case "unnoticed":
      return `there is no sign that ${inProse(fault!, run)} reached anything: ${doubt.why}, and no probe noticed it; add a probe for what it hits`;
    case "not-together":
    case "back-too-soon":
      return missedOverlapInWords(doubt, run);
    case "too-short":
      return tooShortInWords(doubt, inProse(fault!, run));
    case "load-not-sent":
      return `only ${doubt.sent} of ${doubt.scheduled} requests could be sent during the surge; lower the rate, spread it over more observers, or use a machine that is less busy`;
    case "scaled-by-others":
      return `${doubt.target} had help with the surge; run the drill again while nobody else scales it`;
    case "short-peak":
      return `the surge was at its peak for only ${roughTime(doubt.lastedMs, "down")}, and recovery.stableFor is ${time(doubt.neededMs)}; make it last longer`;
    case "idle-responses":
      return `${listedInProse(doubt.responses.map((id) => `response “${id}”`))} had nothing to fix, as no check failed (probe ${listed(doubt.probes)}); hit something that the probes depend on`;
    case "left-missing": {
      const all = [
        ...(doubt.absent?.map(absenceInWords) ?? doubt.missing),
        ...doubt.notBack.map((target) => `${target} was not seen to come back`),
        ...doubt.stillBad.map(
          ({ stream, why }) =>
            `${isAlert(stream, run) ? "the alert had not cleared" : "checks were still failing"} (probe ${stream}${because(why)})`,
        ),
        ...(doubt.unsteady ?? []).map(
          (stream) => `there was no lasting recovery (probe ${stream}${because(lastTroubleOf(stream, run))})`,
        ),
        ...(doubt.unsteady ? run.notes : []).flatMap(({ fact }) =>
          fact.code === "stalls" ? `firedrill itself stalled ${count(fact.times, "time")}, which may be why` : [],
        ),
      ];
      return `not everything was back ${roughTime(doubt.afterMs, "down")} after the ${run.measured ? "start" : "fault"}: ${firstClauses(all)}`;
    }
    case "login-failed":
      return failedLoginInWords(doubt);
    case "no-failover":
      return missedFailoverInWords(doubt, run);
    case "return-unknown":
      return `nobody could check whether everything was back: ${doubt.why}`;
  }
}

/** What a probe's stream reported when the run gave up, such as why it had no answer. */
function lastTroubleOf(stream: string, { run: { ending } }: RunFacts): string | undefined {
  return ending?.code === "recovery-timeout" ? ending.troubles.find((one) => one.stream === stream)?.why : undefined;
}

/** A node takes its pods with it, so a fault's subject is the first of these kinds that it hit. */
const kindsByWeight: readonly Target["kind"][] = [
  "instance",
  "node",
  "member",
  "process",
  "workload",
  "load-balancer",
  "group",
  "eks-cluster",
  "pod",
  "database",
  "cache",
  "task",
  "external",
];

/** What was hit, as a clause. `replacedMs` is the replacement time that the clause mentions, if any. */
export function whatWasHit(run: RunFacts): { readonly clause: string; readonly replacedMs?: number } {
  const groups = [
    ...Map.groupBy(
      run.faults.filter(({ injectedMs }) => injectedMs !== null),
      // One kind may do different things, such as kill one pod and delay another.
      ({ id, kind }) => `${kind} ${run.plan?.faults.find((one) => one.id === id)?.participle}`,
    ).values(),
  ];
  const all = groups.map((faults) => deedOf(faults, run));
  const clause = all.length > 1 ? `${all.slice(0, -1).join(", ")}, and ${all.at(-1)!}` : (all[0] ?? "nothing was hit");
  const replacedMs =
    groups.length === 1 && groups[0]![0]!.tookMs === undefined ? replacedWithin(groups[0]!, run) : undefined;
  if (replacedMs === undefined) return { clause };
  const { kind, id } = groups[0]![0]!;
  const subject = isRolling(id)
    ? ", and each was"
    : faultTraits(kind, run).wording?.participle !== undefined
      ? " and"
      : `, and ${mainTargets(groups[0]!).length === 1 ? "it was" : "they were"}`;
  return { replacedMs, clause: `${clause}${subject} replaced within ${roughTime(replacedMs, "up")}` };
}

function isRolling(id: string): boolean {
  return id.includes("/");
}

function deedOf(faults: readonly FaultFacts[], run: RunFacts): string {
  const [{ kind, id, lastsMs: plannedMs }] = faults as [FaultFacts];
  const lastsMs =
    durationOf(faults[0]!) === undefined ? undefined : Math.min(...faults.flatMap((one) => durationOf(one) ?? []));
  if (faults[0]!.surge) return `${surgesInWords(faults)}${lastsMs === undefined ? "" : ` for ${roughTime(lastsMs)}`}`;
  const ids = [...new Set(faults.map((fault) => `“${fault.id.split("/")[0]!}”`))];
  const targets = mainTargets(faults);
  const { who, isOne } = targets.length === 0 ? { who: "the platform", isOne: true } : whoIn(targets, faults, run);
  const { participle, lastingParticiple = participle, clause } = faultTraits(kind, run).wording ?? {};
  const planned = run.plan?.faults.find((fault) => fault.id === id);
  const done = planned?.participle ?? (lastsMs === undefined ? participle : lastingParticiple);
  const deed =
    done === undefined
      ? (clause?.replaceAll(/\{([^{|}]*)\|([^{|}]*)\}/g, isOne ? "$1" : "$2").replaceAll("{targets}", () => who) ??
        `${ids.length === 1 ? "fault" : "faults"} ${listedInProse(ids)} hit ${who}`)
      : `${who} ${was(isOne ? 1 : 2)} ${done}`;
  const tookMs = faults.flatMap((fault) => fault.tookMs ?? []);
  if (tookMs.length > 0)
    return `${deed}${tookMs.length > 1 ? " one at a time, each" : ""} within ${roughTime(Math.max(...tookMs), "up")}`;
  const healedMs = Math.max(...faults.map(({ healedWithinMs = Infinity }) => healedWithinMs));
  const healed = targets.every((one) => one.kind === "workload") ? "an autoscaler restored" : "the platform restarted";
  const isByMinimum =
    isOne &&
    targets.length > 0 &&
    targets.every(({ workload }) =>
      run.scaling?.some(({ target, outcome }) => target === workload && outcome === "minimum-restored"),
    );
  const how = isByMinimum ? "to its minimum" : "by itself";
  if (healedMs < Infinity)
    return `${deed}, and ${healed} ${isOne ? "it" : "them"} ${how} within ${roughTime(healedMs, "up")}`;
  const lasted = lastsMs !== undefined && faults.every((fault) => fault.lastsMs === plannedMs && fault.undone);
  const ports = portsHit(faults.flatMap((fault) => fault.targets));
  const where =
    ports.length === 0 ? "" : ` on ${ports.length === 1 ? "port" : "ports"} ${listedInProse(ports.map(String))}`;
  return `${deed}${where}${isRolling(id) && targets.length > 1 ? " one at a time" : ""}${lasted ? ` for ${roughTime(lastsMs)}` : ""}`;
}

function surgesInWords(faults: readonly FaultFacts[]): string {
  const rises = faults.flatMap(({ surge }) => (surge ? riseOf(surge) : []));
  return `the load rose ${listedInProse(rises)} requests a second`;
}

/** Its `for`, unless it has none or was kept much longer or shorter. */
function durationOf({ lastsMs, lastedMs }: FaultFacts): number | undefined {
  return lastsMs === undefined || Math.abs((lastedMs ?? lastsMs) - lastsMs) > lastsMs / 4 ? lastedMs : lastsMs;
}

/** Empty unless all targets were hit on some ports only. */
function portsHit(targets: readonly Target[]): number[] {
  return targets.every(({ ports }) => ports) ? [...new Set(targets.flatMap(({ ports = [] }) => ports))] : [];
}

function mainTargets(faults: readonly FaultFacts[]): Target[] {
  // Several faults may have hit the same target.
  const all = [
    ...new Map(
      faults.flatMap(({ targets }) => targets).map((target) => [`${target.id} ${target.name}`, target]),
    ).values(),
  ];
  const kind = kindsByWeight.find((one) => all.some((target) => target.kind === one));
  return all.filter((target) => target.kind === kind);
}

function whoIn(
  targets: readonly Target[],
  faults: readonly FaultFacts[],
  { plan, scenario }: RunFacts,
): { who: string; isOne: boolean } {
  const [first] = targets as [Target];
  const n = targets.length;
  const share = <T>(of: (target: Target) => T): T | undefined =>
    targets.every((target) => of(target) === of(first)) ? of(first) : undefined;
  const zone =
    n > 1 && share(({ zone: one }) => one) && (first.kind === "instance" || n > 2) ? ` in ${first.zone}` : "";
  const some = (noun: string, total?: number): string =>
    total === undefined || total < n || total === 1
      ? n === 1
        ? `${/^[aeiou]/.test(noun) ? "an" : "a"} ${noun}`
        : count(n, noun)
      : total === n
        ? `all ${count(n, noun)}`
        : `${n} of ${count(total, noun)}`;
  const named = (noun: string): string =>
    n > 3 ? countOf(n, noun) : `${n === 1 ? noun : plural(noun)} ${listedInProse(targets.map(({ name }) => name))}`;
  // A whole unit goes by its name, however many processes it has.
  const processes = targets.every(({ unit }) => unit !== undefined)
    ? undefined
    : targets.reduce((sum, target) => sum + (target.processes ?? 1), 0);
  const holder = holderInWords(targets);
  const who = (): string => {
    if (holder !== undefined) return holder;
    if (portsHit(targets).length > 0 && new Set(targets.map(({ name }) => name)).size === n) return named("machine");
    if (first.kind !== "process" && targets.every(({ etcdMember }) => etcdMember !== undefined))
      return `${some("etcd member", plan?.quorum?.voters)}${zone && ` (all${zone})`}`;
    switch (first.kind) {
      case "instance": {
        const name = share((target) => target.name);
        if (targets.every(({ node }) => node !== undefined))
          return `${some(name === undefined || /\d/.test(name) ? "node" : `${name} node`)}${zone}`;
        return n === 1 ? `machine ${first.name}` : `${count(n, "machine")}${zone}`;
      }
      case "pod": {
        const asked = scenario.faults.find(({ id }) => id === faults[0]!.id)?.select?.owner;
        const workload = share((target) => target.owners?.find((ref) => ref === asked) ?? target.workload);
        return workload === undefined
          ? n === 1
            ? named("pod")
            : `${count(n, "pod")}${zone}`
          : `${some("pod", faults[0]!.among)} of ${workload.slice(workload.indexOf("/") + 1)}`;
      }
      case "node":
        return some("node");
      case "process":
        if (processes === undefined) return named("unit");
        return `${processes === 1 ? "a process" : `${processes} processes`}${n === 1 ? ` (${first.name})` : ""}`;
      case "task": {
        const service =
          share(({ managed }) => managed?.service && `${managed.service.cluster}/${managed.service.name}`) &&
          first.managed?.service;
        return service ? `${some("task", service.serving)} of ${service.name}` : `${count(n, "task")}${zone}`;
      }
      case "external":
        return named(first.external?.noun ?? "target");
      case "eks-cluster":
        return named("EKS cluster");
      case "load-balancer":
        return named("load balancer");
      default:
        return named(first.kind);
    }
  };
  const containers = [...new Set(targets.flatMap(({ container }) => container ?? []))];
  if (containers.length > 0 && targets.every(({ container }) => container !== undefined)) {
    const isOne = containers.length === 1;
    return { who: `${isOne ? "container" : "containers"} ${listedInProse(containers)} in ${who()}`, isOne };
  }
  return { who: who(), isOne: holder !== undefined || (processes ?? n) === 1 };
}

/** The upper bound of the slowest replacement, if all the faults' subjects were lost and replaced. */
function replacedWithin(faults: readonly FaultFacts[], { waterfall }: RunFacts): number | undefined {
  const targets = mainTargets(faults);
  const ways = waterfall.filter(
    ({ fault, target }) => faults.some(({ id }) => id === fault) && targets.some(({ name }) => name === target),
  );
  const isReplaced = ({ whole, notReplaced, steps }: (typeof ways)[number]): boolean =>
    whole !== null &&
    !notReplaced &&
    steps.some(({ step, at }) => at && (step === "new instance running" || step === "replacement created"));
  return ways.length > 0 && ways.length >= targets.length && ways.every(isReplaced)
    ? Math.max(...ways.map(({ whole }) => whole!.max))
    : undefined;
}
