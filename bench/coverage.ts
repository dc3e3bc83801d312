/** `history --coverage` on a fresh runner, over 10,000 runs in SeaweedFS. A proxy counts what it reads. */
import "../test/isolation/script.ts";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { putObjects, startFront, startSeaweed, writer } from "../test/e2e/store-servers.ts";
import { indexObject, podKill } from "../test/runner/history/stored-runs.ts";
import { mochaHooks } from "../test/scratch.ts";
import { printFigures } from "./figures.ts";
import { byTurns, main, node, scratch, scratchFile } from "./measure.ts";

try {
  const seaweed = await startSeaweed();
  const objects = Array.from({ length: 10_000 }, (_, index) => indexObject(podKill(index, {}, `web-${index % 200}`)));
  await putObjects(`${seaweed}/team/full/runs/small/index`, objects);
  const asked: string[] = [];
  const endpoint = await startFront(seaweed, ({ url }) => void asked.push(url!));
  const coverage = async (prefix: string, says: string) => {
    const env = scratchFile("env.json", {
      name: "small",
      store: { url: `s3://team/${prefix}`, endpoint, credentials: writer },
    });
    const before = asked.length;
    const taken = await node(
      [main, "history", "--coverage", "--env", env, "--out", mkdtempSync(join(scratch, "runs-"))],
      { says },
    );
    return { ...taken, requests: asked.length - before };
  };
  const full = () => coverage("full", "200 services, from 10000 runs");
  const uncached = await full();
  const of = await byTurns(3, { full, empty: () => coverage("empty", "No service") }, { warmUp: false });
  const beside = { what: "an empty store", measured: of("empty", "cpuSeconds") };
  printFigures([
    {
      what: "coverage of 10,000 stored runs: read",
      measured: asked.filter((url) => url.includes("/files/")).length,
      unit: "journals",
      limit: 0,
    },
    { what: "… sent", measured: of("full", "requests"), unit: "requests", limit: 12 },
    { what: "… CPU", measured: of("full", "cpuSeconds"), unit: "s", maxRatio: 5, beside },
    { what: "… CPU without the store's cache", measured: uncached.cpuSeconds, unit: "s", beside },
  ]);
} finally {
  await mochaHooks.afterAll();
}
