import assert from "node:assert/strict";
import chalk from "chalk";
import { loadColours } from "../../cli/terminal/colours.ts";

describe("a terminal with colours", () => {
  const { level } = chalk;
  before(() => void (chalk.level = 1));
  after(() => void (chalk.level = level));

  it("gets none if NO_COLOR has a value", async () => {
    assert.equal((await loadColours({ NO_COLOR: "1" })).green("held"), "held");
    assert.equal((await loadColours({ NO_COLOR: "" })).green("held"), "\u001b[32mheld\u001b[39m");
  });
});
