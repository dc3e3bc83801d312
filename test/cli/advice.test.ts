import assert from "node:assert/strict";
import { commands, declarationOf } from "../../cli/commands.ts";
import type { AnyCommand } from "../../cli/options.ts";
import { makeProgram } from "../../cli/program.ts";
import { adviseFor, noteCopy } from "../../cli/terminal/advice.ts";
import { sentenceLines, tableLines } from "../../reports/terminal/columns.ts";
import { advice, advisedCommands, adviseOn, adviseWith } from "../../runner/core/advice.ts";
import { setVariable } from "../scratch.ts";

function typed(
  command: string,
  options: Parameters<typeof adviseFor>[0] & Record<string, unknown>,
  ...args: unknown[]
): void {
  adviseFor(options, declarationOf(commands.find(({ name }) => name === command)!) as AnyCommand, args);
}

describe("printed advice", () => {
  for (const command of Object.keys(advisedCommands) as (keyof typeof advisedCommands)[])
    it(`gives firedrill ${command} only options that it takes`, () => {
      const drill = ["pod-kill", "--set", "a=b"];
      adviseWith({ env: "a.yaml", envFrom: "main", out: "o", drill, withoutResponses: true, allowProtected: "a" });
      const needsWord = /(hold|break-lock|upload|run|report|for)$/.test(command);
      const words = advice(command, ...(needsWord ? ["x"] : [])).split(" ");
      let isParsed = false;
      makeProgram(() => void (isParsed = true), [words[1]!]).parse(words.slice(1), { from: "user" });
      assert.ok(isParsed);
    });

  it("has a placeholder only while the environment is unknown", () => {
    assert.equal(advice("recover --sweep"), "firedrill recover --sweep --env <file>");
    adviseWith({ env: "my env.yaml" });
    assert.equal(advice("stop", "--env", "<file>"), "firedrill stop --env 'my env.yaml'");
  });

  it("takes --out for the folder of runs only where it is that", () => {
    const run = "kept/run-1";
    for (const [command, options, args, out] of [
      ["report", { out: "page.html" }, ["run-1"], ""],
      ["report", { out: "page.html" }, [`${run}/report.html`], " --out kept"],
      ["watchdog", {}, [run], " --out kept"],
      ["recover", { out: "runs" }, [run], " --out kept"],
      ["recover", { out: "kept" }, ["run-1/"], " --out kept"],
      ["survey", { out: "kept", resume: true }, [], " --out kept"],
      ["evidence", { out: "audit", runs: "kept", env: "staging" }, [], " --out kept"],
    ] as const) {
      typed(command, options, ...args);
      assert.equal(advice("recover", "run-1"), `firedrill recover run-1${out}`, command);
    }
  });

  it("finds the drill among a command's arguments", () => {
    typed("approve", { lab: "one", set: ["a=b"] }, "1-ab", "pod-kill");
    assert.equal(advice("plan"), "firedrill plan pod-kill --set a=b --lab one");
    typed("doctor", { env: "a.yaml", set: [] }, ["one", "two"]);
    assert.equal(advice("permissions"), "firedrill permissions one two --env a.yaml");
    typed("gate", { lab: ["one"] }, ["suite.yaml"]);
    assert.equal(advice("approve"), "firedrill approve <drill> --lab one");
  });

  it("names a branch's file and not its copy, and no lab that ends with the command", () => {
    setVariable("FIREDRILL_COPIES", undefined);
    noteCopy("/cache/a.yaml", { env: "a.yaml", envFrom: "main" });
    typed("run", { env: "/cache/a.yaml" }, "pod-kill");
    assert.equal(advice("plan"), "firedrill plan pod-kill --env a.yaml --env-from main");
    setVariable("FIREDRILL_OWN_LAB", "lab");
    typed("run", { env: "/lab/env.yaml" }, "pod-kill");
    assert.equal(advice("plan"), "firedrill plan pod-kill");
  });

  it("keeps a gate's environments apart while they run side by side", async () => {
    typed("gate", { env: ["a=a.yaml", "b=b.yaml"] }, ["suite.yaml"]);
    const later = (env: string) => adviseOn({ env }, () => Promise.resolve().then(() => advice("stop")));
    assert.deepEqual(await Promise.all([later("a.yaml"), later("b.yaml")]), [
      "firedrill stop --env a.yaml",
      "firedrill stop --env b.yaml",
    ]);
    assert.equal(advice("stop"), "firedrill stop");
  });

  it("stays on one line on a narrow terminal", () => {
    adviseWith({ env: "ada's file; the new one.yaml", out: "a-folder-with-a-long-name" });
    for (const command of [
      advice("recover", "run-1"),
      "kubectl -n shop label deployment web firedrill.dev/allow=all",
    ]) {
      const text = `it has left a fault; undo it with: ${command}; then look at what the others have left`;
      for (const lines of [sentenceLines(text, 30), tableLines({ rows: [["todo", text]] }, 30).flat()])
        assert.deepEqual(
          lines.filter((line) => line.length > 30).map((line) => line.trim()),
          [`${command};`],
        );
    }
  });
});
