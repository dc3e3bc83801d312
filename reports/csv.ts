import type { JudgedFault, JudgedObservation, JudgedRun } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { csvLine, csvText } from "./escaping/untrusted.ts";

const columns = [
  "time",
  "t_s",
  "took_s",
  "probe",
  "stream",
  "value",
  "why",
  "phase",
  "faults",
  "ok",
  "failed",
  "unknown",
] as const;

/**
 * The time series as RFC 4180 CSV: a header, then one line per observation, if they were kept.
 *
 * `time` is UTC; `t_s` counts from the first fault, or from the start if there was none; `took_s` is the response time.
 * `faults` are those in place, and kills so far. `ok`, `failed` and `unknown` count the requests of a window, and are
 * empty for single checks.
 */
export default defineFormat({
  summary: "For spreadsheets and notebooks: the time series, one line for each observation.",
  extension: "csv",
  timeSeries: true,
  render: (run) => [...lines(run)].join(""),
  lines,
});

function* lines(run: JudgedRun): Generator<string> {
  yield csvLine(columns);
  const zeroMs = zeroOf(run);
  const phaseAt = phasesOf(run);
  const faultsAt = faultsOf(run.faults);
  for (const one of run.observations ?? []) {
    yield csvLine([
      utcAt(zeroMs + one.fromMs),
      secondsOf(one.fromMs),
      secondsOf(one.toMs - one.fromMs),
      csvText(one.probe),
      csvText(one.stream),
      one.value,
      csvText(one.why),
      phaseAt(one.fromMs),
      faultsAt(one.fromMs),
      ...requestsOf(one),
    ]);
  }
}

function requestsOf({ requests }: JudgedObservation): string[] {
  return requests ? [requests.ok, requests.failed, requests.unknown].map(String) : ["", "", ""];
}

function secondsOf(durationMs: number): string {
  return Number.isFinite(durationMs) ? String(Math.round(durationMs * 1_000) / 1_000_000) : "";
}

/** The time of `t` = 0, in milliseconds since 1970. */
function zeroOf({ run }: JudgedRun): number {
  return run.firstFaultAt === null ? Date.parse(run.startedAt) - run.startMs : Date.parse(run.firstFaultAt);
}

function utcAt(wallMs: number): string {
  const time = new Date(wallMs);
  return Number.isNaN(time.getTime()) ? "" : time.toISOString();
}

function phasesOf({ phases }: JudgedRun): (atMs: number) => string {
  return (atMs) => phases.findLast(({ fromMs }) => fromMs <= atMs)?.phase ?? "";
}

function faultsOf(faults: readonly JudgedFault[]): (atMs: number) => string {
  return (atMs) => {
    const there = faults.filter(
      ({ injectedMs, undone }) =>
        injectedMs !== null && injectedMs <= atMs && !(undone?.verified && undone.atMs <= atMs),
    );
    return there.length === 0 ? "" : csvText(there.map(({ id }) => id).join(" "));
  };
}
