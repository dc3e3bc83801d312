/** How long each kind of lab takes to come up, and its memory. The Kubernetes programs should already be installed. */
import { labFootprint } from "../lab/index.ts";
import { printFigures } from "./figures.ts";
import { main, scratch, start } from "./measure.ts";

const name = `bench-${process.pid}`;
const lab = (...args: readonly string[]) =>
  start(process.execPath, [main, "lab", ...args, "--lab", name], { cwd: scratch }).ended;

for (const { args, seconds, megabytes } of [
  { args: ["up"], seconds: 15, megabytes: 700 },
  { args: ["up", "--kubernetes"], seconds: 25, megabytes: 2_200 },
  { args: ["up", "--specimen"], seconds: 40, megabytes: 3_000 },
]) {
  const up = await lab(...args);
  const { totalBytes } = await labFootprint(name);
  await lab("down");
  printFigures([
    { what: args.join(" "), measured: up.seconds, limit: seconds, unit: "s" },
    { what: "… memory", measured: totalBytes / 1e6, limit: megabytes, unit: "MB" },
  ]);
}
