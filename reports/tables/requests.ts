// The tables of the requests that the probes and the loads of a run sent.
import { sum } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { LatencySummary } from "../../runner/core/index.ts";
import type { JudgedLoad, JudgedProbe, JudgedRun, JudgedStream, RequestSlice } from "../../runner/judging/index.ts";
import { failuresIn } from "../words/callers.ts";
import { totalRequests } from "../data/request-totals.ts";
import { nothing } from "../words/times.ts";
import type { Table } from "./table.ts";
import { because, clauses } from "../words/sentences.ts";
import { loadName, notSent } from "../words/requests.ts";

/** Similar streams come after their total, those with the most failures first. Background loads come last. */
export function requestsTable({ probes, loads = [] }: JudgedRun): Table {
  return { title: "Requests", rows: [...probes.flatMap(probeRows), ...loads.map(loadRow)] };
}

function probeRows(probe: JudgedProbe): Table["rows"] {
  const total = totalRequests(probe);
  const streams = total ? probe.streams.toSorted((a, b) => b.bad - a.bad) : probe.streams;
  const rows = streams.flatMap(({ requests, ...stream }) =>
    requests ? [row(stream, probe.stands, requests.slices, percentiles(requests.latency))] : [],
  );
  if (!total) return rows;
  const latency = total.latency ? `at most ${percentiles(total.latency)}` : nothing;
  return [row(total, probe.stands, total.slices, latency), ...rows];
}

function loadRow(load: JudgedLoad): Table["rows"][number] {
  const { ok, failed, unknown, slices, latency } = load;
  const reasons = Object.entries(failed).map(([why, count]) => ({ why, count }));
  const counts = { name: `load ${loadName(load)}`, good: ok, bad: failuresIn(load), unknown, reasons };
  return row(counts, undefined, slices, percentiles(latency));
}

function row(
  { name, good, bad, unknown, reasons }: Pick<JudgedStream, "name" | "good" | "bad" | "unknown" | "reasons">,
  location: string | undefined,
  slices: readonly RequestSlice[],
  latency: string,
): Table["rows"][number] {
  const kinds = reasons
    .filter(({ why }) => slices.some((slice) => Object.hasOwn(slice.failed, why)))
    .map(({ why, count }) => `${count} × ${why}`);
  const failed = `${bad || "none"} of ${good + bad + unknown}${because(kinds.join(", "))}`;
  return {
    "requests of": name,
    location: location ?? "",
    rate: rateOf(slices),
    "p50 / p99 / p99.9": latency,
    failed: clauses(failed, unknown > 0 && `${unknown} ${notSent}`),
  };
}

/** Requests due per second, over the whole run. */
function rateOf(slices: readonly RequestSlice[]): string {
  const due = sum(slices.map((slice) => slice.ok + slice.unknown + failuresIn(slice)));
  const forMs = sum(slices.map((slice) => slice.forMs));
  return forMs > 0 ? `${Number(((due / forMs) * 1_000).toPrecision(3))}/s` : nothing;
}

/** `4.8 ms / 92 ms / 250 ms`: the median, the 99th percentile and the 99.9th. */
function percentiles(latency: LatencySummary | null): string {
  return latency === null
    ? nothing
    : [latency.p50, latency.p99, latency["p99.9"]].map((ms) => (ms === undefined ? nothing : time(ms))).join(" / ");
}

/** How the answers to copied requests compared with the original ones, and the first differences. */
export function shadowsTable({ loads = [] }: JudgedRun): Table {
  const copied = loads.flatMap((load) => (load.shadow ? [{ ...load.shadow, name: loadName(load) }] : []));
  return {
    title: "Answers to copied requests",
    rows: copied.map(({ name, to, same, different, unanswered }) => ({
      load: name,
      "copied to": to,
      same: String(same),
      different: String(different),
      "not compared": String(unanswered),
    })),
    notes: copied.flatMap(({ name, told }) => told.map(({ n, what }) => `${name}, request ${n + 1}: ${what}`)),
  };
}
