/** Plants one mistake, and reports the first untruth that it causes. */
import { parentPort, workerData } from "node:worker_threads";
import { mergingMutants } from "./merging-mutants.ts";
import { plant } from "./plant.ts";

plant(mergingMutants.find(({ name }) => name === workerData)!);
const { untruthsOf } = await import("./observers.ts");
let found: string | undefined;
for (let seed = 1; found === undefined && seed <= 60; seed += 1) [found] = await untruthsOf(seed);
parentPort!.postMessage(found);
