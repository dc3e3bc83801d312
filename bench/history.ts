/**
 * The package's commands that look at earlier runs, in a folder of 2,000 with one just added, beside an empty folder.
 */
import "../test/isolation/script.ts";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { runStamp } from "../runner/journal/journal-file.ts";
import { commandOnTerminal } from "../test/e2e/terminal.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, drillIn, node, root, scratch } from "./measure.ts";

const built = buildPackage();
const name = "etcd-zone-plus-one";
const [full, empty] = [mkdtempSync(join(scratch, "full-")), mkdtempSync(join(scratch, "empty-"))];
let runs = 0;

function addRun(): string {
  runs += 1;
  const run = `${runStamp(Date.UTC(2026, 0, 1) + runs * 3_600_000)}-${name}-${runs.toString(16).padStart(4, "0")}`;
  cpSync(join(root, "test/released/stored", name), join(full, run), { recursive: true });
  return full;
}

while (runs < 2_000) addRun();
// A plan that calls no platform.
const drill = drillIn(
  { traffic: { hosts: ["127.0.0.1"], maxRate: "10/s", maxRequests: 10_000 } },
  {
    name,
    observe: "1s",
    probes: { web: { kind: "http", url: "http://127.0.0.1:9/", every: "1s", timeout: "500ms" } },
    slos: [{ name: "up", probe: "web", always: true }],
  },
);

/** How long `history` takes to show this on a terminal of 24 lines, with no run cached. */
async function untilShown(out: string, pattern: RegExp): Promise<{ seconds: number }> {
  const startMs = performance.now();
  const sized = ["exec", "sh", "-c", 'stty rows 24 cols 200; TERM=xterm exec "$@"', "sh"];
  const terminal = commandOnTerminal([...sized, process.execPath, built, "history", "--out", out]);
  await terminal.sees(pattern);
  const seconds = (performance.now() - startMs) / 1e3;
  if (out === full) terminal.pressesCtrlC();
  await terminal.ended;
  rmSync(join(out, ".firedrill-judged"), { force: true });
  return { seconds };
}

const shown = await byTurns(5, {
  // Twenty runs fill the screen.
  full: () => untilShown(full, /runs: (?:[2-9]\d|\d{3,}) of/),
  empty: () => untilShown(empty, /no runs found/),
});
const uncached = await node([built, "history", "--out", full]);
const of = await byTurns(7, {
  history: () => node([built, "history", "--out", addRun()]),
  "history alone": () => node([built, "history", "--out", empty]),
});
// Apart, as the two commands set V8's flags at different points, and would reject each other's compile cache.
const ofPlan = await byTurns(7, {
  plan: () => node([built, "plan", ...drill, "--out", addRun()]),
  "plan alone": () => node([built, "plan", ...drill, "--out", empty]),
});
const figure = (what: string, measured: number, maxRatio: number, emptySeconds: number) => ({
  what,
  measured,
  unit: "s",
  maxRatio,
  beside: { what: "no runs", measured: emptySeconds },
});
const alone = of("history alone", "seconds");
printFigures([
  figure("history with 2,000 runs, one of them new", of("history", "seconds"), 3.8, alone),
  figure("history, with none of them cached", uncached.seconds, 100, alone),
  figure("… its first screen", shown("full", "seconds"), 3, shown("empty", "seconds")),
  figure("plan with 2,000 runs, one of them new", ofPlan("plan", "seconds"), 3.3, ofPlan("plan alone", "seconds")),
]);
