import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { root } from "../scratch.ts";

const tellLoaded = `data:text/javascript,${encodeURIComponent(`
  import { registerHooks } from 'node:module';
  registerHooks({ load: (url, context, next) => (process.stderr.write(url + '\\n'), next(url, context)) });
`)}`;

describe("firedrill in a checkout", () => {
  it("validates a drill without loading other faults or any SDK", () => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      ["--import", tellLoaded, join(root, "cli/main.js"), "validate", "pod-kill"],
      { encoding: "utf8" },
    );
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^pod-kill: /);
    assert.deepEqual(stderr.match(/(?<=\/runner\/faults\/)[\w-]+\.ts$/gm), ["pod-kill.ts"]);
    assert.doesNotMatch(stderr, /node_modules\/(@aws-sdk|@kubernetes|etcd3)/);
  });
});
