import assert from "node:assert/strict";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { judge } from "../judged.ts";
import { catalogue } from "./catalogue.ts";
import { quickCluster, quickPlatform } from "./life.ts";
import { fair, live } from "./live.ts";

const kinds = await loadKinds();
const platform = { ...quickPlatform, cluster: quickCluster };

/** Runs a catalogue drill with only one probe, which recovers long before the targets do. */
async function judged(name: string, probe: string, sabotage: readonly string[]): Promise<JudgedRun> {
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
  const { journal } = await live(
    { seed: 1, drill: its, hasWatchdog: false, accidents: [], platform: { ...platform, sabotage }, weather: fair },
    kinds,
  );
  return judge(parseJournal(journal, "journal"));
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
      const [well, ill] = [await judged(name, probe, []), await judged(name, probe, [sabotage])];
      assert.equal(well.verdict.value, "held", well.verdict.headline);
      assert.equal(ill.verdict.value, "inconclusive", ill.verdict.headline);
      assert.ok(ill.slos.every(({ verdict }) => verdict === "held"));
      assert.match(ill.verdict.headline.replace(/\.$/, ""), says);
    });
  }
});
