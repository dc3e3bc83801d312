import assert from "node:assert/strict";
import asgSuspend from "../../../../runner/faults/aws/asg-suspend/asg-suspend.ts";
import { planned, selecting, underTest } from "../fault-under-test.ts";
import { awsError } from "../fake-errors.ts";

const peer2 = selecting("peer-2");

describe("asg-suspend", () => {
  it("hits no instance", async () => {
    const plan = await underTest(asgSuspend).plan(peer2);
    assert.deepEqual(plan.targets, []);
    assert.deepEqual(plan.groups, ["peer-2"]);
    assert.match(plan.says, /suspend Launch of peer-2/);
    assert.equal(plan.how, "Launch of peer-2");
  });

  it("suspends nothing that it may not resume, and then has nothing to undo", async () => {
    const [one, plan] = await planned(asgSuspend, selecting("peer-2", "peer-3"));
    one.aws.meddle = (what) => (what === "ResumeProcesses peer-3" ? awsError("AccessDenied", "no") : undefined);
    await assert.rejects(one.preflight(plan), {
      exitCode: 3,
      message:
        "refused: its undo needs autoscaling:ResumeProcesses for peer-3, which these credentials lack; grant it, see firedrill permissions",
    });
    assert.deepEqual(one.aws.changes, ["ResumeProcesses peer-2", "ResumeProcesses peer-3"]);
    assert.equal(await one.undo(plan), "nothing to undo: nothing had been changed yet");
  });

  it("objects only if everything is already suspended", async () => {
    const one = underTest(asgSuspend);
    one.aws.groups.get("peer-2")!.suspended = ["Launch"];
    assert.deepEqual((await one.plan(peer2)).objections, [
      "Launch of peer-2 is already suspended: nothing would change",
    ]);
    assert.deepEqual((await one.plan({ ...peer2, processes: ["Launch", "Terminate"] })).objections, []);
    assert.deepEqual((await one.plan(selecting("peer-2", "peer-3"))).objections, []);
  });
});
