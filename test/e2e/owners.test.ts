import assert from "node:assert/strict";
import { existsSync, globSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { listProcesses, readProc } from "../../lab/procfs.ts";
import { eventually, patiently } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import { dueOnce } from "./due-once.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("nothing outlives its owner:", function () {
  this.timeout("5m");
  let service: SmallService;
  const at = (...path: string[]): string => join(service.folder, ...path);
  const notices = (about: string): string[] =>
    service.posted
      .map(({ body }) => JSON.parse(body) as Record<string, string>)
      .flatMap((one) => (one["about"] === about ? one["says"]! : []));
  /** The arguments of each process that was started with the service's variables. */
  const processes = (): string[][] =>
    listProcesses()
      .filter((pid) => readProc(`/proc/${pid}/environ`)?.includes(`TMPDIR=${at("tmp")}\0`))
      .map((pid) => readProc(`/proc/${pid}/cmdline`)?.split("\0") ?? []);
  const noProcessLeft = () =>
    eventually("all processes to exit", () => processes().length === 0, {
      ...patiently,
      withinMs: 45_000,
      show: () => processes().join("\n"),
    });
  const journal = (): string => globSync(at("runs/*-long-*/journal.ndjson")).map((path) => textAt(path))[0] ?? "";

  beforeEach(async () => {
    service = await startSmallService();
    service.environment({ notify: { webhooks: { pager: { url: service.url, secret: "0123456789abcdef0123" } } } });
    put(service.folder, "suite.yaml", "{ name: suite, drills: [{ drill: ./long.json }] }");
  });
  afterEach(() => service.close());

  async function killWhen(words: readonly string[], isTime: () => boolean): Promise<void> {
    const owner = service.start([...words, "--env", "env.json"]);
    await eventually("the moment to kill it", () => isTime() || owner.child.exitCode !== null, patiently);
    owner.child.kill("SIGKILL");
    const { code, stdout, stderr } = await owner.ended;
    assert.equal(code, -1, stdout + stderr);
    await noProcessLeft();
  }

  async function expectEndedBy(kind: string): Promise<void> {
    const died = new RegExp(`its ${kind} \\S+ died`);
    assert.equal(service.isDown(), false);
    assert.match(notices("abort").join("\n"), died);
    const [report] = globSync(at("runs/*-long-*/report.json"));
    const { verdict } = JSON.parse(textAt(report!)) as { verdict: { exitCode: number; headline: string } };
    assert.equal(verdict.exitCode, 130);
    assert.match(verdict.headline, died);
    assert.match((await service.expect(0, "status", "--locks")).stdout, /no environment is locked/);
  }

  const gate = ["gate", "suite.yaml", "--yes"];

  it("a run undoes its fault, notifies and frees the lock when its gate is killed", async () => {
    await killWhen(gate, () => service.isDown());
    await expectEndedBy("gate");
  });

  it("a run injects nothing, and notifies, if its gate is killed while it starts up", async () => {
    await killWhen(gate, () => processes().some((words) => words.includes("--id")));
    await expectEndedBy("gate");
    assert.doesNotMatch(journal(), /"fault.intent"/);
  });

  it("a run injects nothing if its game day is killed in the baseline", async () => {
    put(service.folder, "long.json", textAt(at("long.json")).replace('"for":"500ms"', '"for":"2m","within":"5m"'));
    put(service.folder, "day.yaml", "{ name: day, title: A day, countdown: 0s, drills: [{ drill: ./long.json }] }");
    await killWhen(["gameday", "run", "day.yaml", "--yes"], () => journal().includes('"phase":"baseline"'));
    await expectEndedBy("game day");
    assert.doesNotMatch(journal(), /"fault.intent"/);
  });

  it("a run undoes its fault when its schedule is killed", async () => {
    const schedule = [{ name: "now", cron: dueOnce(), drills: [{ drill: "./long.json" }] }];
    put(service.folder, "day.yaml", JSON.stringify({ name: "day", title: "A day", timeZone: "UTC", schedule }));
    await killWhen(["gameday", "schedule", "day.yaml", "--once", "--state", "slots"], () => service.isDown());
    await expectEndedBy("scheduled slot");
  });

  it("a query ends without an answer if whoever asked is dead", async () => {
    const query = service.start(["plan", "long.json", "--env", "env.json"], { FIREDRILL_OWNER: "0 its gate g" });
    assert.deepEqual(await query.ended, { code: 130, stdout: "", stderr: "interrupted: its gate g died\n" });
  });

  it("a watchdog stops waiting for its store once the run's records are deleted too", async () => {
    mkdirSync(at("store"));
    service.environment({ store: at("store") });
    const run = service.start(["run", "long.json", "--env", "env.json", "--yes"]);
    await eventually("the fault", () => service.isDown(), patiently);
    // The run is writing to it, so a recursive deletion could leave part of it.
    renameSync(at("store"), at("removed"));
    run.child.kill("SIGTERM");
    const { stdout, stderr } = await run.ended;
    const log = at("runs", service.runs()[0]!, "watchdog.log");
    const logged = (): string => (existsSync(log) ? textAt(log) : "");
    await eventually("the watchdog", () => /no such folder/.test(logged()), {
      ...patiently,
      show: () => stdout + stderr + logged(),
    });
    for (const folder of ["runs", "state"]) rmSync(at(folder), { recursive: true, maxRetries: 10 });
    await noProcessLeft();
  });
});
