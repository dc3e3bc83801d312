/**
 * The package's commands that look at earlier runs, in a folder of 2,000 with one just added, beside an empty folder.
 */
import { cpSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { runStamp } from "../runner/journal/journal-file.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, drillIn, node, root, scratch } from "./measure.ts";

const { built } = buildPackage();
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
const uncached = await node([built, "history", "--out", full]);
const of = await byTurns(7, {
  history: () => node([built, "history", "--out", addRun()]),
  "history alone": () => node([built, "history", "--out", empty]),
  plan: () => node([built, "plan", ...drill, "--out", addRun()]),
  "plan alone": () => node([built, "plan", ...drill, "--out", empty]),
});
const figure = (command: "history" | "plan") => ({
  what: `${command} with 2,000 runs, one of them new`,
  measured: of(command, "seconds"),
  unit: "s",
  limit: 1.5,
  beside: { what: "no runs", measured: of(`${command} alone`, "seconds") },
});
printFigures([
  { ...figure("history"), goal: 1 },
  { what: "history, with none of them cached", measured: uncached.seconds, unit: "s", limit: 40 },
  figure("plan"),
]);
