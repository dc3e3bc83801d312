import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { parse, stringify } from "yaml";
import { labEnvironmentFile } from "../../lab/index.ts";
import { expectExit, startFiredrill, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { runToVerdict } from "../e2e/run-to-verdict.ts";
import { put } from "../scratch.ts";

const drill = `name: paused
title: Pause a follower
why: It is quick.
probes:
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
baseline: { for: 1s }
faults:
  - { id: pause, kind: process-pause, for: 10s, select: { follower: true, pick: 1 } }
slos:
  - { name: the member is back, probe: members, recoversWithin: 30s }
limits: { instances: 1, etcdMembersDown: 1 }
recovery: { timeout: 60s, stableFor: 1s }
`;

describe("a fault on machines of the lab", function () {
  this.timeout("3m");
  let lab: string;
  let runs: RunsFolder;
  let paused: string;
  eachInLab((test) => {
    ({ lab, runs } = test);
    paused = put(runs.drills(), "paused.yaml", drill);
  });

  it("runs over SSH, and is undone", async () => {
    const { stdout } = await runToVerdict(0, { lab, runs, drill: paused });
    assert.match(stdout, /fault pause: undone: .*etcd resumed/);
  });

  it("runs through Systems Manager, and expires when firedrill is killed", async () => {
    const environment = {
      ...(parse(readFileSync(await labEnvironmentFile(lab), "utf8")) as object),
      reach: { ssm: {} },
    };
    const file = put(runs.drills(), "environment.yaml", stringify(environment));
    const running = startFiredrill(["run", paused, "--env", file, "--out", runs.path, "--yes", "--no-watchdog"]);
    await running.says(/process \d+ is stopped/);
    running.child.kill("SIGKILL");
    await running.ended;
    // A sweep that finds nothing of the lock's dead holder waits five minutes for late tags on AWS.
    await expectExit(0, "locks", "--env", file, "--break", basename(runs.newest()));
    // The sweep finds it as long as it is in force, and nothing once the machine has restored it.
    const { stdout } = await expectExit(0, "recover", "--sweep", "--env", file);
    assert.match(stdout, /etcd resumed|restored by the machine itself|nothing in environment/);
    await expectExit(0, "health", "--env", file);
  });
});
