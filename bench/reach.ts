/**
 * How fast faults get onto machines by ssh: applied to ten at once over open connections, and a plan that looks at a
 * hundred over new ones. All machines are the lab's, on this very computer, so their side of each connection is
 * measured as well.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { median } from "../runner/campaigns/statistics.ts";
import { printFigures } from "./figures.ts";
import type { Reached } from "./reach/inside.ts";

const main = join(import.meta.dirname, "../cli/main.js");
const lab = `bench-reach-${process.pid}`;
const rounds = 1;

function firedrill(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [main, "lab", ...args], { encoding: "utf8" });
  if (status !== 0) throw new Error(`firedrill lab ${args.join(" ")} exited with ${status}\n${stdout}${stderr}`);
  return stdout;
}

firedrill("up", "--kubernetes", "--lab", lab);
try {
  const inside = [
    "exec",
    "--lab",
    lab,
    "--",
    process.execPath,
    "--disable-warning=ExperimentalWarning",
    join(import.meta.dirname, "reach/inside.ts"),
    join(import.meta.dirname, `../environments/lab-${lab}.yaml`),
  ];
  const measured = Array.from({ length: rounds }, () => JSON.parse(firedrill(...inside)) as Reached);
  const of = (figure: (one: Reached) => number): number => median(measured.map(figure));
  printFigures([
    {
      what: "a fault applied to ten machines",
      measured: of(({ forceMs }) => forceMs),
      limit: 600,
      unit: "ms",
      beside: { what: "one command on each", measured: of(({ commandMs }) => commandMs) },
    },
    {
      what: "the same on one, which has the processors to itself",
      measured: of(({ oneForceMs }) => oneForceMs),
      limit: 300,
      unit: "ms",
    },
    {
      what: "a hundred machines inspected, connections included",
      measured: of(({ planMs }) => planMs) / 1_000,
      limit: 25,
      unit: "s",
      beside: { what: "processor time at this end", measured: of(({ ownPlanMs }) => ownPlanMs) / 1_000 },
    },
  ]);
} finally {
  firedrill("down", "--lab", lab);
}
