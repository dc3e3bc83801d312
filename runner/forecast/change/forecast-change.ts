import { exitCodes, type ExitCode } from "../../core/index.ts";
import { withAccepted, type Acceptance } from "../acceptance.ts";
import { exitCodeOf } from "../compare.ts";
import { outlookOf } from "../forecast.ts";
import { forecast, type Forecast } from "../report.ts";
import { severities } from "../risk.ts";
import type { Snapshot } from "../snapshot.ts";
import { differencesOf, pairsOf } from "./afterwards.ts";
import { impactsOf, type Impact } from "./during.ts";
import { editsBySubject, type ChangeFinding } from "./finding.ts";
import type { DryRun, Edit, Overlay } from "./overlay.ts";
import { withScope } from "./scope.ts";
import { unknownsOf } from "./unknowns.ts";

/** What a change does to a platform. Each list has the most severe findings first. */
export interface ChangeForecast extends Pick<Forecast, "environment" | "seenAt"> {
  /** Absent if the platform was read just now. */
  readonly snapshotAgeMs?: number;
  /** Absent for a change without manifests. */
  readonly dryRun?: DryRun;
  readonly edits: readonly Edit[];
  readonly worse: readonly ChangeFinding[];
  /** What may be down while it is applied. */
  readonly during: readonly ChangeFinding[];
  readonly unknowns: readonly ChangeFinding[];
  readonly better: readonly ChangeFinding[];
  /** What loses replicas while it is applied, but stays up, and weaknesses that are no regression. */
  readonly notes: readonly ChangeFinding[];
}

/**
 * Forecasts a change that was laid over this snapshot. Pure.
 *
 * @param failOn with `down` and `risk`, old weaknesses count too
 */
export function forecastChange(
  snapshot: Snapshot,
  overlay: Overlay,
  failOn: Parameters<typeof exitCodeOf>[1] = "worse",
): { readonly before: Forecast; readonly after: Forecast; readonly change: ChangeForecast } {
  const { edits } = overlay;
  const outlook = outlookOf(snapshot);
  const [before, after] = [forecast(snapshot, outlook), forecast(overlay.after)];
  const forecasts = { before, after, edits, editsOf: editsBySubject(edits), revealed: overlay.risks ?? [] };
  const pairs = pairsOf(forecasts);
  const { worse, better, weaknesses } = differencesOf(forecasts, pairs);
  const removed = new Set(pairs.flatMap(({ old, now }) => (now ? [] : [old?.id])));
  const impacts = impactsOf(overlay.disruptions, snapshot, outlook).filter(
    ({ finding }) => !removed.has(finding.service),
  );
  const routine = new Set(failOn === "worse" ? impacts.filter((one) => one.routine) : []);
  // A workload and the Service of its primary go down in the same rollout.
  const rollouts = [...Map.groupBy(routine, ({ finding }) => finding.causes[0]!.source.address).values()];
  const during = (wanted: Impact["state"]): ChangeFinding[] =>
    impacts.flatMap((one) => (one.state === wanted && !routine.has(one) ? [one.finding] : []));
  const change = {
    environment: snapshot.environment,
    seenAt: snapshot.seenAt,
    ...(overlay.dryRun && { dryRun: overlay.dryRun }),
    edits,
    worse: withScope(bySeverity(worse), overlay, forecasts.editsOf),
    during: withScope(during("down"), overlay),
    unknowns: withScope(
      bySeverity([...during("unknown"), ...unknownsOf(overlay, forecasts, pairs, outlook.places)]),
      overlay,
    ),
    better,
    notes: [...rollouts.map(([first]) => first!.routine!), ...weaknesses, ...during("weaker")],
  };
  return { before, after, change };
}

function bySeverity(findings: readonly ChangeFinding[]): ChangeFinding[] {
  return severities.flatMap((severity) => findings.filter((one) => one.severity === severity));
}

/** {@link withAccepted} for the findings against a change. */
export function withAcceptedFindings(
  change: ChangeForecast,
  acceptances: readonly Acceptance[],
  today: string,
): ChangeForecast {
  return {
    ...change,
    worse: withAccepted(change.worse, acceptances, today),
    during: withAccepted(change.during, acceptances, today),
    unknowns: withAccepted(change.unknowns, acceptances, today),
  };
}

/** With `down` and `risk`, the whole platform is judged as it will be, along with the change. */
export function changeExitCode(
  { worse, during, unknowns }: ChangeForecast,
  after: Forecast,
  failOn: Parameters<typeof exitCodeOf>[1],
): ExitCode {
  if (failOn === undefined) return exitCodes.held;
  // With `--fail-on down`, a `worse` finding only fails the check if its severity is high, as for destroyed data.
  const forbidden = worse.filter(({ severity }) => failOn !== "down" || severity === "high");
  if ([...forbidden, ...during].some(({ open }) => open)) return exitCodes.broken;
  const whole = failOn === "worse" ? exitCodes.held : exitCodeOf(after, failOn);
  return whole === exitCodes.held && unknowns.some(({ open }) => open) ? exitCodes.inconclusive : whole;
}
