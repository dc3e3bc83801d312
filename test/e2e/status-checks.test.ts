import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { put, textAt } from "../scratch.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";

describe("firedrill status without --env", function () {
  this.timeout("5m");
  let service: SmallService;
  const at = (...path: string[]): string => join(service.folder, ...path);
  const usual = "environments/default.yaml";
  const status = async (code: number): Promise<string> => (await service.expect(code, "status")).stdout;
  const killRun = async (env: string): Promise<void> => {
    const run = service.start(["run", "long.json", "--env", env, "--yes", "--no-watchdog"]);
    await run.says(/says yes/);
    run.child.kill("SIGKILL");
    await run.ended;
  };

  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());

  it("says that it searched no platform if there is no default file", async () => {
    assert.match(await status(4), /^not checked +no platform was searched for faults; name one with --env/m);
  });

  it("exits with 4 if the default file is invalid or not trusted, and says why", async () => {
    put(service.folder, usual, "nmae: small\n");
    assert.match(
      await status(4),
      /^unknown +the platform of environments\/default\.yaml could not be searched: [^]*nmae/m,
    );
    put(service.folder, usual, textAt(at("env.json")));
    assert.match(await status(4), /could not be searched: [^]*name it yourself: --env/);
  });

  it("finds a fault in the default environment of which only the mark is left", async () => {
    put(service.folder, usual, textAt(at("env.json")));
    await killRun(usual);
    await service.expect(0, "status", "--break-lock", service.runs()[0]!);
    for (const folder of ["runs", "state/firedrill"]) rmSync(at(folder), { recursive: true });
    await service.expect(0, "trust", "--yes");
    assert.match(await status(6), /^active faults +fault away of run \S+ has left its ownership tags/m);
  });

  it("gives one command for a dead run's fault, although it also finds its mark", async () => {
    await killRun("env.json");
    const { stdout } = await service.expect(6, "status", "--env", "env.json");
    assert.match(stdout, /checked just now/);
    assert.deepEqual(stdout.match(/firedrill recover (--sweep)?/g), ["firedrill recover "]);
  });

  it("asks a dead run's own check whether its fault is in force, whatever the file says now", async () => {
    await killRun("env.json");
    service.environment({ commands: { down: { ...downCommand, run: ["true"], undo: ["true"], inForce: ["false"] } } });
    assert.match(await status(6), /checked just now: fault away is in force \(test -e down says yes\)/);
    rmSync(at("down"));
    assert.match(await status(6), /checked just now: fault away is no longer in force \(test -e down says no\)/);
  });
});
