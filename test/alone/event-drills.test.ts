import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit } from "../e2e/firedrill.ts";
import { newerNats } from "../e2e/newer-nats.ts";
import { expectBroken, runToVerdict } from "../e2e/run-to-verdict.ts";
import { sharedEventsLab } from "../e2e/shared-lab.ts";
import { noteUntested } from "../notes.ts";

describe("drills of events, in the lab", function () {
  this.timeout("15m");
  const cluster = clusterUnderTest(sharedEventsLab);

  const [, program] = newerNats;
  if (program === undefined) noteUntested("lab up --nats", "test/programs has no newer nats-server");
  else {
    it("use brokers that run the nats-server given to the lab", async () => {
      const { stdout } = await expectExit(
        0,
        "lab",
        "exec",
        "--lab",
        cluster.lab,
        "--",
        "curl",
        "--silent",
        "http://nats-0.nats.events.svc.cluster.local:8222/varz",
      );
      const { version } = JSON.parse(stdout) as { version: string };
      assert.equal(`nats-server: v${version}`, execFileSync(program, ["--version"], { encoding: "utf8" }).trim());
    });
  }

  it("consumer-loss is held", async () => {
    await runToVerdict(0, { lab: cluster.lab, runs: cluster.runs, drill: "consumer-loss" });
    const { slos, faults } = cluster.runs.report();
    assert.ok(slos.every((slo) => slo.verdict === "held"));
    assert.ok(faults.every(({ open, error }) => !open && error === null));
  });

  // The only real run of the probe consumer-lag.
  it("backlog is held", () => runToVerdict(0, { lab: cluster.lab, runs: cluster.runs, drill: "backlog" }));

  it("poison-event is broken under consumer-retries-forever, for that reason", () =>
    expectBroken("poison-event", "consumer-retries-forever", cluster));
});
