import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { keyOf } from "../../runner/platform/observers/way.ts";
import { setVariable } from "../scratch.ts";
import { pathWithTools } from "../toolsets.ts";
import { startSmallService, type SmallService } from "./small-service.ts";
import { eventually, patiently } from "../eventually.ts";
import { openMachines, optedIn } from "../open-policy.ts";

describe("an observer on a machine", () => {
  let service: SmallService;
  const platform = {
    machines: ["m1", "m2"].map((name) => ({ name, zone: "a", tags: optedIn })),
    ...openMachines,
    reach: { local: {} },
    observers: { node: process.execPath },
  };
  beforeEach(async () => {
    setVariable("PATH", pathWithTools());
    service = await startSmallService();
    service.environment(platform);
    for (const drill of ["short.json", "long.json"].map((name) => join(service.folder, name)))
      writeFileSync(
        drill,
        readFileSync(drill, "utf8").replace('"20/s"', '"30/s","observers":["here",{"machines":{}}]'),
      );
  });
  afterEach(() => service.close());
  const flags = ["--env", "env.json", "--yes", "--no-watchdog"];
  /** The process of the newest run's first observer. */
  const running = (): string[] =>
    spawnSync("pgrep", ["-f", `observer-${keyOf(`${service.runs().at(-1)!} m1`)}/observer.cjs`], { encoding: "utf8" })
      .stdout.split("\n")
      .filter(Boolean);

  it("sees the outage that firedrill sees, and is gone afterwards", async () => {
    await service.expect(0, "run", "short.json", ...flags);
    const folder = join(service.folder, "runs", service.runs()[0]!);
    const { observers, verdict } = JSON.parse(readFileSync(join(folder, "report.json"), "utf8")) as JudgedRun;
    const failed = observers!.all.map(({ saw }) => saw[0]!.segments.some(({ why }) => why === "5xx"));
    assert.deepEqual(failed, [true, true, true], verdict.headline);
    assert.match(readFileSync(join(folder, "report.html"), "utf8"), /Who could reach whom/);
    await eventually("its end", () => running().length === 0, patiently);
  });

  it("outlives a killed run only until that is recovered", async () => {
    const run = service.start(["run", "long.json", ...flags]);
    await run.says(/fault away: injected/);
    run.child.kill("SIGKILL");
    await run.ended;
    const home = readlinkSync(`/proc/${running()[0]!}/cwd`);
    assert.doesNotMatch(readFileSync(join(home, "orders.json"), "utf8"), /commands|reach/);
    assert.match((await service.expect(0, "recover")).stdout, /undone: probe all observers: ended them/);
    await eventually("its end", () => running().length === 0, patiently);
    assert.equal(existsSync(home), false);
  });

  it("refuses the drill where it can't run, or isn't allowed to", async () => {
    service.environment({ ...platform, observers: { node: "/no/node" } });
    assert.match(
      (await service.expect(3, "run", "short.json", ...flags)).stdout,
      /stopped by a safety check.*m\d needs Node.*observers\.node/s,
    );
    service.environment({ ...platform, observers: undefined, deny: { names: ["m1"] } });
    assert.match(
      (await service.expect(3, "plan", "short.json", "--env", "env.json")).stderr,
      /no section observers[^]*m1.*deny\.names/,
    );
  });
});
