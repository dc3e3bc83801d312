import assert from "node:assert/strict";
import { commandName } from "../../../cli/during/followed-command.ts";
import { createMask, maskForProgram } from "../../../runner/core/mask.ts";

describe("a recorded command", () => {
  const named: [words: string[], name: string][] = [
    [["helm", "upgrade", "--set", "db.password=hunter"], "helm upgrade …"],
    [["terraform", "-chdir=a", "apply"], "terraform apply …"],
    [["./upgrade.sh"], "./upgrade.sh"],
    [["bash", "package.json"], "bash package.json"],
    [["mysql", "-p", "hunter"], "mysql …"],
    [["login", "hunter"], "login …"],
    [["env", "TOKEN=hunter", "helm"], "env …"],
    [["sh", "-c", "argocd app sync --auth-token hunter"], "argocd app …"],
    [["/bin/bash", "-e", "-c", "TOKEN=hunter deploy"], "/bin/bash …"],
  ];
  for (const [words, name] of named)
    it(`is named ${name} for ${words.join(" ")}`, () => assert.equal(commandName(words, createMask()), name));

  it("has its secret arguments masked in its output", () => {
    const mask = maskForProgram(
      ["--set", "a=open,db.password=first", "--token", "second", "--set=apiKey=third", 'X_SECRET="four th" deploy'],
      { GITHUB_TOKEN: "fifth", HOME: "open" },
    );
    assert.equal(mask.text("open first second third four th fifth"), "open *** *** *** *** ***");
  });
});
