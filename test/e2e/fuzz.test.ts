import assert from "node:assert/strict";
import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { randomSeed } from "../../runner/core/rng.ts";
import type { FuzzResult } from "../fuzz/fuzz.ts";
import { all } from "./sample.ts";

const count = all ? 100_000 : 4_000;
const threads = 2;

describe("mutated drills and environments, by the thousand", function () {
  this.timeout(1_800_000);

  it("each load or are refused with line and column, in linear time, without side effects", async () => {
    // `npm test` reads the same files each time, `test:all` new ones. A failure names its seed: FUZZ_SEED=<that>
    // repeats it.
    const seed = Number(process.env["FUZZ_SEED"] ?? (all ? randomSeed() : 1));
    const results = await Promise.all(
      Array.from({ length: threads }, async (_, thread) => {
        const worker = new Worker(new URL("../fuzz/worker.ts", import.meta.url), {
          workerData: { seed: seed + thread, count: count / threads },
        });
        const [result] = (await once(worker, "message")) as [FuzzResult];
        return result;
      }),
    );
    const loaded = results.reduce((sum, result) => sum + result.loaded, 0);
    assert.equal(loaded + results.reduce((sum, { refused }) => sum + refused, 0), count);
    assert.ok(loaded > count / 100, `seeds from ${seed}: only ${loaded} were loaded: such mutations try nothing`);
  });
});
