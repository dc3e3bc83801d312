import assert from "node:assert/strict";
import { checkIdParsing } from "../../scripts/id-parsing.ts";

describe("the check for ids that are taken apart", () => {
  const generic = "runner/judging/effect.ts";

  for (const [what, path, source, isReported] of [
    ["a split of a step's id", "reports/data/faults.ts", 'fault.id.split("/")[0]', true],
    ["a test for a step", generic, 'fault.includes("/")', true],
    ["a split of a workload", generic, 'pod.workload?.split("/")', true],
    ["the prefix of a kind", generic, 'ref.startsWith("statefulset/")', true],
    ["a pattern of kinds", generic, String.raw`/^(daemonset|job)\//.test(ref)`, true],
    ["the parser", "runner/core/fault-step.ts", 'id.indexOf("/")', false],
    ["a split of something else", generic, 'cidr.split("/")', false],
    ["a whole ref", generic, 'const example = "deployment/web";', false],
  ] as const)
    it(`${isReported ? "reports" : "allows"} ${what}`, () => {
      const found = checkIdParsing([{ path, source }]).map(({ file, line }) => `${file}:${line}`);
      assert.deepEqual(found, isReported ? [`${path}:1`] : []);
    });
});
