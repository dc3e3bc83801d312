// The field Fault: what was done to which targets, when, and for how long.
import { hasKind, parseRef } from "../../../runner/core/workload-ref.ts";
import { idInDrill, isRepeat } from "../../../runner/core/fault-step.ts";
import { count, listed, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import type { Target } from "../../../runner/core/index.ts";
import { faultTraits } from "../../../runner/core/recorded-traits.ts";
import type { FaultFacts, RunFacts } from "../../../runner/judging/index.ts";
import { cleanedUpBy, commandName, plannedAct, wasReversed, mayHaveEnded, isStillCutOff } from "../../data/faults.ts";
import { endedWithUndo } from "../../data/recovery.ts";
import { roleOfTargets } from "../../data/roles.ts";
import { countOf, plural } from "../nouns.ts";
import { aside, calledOf, clauses, firstLabel, said, was, type Maybe } from "../sentences.ts";
import { clock } from "../times.ts";

export const notBegun = {
  faults: "no fault was injected",
  command: "the command was not run",
  measurement: "nothing was measured",
} as const;

export function faultField(run: RunFacts): string[] {
  if (run.measured) return workInWords(run.measured, run);
  if (run.faults.length === 0) return [notBegun[("of" in run.verdict.basis && run.verdict.basis.of) || "faults"]];
  // The steps of a fault are one line.
  const groups = Map.groupBy([...run.faults, ...(run.responses?.given ?? [])], idInDrill);
  return [...groups].flatMap(([id, steps]) => {
    const prefix = "to" in steps[0]! ? "in response, " : "";
    const done = steps.filter(({ injectedMs }) => injectedMs !== null);
    const failed = steps.find(({ injectedMs }) => injectedMs === null);
    const inWords = isRepeat(steps[0]!, run.scenario) ? repeatsOf : deedOf;
    // A command can be of any length, so it comes after what was measured.
    const command = plannedAct(steps[0]!, run)?.runs;
    return said(done.length > 0 && inWords(id, done, run), failed && attemptOf(failed, run)).map((deed) =>
      clauses(prefix + deed, command !== undefined && `its command was “${command}”`),
    );
  });
}

/** An injection that did not finish may have been carried out in part, or in full with its answer lost. */
function attemptOf(fault: FaultFacts, run: RunFacts): string {
  const { who } = subjectOf(mainTargets([fault]), fault, run);
  const end = fault.error === null ? "was being injected when the run ended" : "could not be injected";
  const undone = !fault.open && wasReversed(fault, run) ? ", and was undone later" : "";
  return `${genericName(fault.id, fault, run)} ${end}; it may have ${who ? `hit ${who}` : "taken effect"}${undone}`;
}

/** A time or a duration that is known this closely is given as one figure. */
const exactWithinMs = 2_000;

const timeOf = (run: RunFacts, atMs: number): string => clock(run, Math.max(0, atMs)).slice(0, 8);

function startOf(
  { intentMs, began: { min, max } = { min: intentMs, max: intentMs } }: FaultFacts,
  run: RunFacts,
): string {
  return max - Math.max(0, min) <= exactWithinMs
    ? `at ${timeOf(run, min)} UTC`
    : `between ${timeOf(run, min)} and ${timeOf(run, max)} UTC`;
}

function workInWords({ of, says, fromMs, toMs, exitCode }: NonNullable<RunFacts["measured"]>, run: RunFacts): string[] {
  const lasted = `${toMs === null ? "" : `for ${roughTime(toMs - fromMs)} `}from ${timeOf(run, fromMs)} UTC`;
  const ended =
    exitCode === undefined ? "" : exitCode === 0 ? ", and succeeded" : `, and failed with exit code ${exitCode}`;
  const removed = run.faults.flatMap(({ targets }) => targets.map(calledOf));
  return said(
    `none was injected; ${of === "command" ? `your command “${says}” ran ${lasted}${ended}` : `the platform was watched ${lasted}`}`,
    removed.length > 0 && `${listedInProse(removed)} ${was(removed.length)} removed meanwhile`,
  );
}

/** `fault “zone” (zone-partition)`. A command of the user's own goes by its name instead of its kind. */
function genericName(id: string, fault: FaultFacts, run: RunFacts): string {
  const called = commandName(fault, run) ?? fault.kind;
  return `${"to" in fault ? "step" : "fault"} “${id}”${aside(called === id ? "" : called)}`;
}

function deedOf(id: string, steps: readonly FaultFacts[], run: RunFacts): string {
  const [first] = steps as [FaultFacts];
  const targets = mainTargets(steps);
  const { who, isOne } = subjectOf(targets, first, run);
  const at = startOf(first, run);
  const planned = plannedAct(first, run);
  const given = "to" in first ? "run" : "injected";
  const generic = genericName(id, first, run);
  const intention = said(planned?.participle && `to be ${planned.participle}`, planned?.how).join(" ");
  const ports = targets.every((target) => target.ports) ? [...new Set(targets.flatMap((target) => target.ports!))] : [];
  const where =
    ports.length > 0 ? ` on ${ports.length === 1 ? "port" : "ports"} ${listedInProse(ports.map(String))}` : "";
  const attempt = (on: string, verb = "attempted"): string =>
    `${generic} was ${verb}${on && ` on ${on}`}${where}${aside(intention)} at ${timeOf(run, first.intentMs)} UTC`;
  if (steps.every(({ effect }) => effect?.value === "hit-nothing")) {
    const spared = mainTargets(steps.map((step) => ({ targets: step.spared.map(({ target }) => target) })));
    return `${attempt(subjectOf(spared, first, run).who)}, but found nothing to hit`;
  }
  const isUnseen = steps.some(({ effect }) => effect?.value === "not-seen");
  if (isUnseen && run.run.outcome !== null)
    return `${attempt(who)}, but ${run.run.outcome === "interrupted" ? "the run was interrupted before it could see an effect" : "its effect was not seen"}`;
  const isUnnoticed = run.verdict.doubts.some((one) => one.code === "unnoticed" && one.fault === first.id);
  if (isUnnoticed && planned?.runs === undefined && run.run.outcome !== null)
    return `${attempt(who, given)}, but nothing shows that it took effect`;
  if (run.verdict.basis.code === "not-drained" && first.spared.length > 0) return `${attempt(who)}, but did not finish`;
  if (first.surge) {
    const service = run.probes.find(({ name }) => name === first.surge!.probe)?.service;
    return clauses(`${surgeInWords(first)} ${whenOf(steps, at, run)}`, service && `it went to Service ${service}`);
  }

  const { participle, lastingParticiple = participle, clause } = faultTraits(first.kind, run).wording ?? {};
  const isReduced = run.notes.some(({ fact }) => fact.code === "reduced" && fact.fault === id);
  const verb =
    (isReduced ? undefined : planned?.participle) ??
    (first.undone === null && !first.open ? participle : lastingParticiple);
  const deed =
    verb !== undefined && who
      ? `${who} ${was(isOne ? 1 : 2)} ${verb}`
      : (clause
          ?.replaceAll(/\{([^{|}]*)\|([^{|}]*)\}/g, isOne ? "$1" : "$2")
          .replaceAll("{targets}", () => who || "the platform") ?? `${generic} was ${given}${who && ` on ${who}`}`);
  return `${deed}${where}${momentOf(steps, run)}${aside(planned?.how)}${steps.length > 1 ? " one at a time," : ""} ${isUnseen ? `${at}, but the run stopped before it saw the effect` : whenOf(steps, at, run)}`;
}

/** ` during a compaction`, but only as often as that was measured. */
function momentOf(steps: readonly FaultFacts[], run: RunFacts): string {
  const says = plannedAct(steps[0]!, run)?.moment?.says;
  const { length } = steps.filter(({ id }) =>
    run.notes.some(({ fact }) => fact.code === "moment" && fact.fault === id && fact.isReached),
  );
  if (says === undefined || length === 0) return "";
  return length === steps.length ? ` ${says}` : aside(`${timesInWords(length)} ${says}`);
}

/** `fault “crash” (process-kill) was injected 12 times, on 7 of 9 etcd members, the first at 10:00:03 UTC` */
function repeatsOf(id: string, steps: readonly FaultFacts[], run: RunFacts): string {
  const hits = steps.filter(({ effect }) => effect?.value !== "hit-nothing");
  const [first] = hits;
  if (!first) return deedOf(id, steps, run);
  // Some kinds hit a service as a whole, and never name their targets.
  const namesTargets = faultTraits(first.kind, run).wording?.clause?.includes("{targets}") ?? true;
  const who = namesTargets ? repeatedOn(mainTargets(hits), first, run) : "";
  const unseen = hits.filter(({ effect }) => effect?.value === "not-seen").length;
  const idle = steps.length - hits.length;
  return clauses(
    `${genericName(id, first, run)} was injected ${timesInWords(hits.length)}${momentOf(hits, run)}${who && `, on ${who}`}, ${whenOf(hits, startOf(first, run), run)}`,
    unseen > 0 && `${timesInWords(unseen)} its effect was not seen`,
    idle > 0 && `${count(idle, "other attempt")} found nothing to hit`,
  );
}

const timesInWords = (times: number): string => (times === 1 ? "once" : `${times} times`);

/** `7 of 9 etcd members`. A replacement that has its predecessor's name counts as the same target. */
function repeatedOn(targets: readonly Target[], fault: FaultFacts, run: RunFacts): string {
  const [first] = targets;
  if (!first) return "";
  const noun = targets.every(({ etcdMember }) => etcdMember !== undefined) ? nouns.member : nounOf(targets);
  const hit = [...new Set(targets.map(({ name }) => name))];
  // The name of a process includes its machine, which is too long for a list.
  if (hit.length <= (first.kind === "process" ? 1 : maxNames))
    return `${hit.length === 1 ? noun : plural(noun)} ${listedInProse(hit)}`;
  const candidates = plannedAct(fault, run)?.repeat?.candidates ?? [];
  const all = new Set(candidates.flatMap(({ kind, name }) => (kind === first.kind ? name : [])));
  if (all.size < 2 || hit.some((name) => !all.has(name))) return countOf(hit.length, noun);
  return `${hit.length === all.size ? "all" : `${hit.length} of`} ${countOf(all.size, noun)}`;
}

/** The time for which it was in force ends with whatever ended it first. */
function whenOf(steps: readonly FaultFacts[], at: string, run: RunFacts): string {
  const longest = (of: (step: FaultFacts) => number | undefined): number | undefined => {
    const all = steps.flatMap((step) => of(step) ?? []);
    return all.length > 0 ? Math.max(...all) : undefined;
  };
  const start = `${steps.length > 1 ? "the first " : ""}${at}`;
  const each = steps.length > 1 ? "each " : "";
  const tookMs = longest((step) => step.tookMs);
  const healedMs = longest((step) => step.healedWithinMs);
  const overMs = longest((step) => step.effect?.over?.lastedMs);
  const lastedMs = steps.some((step) => mayHaveEnded(step, run)) ? undefined : longest((step) => step.lastedMs);
  if (steps.some(({ open }) => open)) return `${start}; no undo was confirmed`;
  if (tookMs !== undefined) return `${start}; ${each ? "each took at most" : "it took"} ${roughTime(tookMs, "up")}`;
  if (healedMs !== undefined)
    return `${start}; the platform reversed that by itself within ${roughTime(healedMs, "up")}`;
  if (overMs !== undefined) return `${start}; something else ended that within ${roughTime(overMs, "up")}`;
  if (steps.some(({ undone }) => undone?.hadEnded?.length)) return `${start}; something else ended that early`;
  if (!steps.some((step) => wasReversed(step, run))) return start;
  // The run's clock stopped when it died.
  const isLate = cleanedUpBy(run) !== undefined || run.verdict.basis.code === "undone-later";
  if (isLate) {
    const [cleanedUp] = run.notes.flatMap(({ fact }) => (fact.code === "cleaned-up" ? (fact.at ?? []) : []));
    return lastedMs === undefined
      ? `${start}; it was undone ${cleanedUp ? `by ${cleanedUp.slice(11, 19)} UTC, ` : ""}after the run had stopped`
      : `${each}for at least ${roughTime(lastedMs, "down")}, starting ${at}`;
  }
  const undoneMs = longest(({ undone, intentMs, began }) =>
    undone ? undone.atMs - Math.max(0, began?.min ?? intentMs) : undefined,
  );
  if (undoneMs === undefined) return start;
  // Older journals only say when the undo was done, and a slow undo may be most of the time.
  if (lastedMs === undefined || lastedMs < undoneMs / 2)
    return `${start}; it was undone within ${roughTime(undoneMs, "up")}`;
  // It was also in force for an unknown part of its injection and of its undo.
  const toleranceMs = Math.max(500, Math.min(exactWithinMs, lastedMs / 5));
  const hasOutlasted = isStillCutOff(run) && !endedWithUndo(run);
  const isExact = undoneMs - lastedMs <= Math.max(toleranceMs, lastedMs / 10) && !hasOutlasted;
  const shortestMs = Math.min(...steps.map((step) => step.lastedMs ?? lastedMs));
  if (isRepeat(steps[0]!, run.scenario) && lastedMs - shortestMs > toleranceMs)
    return `for between ${roughTime(shortestMs, "down")} and ${roughTime(undoneMs, "up")}, starting ${at}`;
  return `${each}for ${isExact ? "" : "at least "}${roughTime(lastedMs)}, starting ${at}`;
}

/** The planned rate is only stated if it was reached, and its requests were really sent. */
function surgeInWords({ surge, lastedMs = 0 }: FaultFacts): string {
  const { baseRate, peakRate, rampMs, sent, scheduled } = surge!;
  const rate = (value: number): number => Number(value.toFixed(2));
  return lastedMs >= rampMs && sent >= 0.95 * scheduled
    ? `the load was raised from ${rate(baseRate)} to ${rate(peakRate)} requests a second`
    : `the load was raised, with ${count(sent, "request")} sent,`;
}

/** A node takes its pods with it, so a fault's subject is the first of these kinds that it hit. */
const nouns: Readonly<Record<Target["kind"], string>> = {
  instance: "machine",
  node: "node",
  member: "etcd member",
  process: "process",
  workload: "workload",
  "load-balancer": "load balancer",
  group: "group",
  "eks-cluster": "EKS cluster",
  pod: "pod",
  database: "database",
  cache: "cache",
  task: "task",
  external: "target",
  interface: "network interface",
};

function mainTargets(steps: readonly Pick<FaultFacts, "targets">[]): Target[] {
  // Several steps may have hit the same target.
  const all = new Map(steps.flatMap(({ targets }) => targets).map((target) => [`${target.id} ${target.name}`, target]));
  const kind = Object.keys(nouns).find((one) => [...all.values()].some((target) => target.kind === one));
  return [...all.values()].filter((target) => target.kind === kind);
}

const maxNames = 3;

/** `pod web-1 (1 of 6)`, `4 of 9 etcd members`, `6 machines in eu-west-1b`; empty without targets. */
function subjectOf(targets: readonly Target[], fault: FaultFacts, run: RunFacts): { who: string; isOne: boolean } {
  const [first] = targets;
  if (!first) return { who: "", isOne: true };
  const shared = <T>(of: (target: Target) => T): T | undefined =>
    targets.every((target) => of(target) === of(first)) ? of(first) : undefined;
  const role = roleOfTargets(targets, fault, run);
  const isMember =
    first.kind !== "process" &&
    first.kind !== "node" &&
    !role?.isLookedUp &&
    targets.every(({ etcdMember, ports }) => etcdMember !== undefined && !ports);
  const noun = isMember ? nouns.member : nounOf(targets);
  const all = isMember ? run.plan?.quorum?.voters : (fault.among ?? shared(({ managed }) => managed?.service?.serving));
  const n = targets.length;
  const share = all !== undefined && all > 1 && all >= n ? `${n} of ${all}` : undefined;
  const names = [
    ...new Set(
      targets.map((target) =>
        noun === "node" ? calledOf({ ...target, kind: "node", name: target.node ?? target.name }) : target.name,
      ),
    ),
  ];
  const ref = first.kind === "pod" && shared((target) => target.workload);
  const workload = ref && parseRef(ref).name;
  const zone = (n > 2 || (n > 1 && first.kind !== "pod")) && shared((target) => target.zone);
  // A DaemonSet's pod serves its node, which is what users of that node lose.
  const node = n === 1 && hasKind(first.workload, "daemonset") && first.node && ` on node ${firstLabel(first.node)}`;
  const container = shared((target) => target.container);
  // A number of processes doesn't say which program they are.
  const programs = first.kind === "process" && listed(names, 2 * maxNames);
  // A machine may run a program several times.
  const port = first.kind === "process" && shared((target) => target.port);
  const members = new Set(targets.map(({ etcdMember }) => etcdMember));
  const voters = first.kind === "process" && n > 1 && !members.has(undefined) && run.plan?.quorum?.voters;
  const notes = (...more: Maybe[]): string =>
    aside(
      clauses(
        ...more,
        voters ? `${members.size} of ${voters} etcd members` : "",
        role && `${{ all: "", some: "including ", none: "not " }[role.heldBy]}the ${role.name}`,
      ),
    );
  const who =
    names.length === n && n <= maxNames
      ? `${n === 1 ? noun : plural(noun)} ${listedInProse(names)}${node || ""}${zone ? ` in ${zone}` : ""}${notes(port ? `port ${port}` : "", role?.heldBy !== "all" && share)}`
      : `${n === all ? `all ${countOf(n, noun)}` : share ? `${share} ${plural(noun)}` : countOf(n, noun)}${workload ? ` of ${workload}` : ""}${zone ? ` in ${zone}` : ""}${notes(programs)}`;
  return container === undefined ? { who, isOne: n === 1 } : { who: `container ${container} in ${who}`, isOne: true };
}

function nounOf(targets: readonly Target[]): string {
  const [first] = targets as [Target];
  if (first.kind === "instance" && targets.every(({ node }) => node !== undefined)) return "node";
  if (first.kind === "process" && targets.every(({ unit }) => unit !== undefined)) return "unit";
  return first.external?.noun ?? nouns[first.kind];
}
