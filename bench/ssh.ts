/**
 * How fast a fault is applied to ten machines over open ssh connections, beside one command on each. The machines are
 * the lab's, so their side of each connection shares the processors.
 */
import "../test/isolation/script.ts";
import { join } from "node:path";
import { labEnvironmentFile } from "../lab/index.ts";
import { median } from "../runner/history/statistics.ts";
import { printFigures } from "./figures.ts";
import { main, scratch, start } from "./measure.ts";
import type { Reached } from "./ssh/inside.ts";
import { fetchKubernetes } from "../test/isolation/kubernetes.ts";

const name = `bench-ssh-${process.pid}`;
const lab = (command: string, ...args: readonly string[]) =>
  start(process.execPath, [main, "lab", command, "--lab", name, ...args], { cwd: scratch }).ended;

await fetchKubernetes();
await lab("up", "--kubernetes");
try {
  const inside = join(import.meta.dirname, "ssh/inside.ts");
  const { stdout } = await lab("exec", "--", process.execPath, inside, await labEnvironmentFile(name));
  const rounds = JSON.parse(stdout) as Reached[];
  const of = (key: keyof Reached): number => median(rounds.map((one) => one[key]));
  const beside = { what: "one command on each of ten", measured: of("commandMs") };
  printFigures([
    { what: "a fault applied to ten machines", measured: of("forceMs"), unit: "ms", beside, maxRatio: 50 },
    { what: "… to one", measured: of("oneForceMs"), unit: "ms", beside, maxRatio: 25 },
  ]);
} finally {
  await lab("down");
}
