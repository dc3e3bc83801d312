import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { verdictText } from "../verdict-text.ts";
import { drills, judged } from "./catalogue-runs.ts";
import { withoutHistories, type CatalogueDrill } from "./catalogue.ts";

const released = join(import.meta.dirname, "../released");

// The files are as they were released, and must not be edited. Of 0.2.0, only those whose faults have an undo are kept,
// and of 0.3.0 those that have changed since.
describe("a renamed copy of a released drill, on a healthy platform", () => {
  for (const folder of ["catalogue", "catalogue-0.2.0", "catalogue-0.3.0"]) {
    for (const file of readdirSync(join(released, folder))) {
      const drill = parse(readFileSync(join(released, folder, file), "utf8")) as CatalogueDrill;
      const platform = drills.find(({ of }) => of.some(({ name }) => `${name}.yaml` === file));
      // Simulated pods can't run observers, so the probes of such a drill are asked from outside.
      const probes = Object.fromEntries(
        Object.entries(drill.probes).map(([name, probe]) => [name, { ...probe, observers: undefined }]),
      );
      it(`${folder}/${file} is held`, async () => {
        const copy = { ...withoutHistories({ ...drill, probes }), name: "our-copy" };
        const { verdict } = await judged(copy, { cluster: platform?.cluster });
        assert.equal(verdict.value, "held", verdictText(verdict));
      });
    }
  }
});
