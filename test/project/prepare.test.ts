import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { tempFolder, put, root } from "../scratch.ts";

describe("what npm runs after an install", () => {
  let folder: string;
  beforeEach(() => {
    folder = tempFolder();
    cpSync(join(root, "scripts/prepare.sh"), join(folder, "checkout/scripts/prepare.sh"));

    put(folder, "bin/npm", `#!/bin/sh\necho "$*" > ${folder}/called\n`, 0o755);
  });

  const builds = (calledIn: string, variables: NodeJS.ProcessEnv = {}): boolean => {
    const env = {
      PATH: `${join(folder, "bin")}:${process.env["PATH"]}`,
      INIT_CWD: join(folder, calledIn),
      ...variables,
    };
    const { status, stderr } = spawnSync("sh", [join(folder, "checkout/scripts/prepare.sh")], {
      env,
      encoding: "utf8",
    });
    assert.equal(status, 0, stderr);
    return existsSync(join(folder, "called"));
  };

  it("builds nothing in a checkout, which runs from source", () => {
    assert.equal(builds("checkout"), false);
    assert.equal(builds("checkout/docs"), false);
  });

  it("builds when installed from a git URL", () => assert.ok(builds("elsewhere")));
  it("builds when the checkout itself is installed", () =>
    assert.ok(builds("checkout", { npm_config_global: "true" })));
});
