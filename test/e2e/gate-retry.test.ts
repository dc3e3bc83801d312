import assert from "node:assert/strict";
import { cpSync, existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { expectAnswer } from "./in-process.ts";
import { pauseProcess } from "./local-etcd.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";
import { eventually, patiently } from "../eventually.ts";

describe("a gate whose run is stopped for four seconds", () => {
  let service: SmallService;
  before(async () => void (service = await startSmallService()));
  after(() => service.close());

  it("retries it, says so everywhere, and keeps it out of the baseline", async () => {
    const { folder, url } = service;
    // A harmless fault, whose injection waits for the test: the stall can't come too late.
    const inject = ["sh", "-c", "touch on; until [ -e go ]; do sleep 0.1; done"];
    service.environment({
      commands: { down: { ...downCommand, run: inject, undo: ["rm", "-f", "on"], inForce: ["test", "-e", "on"] } },
    });
    const drill = {
      probes: { service: { kind: "http", url, every: "100ms", timeout: "3s" } },
      // Without `for` it is never overdue, which would make the watchdog kill the stopped run.
      faults: [{ id: "away", kind: "command", run: "down" }],
      slos: [{ name: "it stays up", probe: "service", longestOutage: "3s" }],
    };
    put(folder, "short.yaml", JSON.stringify({ ...JSON.parse(textAt(folder, "short.json")), ...drill }));
    const github = { GITHUB_ACTIONS: "true", GITHUB_STEP_SUMMARY: join(folder, "summary.md") };
    const { child, ended } = service.start(
      ["gate", "short.yaml", "--env", "env.json", "--yes", "--junit", "junit.xml"],
      github,
    );
    await eventually("the fault", () => existsSync(join(folder, "on")), patiently);
    const pid = Number(textAt(`/proc/${child.pid}/task/${child.pid}/children`));
    assert.ok(pid > 1);
    await pauseProcess(pid);
    await sleep(4_000);
    process.kill(pid, "SIGCONT");
    put(folder, "go", "");

    const { code, stdout } = await ended;
    assert.equal(code, 0, stdout);
    assert.match(stdout, /^\? inconclusive .*\n {2}↻ retry 1 of 3 for short/m);
    assert.match(stdout, /^↻ short was retried .*firedrill itself stalled for /m);
    assert.match(stdout, /^::notice .*short was retried after a stall/m);
    assert.match(textAt(folder, "summary.md"), /↻ retried .*firedrill itself stalled/);
    assert.match(textAt(folder, "junit.xml"), /<skipped message="short was retried/);
    assert.doesNotMatch(textAt(folder, "junit.xml"), /<error|<failure/);
    const runs = service.runs().filter((name) => name.includes("-short-"));
    const seeds = runs.map((run) => (JSON.parse(textAt(folder, "runs", run, "report.json")) as JudgedRun).run.seed);
    assert.equal(new Set(seeds).size, 1);
    const updated = await expectAnswer(0, ["baseline", "update", "--accept-regression", "one run"], folder);
    assert.doesNotMatch(updated.stdout, /did not hold/);
    assert.match(textAt(folder, "firedrill.baseline.json"), /"runs": 1,/);

    // As a CI job's artifact, downloaded elsewhere.
    const artifact = tempFolder();
    cpSync(join(folder, "runs"), artifact, { recursive: true });
    const gate = join(
      artifact,
      service.runs().find((name) => name.includes("-gate-"))!,
    );
    const page = textAt(gate, "report.html");
    const links = new Set(page.match(/(?<=href=")\.[^"]+/g));
    assert.deepEqual(
      [...links].map((link) => existsSync(join(gate, link))),
      runs.map(() => true),
    );
    rmSync(join(gate, "report.html"));
    assert.match((await expectAnswer(0, ["report", gate], folder)).stdout, /^1 held, \d retried$/m);
    assert.equal(textAt(gate, "report.html"), page);
    assert.equal(
      (await expectAnswer(0, ["report", gate, "--format", "junit"], folder)).stdout,
      textAt(folder, "junit.xml"),
    );
    put(gate, "gate.json", "{");
    assert.match((await expectAnswer(2, ["report", gate], folder)).stderr, /is damaged/);
    rmSync(join(gate, "gate.json"));
    assert.match((await expectAnswer(2, ["report", gate], folder)).stderr, /still running, or was killed/);
  });
});
