/**
 * The same drill on one group, in an account of 25 instances and in one with 5,000 instances, 200 groups and 100 target
 * groups. The server counts the calls. `npm run bench -- aws <main.js>` measures another version of firedrill.
 */
import "../test/isolation/script.ts";
import { join } from "node:path";
import { large, oneGroupDrill, small, startAccount } from "../test/e2e/large-account.ts";
import { printFigures } from "./figures.ts";
import { drillIn, main, scratch, start } from "./measure.ts";

const [command = main] = process.argv.slice(2);
/** From the fault on, when polling is fastest. */
const windowSeconds = 10;

async function measure(size: typeof large, scope?: object) {
  const { environment, calls, close } = await startAccount(size);
  try {
    const drill = drillIn({ ...environment, aws: { ...environment.aws, scope } }, oneGroupDrill);
    // It rejects unless the drill is held.
    await start(process.execPath, [command, "run", ...drill, "--out", join(scratch, "runs"), "--yes"]).ended;
    const faultMs = calls.find(({ action }) => action === "TerminateInstances")!.atMs;
    const polls = calls.filter(({ atMs }) => atMs > faultMs && atMs <= faultMs + windowSeconds * 1e3);
    return {
      calls: polls.length / windowSeconds,
      kilobytes: polls.reduce((sum, { bytes }) => sum + bytes, 0) / 1e3 / windowSeconds,
      seconds: (faultMs - calls[0]!.atMs) / 1e3,
    };
  } finally {
    close();
  }
}

const inSmall = await measure(small);
for (const [what, scope] of [["5,000 instances"], ["with aws.scope", { tags: { role: "app-0" } }]] as const) {
  const inLarge = await measure(large, scope);
  const compared = (key: keyof typeof inSmall, maxRatio: number) => ({
    measured: inLarge[key],
    maxRatio,
    beside: { what: "25 instances", measured: inSmall[key] },
  });
  printFigures([
    { what: `${what}: calls a second`, unit: "", ...compared("calls", 1.1) },
    { what: "… responses a second", unit: "kB", ...compared("kilobytes", 1.2) },
    { what: "… from the first call to the fault", unit: "s", ...compared("seconds", 3) },
  ]);
}
