import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { runDrill } from "../../cli/library.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { put, setVariable, tempFolder, textAt } from "../scratch.ts";
import { expectExit, RunsFolder } from "./firedrill.ts";
import { expectAnswer } from "./in-process.ts";

/** How long the service stays down after its fault, like callers with stale addresses. */
const lingersMs = 1_500;
/** Logs when each request that fails was sent. */
const witnessScript = `while sleep 0.1; do t=$(date +%s%3N); curl -fs --noproxy '*' "$0" || echo $t; done > failed`;

describe("an outage that a drill has caused", () => {
  let runs: RunsFolder;
  let folder: string;
  let url: string;
  let env: string;
  let stop: () => void;
  beforeEach(async () => {
    runs = new RunsFolder();
    folder = tempFolder();
    setVariable("FIREDRILL_RUNTIME_DIR", tempFolder());
    let downUntilMs = 0;
    const server = createServer((_, response) => {
      if (existsSync(join(folder, "down"))) downUntilMs = Date.now() + lingersMs;
      response.writeHead(Date.now() < downUntilMs ? 503 : 200).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    const witness = spawn("sh", ["-c", witnessScript, url], { cwd: folder, stdio: "ignore" });
    stop = () => void (witness.kill(), server.close());
    env = put(
      folder,
      "env.yaml",
      `name: shop
lock: { file: lock }
traffic: { hosts: [127.0.0.1], maxRate: 50/s, maxRequests: 100000 }
limits: { external: 1 }
commands: { down: { run: [touch, down], undo: [rm, -f, down], inForce: [test, -e, down], hits: { external: [service] } } }`,
    );
  });
  afterEach(() => (stop(), runs.remove()));

  const drill = (lasts: string, keys: object = {}): string =>
    put(
      folder,
      "drill.yaml",
      JSON.stringify({
        name: "outage",
        title: "Take the shop down",
        why: "To see for how long.",
        probes: { shop: { kind: "http", url, rate: "20/s", every: "250ms", timeout: "5s" } },
        baseline: { for: "300ms" },
        faults: [{ id: "down", kind: "command", run: "down", for: lasts }],
        slos: [
          { name: "the shop stays up", probe: "shop", longestOutage: "500ms" },
          { name: "it comes back", probe: "shop", recoversWithin: "1m" },
        ],
        undoEarly: true,
        recovery: { timeout: "1m", stableFor: "500ms" },
        ...keys,
      }),
    );
  const flags = (): string[] => ["--env", env, "--out", runs.path, "--yes"];

  /** When curl sent its last request that failed, counted from the fault. */
  function lastFailureMs({ run }: JudgedRun): number {
    return Number(textAt(folder, "failed").trim().split("\n").at(-1)) - Date.parse(run.firstFaultAt!);
  }

  it("ends once it has broken an SLO, as the plan says", async () => {
    const plan = await expectAnswer(0, ["plan", drill("5m"), "--env", env, "--skip-probes"], folder);
    assert.match(plan.stdout, /early undo +the faults end as soon as "the shop stays up" is broken/);
    const { stdout } = await expectExit(1, "run", drill("5m"), ...flags());
    assert.match(stdout, /Not tested +the rest of the drill, .* already broken; add --no-undo-early/);
    const report = runs.report();
    assert.ok(lastFailureMs(report) > report.run.undoneEarly!.atMs && lastFailureMs(report) < report.run.endMs);
  });

  it("goes on until a stop condition with --no-undo-early, and is then watched until it ends", async () => {
    const abort = [{ probe: "shop", badFor: "1500ms" }];
    const plan = await expectAnswer(0, ["plan", drill("5m", { abort }), "--env", env, "--skip-probes"], folder);
    assert.match(plan.stdout, /^abort +if probe "shop" fails for 1\.5 s/m);
    const { stdout } = await expectExit(5, "run", drill("5m", { abort }), ...flags(), "--no-undo-early");
    assert.match(stdout, /Recovery +everything had recovered .* after the fault began/);
    const { basis } = runs.report().verdict;
    assert.ok(basis?.code === "ended-early" && basis.watched?.back);
    const failedMs = lastFailureMs(runs.report());
    assert.ok(
      failedMs > basis.watched.fromMs && failedMs <= basis.watched.back.max + 1,
      `curl failed at ${failedMs} ms`,
    );
  });

  const listing = (head: string): string =>
    put(folder, "list.yaml", `name: list\ntitle: List\n${head}drills: [{ drill: drill.yaml, undoEarly: false }]`);
  const callers = {
    "a suite": () => expectExit(1, "gate", listing(""), ...flags()),
    "a game day": () => expectExit(1, "gameday", "run", listing("countdown: 0s\n"), ...flags()),
    "the library": () => runDrill(join(folder, "drill.yaml"), { environment: env, out: runs.path, undoEarly: false }),
  };
  for (const [who, call] of Object.entries(callers))
    it(`goes on if ${who} says so @nightly`, async () => {
      drill("3s");
      await call();
      const [file] = globSync("**/*-outage-*/report.json", { cwd: runs.path });
      const { run, verdict } = JSON.parse(textAt(runs.path, file!)) as JudgedRun;
      assert.deepEqual([verdict.value, run.undoneEarly], ["broken", undefined]);
    });
});
