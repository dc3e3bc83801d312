import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { checkoutWithExamples } from "../project/guide-examples.ts";
import { root } from "./firedrill.ts";

describe("the contributors' guide", () => {
  it("has complete examples: they type-check and pass the contract tests", function () {
    this.timeout(300_000);
    const { checkout } = checkoutWithExamples([
      "scenarios",
      "runner",
      "reports",
      "lab",
      "cli",
      "bench",
      "scripts",
      "test",
      ".mocharc.json",
    ]);
    const run = (program: string, ...args: string[]) =>
      spawnSync(join(root, "node_modules/.bin", program), args, { cwd: checkout, encoding: "utf8" });
    const types = run("tsc", "--pretty", "false");
    assert.equal(types.status, 0, types.stdout);
    const contracts = run(
      "mocha",
      "test/contracts/*.test.ts",
      "test/runner/faults/kubernetes/deployment-pause.test.ts",
      "--grep",
      String.raw`\b(deployment-pause|vault-unsealed|tap)\b`,
      "--reporter",
      "dot",
    );
    assert.equal(contracts.status, 0, contracts.stdout + contracts.stderr);
    assert.match(contracts.stdout, /^ +[3-9]\d passing/m, "the contract tests have found all three");
  });
});
