/** What a pass doesn't prove. To add a reason, add a fact to `qualificationSchema`, and a function to the list here. */
import { measuresRequests } from "../core/index.ts";
import { isSubject } from "./callers/limits.ts";
import type { CallersFacts } from "./facts/callers.ts";
import type { Doubt, Qualification } from "./facts/run.ts";
import { missedMoments } from "./moments.ts";
import type { Unreached } from "./reach.ts";
import { measuredIn, type History } from "./run-history.ts";

/** The most important first. Runs of older rules have none. */
export function qualificationsOf(
  history: History,
  callers: CallersFacts | undefined,
  unreached: Unreached,
): Qualification[] {
  if (history.rules < 5) return [];
  return [
    commandFailed(history),
    noObjective(history),
    notReached(unreached),
    reduced(history),
    ...missedMoments("until", history),
    noRequests(history, callers),
  ].filter((one) => !!one);
}

/** Where measured requests are required, a run without them is no pass. */
export function requiredRequests(history: History, callers: CallersFacts | undefined): Doubt[] {
  const lack = history.started.requiresRequests && noRequests(history, callers);
  return lack ? [lack] : [];
}

function commandFailed(history: History): Qualification | undefined {
  const exitCode = measuredIn(history)?.exitCode ?? 0;
  return exitCode === 0 ? undefined : { code: "command-failed", exitCode };
}

function noObjective({ started }: History): Qualification | undefined {
  return started.hasNoObjective && { code: "no-objective" };
}

function notReached({ targets, isOpaque }: Unreached): Qualification | undefined {
  return targets.length > 0 && !isOpaque ? { code: "not-reached", targets } : undefined;
}

function reduced({ notes }: History): Qualification | undefined {
  const [fault] = notes.flatMap(({ fact }) => (fact.code === "reduced" ? fact.fault : []));
  return fault === undefined ? undefined : { code: "reduced", fault };
}

function noRequests(history: History, callers: CallersFacts | undefined): (Qualification & Doubt) | undefined {
  const { scenario, whyNoRequests: why } = history.started;
  const isProbed = history.probes.some(
    ({ name, traits }) => measuresRequests(traits) && scenario.slos.some(({ probe }) => probe === name),
  );
  // What other people's work hits isn't known, so every call counts.
  const isWatching = measuredIn(history) !== undefined;
  const isCalled = callers?.calls.some(
    ({ service, sent, finding }) => sent > 0 && !finding && (isWatching || isSubject(service, history)),
  );
  return isProbed || isCalled ? undefined : { code: "no-requests", ...(why !== undefined && { why }) };
}
