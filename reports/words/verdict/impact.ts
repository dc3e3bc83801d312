// The field Impact: what the platform's users saw, and what became of their data.
import { count, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime, time } from "../../../runner/core/durations.ts";
import { idInDrill } from "../../../runner/core/fault-step.ts";
import { faultTraits, measuresRequests } from "../../../runner/core/recorded-traits.ts";
import type { CallerFacts, RunFacts, SloFacts } from "../../../runner/judging/index.ts";
import { lastFaultBefore } from "../../data/faults.ts";
import { limitOf } from "../../data/slos.ts";
import { failuresIn, kindsOf } from "../callers.ts";
import { removedVoters } from "../etcd.ts";
import { isVague, sentBy, subjectOf } from "../probes.ts";
import { pathOf, slowestAnswerMs, total, traitsOf } from "../../data/probes.ts";
import { aside, clauses, said, was, type Maybe } from "../sentences.ts";
import { objectiveOf, partOf } from "../slos.ts";
import { lengthInWords, originOf } from "../times.ts";
import { dataOf } from "./data.ts";
import {
  affectedInWords,
  failuresInWords,
  harmInWords,
  harmOf,
  slownessInWords,
  spreadInWords,
  whoFailed,
  type Harm,
} from "./harm.ts";
import { isHarmed } from "../../data/outages.ts";
import { sloClause } from "./slo.ts";

/**
 * What users saw comes first, even if it was nothing: lost data, then their requests, then the other broken SLOs.
 *
 * @param decisive the SLO that the sentence is about
 */
export function impactField(run: RunFacts, decisive: SloFacts | undefined): string[] {
  const harms = usersOf(run);
  if (run.run.firstFaultAt === null && run.verdict.basis.code !== "held" && !decisive)
    return harms.some(({ bad }) => bad > 0)
      ? harms.map((harm) => labelled(harm, `${harm.bad > 0 ? failuresInWords(harm) : fineOf(harm, run)} beforehand`))
      : [];
  const { bad: losses = [], good: kept = [] } = Object.groupBy(dataOf(run), ({ isHarm }) => (isHarm ? "bad" : "good"));
  const others = run.slos.filter((slo) => slo !== decisive && isWorthALine(slo, harms, decisive));
  const slosThat = (verdict: SloFacts["verdict"]): string[] =>
    others.flatMap((slo) => (slo.verdict === verdict ? sloClause(slo, run) : []));
  const callers = callersOf(run);
  return said(
    ...unseenImpact(harms, callers.length > 0, run),
    ...losses.map(({ text }) => text),
    ...harms.map((harm) => troubleOf(harm, run)),
    ...harms.map((harm) => failedPublishes(harm, run)),
    lostQuorum(run),
    ...splitRoles(run),
    ...(haveCallersFailed(run) ? callers : []),
    ...unharmed(harms, run),
    failedLoad(run),
    ...slosThat("broken").map((clause) => `${decisive ? "also broken" : "SLO broken"}: ${clause}`),
    ...kept.map(({ text }) => text),
    ...callers,
    ...injectedIntoRequests(run),
    ...slosThat("held"),
    ...run.slos.map((slo) => blockedInWords(slo, run)),
    killedPods(run),
    ...removedVoters(run),
    failingBefore(run),
  );
}

/** Comes before the figures, so that nobody takes them for more than they cover. */
function unseenImpact(harms: readonly Harm[], hasCallers: boolean, run: RunFacts): Maybe[] {
  if (harms.length === 0 && !hasCallers) return ["what users saw is unknown, as no requests were measured"];
  return [
    !hasCallers &&
      harms.every(({ probe }) => traitsOf(probe.name, run).layer === "api-server") &&
      "no requests to your services were measured, only those to the Kubernetes API",
    run.run.outcome === null
      ? `what users saw is only known up to ${roughTime(run.run.endMs)} after ${originOf(run)}, without the requests that were then waiting for an answer`
      : run.slos.some(
          ({ basis, exercise }) => basis.code === "not-exercised" && exercise?.value === "not-waited-for",
        ) && "requests that need the dependency may have failed, but none of those was measured",
  ];
}

/** The sentence of a run that held: the worst that users saw. Undefined if no probe stood in for them. */
export function userImpact(run: RunFacts): string | undefined {
  const loss = run.slos.find(({ measure }) => measure.code === "time-lost" && measure.events > 0);
  if (loss) return sloClause(loss, run);
  const [worst] = usersOf(run);
  if (!worst || !isHarmed(worst)) {
    const [calls] = haveCallersFailed(run) ? callersOf(run) : [];
    if (calls !== undefined) return `${calls}, which the SLOs allow`;
    const consistent = run.slos.find(({ measure }) => measure.code === "operations");
    if (consistent && worst?.fine === undefined) return sloClause(consistent, run);
    if (!worst) return undefined;
    const since = worst.probe.streams.some(({ badBefore }) => badBefore) ? ` after ${originOf(run)}` : "";
    return `${fineOf(worst, run)}${since}${aside(failedLoad(run) || isNameless(worst, run) ? worst.label : "")}`;
  }
  const { longest, isScattered, probe, label } = worst;
  const [closest] = run.slos
    .filter((slo) => slo.probe === probe.name && slo.form !== "latency" && !slo.noun && !("events" in slo.measure))
    .toSorted((a, b) => (b.used ?? 0) - (a.used ?? 0));
  const allowed = allowedBy(closest, label, run);
  // A lasting slowdown is also measured as one stall, which would understate it.
  if (worst.bad === 0 && slownessInWords(worst)) return `answers were slow, but none failed${allowed}`;
  if (!longest || isScattered) return `${failuresInWords(worst)}${allowed}`;
  // An SLO's figure also covers gaps in the data.
  const limit = run.slos.find(
    (slo) => slo.probe === probe.name && slo.measure.code === "outage" && !partOf(slo) && !slo.among,
  );
  // The share that failed during an outage would seem to contradict an SLO on the share of all requests.
  if (!limit && longest.partial && closest?.measure.code === "share") return `${failuresInWords(worst)}${allowed}`;
  if (limit?.measure.code !== "outage" || limit.measure.length.max < longest.length.min)
    return `${whoFailed(worst)} for ${lengthInWords(longest.length, longest.lengthMs)}${allowed}`;
  const [{ length, bestMs }, limitMs] = [limit.measure, limitOf(limit)];
  const lasted = lengthInWords(length.min < 0.9 * longest.length.min ? { ...length, min: 0 } : length, bestMs, limitMs);
  return `${whoFailed(worst)} for ${lasted}, within the limit of ${time(limitMs)}${aside(label)}`;
}

/** Ends the sentence of a run that held although users were harmed. */
function allowedBy(slo: SloFacts | undefined, label: string | undefined, { faults }: RunFacts): string {
  if (!slo) return `, but no SLO limits that${aside(label)}`;
  // With several faults, the limit may not be about the one that caused the outage.
  if (slo.form === "recoversWithin" && faults.length === 1)
    return `; the service recovered within the limit of ${time(limitOf(slo))}${aside(label)}`;
  const limit = slo.measure.code === "budget" ? `error budget ${time(slo.measure.allowedMs)}` : objectiveOf(slo, false);
  return `, which the SLO allows (${label && `${label}: `}${limit})`;
}

/** The probes that ask a service as its users do, the worst first. */
export function usersOf(run: RunFacts): Harm[] {
  const all = run.probes
    .filter(({ name, expectsAlert }) => {
      const traits = traitsOf(name, run);
      const isBlocked = run.slos.some(
        ({ probe, form, counts }) => probe === name && (form === "never" || counts === "attempts"),
      );
      // A probe that doesn't say what it watches is taken to watch a service, but only its failures show anything.
      const isOfUsers =
        measuresRequests(traits) || traits.wording?.fine || (!traits.wording && isHarmed(harmOf(name, run)));
      return !expectsAlert && !isBlocked && !traits.isSecurityCheck && isOfUsers;
    })
    .map(({ name }) => harmOf(name, run))
    .filter((harm) => isHarmed(harm) || total(harm.probe, "good") > 0)
    .toSorted((a, b) => (b.longest?.lengthMs ?? 0) - (a.longest?.lengthMs ?? 0) || b.bad - a.bad);
  // A probe without words for success only matters if it failed. A consistency check fails along with plain writes,
  // and measures the same outage less exactly.
  const worded = all.filter(({ fine }) => fine !== undefined);
  if (worded.length === 0) return all;
  const isEcho = ({ probe }: Harm): boolean =>
    worded.some(isHarmed) && traitsOf(probe.name, run).sendsRequests === true;
  return all.filter((harm) => worded.includes(harm) || (isHarmed(harm) && !isEcho(harm)));
}

const labelled = ({ label }: Harm, text: string): string => (label ? `${label}: ${text}` : text);

function isNameless({ probe }: Harm, run: RunFacts): boolean {
  const { wording } = traitsOf(probe.name, run);
  return wording !== undefined && isVague(wording);
}

function fineOf({ fine, probe }: Harm, { consistency = [] }: RunFacts): string {
  // The checks of a consistency probe only show that etcd answers, and not that its answers are right.
  const isOfConsistency = consistency.some((one) => one.probe === probe.name);
  return fine ?? (isOfConsistency ? "etcd kept answering" : `no check of probe ${probe.name} failed`);
}

function troubleOf(harm: Harm, run: RunFacts): string | undefined {
  const slowness = slownessInWords(harm);
  const isOnlySlow = slowness !== undefined && harm.bad === 0;
  const failures = isHarmed(harm) &&
    !isOnlySlow && [harmInWords(harm), affectedInWords(harm, run), onsetOf(harm, run), spreadInWords(harm)];
  const text = clauses(...(failures || []), slowness);
  return text ? labelled(harm, text) : undefined;
}

/** Which of several faults came last before the longest outage. */
function onsetOf({ longest }: Harm, run: RunFacts): Maybe {
  const ids = [...new Set(run.faults.map(idInDrill))];
  const fault = longest && ids.length > 1 && lastFaultBefore(longest.start, run);
  return fault && `it began after fault ${ids.indexOf(idInDrill(fault)) + 1} of ${ids.length} (“${idInDrill(fault)}”)`;
}

/** One line for all probes with the same words. It names them only if other probes saw failures. */
function unharmed(harms: readonly Harm[], run: RunFacts): string[] {
  const { writes = [] } = run;
  const hasFailures = harms.some(isHarmed) || failedLoad(run) !== undefined;
  const groups = Map.groupBy(
    harms.filter((harm) => troubleOf(harm, run) === undefined && couldHaveFailed(harm, run)),
    (harm) => fineOf(harm, run),
  );
  return [...groups].map(([fine, same]) => {
    const names = same.flatMap((one) => (one.label && (hasFailures || isNameless(one, run)) ? one.probe.name : []));
    const sent = same.reduce((sum, { probe }) => sum + total(probe, "good"), 0);
    const own = haveCallersFailed(run) ? "firedrill's own probes: " : "";
    const whose = names.length > 0 ? `${names.length > 1 ? "probes" : "probe"} ${listedInProse(names)}: ` : own;
    // The line about lost writes has their number.
    const isCounted = same.every(({ probe }) => {
      const { wording } = traitsOf(probe.name, run);
      return wording && subjectOf(wording) === "checks" && !writes.some((one) => one.probe === probe.name);
    });
    const unknown = same.flatMap(({ probe }) => probe.streams).reduce((sum, stream) => sum + stream.unknown, 0);
    // A probe that was blind for much of the time has not shown that all was well.
    if (unknown > sent / 4)
      return `${whose}what users saw is partly unknown: ${count(sent, "check")} succeeded, but ${unknown} gave no result`;
    const slowestMs = Math.max(...same.map(({ probe }) => slowestAnswerMs(probe)));
    const slowest = slowestMs > 0 ? `, but the slowest took ${roughTime(slowestMs)}` : "";
    return `${whose}${fine}${isCounted ? ` (${sent}${pathsOf(same, run)} succeeded)` : ""}${slowest}`;
  });
}

/** If the run died within a probe's timeout, even a service that hung from the first fault on shows no failure. */
function couldHaveFailed({ probe }: Harm, { run, scenario }: RunFacts): boolean {
  return run.outcome !== null || run.endMs > Number(scenario.probes[probe.name]?.["timeout"] ?? 0);
}

/** That no request failed says little if they only went to a path such as `/healthz`. */
function pathsOf(harms: readonly Harm[], { scenario }: RunFacts): string {
  const paths = new Set(harms.map(({ probe }) => pathOf(scenario.probes[probe.name]) ?? "/"));
  return paths.size === 1 && paths.has("/") ? "" : ` to ${listedInProse([...paths])}`;
}

function failedPublishes(harm: Harm, run: RunFacts): string | undefined {
  const { publishes } = harm.probe;
  return (
    publishes &&
    labelled(
      harm,
      `${publishes.failed} of ${publishes.sent} events since ${originOf(run)} ${was(publishes.failed)} not acknowledged`,
    )
  );
}

/** Retries can hide such a fault from the probes. Its own check shows that there was something to hide. */
function injectedIntoRequests(run: RunFacts): string[] {
  return run.faults.flatMap(({ kind, effect }) =>
    faultTraits(kind, run).failsRequests && effect?.value === "seen"
      ? effect.saw.map((saw) => `the check of the fault found: ${saw}`)
      : [],
  );
}

/** Failures and lost writes have lines of their own, and the field Recovery has what did not recover. */
function isWorthALine(
  { verdict, probe, measure, noun, counts }: SloFacts,
  harms: readonly Harm[],
  decisive: SloFacts | undefined,
): boolean {
  if (verdict === "inconclusive" || noun !== undefined || counts === "attempts") return false;
  if (measure.code === "alert" || measure.code === "latency") return true;
  if (verdict === "held") return harms.length === 0 && measure.code === "outage" && measure.length.min > 0;
  // Unless the sentence names a broken SLO, nothing else would.
  if (!decisive || "events" in measure) return true;
  return measure.code !== "no-recovery" && !harms.some((harm) => harm.probe.name === probe && isHarmed(harm));
}

/** Without most of its voters, etcd can't elect a leader. */
function lostQuorum({ plan, faults, leader: terms }: RunFacts): Maybe {
  const { holds = true, voters = 0, needed = 0, down = 0 } = plan?.quorum ?? {};
  // The run may have ended before it had hit all that was planned.
  const hit = new Set(
    faults.flatMap(({ injectedMs, targets }) =>
      injectedMs === null ? [] : targets.flatMap(({ etcdMember }) => etcdMember ?? []),
    ),
  );
  const [longest] = terms
    .filter(({ leader, toMs }) => leader === null && toMs > 0)
    .toSorted((a, b) => b.toMs - b.fromMs - (a.toMs - a.fromMs));
  if (holds || voters - down - hit.size >= needed) return undefined;
  if (terms.length === 0)
    return `${hit.size} of the ${voters} etcd members were hit${down > 0 ? `, with ${down} more already down` : ""}; a quorum needs ${needed} to be up`;
  return (
    longest &&
    `etcd lost its quorum, and had no leader for ${longest === terms.at(-1) ? "at least" : "about"} ${roughTime(longest.toMs - longest.fromMs)}`
  );
}

function splitRoles({ roles = [] }: RunFacts): string[] {
  return roles.flatMap(({ role, segments }) => {
    const shared = segments.filter(({ holders }) => holders.length > 1);
    const names = [...new Set(shared.flatMap(({ holders }) => holders))];
    const totalMs = shared.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
    const lasted =
      shared.at(-1) === segments.at(-1)
        ? "at once, and still did when the run ended"
        : `for about ${roughTime(totalMs)} at once`;
    return shared.length > 0 ? `${listedInProse(names)} each acted as the ${role} ${lasted}` : [];
  });
}

/** The sentence of a run that real callers decided. */
export function callerInWords({ service, finding, verdict }: CallerFacts, run: RunFacts): string {
  const calls = `real calls to Service ${service}`;
  if (finding?.code === "still-failing") return `${calls} were still failing when the run ended`;
  if (finding?.code === "failing-before") return `${calls} were already failing before ${originOf(run)}`;
  const rule =
    finding?.code === "over-limit"
      ? `more often than the SLO “${finding.slo}” allows`
      : "with errors that the drill did not inject";
  return `${calls} failed ${rule}${verdict === "broken" ? "" : ", although that may be chance"}`;
}

/** No SLO judges the requests of a background load. Copies to a shadow reach no user. */
function failedLoad({ loads = [] }: RunFacts): string | undefined {
  const own = loads.filter(({ copiedTo }) => copiedTo === undefined);
  const failed = own.flatMap((load) => Object.values(load.failed)).reduce((sum, n) => sum + n, 0);
  const sent = own.reduce((sum, { ok }) => sum + ok, failed);
  return failed > 0 ? `${failed} of ${count(sent, "request")} of the background load failed` : undefined;
}

function haveCallersFailed({ callers }: RunFacts): boolean {
  return callers?.calls.some((one) => failuresIn(one) > 0 || one.verdict !== "held") ?? false;
}

/** What the proxies of a mesh counted for the worst of the real callers, or for all. */
function callersOf({ callers }: RunFacts): string[] {
  const [worst, ...others] = callers?.calls.filter(({ verdict }) => verdict !== "held") ?? [];
  if (worst?.finding) {
    const { pod, finding } = worst;
    const more = new Set(others.map((one) => one.pod).filter((one) => one !== pod)).size;
    return [
      clauses(
        `${failuresIn(finding)} of ${count(finding.sent, "real call")} from pod ${pod} failed with ${kindsOf(finding)}`,
        more > 0 && `calls from ${count(more, "more pod")} failed too`,
      ),
    ];
  }
  const judged = callers?.calls.filter(({ finding }) => !finding) ?? [];
  const failed = judged.reduce((sum, one) => sum + failuresIn(one), 0);
  const sent = judged.reduce((sum, one) => sum + one.sent, 0);
  return said(sent > 0 && `${failed || "none"} of ${count(sent, "real call")} in the mesh failed`);
}

/** For an SLO that requires failures. */
function blockedInWords(slo: SloFacts, run: RunFacts): string | undefined {
  if (slo.verdict !== "held") return undefined;
  if (slo.measure.code === "attempts")
    return `the security check passed: none of ${count(slo.measure.of, "forbidden connection")} to ${slo.measure.wall} got through`;
  if (slo.form !== "never") return undefined;
  return `probe ${slo.probe}: ${harmOf(slo.probe, run).failed}${partOf(slo)}, as intended`;
}

/** For a worker without a Service, this is the only sign that it does not shut down cleanly. */
function killedPods({ notes }: RunFacts): string | undefined {
  const names = notes.flatMap(({ fact }) => (fact.code === "pod-killed" ? fact.name : []));
  if (names.length === 0) return undefined;
  return `${names.length === 1 ? `pod ${names[0]!}` : count(names.length, "pod")} did not shut down within the grace period, and ${was(names.length)} killed`;
}

function failingBefore(run: RunFacts): string | undefined {
  if (run.measured?.of === "others") return undefined;
  const before = ({ probe }: Harm): number => probe.streams.reduce((sum, { badBefore = 0 }) => sum + badBefore, 0);
  const [worst] = usersOf(run).toSorted((a, b) => before(b) - before(a));
  if (!worst || before(worst) === 0) return undefined;
  const what = count(before(worst), sentBy(worst.probe.name, run));
  return labelled(worst, `${what} had already failed before ${originOf(run)}`);
}
