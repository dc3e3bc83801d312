import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

const root = join(import.meta.dirname, "../..");
const tellLoaded = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (process.stderr.write(url + '\\n'), next(url, context)) });
`)}`;

describe("firedrill in a checkout", () => {
  it("loads the files that a drill needs, and no whole rooms", () => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      ["--import", tellLoaded, join(root, "cli/main.js"), "validate", "pod-kill"],
      { encoding: "utf8" },
    );
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^pod-kill: /);
    const loaded = stderr.split("\n").filter((url) => url.endsWith(".ts"));
    assert.ok(loaded.some((url) => url.endsWith("/runner/faults/pod-kill.ts")));
    assert.deepEqual(
      loaded.filter((url) => url.endsWith("/index.ts")),
      [],
    );
  });
});
