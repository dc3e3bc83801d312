import assert from "node:assert/strict";
import { makeProgram } from "../../cli/program.ts";
import { advice, advisedCommands, adviseWith } from "../../runner/core/advice.ts";

describe("printed advice", () => {
  for (const command of Object.keys(advisedCommands) as (keyof typeof advisedCommands)[])
    it(`gives firedrill ${command} only options that it takes`, () => {
      adviseWith({ env: "a.yaml", envFrom: "main", out: "elsewhere", drill: ["pod-kill", "--set", "a=b"] });
      const words = advice(command, ...(/--(hold|break-lock)$/.test(command) ? ["x"] : [])).split(" ");
      let isParsed = false;
      makeProgram(() => void (isParsed = true), [words[1]!]).parse(words.slice(1), { from: "user" });
      assert.ok(isParsed);
    });

  it("has a placeholder only while the environment is unknown", () => {
    assert.equal(advice("recover --sweep"), "firedrill recover --sweep --env <file>");
    adviseWith({ env: "my env.yaml" });
    assert.equal(advice("stop", "--env", "<file>"), "firedrill stop --env 'my env.yaml'");
  });
});
