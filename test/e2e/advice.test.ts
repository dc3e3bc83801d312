import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { collect, main, type Ended } from "./firedrill.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("printed advice, pasted into a shell as it stands", function () {
  this.timeout("6m");
  const env = ["--env", "ada's env.json"];
  const named = [...env, "--out", "my runs"];
  const machine = async (keys: object): Promise<SmallService> => {
    const service = await startSmallService();
    afterTest(() => service.close());
    service.environment(keys);
    renameSync(join(service.folder, "env.json"), join(service.folder, env[1]!));
    return service;
  };
  const paste = async ({ folder }: SmallService, { stdout, stderr }: Ended, after: string): Promise<string> => {
    const line = new RegExp(`${after} (firedrill [^;)\n]*)`).exec(stdout + stderr)?.[1];
    assert.ok(line, `no command after "${after}": ${stdout}${stderr}`);
    const bin = tempFolder();
    put(bin, "firedrill", `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`, 0o755);
    const own = { TMPDIR: `${folder}/tmp`, XDG_RUNTIME_DIR: `${folder}/login`, XDG_STATE_HOME: `${folder}/state` };
    const variables = { ...process.env, ...own, PATH: `${bin}:${process.env["PATH"]}` };
    const shell = spawn("sh", ["-c", line], { cwd: folder, env: variables, stdio: ["ignore", "pipe", "pipe"] });
    const ended = await collect(shell).ended;
    assert.equal(ended.code, 0, `${line}\n${ended.stdout}${ended.stderr}`);
    return ended.stdout;
  };
  const breaking = async (on: SmallService, ...more: string[]) => {
    const run = on.start(["run", "long.json", "--yes", ...named, ...more]);
    afterTest(() => (run.child.kill("SIGKILL"), run.ended));
    await eventually("the fault", () => on.isDown(), 120_000);
    return run;
  };

  it("stops another machine's run, and releases its hold", async () => {
    const store = tempFolder();
    const [runner, laptop] = [await machine({ store }), await machine({ store })];
    await breaking(runner);
    await paste(laptop, await laptop.expect(3, "run", "short.json", "--yes", ...named), "end it with:");
    assert.equal(runner.isDown(), false);
    put(store, "locks/small.hold", "incident 42");
    const refused = await laptop.expect(3, "plan", "short.json", ...env);
    assert.match(await paste(laptop, refused, "until you run:"), /^released: incident 42/);
  });

  it("releases a hold that was set before the store was added", async () => {
    const laptop = await machine({});
    await laptop.expect(0, "stop", "--hold", "incident 42", ...env);
    put(laptop.folder, env[1]!, textAt(laptop.folder, env[1]!).replace("{", `{"store":"${tempFolder()}",`));
    await paste(laptop, await laptop.expect(3, "plan", "short.json", ...env), "until you run:");
    await laptop.expect(0, "plan", "short.json", ...env);
  });

  it("releases the hold of the one environment that blocks a gate, or a game day that names it", async () => {
    const [laptop, other] = [await machine({}), await machine({ name: "other", store: tempFolder() })];
    const held = join(other.folder, env[1]!);
    const drills = ["one", "two"].map((id) => ({ drill: "short.json", id, in: id }));
    const environments = { one: { env: env[1] }, two: { env: held } };
    put(laptop.folder, "suite.json", JSON.stringify({ name: "both", environments, drills }));
    put(
      laptop.folder,
      "day.json",
      JSON.stringify({ name: "day", title: "A day", environment: held, drills: [{ drill: "short.json" }] }),
    );
    await laptop.expect(0, "trust", held, "--yes");
    for (const command of [
      ["gate", "suite.json", "--env", `one=${env[1]!}`, "--env", `two=${held}`],
      ["gameday", "run", "day.json"],
    ]) {
      await laptop.expect(0, "stop", "--hold", "incident 42", "--env", held);
      const refused = await laptop.expect(3, ...command, "--yes");
      assert.match(await paste(laptop, refused, "until you run:"), /^released: incident 42/);
    }
  });

  it("approves a refused plan, and plans again what has changed", async () => {
    const laptop = await machine({
      requireApproval: { signatures: 0 },
      protected: true,
      lock: { file: join(tempFolder(), "lock") },
    });
    const given = ["short.json", ...named, "--allow-protected", "small", "--yes"];
    const refused = await laptop.expect(3, "run", ...given);
    const stderr = refused.stderr.replace("; then add", " --yes;");
    assert.match(await paste(laptop, { ...refused, stderr }, "has to approve it:"), /^approved by /m);
    const changed = await laptop.expect(3, "run", ...given, "--plan", `7-${"0".repeat(64)}`);
    assert.match(await paste(laptop, changed, "look again:"), /in small, seed 7/);
  });

  it("plans again with the recovery timeout of the run, which then accepts that plan", async () => {
    const laptop = await machine({});
    const given = ["short.json", ...named, "--recovery-timeout", "77s", "--yes"];
    const changed = await laptop.expect(3, "run", ...given, "--plan", `7-${"0".repeat(64)}`);
    const [, hash] = /--plan (\S+)/.exec(await paste(laptop, changed, "look again:"))!;
    await laptop.expect(0, "run", ...given, "--plan", hash!);
  });

  it("uploads a run once the store is back", async () => {
    const store = tempFolder();
    const laptop = await machine({ store, lock: { file: join(tempFolder(), "lock") } });
    const run = await breaking(laptop);
    renameSync(store, `${store}.away`);
    run.child.kill("SIGINT");
    const ended = await run.ended;
    renameSync(`${store}.away`, store);
    await paste(laptop, ended, "or use");
    assert.match((await (await machine({ store })).expect(0, "history", ...env)).stdout, /inconclusive/);
  });

  it("recovers a killed run", async () => {
    const laptop = await machine({});
    const { child } = await breaking(laptop, "--no-watchdog");
    child.kill("SIGKILL");
    await once(child, "exit");
    await paste(laptop, await laptop.expect(6, "status", ...named), ":");
    assert.equal(laptop.isDown(), false);
  });

  it("isn't needed after an outage of the store, as the watchdog releases the lock", async () => {
    const store = join(tempFolder(), "team");
    mkdirSync(store);
    const runner = await machine({ store });
    const run = await breaking(runner);
    renameSync(store, `${store}.away`);
    run.child.kill("SIGINT");
    assert.match((await run.ended).stderr + (await run.ended).stdout, /the lock could not be released/);
    assert.match(textAt(`${store}.away`, "locks/small.json"), /"run":/);
    renameSync(`${store}.away`, store);
    await eventually("the release", () => textAt(store, "locks/small.json").includes('"lock":null'), 120_000);
  });
});
