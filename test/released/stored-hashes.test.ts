import assert from "node:assert/strict";
import { programsOf } from "../../cli/trust/programs.ts";
import { secretsSentBy } from "../../cli/trust/secrets-sent.ts";
import { createMask, hashOf } from "../../runner/core/index.ts";
import { readEnvironment } from "../../runner/environment/index.ts";
import { everySection, otherChoices } from "../runner/environment/every-section.ts";
import { put, setVariable, tempFolder } from "../scratch.ts";

/** Sections which that version did not have. */
const newer = { roleLookups: undefined, healthChecks: undefined, postgres: undefined };

// The hashes were made by that version's code. It wrongly hashed Datadog's keys, so that section is left out.
describe("trust stored by version 0.2", () => {
  const stored: [what: string, sections: { name: string; notify?: object }, hash: string][] = [
    ["only a name", { name: "staging" }, "4f53cda18c2baa0c0354bb5f9a3ecbe5ed12ab4d8e11ba873c2f11161202b945"],
    ["every section", everySection, "af4c81e24288e95b3b29e719e1b28f7a63d7dd7ad9b1b9f6349e84569802c70a"],
    [
      "Kafka, and an image for nodes",
      { ...everySection, ...otherChoices },
      "002afdd8c6b7e087e386c121dc8fb7a953f7dbe293121e716865ea981e3272b9",
    ],
  ];
  for (const [what, sections, hash] of stored) {
    it(`stays valid for an environment with ${what}`, async () => {
      setVariable("PROMETHEUS_TOKEN", "canary-prometheus");
      const notify = sections.notify && { ...sections.notify, grafana: undefined };
      const text = JSON.stringify({ ...sections, datadog: undefined, ...newer, notify });
      const file = put(tempFolder(), "staging.yaml", text);
      const environment = await readEnvironment(file, { variables: process.env, mask: createMask() });
      const agreed = [...(await programsOf(environment)), ...(await secretsSentBy({ environment, file }))];
      assert.equal(hashOf(agreed.map(({ is }) => hashOf(is)).sort()), hash);
    });
  }
});
