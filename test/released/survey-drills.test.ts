import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { textAt } from "../scratch.ts";

const released = join(import.meta.dirname, "survey-0.3.0");
const catalogue = join(import.meta.dirname, "../../scenarios/catalogue");
const set = { namespace: "shop", workload: "deployment/web", service: "web", path: "/cart" };

// The files must not be edited. They need Services that carry requests, so they can't run in simulated time.
describe("a survey's drill, with the parameters of a suite that 0.3.0 saved,", () => {
  for (const file of readdirSync(released))
    it(`${file} does what it did then`, async () => {
      const vocabulary = await loadKinds();
      const [then, now] = [released, catalogue].map((folder) => {
        const { probes, faults, slos } = loadScenario(textAt(folder, file), { file, set, vocabulary });
        return { probes, faults, slos };
      });
      assert.deepEqual(now, then);
    });
});
