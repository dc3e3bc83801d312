// Prints the verdict for each kind of outcome and fault, all made from journals: `npm run headlines`. Read it aloud
// after changing reports/words.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { reportOf } from "../cli/results/judged-run.ts";
import { plainStyle } from "../reports/format.ts";
import { verdict } from "../reports/terminal/sections.ts";
import { briefLines } from "../reports/words/verdict/fields.ts";
import type { JudgedRun } from "../runner/judging/index.ts";
import { loadKinds } from "../runner/kinds/index.ts";
import { someTargets } from "../test/contracts/some-targets.ts";
import { liveThrough } from "../test/contracts/whole-life.ts";
import { sabotaged } from "../test/e2e/catalogue-drills.ts";
import { judge } from "../test/judged.ts";
import { savedJournals } from "../test/released/stored-runs.ts";
import { verdictJournals } from "../test/reports/verdict-journals.ts";
import { catalogue } from "../test/simulation/catalogue.ts";
import { drills, impatient, judged } from "../test/simulation/catalogue-runs.ts";
import { liveFleet } from "../test/simulation/observers.ts";

const chapter = (title: string): void => console.log(`\n── ${title}\n`);
const show = (name: string, run: JudgedRun): void =>
  console.log([name, ...verdict(run, plainStyle, briefLines), ""].join("\n"));

chapter("Each kind of verdict");
for (const [name, entries] of Object.entries(verdictJournals)) show(name, judge(entries));

chapter("Stored runs");
const unpacked = mkdtempSync(join(tmpdir(), "firedrill-headlines-"));
for (const path of savedJournals(unpacked)) {
  const { run } = await reportOf(path);
  show(run.run.drill, run);
}
rmSync(unpacked, { recursive: true });

chapter("With observers");
for (const [name, fate, faultMs] of [
  ["one is cut off briefly", { isCutOff: true }, 2_000],
  ["one is cut off for too long", { isCutOff: true }, 12_000],
  ["one is gone", { diesMs: 1_000 }, 2_000],
] as const)
  show(name, (await liveFleet({ fates: [{}, fate, {}], faultMs, slo: { longestOutage: 5_000 } })).run);

chapter("Each kind of fault");
for (const [kind, fault] of Object.entries((await loadKinds()).faults)) {
  // It needs a probe whose load it raises.
  if (fault.raisesLoad) continue;
  const { entries } = await liveThrough({ fault, spec: someTargets(fault) });
  show(kind, judge(entries));
}

chapter("The catalogue in simulated time, and under its sabotage");
for (const { of, cluster } of drills) {
  for (const drill of of) {
    show(drill.name, await judged(catalogue.get(drill.name)!, { cluster }));
    for (const one of sabotaged([drill]))
      show(
        `${drill.name} under ${one.sabotage.join(" and ")}`,
        await judged(impatient(one), { cluster, sabotage: one.sabotage }),
      );
  }
}
