import type { DependencySource, SurveyPlan, SurveyResult, UnreadSource } from "../../runner/campaigns/index.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { said } from "./sentences.ts";
import { setOn } from "./survey-requests.ts";

const sources: Readonly<Record<DependencySource, string>> = {
  list: "your list",
  configuration: "the configuration",
  mesh: "the mesh's metrics",
  connections: "open connections",
};

function whyUnread({ source, code, detail }: UnreadSource): string {
  const unread = `${sources[source]} could not be read`;
  return {
    failed: `${unread}: ${detail}`,
    secret: "firedrill doesn't read Secrets",
    "no-pod": `${unread}: there is no running pod to ask`,
    "no-program": `${unread}: no container has cat`,
    "no-metrics": `${unread}: the proxy reports no traffic`,
    "host-network": `${unread}: the pods share them with their node`,
    "not-allowed": "firedrill doesn't search what it may not hit",
    "not-kubernetes": "firedrill doesn't search machines",
  }[code];
}

/** One sentence for each reason, and the remedy. */
export function unreadSourceNotes({ dependencySearch }: SurveyPlan): string[] {
  const unread = dependencySearch?.unread ?? [];
  if (unread.length === 0) return [];
  return [
    ...[...Map.groupBy(unread, ({ source, code }) => `${source} ${code}`).values()].map(
      (same) =>
        `Dependencies of ${listed(same.map(({ service }) => service))} may be missing, since ${whyUnread(same[0]!)}.`,
    ),
    `To name them yourself, add ${setOn(unread[0]!.service, "dependencies=NAME,HOST:PORT")}.`,
  ];
}

function plannedIn({ dependencySearch, cells }: SurveyPlan) {
  const running = new Set(cells.filter(({ entry }) => entry).map(({ id }) => id));
  return (dependencySearch?.candidates ?? [])
    .map((one) => ({ ...one, isLost: running.has(one.cell), restarts: running.has(one.start?.cell ?? "") }))
    .filter(({ isLost, restarts }) => isLost || restarts);
}

export const candidateHeads = ["service", "may depend on", "found in"];

/** Goes under {@link candidateHeads}. */
export function candidateRows(plan: SurveyPlan): string[][] {
  return plannedIn(plan).map(({ service, name, foundIn }) => [
    service,
    name,
    foundIn.map(({ source, where }) => (source === "configuration" ? where : sources[source])).join(", "),
  ]);
}

export function dependencyWarnings(plan: SurveyPlan): string[] {
  const planned = plannedIn(plan);
  return said(
    planned.some(({ isLost }) => isLost) &&
      "Each dependency is taken away from all replicas of its service. If it is a hard one, the service is down meanwhile, and so is whatever needs that service.",
    planned.some(({ restarts }) => restarts) &&
      "To see whether a pod starts without a dependency, the application in one pod is killed.",
  );
}

export type Dependency = NonNullable<SurveyResult["dependencies"]>[number];
type UnknownReason = NonNullable<NonNullable<Dependency["whyUnknown"]>["strength"]> | "not-exercised";

const unknownReasons: Readonly<Record<UnknownReason, string>> = {
  "not-exercised": "the requests were not seen to use it",
  "not-run": "its cell didn't run",
  "not-away": "the run doesn't prove that it was away",
  "unobserved-requests": "too many of the requests went unobserved to tell whether 99% succeeded",
  "too-short": "it recovered before a request could time out",
  "use-unknown": "the run doesn't show whether the requests used it",
  "no-readiness-probe": "only a readiness probe would show that",
  "one-replica": "that would take the only pod down; add --include-outages to try it",
  "not-tried": "it is only tried for pods that may be restarted",
  "other-containers": "the application started, but its init containers and sidecars didn't have to",
  "other-cause": "the pod didn't get ready, but nothing shows that this was why",
  "too-little-time": "the kubelet restarted the application too late",
};

/** Why a cell that ran has left its question open; undefined for any other cell. */
export function unknownWords({ dependencies = [], services }: SurveyResult, cell: string) {
  const dependency = dependencies.find((one) => one.cell === cell || one.start?.cell === cell);
  const isStart = dependency?.cell !== cell;
  const isUnused = !isStart && dependency.strength === "not-exercised";
  const why = isUnused ? "not-exercised" : dependency?.whyUnknown?.[isStart ? "startsWithout" : "strength"];
  if (!dependency || !why) return undefined;
  const { service, name } = dependency;
  const { kind, settings = {} } = services.find(({ id }) => id === service) ?? {};
  // `--set` replaces a list in the service's settings, so the advice repeats what is in it.
  const adding = (key: string, value: string) => setOn(service, `${key}=${said(settings[key], value).join(",")}`);
  const advice: Partial<Record<UnknownReason, string>> = {
    "not-exercised": `request something that uses it with ${setOn(service, kind === "group" ? "url=URL" : "path=/PATH")}, or leave it out with ${adding("dependencies", `-${name}`)}`,
    "unobserved-requests": `send more with ${setOn(service, "rate=50/s")}, or use a machine that is less busy`,
    "other-containers": `leave these cells out with ${adding("exempt", "starting-without")}`,
  };
  return {
    label: isUnused ? "not exercised" : "unknown",
    summary: `Whether ${service} ${isStart ? "starts without" : "needs"} ${name} is unknown: ${unknownReasons[why]}.`,
    advice: advice[why],
  };
}

/** For the column `new pod starts`. */
export function startAnswer({ startsWithout, keptVolumes, whyUnknown, start }: Dependency): string {
  if (keptVolumes) return "yes, with its emptyDir kept";
  return startsWithout === "unknown" && (!start || whyUnknown?.startsWithout === "not-run")
    ? "not tried"
    : startsWithout;
}

/** The starts that have no cell, whose reasons would otherwise be missing. */
export function untriedStartNotes({ dependencySearch }: SurveyPlan): string[] {
  const untried = (dependencySearch?.candidates ?? []).filter(({ noStart }) => noStart);
  return [...Map.groupBy(untried, ({ noStart }) => noStart!)].map(
    ([why, same]) =>
      `No start without a dependency is tried for ${listed([...new Set(same.map(({ service }) => service))])}: ${unknownReasons[why]}.`,
  );
}

export function pinnedWords(plan: SurveyPlan): string {
  return `The suite pins ${count(plannedIn(plan).length, "soft dependency", "soft dependencies")}, and leaves out any others.`;
}
