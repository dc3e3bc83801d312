import assert from "node:assert/strict";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { exitCodes } from "../../runner/core/index.ts";
import { eventually } from "../eventually.ts";
import { put, setVariable, tempFolder, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { expectEnded, expectExit, RunsFolder, startFiredrill } from "./firedrill.ts";
import { answers } from "./in-process.ts";

/** The service is down while the file `down` exists, unless `standby` does. The commands log when they act. */
const commands = `limits: { external: 1 }
commands:
  down:
    run: [sh, -c, 'date +%s%3N >> times; touch down; date +%s%3N >> times']
    undo: [sh, -c, 'date +%s%3N >> times; rm -f down; date +%s%3N >> times; echo fault >> undone']
    inForce: [test, -e, down]
    hits: { external: [service] }
  wreck: { run: [touch, down], inForce: [test, -e, down], selfHealing: true, hits: { external: [service] } }
  ping: { use: probe, readOnly: true, run: [sh, -c, 'touch pinged; test ! -e down -o -e standby'] }
  fine: { use: probe, readOnly: true, run: ['true'] }
  slow: { use: probe, run: [sh, -c, 'test ! -e down && sleep 0.5'] }
  smoke: { use: probe, run: [sh, -c, 'test ! -e down && echo ran | tee -a smoked'] }
  failing:
    use: probe
    run: [sh, -c, 'echo "<b>2 rows lost</b> as $LOGIN"; exit 3']
    secrets: { LOGIN: canary-4711 }
  hanging: { use: probe, run: [sh, -c, 'touch smoked; sleep 600'] }
  unstartable: { use: probe, run: [sh, -c, no-such-program] }
  missing: { use: probe, run: [no-such-program] }
  failover:
    use: response
    run: [touch, standby]
    undo: [sh, -c, 'rm -f standby; echo "$WHO" >> undone']
    inForce: [test, -e, standby]
    secrets: { WHO: the-runbook }
  outdated: { use: response, run: [sh, -c, 'echo no such host; exit 1'], inForce: ['false'] }
  stuck: { use: response, run: ['true'], inForce: [sh, -c, 'test -e down && touch asked && sleep 600'], timeout: 10m }
`;

describe("commands as probes and responses", function () {
  this.timeout("3m");
  let runs: RunsFolder;
  let folder: string;
  beforeEach(() => {
    runs = new RunsFolder();
    folder = tempFolder();
    // The markers of other tests' commands would refuse these drills.
    setVariable("FIREDRILL_RUNTIME_DIR", tempFolder());
  });
  afterEach(() => runs.remove());

  const has = (file: string): boolean => existsSync(join(folder, file));
  const probe = (run: string) => ({ kind: "command", run, every: "200ms" });
  const once = (run: string) => ({ kind: "command", run, once: "after-recovery" });
  const fault = (run: string, lasts?: string) => [{ id: "away", kind: "command", run, for: lasts }];
  const respond = (run: string) => [{ id: "runbook", kind: "command", run, after: "away", at: "1s" }];
  const passes = (name: string) => ({ name: `${name} passes`, probe: name, always: true });

  function drill(keys: object, environment = ""): string[] {
    const text = JSON.stringify({
      name: "checked",
      title: "Take the service down",
      why: "To see what it does.",
      probes: { ping: probe("ping") },
      baseline: { for: "200ms" },
      faults: fault("down", "1s"),
      slos: [{ name: "it is back", probe: "ping", recoversWithin: "1m" }],
      recovery: { timeout: "1m", stableFor: "200ms" },
      ...keys,
    });
    const env = put(folder, "env.yaml", `name: commands\nlock: { file: lock }\n${commands}${environment}`);
    return [put(folder, "drill.yaml", text), "--env", env, "--out", runs.path];
  }
  const run = (code: number, keys: object, ...flags: string[]) =>
    expectExit(code, "run", ...drill(keys), "--yes", ...flags);
  const start = (keys: object) => startFiredrill(["run", ...drill(keys), "--yes"]);

  it("holds when a runbook ends the outage, and the smoke test passes once everything is undone", async () => {
    await run(0, {
      probes: { ping: probe("ping"), smoke: once("smoke") },
      faults: fault("down", "4s"),
      respond: respond("failover"),
      slos: [{ name: "it is back", probe: "ping", recoversWithin: "1m" }, passes("smoke")],
    });
    const { faults, responses } = runs.report();
    assert.deepEqual([faults.length, responses?.given.map(({ id }) => id)], [1, ["runbook"]]);
    assert.equal(textAt(folder, "undone"), "fault\nthe-runbook\n");
    assert.equal(textAt(folder, "smoked"), "ran\n");
  });

  it("is broken by failing checks, without their output, and error bars that hold the true outage", async () => {
    const probes = { ping: probe("ping"), slow: probe("slow"), rows: once("failing"), other: once("unstartable") };
    const keys = { probes, faults: fault("down", "2s"), slos: Object.keys(probes).map(passes) };
    const { stdout } = await run(exitCodes.broken, keys, "--verbose");
    const report = runs.report();
    assert.deepEqual(
      report.slos.map(({ verdict }) => verdict),
      ["broken", "broken", "broken", "inconclusive"],
    );
    const [before = 0, down = 0, stillDown = 0, after = 0] = textAt(folder, "times").split("\n").map(Number);
    for (const { streams } of report.probes) {
      const { length } = streams[0]!.outages.find(({ why }) => why === "exit code 1")!;
      assert.ok(length.min <= after - before && length.max >= stillDown - down, JSON.stringify(length));
    }
    assert.match(stdout, /exit code 3/);
    for (const file of readdirSync(runs.newest()))
      assert.doesNotMatch(textAt(runs.newest(), file), /canary|rows lost/, file);
  });

  it("is inconclusive when the smoke test never ran", async () => {
    await run(exitCodes.inconclusive, {
      probes: { ping: probe("ping"), smoke: once("smoke") },
      faults: fault("wreck"),
      slos: [passes("smoke")],
      recovery: { timeout: "1s", stableFor: "200ms" },
    });
    assert.equal(runs.report().slos[0]!.reason, "probe smoke never ran, as the platform did not recover");
  });

  it("waits for a self-healing fault's own check, whatever the probes say", async () => {
    const keys = { probes: { ping: probe("fine") }, faults: fault("wreck"), slos: [passes("ping")] };
    await expectExit(
      exitCodes.inconclusive,
      "run",
      ...drill({ ...keys, recovery: { timeout: "3s", stableFor: "200ms" } }),
      "--yes",
    );
    assert.match(verdictText(runs.report().verdict), /wreck is still in effect/);

    rmSync(join(folder, "down"));
    const running = start(keys);
    await running.says(/fault away: left to the platform/);
    rmSync(join(folder, "down"));
    expectEnded(exitCodes.held, ["run"], await running.ended);
  });

  it("is inconclusive when the smoke test is interrupted", async () => {
    const running = start({ probes: { smoke: once("hanging") }, slos: [passes("smoke")] });
    await eventually("the smoke test", () => has("smoked"), 120_000);
    running.child.kill("SIGINT");
    expectEnded(exitCodes.interrupted, ["run"], await running.ended);
    assert.equal(runs.report().slos[0]!.verdict, "inconclusive");
  });

  it("undoes the fault when the runbook fails", async () => {
    await run(exitCodes.aborted, { faults: fault("down", "10m"), respond: respond("outdated") });
    assert.match(verdictText(runs.report().verdict), /response “runbook” failed[^]*Cause: outdated exited with code 1/);
    assert.equal(has("down"), false);
  });

  it("undoes the fault on time, and can be stopped, while a runbook's check hangs", async () => {
    const running = start({ faults: fault("down", "3s"), respond: respond("stuck") });
    await eventually("the undo", () => has("asked") && has("undone"), 120_000);
    running.child.kill("SIGINT");
    expectEnded(exitCodes.interrupted, ["run"], await running.ended);
  });

  it("undoes the fault and then the runbook, with its secrets, when firedrill is killed", async () => {
    const running = start({ faults: fault("down", "10m"), respond: respond("failover") });
    await eventually("the failover", () => has("standby"), 120_000);
    running.child.kill("SIGKILL");
    await eventually("the watchdog's undo", () => !has("standby") && !has("lock"), 120_000);
    assert.equal(textAt(folder, "undone"), "fault\nthe-runbook\n");
  });

  for (const [what, keys, message] of [
    ["a fault as a probe", { probes: { ping: probe("down") } }, /probe ping: command down is a fault/],
    [
      "a fault as a response",
      { respond: respond("wreck"), faults: fault("down") },
      /response runbook: command wreck is a fault/,
    ],
    ["a response as a probe", { probes: { ping: probe("failover") } }, /command failover is a response/],
    ["a probe as a fault", { faults: fault("smoke") }, /command smoke is a probe/],
    ["a program that isn't there", { probes: { ping: probe("missing") } }, /there is no program no-such-program/],
  ] as const)
    it(`rejects ${what} before anything runs`, async () => {
      assert.match((await answers(exitCodes.badInput, "plan", ...drill(keys))).stderr, message);
      assert.deepEqual(readdirSync(folder).sort(), ["drill.yaml", "env.yaml"]);
    });

  it("guards a command that isn't read-only, and doesn't run it for a plan", async () => {
    const measuring = (name: string) => ({
      probes: { ping: probe(name) },
      faults: [],
      observe: "1s",
      slos: [passes("ping")],
    });
    await answers(0, "plan", ...drill(measuring("ping"), "protected: true"));
    assert.equal(has("pinged"), true);
    const { stdout, stderr } = await answers(
      exitCodes.refused,
      "plan",
      ...drill(measuring("smoke"), "protected: true"),
    );
    assert.match(stdout + stderr, /runs command smoke, which is not marked readOnly/);
    await answers(0, "plan", ...drill(measuring("smoke")));
    assert.equal(has("smoked"), false);
  });
});
