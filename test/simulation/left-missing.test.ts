import assert from "node:assert/strict";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { verdictText } from "../verdict-text.ts";
import { catalogue } from "./catalogue.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster } from "./life.ts";

/** Runs a catalogue drill with only one probe, which recovers long before the targets do. */
async function ran(name: string, probe: string, sabotage: readonly string[]): Promise<JudgedRun> {
  const { probes, slos, failsWhen: _tests, parameters = {}, ...drill } = catalogue.get(name)!;
  const one = {
    ...drill,
    abort: [],
    probes: { [probe]: probes[probe]! },
    slos: slos.filter((slo) => slo.probe === probe),
    recovery: { timeout: "60s", stableFor: "2s" },
  };
  const its = {
    ...one,
    parameters: Object.fromEntries(
      Object.entries(parameters).filter(([key]) => JSON.stringify(one).includes(`$${key}"`)),
    ),
  };
  return judged(its, { cluster: quickCluster, sabotage }, 1);
}

describe("a target that no SLO covers", () => {
  for (const { name, probe, sabotage, says } of [
    {
      name: "etcd-member-loss",
      probe: "writes",
      sabotage: "no-replacement",
      says: /etcd member \S+ does not answer .*; group \S+ has no machine in service$/,
    },
    { name: "node-drain", probe: "served", sabotage: "no-reschedule", says: /\/\w+ in \w+ has \d of \d+ pods ready/ },
    { name: "node-loss", probe: "api", sabotage: "no-replacement", says: /has (no|\d of \d) machines? in service/ },
  ]) {
    it(`is waited for, and keeps ${name} from holding if it never comes back`, async () => {
      const [well, ill] = [await ran(name, probe, []), await ran(name, probe, [sabotage])];
      assert.equal(well.verdict.value, "held", verdictText(well.verdict));
      assert.equal(ill.verdict.value, "inconclusive", verdictText(ill.verdict));
      assert.ok(ill.slos.every(({ verdict }) => verdict === "held"));
      assert.match(ill.verdict.fields!.recovery![0]!, says);
    });
  }
});
