import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, globSync, rmSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { put, textAt } from "../scratch.ts";
import { eventually, patiently } from "../eventually.ts";
import { root, type Running } from "./firedrill.ts";
import { sectionsFor, sharedApiServer } from "./local-api-server.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("an environment on hold", function () {
  this.timeout("6m");
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());
  const env = ["--env", "env.json"];
  const breaking = async (): Promise<Running> => {
    const run = service.start(["run", "long.json", ...env, "--yes"]);
    await run.says(/away/);
    await eventually("the fault", () => service.isDown(), patiently);
    return run;
  };

  it("stays on hold for an incident when a colleague ends a later hold", async () => {
    service.environment({ lock: { file: join(service.folder, "lock") } });
    put(service.folder, "lock.hold", JSON.stringify({ reason: "incident 42", by: "on-call@laptop" }));
    await service.expect(0, "stop", "--hold", "migration", ...env);
    assert.match(
      (await service.expect(0, "status", "--locks", ...env)).stdout,
      /on hold: migration .*, and incident 42/,
    );
    assert.match(
      (await service.expect(0, "stop", "--release", ...env)).stdout,
      /^released: migration .*\nstill on hold: incident 42/,
    );
    await service.expect(3, "run", "short.json", "--yes", ...env);
  });

  it("is held, shown and released without --env if it is this folder's, wherever its lock is", async () => {
    put(service.folder, "environments/default.yaml", `name: small\nlock: { file: ${join(service.folder, "lock")} }\n`);
    await service.expect(0, "stop", "--hold", "migration");
    assert.match(textAt(service.folder, "lock.hold"), /migration/);
    assert.match((await service.expect(0, "status")).stdout, /^on hold +migration/);
    assert.match((await service.expect(0, "status", "--locks")).stdout, /on hold: migration/);
    assert.match((await service.expect(0, "stop", "--release")).stdout, /^released: migration/);
  });

  it("has its run stopped and undone, and starts none until released, even after a reboot", async () => {
    const run = await breaking();
    const { stdout } = await service.expect(0, "stop", "--hold", "incident 42");
    assert.match(
      stdout,
      /^on hold: incident 42 .*\nthe hold only applies to this machine; .*store: s3:\/\/<bucket>\/firedrill\n/,
    );
    assert.equal(service.isDown(), false);
    assert.equal((await run.ended).code, 130);

    for (const gone of ["login/firedrill", ...globSync("tmp/*", { cwd: service.folder })])
      rmSync(join(service.folder, gone), { recursive: true });
    for (const command of [
      ["run", "short.json", "--yes", ...env],
      ["plan", "short.json", ...env],
      ["during", "--drill", "short.json", ...env, "--", "touch", "changed"],
    ]) {
      assert.match(
        (await service.expect(3, ...command)).stderr,
        /refused: the environment is on hold: incident 42 \(by \S+@\S+, since /,
      );
    }
    assert.equal(existsSync(join(service.folder, "changed")), false);
    assert.match((await service.expect(4, "status")).stdout, /^on hold +incident 42 \(by \S+@\S+, since /);
    assert.match((await service.expect(0, "stop", "--release")).stdout, /^released: incident 42/);
    await service.expect(0, "plan", "short.json", ...env);
  });

  it("is held and released by the kubectl commands in the docs @nightly", async () => {
    const server = await sharedApiServer();
    const shell = (line: string) =>
      promisify(execFile)("sh", ["-c", line], {
        env: { ...process.env, KUBECONFIG: server.kubeconfig, USER: "ada" },
      });
    const [hold, release] = /^(echo .*firedrill\.dev\/hold[^]*?)\n(kubectl .*firedrill\.dev\/hold-).*$/m
      .exec(textAt(root, "docs/reference/teams.md"))!
      .slice(1) as [string, string];
    service.environment(await sectionsFor(server));
    const run = await breaking();
    await shell(hold);
    assert.match((await run.ended).stdout, /the environment was put on hold: incident 42/);
    assert.equal(service.isDown(), false);
    assert.match((await service.expect(3, "run", "short.json", "--yes", ...env)).stderr, /on hold: incident 42/);
    await shell(release);
    await service.expect(0, "plan", "short.json", ...env);

    assert.doesNotMatch(
      (await service.expect(0, "stop", "--hold", "incident 43", ...env)).stdout,
      /only applies to this machine/,
    );
    assert.match(
      (await shell("kubectl -n default get lease firedrill -o yaml")).stdout,
      /firedrill\.dev\/hold: .*incident 43/,
    );
    await service.expect(0, "stop", "--release", ...env);
    await shell(hold);
    assert.match(
      (await service.expect(3, "plan", "short.json", ...env)).stderr,
      /on hold: incident 42 \(by ada, since 2/,
    );
  });
});
