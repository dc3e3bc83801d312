import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import * as fc from "fast-check";
import { parse, stringify } from "yaml";
import { reportOf } from "../../../cli/results/judged-run.ts";
import type { Entry } from "../../../runner/journal/entries.ts";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";

/** Journals of real runs. Some keep only the probes, members and stalls that matter; no recorded value was changed. */
const folder = new URL("../../journals/", import.meta.url);
const names = readdirSync(folder)
  .filter((file) => file.endsWith(".ndjson"))
  .map((file) => file.replace(".ndjson", ""));

function entriesOf(name: string): Entry[] {
  const lines = readFileSync(new URL(`${name}.ndjson`, folder), "utf8")
    .split("\n")
    .filter(Boolean);
  return lines.map((line) => JSON.parse(line) as Entry);
}

/** The verdicts and figures of a run, key by key. Times are in whole milliseconds; `1..2` is an error bar. */
function figures({
  verdict,
  slos,
  faults,
  waterfall,
  leader,
  phases,
  probes,
  lives,
  notes,
}: JudgedRun): Record<string, string> {
  const bar = (one: { min: number; max: number } | null): string =>
    one ? `${Math.round(one.min)}..${Math.round(one.max)}` : "not seen";
  const rows: unknown[][] = [
    ["verdict", verdict.value, `exit ${verdict.exitCode}`, verdict.basis?.code],
    ["summary", verdict.summary],
    ["phases", ...phases.map(({ phase, fromMs }) => `${phase} ${Math.round(fromMs)}`)],
    ["leader", ...leader.map((one) => `${one.leader} in term ${one.term} from ${Math.round(one.fromMs)}`)],
    ["notes", ...notes.map(({ text }) => text)],
    ...slos.map((slo) => [
      `SLO ${slo.name}`,
      slo.verdict,
      slo.basis?.code,
      slo.measured,
      `used ${slo.used?.toFixed(3) ?? "unknown"}`,
      ...(slo.times ?? []).map(({ length }) => bar(length)),
    ]),
    ...faults.map(({ id, injectedMs, open, targets }) => [
      `fault ${id}`,
      injectedMs?.toFixed(),
      open ? "open" : "closed",
      ...targets.map(({ name }) => name),
    ]),
    ...waterfall.map(({ target, steps, whole, slowest }) => [
      `recovery ${target}`,
      bar(whole),
      `slowest ${slowest}`,
      ...steps.map(({ step, at }) => `${step} ${bar(at)}`),
    ]),
    ...probes
      .flatMap(({ streams }) => streams)
      .map(({ name, good, bad, unknown, outages }) => [
        `stream ${name}`,
        `${good} good`,
        `${bad} bad`,
        `${unknown} unknown`,
        ...outages.map(({ start, end }) => `outage ${bar(start)} to ${bar(end)}`),
      ]),
    ...lives
      .filter(({ segments }) => segments.length > 1)
      .map(({ name, zone, segments }) => [`life ${name} ${zone}`, ...segments.map(({ state }) => state)]),
  ];
  return Object.fromEntries(rows.map(([key, ...values]) => [String(key), values.join(", ")]));
}

function assertAsPinned(name: string, run: JudgedRun): void {
  const file = new URL(`${name}.judged.yaml`, folder);
  if (process.env["UPDATE_GOLDEN"] === "1") writeFileSync(file, stringify(figures(run), { lineWidth: 120 }));
  assert.deepEqual(figures(run), parse(readFileSync(file, "utf8")));
}

describe("a saved journal", () => {
  it("is judged as before, with its history: the released run of etcd-zone-plus-one", async () => {
    const { run } = await reportOf(fileURLToPath(new URL("../released/stored/etcd-zone-plus-one", folder)));
    assertAsPinned("etcd-zone-plus-one", run);
  });

  for (const name of names) {
    it(`is judged as before: ${name} (UPDATE_GOLDEN=1 writes it anew)`, () =>
      assertAsPinned(name, judge(entriesOf(name))));

    it(`is judged the same when some of its lines stand there twice: ${name}`, async () => {
      const entries = entriesOf(name);
      const once = judge(entries);
      await fc.assert(
        fc.property(
          fc.integer({ min: 0, max: entries.length }),
          fc.integer({ min: 1, max: entries.length }),
          (from, size) => {
            const twice = judge([...entries.slice(0, from + size), ...entries.slice(from)]);
            const notes = twice.notes.filter(
              ({ text }) => !/^the journal has \d+ entr(y|ies) twice: each counts once$/.test(text),
            );
            assert.deepEqual(figures({ ...twice, notes }), figures(once));
            assert.equal(notes.length, twice.notes.length - (from < entries.length ? 1 : 0));
          },
        ),
        { numRuns: 10 },
      );
    });

    it(`is judged wherever it was cut, and never held then: ${name}`, async () => {
      const entries = entriesOf(name);
      await fc.assert(
        fc.property(fc.integer({ min: 1, max: entries.length - 1 }), (length) => {
          assert.notEqual(judge(entries.slice(0, length)).verdict.value, "held");
        }),
        { numRuns: 20 },
      );
    });
  }
});
