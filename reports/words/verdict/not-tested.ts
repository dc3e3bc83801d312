// The field Not tested: what the verdict says nothing about, and why.
import { idInDrill } from "../../../runner/core/fault-step.ts";
import { count, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime } from "../../../runner/core/durations.ts";
import { hasKind } from "../../../runner/core/workload-ref.ts";
import type { RunFacts, Unchecked } from "../../../runner/judging/index.ts";
import { uncheckedCallers } from "../callers.ts";
import { noteInWords } from "../endings.ts";
import { faultName, sparedInPart } from "../faults.ts";
import { actsOf } from "../../data/faults.ts";
import { parseStreamName } from "../../data/stream-name.ts";
import { withKeyRepeats } from "../../data/repeats.ts";
import { qualificationInWords } from "../looks.ts";
import { plural } from "../nouns.ts";
import { observerName, untestedWaysInWords } from "../observers.ts";
import { scalingInWords } from "../scaling.ts";
import { aside, firstLabel, said, type Maybe } from "../sentences.ts";
import { sparedByZone } from "../spared.ts";
import { longestEarlyOutage } from "../../data/outages.ts";
import { distinctDoubts, doubtInWords } from "./doubts.ts";
import { harmOf } from "./harm.ts";
import type { Result } from "./result.ts";

/** What weakens a pass most comes first. */
export function notTestedField(run: RunFacts, result: Result): string[] {
  const { qualifications = [], doubts } = run.verdict;
  // The other fields state these.
  const stated = ["left-missing", "no-effect", ...(run.verdict.basis.code === "not-drained" ? ["untried"] : [])];
  // A run that died had no time to see an effect.
  if (run.run.outcome === null) stated.push("unnoticed");
  const otherDoubts = distinctDoubts(doubts, run).filter(
    (one) => !stated.includes(one.code) && !result.doubts?.includes(one),
  );
  if (run.run.firstFaultAt === null && run.verdict.value !== "held")
    return otherDoubts.map((one) => doubtInWords(one, run).says);
  const undecided = run.slos.filter((slo) => slo.verdict === "inconclusive" && slo !== result.slo);
  const early = longestEarlyOutage(run);
  return said(
    ...qualifications.map((one) => qualificationInWords(one).notTested),
    ...otherDoubts.map((one) => doubtInWords(one, run).says),
    ...cutShort(run),
    run.verdict.basis.code === "slo" &&
      undecided.length > 0 &&
      `${undecided.length === 1 ? "the SLO" : "the SLOs"} ${listedInProse(undecided.map(({ name }) => `“${name}”`))}, which the run could not decide`,
    ...(run.scaling ?? []).map((one) => scalingInWords(one, run).notTested),
    ...rolesNotTested(run),
    ...writesNotTested(run),
    unwatchedNodes(run),
    onlyReads(run) && "writes, as the probes only sent GET requests",
    ...faultsNotTested(run),
    ...uncheckedInWords(run),
    run.responses?.leftOut && "the drill's responses, which --without-responses left out",
    ...(run.plan && run.verdict.value !== "inconclusive" ? sparedByZone(run.plan, 2) : []).map(
      (what) => `what the fault spared ${what}`,
    ),
    ...blindSpots(run),
    early && `an outage of ${roughTime(early.lengthMs)} before the measurement began (probe ${early.stream})`,
    ...run.notes.map(
      ({ fact }) => "isCaveat" in fact && fact.isCaveat && (fact.code === "warning" ? fact.text : noteInWords(fact)),
    ),
  );
}

function cutShort({ run: { undoneEarly, outcome }, faults, plan, scenario, environment }: RunFacts): Maybe[] {
  const unfinished = (outcome === "finished" ? [] : (plan?.faults ?? [])).map(({ id, targets, rolling }) => {
    const done = faults.filter((fault) => idInDrill(fault) === id).length;
    const left = targets.length - done;
    return (
      rolling &&
      done > 0 &&
      left > 0 &&
      `the last ${left} of the ${targets.length} targets that fault “${id}” was to hit one at a time`
    );
  });
  const skipped = (plan?.faults ?? []).filter(({ id }) => !faults.some((fault) => idInDrill(fault) === id));
  return [
    ...unfinished,
    undoneEarly &&
      `the rest of the drill, which was ended after ${roughTime(undoneEarly.atMs)} because it was already broken${scenario.undoEarly && !environment.protected ? "; add --no-undo-early to run all of it" : ""}`,
    skipped.length > 0 &&
      `${skipped.length === 1 ? "fault" : "faults"} ${listedInProse(skipped.map(({ id }) => `“${id}”`))}, which the run did not reach`,
  ];
}

function rolesNotTested({ failovers = [], elections = [], roles = [], faults, verdict }: RunFacts): Maybe[] {
  return [
    ...failovers.map(
      ({ role, to }) => to === null && verdict.value === "held" && `a failover, as the ${role} did not change`,
    ),
    // Most leaders have nothing to do with the loss of some node.
    ...elections.map(
      ({ fault, from, lease, wasHit, leaderless }) =>
        !wasHit &&
        !leaderless &&
        faults.some(({ id, targets }) => id === fault && targets.every(({ kind }) => kind === "pod")) &&
        `a leader election, as the holder of Lease ${lease}, pod ${from}, was not hit`,
    ),
    ...roles.map(({ role, segments }) => {
      const blind = segments.filter(({ silent, toMs }) => silent.length > 0 && toMs > 0);
      const names = [...new Set(blind.flatMap(({ silent }) => silent))];
      const totalMs = blind.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
      return (
        blind.some(({ holders, silent }) => holders.length + silent.length > 1) &&
        segments.every(({ holders }) => holders.length <= 1) &&
        `whether ${names.join(" or ")} acted as a second ${role} during the ${roughTime(totalMs, "up")} in which its role could not be read`
      );
    }),
  ];
}

function writesNotTested({ writes = [], slos, run }: RunFacts): Maybe[] {
  const hasTried = run.outcome === "finished" || run.outcome === "aborted";
  const why = hasTried ? "they could not all be read back" : "the run ended before it read them back";
  const unread = (noun: string, error?: string): string =>
    `whether ${plural(noun)} were lost, as ${why}${aside(error)}`;
  const hasUnreadEvents = slos.some(({ noun, basis }) => !noun && basis.code === "not-read-back");
  const lines = writes.map(({ noun, readBack, missing, error }) => {
    if (missing.count > 0)
      return `whether the last ${count(missing.count, noun, plural(noun))} survived: they were not found, but the reads may lag`;
    return readBack !== "complete" && unread(noun, error);
  });
  return [...lines, hasUnreadEvents && unread("event")];
}

/** A node's requests go through its own proxy, so probes through the other nodes say nothing about them. */
function unwatchedNodes({ faults, probes, scenario }: RunFacts): Maybe {
  const watched = probes
    .filter(({ name }) => scenario.probes[name]?.["via"] === "node-local")
    .flatMap(({ streams }) => streams.map(({ name }) => parseStreamName(name).path[0]));
  const hit = faults
    .flatMap(({ targets }) => targets)
    .flatMap(({ workload, node }) => (node !== undefined && hasKind(workload, "daemonset") ? firstLabel(node) : []));
  const missed = [...new Set(hit)].filter((node) => !watched.includes(node));
  return (
    watched.length > 0 &&
    // The only stream of a probe is not named after its node.
    !watched.includes(undefined) &&
    missed.length > 0 &&
    `requests through ${listedInProse(missed)}, where the pods that were hit run; only other nodes were measured`
  );
}

/** A database often goes on answering reads while it can't take writes. */
function onlyReads({ scenario, targets, verdict }: RunFacts): boolean {
  const hasHitDatabase = targets.some(
    ({ kind, before }) =>
      kind === "database" ||
      before.some(
        (one) => one.code === "role" || ("ports" in one && one.ports?.some((port) => databasePorts.has(port))),
      ),
  );
  const hasOnlyReads = Object.values(scenario.probes).every((probe) => probe["method"] === "GET");
  return verdict.value === "held" && hasHitDatabase && hasOnlyReads;
}

/** Of PostgreSQL, MySQL and MariaDB, Redis, and MongoDB. */
const databasePorts = new Set([5432, 3306, 6379, 27_017]);

/** Targets that were spared, and effects that could not be seen or were partial. */
function faultsNotTested(run: RunFacts): Maybe[] {
  return actsOf(withKeyRepeats(run)).flatMap((fault) => {
    const { value, saw = [], partly: [first, ...more] = [] } = fault.effect ?? {};
    return [
      run.verdict.basis.code !== "not-drained" && sparedInPart(fault),
      value === "unobservable" &&
        !run.verdict.doubts.some(({ code }) => code === "unnoticed") &&
        `whether ${faultName(fault, run)} took effect: ${saw.join(", ")}`,
      first !== undefined &&
        fault.tookMs === undefined &&
        `the full effect of ${faultName(fault, run)}: ${first}${aside(more.length > 0 ? `and ${more.length} more` : "")}`,
    ];
  });
}

/** Gaps in the data that could hide a longer outage than the one that was seen. */
function blindSpots(run: RunFacts): Maybe[] {
  const gaps = (run.observers?.all ?? []).flatMap(({ name, saw }) =>
    saw.flatMap(({ unknownMs, longestUnknownMs: ms = unknownMs }) => (ms > 0 ? { name, ms } : [])),
  );
  if (gaps.length > 0)
    return [
      `outages of up to ${roughTime(Math.max(...gaps.map(({ ms }) => ms)), "up")} as seen from ${listedInProse([...new Set(gaps.map(({ name }) => observerName(name)))])}, whose data has gaps`,
    ];
  const [longest] = run.slos
    .flatMap(({ verdict, measure, probe }) =>
      verdict === "held" && measure.code === "outage" ? { probe, ms: measure.length.max } : [],
    )
    .filter(({ probe, ms }) => ms > 1.1 * (harmOf(probe, run).longest?.length.max ?? 0))
    .toSorted((a, b) => b.ms - a.ms);
  return [
    longest && `outages of up to ${roughTime(longest.ms, "up")}, which could have been missed (probe ${longest.probe})`,
  ];
}

const subjects: Readonly<Record<Exclude<Unchecked["code"], "callers" | "ways" | "slos">, (names: string) => string>> = {
  health: (names) => `the health of ${names}`,
  pods: (names) => `the pods of ${names}, beyond what Kubernetes reports`,
  targets: (names) => `the targets of ${names}, beyond what AWS reports`,
  role: (names) => `whether a database on ${names}, if there is one, is now a second primary`,
  service: (names) => `${names}, beyond what AWS reports`,
  command: (names) => `which targets the command ${names} hit`,
  leader: (names) => `whether ${names} needs a leader`,
  replicas: (names) => `whether the replicas of ${names} are in sync`,
  controllers: (names) => `whether ${names} rejoined the controllers' quorum, as only the replicas could be checked`,
  reach: (names) => `whether the probes use ${names}`,
};

const places: Readonly<Record<NonNullable<Unchecked["key"]>, string>> = {
  healthChecks: "the environment",
  roleLookups: "the environment",
  probes: "the drill",
  hits: "the command",
};

/** What was hit and nothing asked. A run that ended early may still say that it recovered, so health always counts. */
export function uncheckedInWords({ verdict, run, callers }: RunFacts): string[] {
  const isFinished = run.outcome === "finished";
  const unchecked = verdict.unchecked.filter(({ code }) => isFinished || (run.outcome !== null && code === "health"));
  if (unchecked.length === 0) return [];
  const each = unchecked.flatMap((one) => {
    const { code, names, key } = one;
    if (code === "callers") return [];
    if (code === "ways") return untestedWaysInWords(one);
    if (code === "slos") {
      const quoted = names.map((name) => `“${name}”`);
      return `${listedInProse(quoted)}, as no fault hit what ${names.length > 1 ? "these SLOs watch" : "this SLO watches"}`;
    }
    const subject = subjects[code](listedInProse(names));
    if (code === "reach") return `${subject} at all: either the service coped with the fault, or they missed it`;
    if (code === "leader") return `${subject} (${one.why ?? `grant ${one.right!}`})`;
    return `${subject} (${key ? `add ${key} to ${places[key]}` : "see firedrill doctor"})`;
  });
  return [...each, ...(callers && isFinished ? uncheckedCallers(callers) : [])];
}
