import type { JudgedFault, JudgedObservation, JudgedRun } from "../runner/judging/index.ts";
import { defineFormat } from "./format.ts";
import { csvLine, csvText } from "./escaping/untrusted.ts";
import { zeroTimeOf } from "./data/times.ts";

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
  const zeroMs = zeroTimeOf(run) ?? Number.NaN;

  for (const one of run.observations ?? []) {
    yield csvLine([
      utcAt(zeroMs + one.fromMs),
      secondsOf(one.fromMs),
      secondsOf(one.toMs - one.fromMs),
      csvText(one.probe),
      csvText(one.stream),
      one.value,
      csvText(one.why),
      run.phases.findLast(({ fromMs }) => fromMs <= one.fromMs)?.phase ?? "",
      csvText(faultsAt(one.fromMs, run.faults).join(" ")),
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

function utcAt(wallMs: number): string {
  const time = new Date(wallMs);
  return Number.isNaN(time.getTime()) ? "" : time.toISOString();
}

function faultsAt(atMs: number, faults: readonly JudgedFault[]): string[] {
  return faults
    .filter(({ injectedMs }) => injectedMs !== null && injectedMs <= atMs)
    .filter(({ undone }) => !(undone?.verified && undone.atMs <= atMs))
    .map(({ id }) => id);
}
