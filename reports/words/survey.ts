import { advice } from "../../runner/core/advice.ts";
import type {
  CellState,
  FailureId,
  ForecastOutage,
  PlannedCell,
  SkipReason,
  SurveyCell,
  SurveyPlan,
  SurveyResult,
  SurveyService,
} from "../../runner/campaigns/index.ts";
import { listed, count, listedInProse } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { untestedWaysInWords } from "./observers.ts";
import { aside, clauses, said, sentence } from "./sentences.ts";
import { retryWords } from "./retries.ts";
import {
  startAnswer,
  unknownWords,
  unreadSourceNotes,
  untriedStartNotes,
  type Dependency,
} from "./survey-dependencies.ts";
import { failedRequests, shallowEvidence } from "./survey-requests.ts";
import { autoscalerWarnings } from "./survey-scaling.ts";
import { nothing } from "./times.ts";
import { middle } from "../data/times.ts";
import { alarmWords } from "./verdicts.ts";
import { qualifiedRuns, signs } from "./looks.ts";
import { isWeakness, isUndecided, isSelected } from "../data/survey-cells.ts";

/** `zone-lost` leaves the zone up, so it is called by what it does hit. */
export function failureTitle(failure: FailureId | "other", kind: string): string {
  if (failure === "zone-lost") return kind === "group" ? "zone's machines lost" : "zone's pods killed";
  return failure.replaceAll("-", " ");
}

/** `pod killed`, or `without payments`. */
export function cellTitle({ failure, losesDependency }: PlannedCell, { kind }: SurveyService): string {
  if (!losesDependency) return failureTitle(failure, kind);
  return `${losesDependency.when === "starting" ? "starting " : ""}without ${losesDependency.name}`;
}

/** `✓ 0 failed`, `✗ down 9 s`, `– exempt`. Only a cell that held under real requests, and lost none, has a tick. */
export function cellLabel(cell: SurveyCell, service: SurveyService): string {
  // Where nothing failed, no zone was worse than another.
  const hasWorst = cell.zone !== undefined && (cell.state !== "held" || impactOf(cell) !== undefined);
  return hasWorst ? `${stateLabel(cell, service)} (${cell.zone})` : stateLabel(cell, service);
}

function stateLabel(cell: SurveyCell, service: SurveyService): string {
  switch (cell.state) {
    case "held": {
      const [shallow, failed] = [shallowEvidence(service, cell), failedRequests(cell)];
      const impact =
        cell.losesDependency?.when === "running" && failed ? `recovered, ${failed} failed` : impactOf(cell);
      if (shallow !== undefined) return `${signs.qualified} ${impact ?? shallow}`;
      return impact === undefined ? `${signs.held} 0 failed` : `△ ${impact}`;
    }
    case "broken":
      return `✗ ${impactOf(cell) ?? (cell.killedPods ? `${cell.killedPods} killed` : "broken")}`;
    case "inconclusive":
    case "aborted":
      return `? ${cell.state}`;
    default:
      return cell.skipped ? skipWords(cell.skipped).label : "– not run";
  }
}

/** A count where single requests are lost, and a time where they fail until the platform notices. */
function impactOf(cell: SurveyCell): string | undefined {
  const { failure, outage, untilUndo, forecast } = cell;
  const failed = failedRequests(cell);
  if (failed === 0) return undefined;
  const isCounted = !forecast && ["evicted", "rollout", "pod-killed"].includes(failure);
  if (isCounted || !outage) return `${failed} failed`;
  const length =
    Number.isFinite(outage.max) && !untilUndo ? roughTime(middle(outage)) : `> ${roughTime(outage.min, "down")}`;
  return forecast ? `down ${length}` : length;
}

/** What became of a cell, in full. */
export function cellDescription(cell: SurveyCell): string {
  const { skipped, headline, state, exitedEarly } = cell;
  if (exitedEarly)
    return `A stopping pod's health check failed, and its container ${exitedEarly} had exited before the others. Real requests may have failed too. To find out, give the service a path that does real work.`;
  return skipped ? sentence(`not run: ${whyNotRun(cell)}`) : (headline ?? sentence(state));
}

function whyNotRun({ skipped, forecast }: SurveyCell): string {
  return skipped?.code === "forecast-down" && forecast
    ? `the service would go down, because ${forecastReason(forecast)}`
    : skipWords(skipped!).reason;
}

export function skipWords(skipped: SkipReason): { readonly label: string; readonly reason: string } {
  switch (skipped.code) {
    case "forecast-down":
      return {
        label: "! forecast",
        reason: `the forecast says that the service would go down${skipped.obstacle ? `, and that can't be tried: ${skipWords(skipped.obstacle).reason}` : "; add --include-outages to try it"}`,
      };
    case "budget-blocks":
      return {
        label: "! blocked",
        reason: `the disruption budget ${skipped.budget} allows no eviction (${skipped.says})`,
      };
    case "not-opted-in":
      return { label: "– no opt-in", reason: skipped.command ? "the service has not opted in" : skipped.detail };
    case "exempt":
      return { label: "– exempt", reason: "the service's settings exempt it" };
    case "over-limits":
    case "refused":
      return { label: "– refused", reason: skipped.detail };
    case "no-zones":
      return { label: "– no zones", reason: "the platform has no zones to choose from" };
    case "nodes-unreadable":
      return { label: "– no access", reason: "the nodes can't be read, so their zones are unknown" };
    case "scaled-to-zero":
      return { label: "– n/a", reason: "the service is scaled to zero" };
    case "unhealthy":
      return {
        label: "– unhealthy",
        reason: `the service is unhealthy already, with ${skipped.ready} of ${count(skipped.desired, "replica")} ready`,
      };
    case "needs-requests":
      return { label: "– n/a", reason: "only requests would show the effect, and none can be sent to the service" };
    case "not-applicable":
      return { label: "– n/a", reason: skipped.detail };
    case "not-selected":
      return { label: "– left out", reason: "left out by --only" };
    case "out-of-time":
      return { label: "– no time", reason: "the survey's time ran out" };
    case "interrupted":
      return { label: "– not run", reason: "the survey was interrupted" };
    case "pending":
      return { label: "– not yet", reason: "the survey hasn't got that far" };
    case "stopped":
      return { label: "– not run", reason: skipped.detail };
  }
}

function forecastReason(outage: ForecastOutage): string {
  switch (outage.code) {
    case "one-replica":
      return "it has only one replica";
    case "one-zone":
      return `all its replicas are in ${outage.zone}`;
    case "one-node":
      return `all its replicas are on ${outage.node}`;
    case "recreate":
      return "all its old pods stop before a new one starts";
    case "no-quorum":
      return `with ${count(outage.members, "member")}, it has none to spare`;
  }
}

/** `checkout drops requests (evicted, rollout)`, for cells of one service. */
export function symptom(service: SurveyService, cells: readonly SurveyCell[]): string {
  const parts = [...Map.groupBy(cells, (cell) => symptomOf(cell, service))].map(
    ([verb, own]) => `${verb} (${own.map((cell) => cellTitle(cell, service)).join(", ")})`,
  );
  return `${service.id} ${parts.join(" and ")}`;
}

/** What was only forecast is never said to have happened. */
function symptomOf({ state, requests, entryUrls, killedPods }: SurveyCell, { measures }: SurveyService): string {
  if (state === "forecast-down") return "would go down";
  if (state !== "broken") return "is at risk";
  if (entryUrls?.some(({ failed }) => failed > 0)) return "makes users' requests fail";
  if (requests?.failed && measures !== "targets") return `drops ${measures}`;
  return killedPods ? "doesn't stop in time" : "misses its limits";
}

/** For a cell that didn't hold and has no cause. */
export function unexplainedWords(
  result: SurveyResult,
  service: SurveyService,
  cell: SurveyCell,
): { label: string; summary: string; advice?: string | undefined } {
  const { id, state } = cell;
  if (isUndecided(cell)) return unknownWords(result, id) ?? { label: state, summary: `${id} was ${state}.` };
  if (cell.skipped) return { label: stateNames[state], summary: `${id} counts as a weakness: ${whyNotRun(cell)}.` };
  const lost = result.dependencies?.find((one) => one.cell === id);
  const unexplained = (label: string, what: string) => ({ label, summary: `${what}: no cause was found.` });
  if (lost?.recovered === "no")
    return unexplained("no recovery", `${service.id} doesn't recover after ${lost.name} is back`);
  if (lost?.restarted.length) return unexplained("restarts", `${service.id} restarts without ${lost.name}`);
  return unexplained("unknown cause", symptom(service, [cell]));
}

const replicaNouns = { workload: "pod", group: "machine", etcd: "member" };

/** `3 pods · 2 zones` */
export function serviceDetail({ kind, replicas, zones }: SurveyService): string {
  return count(replicas, replicaNouns[kind]) + (zones.length > 0 ? ` · ${count(zones.length, "zone")}` : "");
}

/** What a person has to look at now, if anything. */
export function surveyAlarm({ exitCode, unhealthy }: SurveyResult): { title: string; lines: string[] } | undefined {
  if (exitCode === 6)
    return { title: alarmWords.title, lines: [...unhealthy, alarmWords.byHand(advice("recover")).join("")] };
  return unhealthy.length > 0 ? { title: "The platform is not healthy", lines: [...unhealthy] } : undefined;
}

export function surveyTitle({ namespaces, environment }: SurveyPlan): string {
  return `Survey of ${namespaces.length > 0 ? `${listedInProse(namespaces)} in ` : ""}${environment}`;
}

export function surveyHeadline(result: SurveyResult): string {
  // The cell of a hard dependency holds, though requests failed in it.
  const hard = result.dependencies?.filter(({ strength }) => strength === "hard").length ?? 0;
  return said(
    result.exitCode === 6 && "A human is needed.",
    outcomeOf(result),
    hard > 0 && `${count(hard, "dependency is", "dependencies are")} hard.`,
  ).join(" ");
}

function outcomeOf(result: SurveyResult): string {
  const cells = result.cells.filter(isSelected);
  const servicesOf = (some: readonly SurveyCell[]): string[] => [...new Set(some.map(({ service }) => service))];
  const [all, weak] = [servicesOf(cells), servicesOf(cells.filter(isWeakness))];
  if (all.length === 0) return "No service was found.";
  if (cells.every(({ state }) => state === "not-run")) return "No cell ran to its end, so nothing is proven.";
  if (weak.length > 0)
    return `A weakness was found in ${weak.length} of ${count(all.length, "service")}: ${listedInProse(weak)}.`;
  const held = cells.filter(({ state }) => state === "held");
  const caveats = aside(clauses(...qualifiedRuns(held.map((cell) => ({ ...cell, name: cell.service })))));
  return `${clauses(
    `${held.length} of ${count(cells.length, "cell")} held${caveats}`,
    held.length < cells.length
      ? "the rest did not run or have no verdict"
      : result.exitCode !== 0 && "the survey still did not pass",
  )}.`;
}

export function planWarnings(plan: SurveyPlan): string[] {
  const parts = plan.unread.map(({ part, detail }) =>
    sentence(`services may be missing, since ${part} could not be read: ${detail}`),
  );
  return [...parts, ...unreadSourceNotes(plan), ...untriedStartNotes(plan), ...autoscalerWarnings(plan)];
}

/** What limits the headline. */
export function surveyWarnings(result: SurveyResult): string[] {
  const { stopped, unfinished, retried = [], cells } = result;
  const ways = new Set(cells.flatMap(({ untestedWays = [] }) => untestedWays.map(untestedWaysInWords)));
  return said(
    unfinished && "The survey has not finished: it is still running, or it was killed.",
    stopped && sentence(`ended early: ${stopped}`),
    ...planWarnings(result),
    ...[...ways].map((way) => `Not tested: ${way}.`),
    retried.length > 0 &&
      `${retryWords.total(retried.length)}: ${listed([...new Set(retried.map(({ cell }) => cell))])}.`,
  );
}

const stateNames: Readonly<Record<CellState, string>> = {
  broken: "broken",
  "forecast-down": "forecast to go down",
  blocked: "blocked",
  aborted: "aborted",
  inconclusive: "inconclusive",
  held: "held",
  "not-run": "not run",
};

/** Worst first: `1 broken, 3 held, 2 not run`. */
export function cellTally(cells: readonly SurveyCell[]): string {
  const byState = Map.groupBy(cells.filter(isSelected), ({ state }): string => state);
  return Object.entries(stateNames)
    .flatMap(([state, called]) => (byState.has(state) ? [`${byState.get(state)!.length} ${called}`] : []))
    .join(", ");
}

export function planSummary({ cells, estimatedMs, zoneOutage }: SurveyPlan): string {
  const running = cells.filter(({ skipped }) => !skipped);
  if (running.length === 0) return "There is nothing to run.";
  const services = count(new Set(running.map(({ service }) => service)).size, "service");
  const drills = running.filter(({ failure }) => failure !== "zone-outage").length + (zoneOutage?.zones.length ?? 0);
  return `${count(drills, "drill")} on ${services} will take about ${roughTime(estimatedMs, "up")} if nothing breaks.`;
}

/** From the strongest to the least known. */
export const strengthMeanings: Readonly<Record<Dependency["strength"], string>> = {
  hard: "requests failed without it",
  soft: "they succeeded without it",
  "not-exercised": "they weren't seen to use it",
  unknown: "nothing is proven",
};

export const strengthLabel = (strength: string): string => strength.replace("-", " ");

export const dependencyHeads = ["service", "depends on", "strength", "slowest request", "recovered", "new pod starts"];

/** Goes under {@link dependencyHeads}. */
export function dependencyRow(dependency: Dependency): string[] {
  const { service, name, strength, recovered, servedAgain } = dependency;
  return [
    service,
    name,
    strengthLabel(strength),
    waitOf(dependency),
    servedAgain ? "yes" : recovered.replace("-", " "),
    startAnswer(dependency),
  ];
}

function waitOf({ waitedMs, timedOut }: Dependency): string {
  if (waitedMs === undefined) return nothing;
  return timedOut ? `over ${roughTime(waitedMs, "down")}` : roughTime(waitedMs, "up");
}

export const surveyWords = {
  legend: [
    ["held", "✓", "held"],
    ["lossy", "△", "held, but lost requests"],
    ["qualified", "○", "held, but without real requests or scaling"],
    ["broken", "✗", "broken"],
    ["predicted", "!", "weakness found without a run"],
    ["inconclusive", "?", "no verdict"],
    ["not-run", "–", "not run"],
  ] as const,
  asked: "asked → answered",
  figures: "A figure is how many requests failed, or for how long.",
  openCell: "A cell that ran opens its report.",
  openNode: "An arrow points from a caller to what it needs. Select a name for its details.",
  noDependencies: ({ dependencySearch }: SurveyPlan) =>
    `No dependencies were found${dependencySearch?.unread.length ? ", but the search was incomplete" : ""}.`,
  wholeTest: "the survey is complete",
  skipped: (cells: number, reason: string, isPlan: boolean) =>
    sentence(`${count(cells, "cell")} ${isPlan ? "won't" : "didn't"} run: ${reason}`),
  plannedOutages: (cells: readonly string[]) =>
    `These will take their service down, according to the forecast: ${cells.join(", ")}.`,
  allHeld: (services: number) => `Not shown: ${count(services, "service")} that held in every column.`,
  more: (n: number, noun: string) => `… and ${count(n, `more ${noun}`)}, on the survey's page.`,
};
