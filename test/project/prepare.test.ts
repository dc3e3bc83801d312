import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

describe("what npm runs after an install", () => {
  let folder: string;
  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "firedrill-prepare-")));
    cpSync(resolve(import.meta.dirname, "../../scripts/prepare.sh"), join(folder, "checkout/scripts/prepare.sh"));
    mkdirSync(join(folder, "bin"));
    writeFileSync(join(folder, "bin/npm"), `#!/bin/sh\necho "$*" > ${folder}/called\n`);
    chmodSync(join(folder, "bin/npm"), 0o755);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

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
