/**
 * An hour of 1,000 observers with 1,000 requests a second each, of which a third are cut off for 12 s: merged into a
 * journal on disk and judged, by one process, beside only parsing that journal. What they hand over is made up, with
 * real histograms. `observers <count>` runs another number of them, but the limits are for 1,000.
 */
import "../test/isolation/script.ts";
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createMask, keepHeapSmall, seeded } from "../runner/core/index.ts";
import { StreamState } from "../runner/execution/ask-repeatedly.ts";
import { merging } from "../runner/execution/observers/merge.ts";
import { journalFileName, openJournal, type RawObservation } from "../runner/journal/index.ts";
import { judgeRun, encodeLatencies } from "../runner/judging/index.ts";
import { drill, JournalBuilder } from "../test/runner/journal-builder.ts";
import { simulatedClock } from "../test/runner/simulated-clock.ts";
import { printFigures } from "./figures.ts";
import { byTurns, memoryFigure } from "./measure.ts";

const observers = Number(process.argv[2] ?? 1_000);
const cutOff = Math.ceil(observers / 3);
const [everyMs, hourMs, faultMs, cutMs] = [10_000, 3_600_000, 60_000, 12_000];
const { next } = seeded(1);
const histogramsOf = (requests: number): string[] =>
  Array.from({ length: 20 }, () => encodeLatencies(Array.from({ length: requests }, () => 1 - 3 * Math.log(next())))!);
const [whole, partial] = [histogramsOf(everyMs), histogramsOf(2 * everyMs - cutMs)];

/** A request is due every millisecond. */
function windowOf(from: number, observer: number): RawObservation {
  const [to, backMs] = [from + everyMs, faultMs + cutMs];
  if (observer % 3 > 0 || to <= faultMs || from >= backMs)
    return [from, to, "g", "", {}, { to, ok: everyMs, hdr: whole[observer % 20]!, good: [from, to - 1, from + 3] }];
  const failed = Math.min(to, backMs) - from;
  const isBack = backMs < to;
  const bad = [from, from + failed - 1, from + 1, null, isBack ? backMs : null, isBack ? backMs + 3 : null] as const;
  const good = isBack && {
    hdr: partial[observer % 20]!,
    good: [backMs, to - 1, backMs + 3] as [number, number, number],
  };
  return [
    from,
    to,
    "b",
    "refused",
    {},
    { to, ok: everyMs - failed, failed: { refused: failed }, bad: [...bad], ...good },
  ];
}

function parseCost(journal: string): { cpuSeconds: number } {
  const before = process.threadCpuUsage();
  for (const line of readFileSync(journal, "utf8").trimEnd().split("\n")) JSON.parse(line);
  const { user, system } = process.threadCpuUsage(before);
  return { cpuSeconds: (user + system) / 1e6 };
}

// As in a run.
keepHeapSmall();
const folder = mkdtempSync(join(tmpdir(), "firedrill-observers-"));
try {
  const scenario = drill({
    probes: { pay: { kind: "http", every: "10s", timeout: "1s" } },
    slos: [{ longestOutage: "15s" }, { availability: "99%" }, { latency: { p99: "50ms" } }].map((slo, index) => ({
      name: `slo ${index}`,
      probe: "pay",
      ...slo,
    })),
  });
  const clock = simulatedClock(0);
  const journal = await openJournal({ folder, clock, mask: createMask() });
  const { seq: _seq, at: _at, t: _t, type: _type, ...started } = new JournalBuilder(scenario).entries[0]!;
  journal.append("run.started", started as never);
  const merged = merging(journal, clock);
  const fleet = Array.from({ length: observers }, (_, index) => {
    const state = new StreamState("pay", `pay/pod-${index}`, { everyMs, timeoutMs: 1_000 });
    return new Map([[state.name, { state, target: "pay", everyMs, of: observers }]]);
  });
  const [beganMs, before] = [performance.now(), process.cpuUsage()];
  for (let from = 0; from < hourMs; from += everyMs) {
    if (from === faultMs) {
      journal.append("fault.intent", {
        fault: "zone",
        kind: "network-cut",
        says: "",
        sum: "",
        targets: [],
        undo: null,
      });
      journal.append("fault.injected", { fault: "zone" });
      journal.append("phase", { phase: "recover" });
    }
    await clock.advance(everyMs);
    for (const [index, streams] of fleet.entries()) {
      const body = { probe: "pay", stream: `pay/pod-${index}`, raw: [windowOf(from, index)] };
      merged.take(`pod-${index}`, streams, { n: 0, type: "observations", body }, 2);
    }
    await journal.written();
  }
  merged.flush();
  journal.append("run.ended", { outcome: "finished", reason: "" });
  await journal.close();
  const mergedMs = performance.now();
  const { run } = await judgeRun(folder);
  const { user, system } = process.cpuUsage(before);

  const [outage, ...others] = run.observers!.outages;
  assert.deepEqual([outage!.by.length, Math.round(outage!.lengthMs / 100), others], [cutOff, cutMs / 100, []]);
  assert.deepEqual(
    run.slos.map(({ verdict }) => verdict),
    ["held", "held", "held"],
  );
  const { good, bad } = run.probes[0]!.streams[0]!;
  assert.deepEqual([good + bad, bad], [observers * hourMs, cutOff * cutMs]);
  const megabytes = statSync(join(folder, journalFileName)).size / 1e6;
  const seconds = [mergedMs - beganMs, performance.now() - mergedMs].map((ms) => (ms / 1_000).toFixed(1));
  process.stdout.write(
    `merging ${seconds[0]} s, judging ${seconds[1]} s; the journal has ${megabytes.toFixed(0)} MB\n`,
  );
  const memory = await memoryFigure("… memory", process.resourceUsage().maxRSS / 1_000, 10.4);
  const of = await byTurns(3, { parse: async () => parseCost(join(folder, journalFileName)) });
  printFigures([
    {
      what: `${observers.toLocaleString("en")} observers for an hour: CPU`,
      measured: (user + system) / 1e6,
      unit: "s",
      beside: { what: "JSON.parse alone", measured: of("parse", "cpuSeconds") },
      maxRatio: 45,
    },
    memory,
  ]);
} finally {
  rmSync(folder, { recursive: true });
}
