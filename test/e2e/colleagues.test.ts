// Two people share a platform and its lock. Their environment files have different names.
import assert from "node:assert/strict";
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { hostname } from "node:os";
import { join } from "node:path";
import { environmentSchema } from "../../runner/environment/index.ts";
import { writeDeadRun } from "../runner/recovery/dead-run.ts";
import { newMachine } from "../runner/recovery/lock/contenders.ts";
import { freePorts, put, root, tempFolder } from "../scratch.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";

/** Runs firedrill in a folder of its own, with that file as `env.json`. */
function userOf(file: object) {
  const [cwd, env] = [tempFolder(), newMachine()];
  put(cwd, "env.json", JSON.stringify(file));
  return (...args: string[]) =>
    new Promise<{ code: unknown; text: string }>((resolve) => {
      execFile(process.execPath, [join(root, "cli/main.js"), ...args], { cwd, env }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, text: stdout + stderr }),
      );
    });
}

const env = ["--env", "env.json"];

describe("a colleague's dead run", function () {
  this.timeout("2m");

  for (const [state, agoMs] of [
    ["fresh", 0],
    ["expired", 120_000],
  ] as const)
    it(`is shown with a command that needs only the user's own file, while its lock is ${state}`, async () => {
      const shared = tempFolder();
      const keys = { lock: { file: join(shared, "lock") } };
      const environment = environmentSchema.parse({ name: "a", ...keys });
      const folder = await writeDeadRun(join(shared, "run-1"), { environment });
      const at = new Date(Date.now() - agoMs).toISOString();
      const holder = { run: "run-1", environment: "a", host: hostname(), pid: spawnSync("true").pid, folder };
      put(shared, "lock", JSON.stringify({ ...holder, since: at, renewed: at, lastsMs: 60_000 }));
      const bob = userOf({ name: "b", ...keys });
      for (const command of ["status", "recover"]) {
        const { code, text } = await bob(command, ...env);
        assert.match(text, /run run-1 .* with: firedrill recover --sweep --env env\.json$/m);
        assert.equal(code, 6);
      }
    });
});

describe("a hold that was set while the platform was out of reach", function () {
  this.timeout("3m");
  let etcd: LocalEtcd;
  before(async () => (etcd = await startLocalEtcd(1)));
  after(() => etcd.close());

  it("is shown as being only on this machine, until the command is repeated", async () => {
    const { endpoints } = etcd;
    const status = execFileSync("etcdctl", ["--endpoints", endpoints[0]!, "endpoint", "status", "-w", "fields"]);
    const clusterId = /"ClusterID" : (\d+)/.exec(status.toString())![1];
    const ana = userOf({ name: "a", etcd: { endpoints, clusterId } });
    const bob = userOf({ name: "b", etcd: { endpoints, clusterId } });
    const closed = [`http://127.0.0.1:${(await freePorts(1))[0]}`];
    const folder = tempFolder();
    put(folder, "down.json", JSON.stringify({ name: "a", etcd: { endpoints: closed, clusterId } }));
    assert.match(
      (await ana("stop", "--hold", "incident 43", "--env", join(folder, "down.json"))).text,
      /may only apply/,
    );

    for (const more of [[], ["--locks"]]) {
      const { code, text } = await ana("status", ...more, ...env);
      assert.match(text, /only exists on this machine, .*: firedrill stop --hold 'incident 43' --env env\.json$/m);
      assert.equal(code, 4);
    }

    assert.equal((await ana("stop", "--hold", "incident 43", ...env)).code, 0);
    for (const user of [ana, bob]) {
      const { code, text } = await user("status", ...env);
      assert.match(text, /^on hold +incident 43 \([^)]*\), in /);
      assert.equal(code, 0);
    }
  });
});
