import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { startFiredrill, type RunsFolder } from "../e2e/firedrill.ts";
import { expectInside } from "../e2e/inside-lab.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { labWitness } from "../witness/beside-witness.ts";
import { witnessed } from "../witness/witnessed.ts";

const paused = `name: paused
title: Pause the leader
why: It is quick.
probes:
  writes: { kind: etcd-write, every: 100ms, timeout: 1s }
  members: { kind: etcd-members, every: 250ms, timeout: 1s }
baseline: { for: 1s }
faults:
  - { id: pause, kind: process-pause, for: 10s, select: { leader: true } }
slos:
  - { name: writes are soon back, probe: writes, longestOutage: 10s }
  - { name: the member is back, probe: members, recoversWithin: 30s }
limits: { instances: 1, etcdMembersDown: 1 }
recovery: { timeout: 60s, stableFor: 1s }
`;

/** Resumes the stopped etcd member. */
const continueIt = `for id in $(pgrep -x etcd); do if grep -q '^State:.T' /proc/$id/status; then kill -CONT $id && echo $id; fi; done`;

describe("beside a witness, in the lab", function () {
  this.timeout("3m");
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  for (const isContinued of [false, true]) {
    it(`a paused leader ${isContinued ? "that someone else resumes gives no verdict of held" : "is down for no longer than reported"}`, async () => {
      const drill = join(runs.drills(), "paused.yaml");
      // Leave time for it to be resumed.
      writeFileSync(drill, isContinued ? paused : paused.replace("for: 10s", "for: 4s"));
      const { ended } = await witnessed(await labWitness(lab, drill), runs, async () => {
        const running = startFiredrill(["run", drill, "--lab", lab, "--out", runs.path]);
        await running.says(/fault pause: injected/);
        if (isContinued) assert.match((await expectInside(lab, "sh", "-c", continueIt)).stdout, /^\d+\n$/);
        return running.ended;
      });
      const { verdict, faults } = runs.report();
      if (isContinued) assert.notEqual(verdict.value, "held", ended.stdout);
      else
        assert.deepEqual([faults[0]!.undone?.verified, faults[0]!.undone?.hadEnded], [true, undefined], ended.stdout);
    });
  }
});
