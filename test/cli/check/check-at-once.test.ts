import assert from "node:assert/strict";
import { readCheckCall } from "../../../cli/check/check-at-once.ts";
import { makeProgram } from "../../../cli/program.ts";

/** What the command receives when the full program parses these arguments. */
async function asProgram(words: readonly string[]): Promise<unknown> {
  const program = makeProgram(() => {}, ["check"]);
  let call: unknown;
  program.commands
    .find((command) => command.name() === "check")!
    .action((history: string, options: object) => {
      call = { history, options };
    });
  await program.parseAsync(["check", ...words], { from: "user" });
  return call;
}

describe("a call of firedrill check", () => {
  for (const call of [
    "history",
    "a.log --model register",
    "--json --svg out.svg a.log --within 5s",
    "a.log --memory 2GB --format jepsen --json",
  ]) {
    it(`is parsed the same without the full program: ${call}`, async () => {
      const words = call.split(" ");
      assert.deepEqual(readCheckCall(words), await asProgram(words));
    });
  }

  for (const call of [
    "",
    "--help",
    "a b",
    "a --model tree",
    "a --model",
    "a --json=yes",
    "a --within -5s",
    "-- a",
    "a --strange",
  ]) {
    it(`is left to the full program: "${call}"`, () =>
      assert.equal(readCheckCall(call.split(" ").filter((word) => word !== "")), undefined));
  }
});
