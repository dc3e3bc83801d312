import assert from "node:assert/strict";
import instanceStop from "../../../../runner/faults/aws/instance-stop/instance-stop.ts";
import instanceTerminate from "../../../../runner/faults/aws/instance-terminate/instance-terminate.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { injected, planned, refuses, selecting, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const peer2 = selecting("peer-2");

describe("instance-terminate", () => {
  for (const [how, says, call] of [
    ["crash", /without an OS shutdown/, "TerminateInstances i-2"],
    ["shutdown", /after an OS shutdown/, "TerminateInstances i-2 after a shutdown"],
    [
      "orderly",
      /InAutoScalingGroup, not undone: its Auto Scaling Group replaces it/,
      "TerminateInstanceInAutoScalingGroup i-2",
    ],
  ] as const) {
    it(`makes one call for how: ${how}`, async () => {
      const [one, plan] = await injected(instanceTerminate, { ...peer2, how });
      assert.match(plan.says, says);
      assert.deepEqual(one.aws.changes, [call]);
    });
  }

  refuses(instanceTerminate, peer2, [
    [
      "termination protection",
      (aws) => aws.protected.add("i-2"),
      /^peer-2 is protected from termination; .*\n\taws .* --instance-id i-2 /,
    ],
    [
      "a graceful end for a machine without a group",
      (aws) => aws.groups.delete("peer-2"),
      /peer-2 is not in an Auto Scaling Group/,
      { how: "orderly" },
    ],
  ]);

  it("warns that a machine won't be replaced if its group can't launch", async () => {
    const one = underTest(instanceTerminate);
    one.aws.groups.set("peer-2", { ...one.aws.groups.get("peer-2")!, suspended: ["AZRebalance", "Launch"] });
    assert.match(
      (await one.plan(selecting("peer-1", "peer-2"))).says,
      /not undone: nothing replaces peer-2 while Launch of its Auto Scaling Group is suspended\)$/,
    );
  });

  it("says which machine it means when names are shared", async () => {
    const one = underTest(instanceTerminate);
    for (const id of ["i-1", "i-2"]) one.aws.instances.set(id, { ...one.aws.instances.get(id)!, name: "web" });
    assert.match((await one.plan(selecting("i-2"))).says, /^kill web i-2 \(/);
  });

  it("objects to machines with stop protection, which also blocks termination", async () => {
    const one = underTest(instanceTerminate);
    one.aws.unstoppable.add("i-2");
    const refusal =
      "peer-2 is protected from being stopped, and so from termination; select other instances, or remove the protection with:\n\taws ec2 modify-instance-attribute --instance-id i-2 --no-disable-api-stop --region eu-west-1\n";
    assert.deepEqual((await one.plan(peer2)).objections, [refusal]);
    assert.deepEqual((await underTest(instanceStop, one.aws).plan(peer2)).objections, [refusal]);
  });

  it("spares a machine protected since the plan, and kills the others, even in its zone", async () => {
    const [one, plan] = await planned(instanceTerminate, selecting("peer-1", "peer-2", "peer-4"));
    one.aws.protected.add("i-2");
    await one.inject(plan);
    assert.deepEqual(one.spared, ["i-2"]);
    assert.deepEqual(
      ["i-1", "i-2", "i-4"].map((id) => one.aws.instances.get(id)!.state),
      ["terminated", "running", "terminated"],
    );
  });

  it("when graceful, spares machines since protected or detached from their group, and ends the others", async () => {
    const [one, plan] = await planned(instanceTerminate, {
      select: { names: ["peer-1", "peer-2", "peer-3", "peer-4"] },
      how: "orderly",
    });
    one.aws.protected.add("i-2");
    one.aws.groups.delete("peer-3");
    await one.inject(plan);
    assert.deepEqual(
      [one.spared, one.struck],
      [
        ["i-2", "i-3"],
        ["i-1", "i-4"],
      ],
    );
    assert.deepEqual(
      ["i-1", "i-2", "i-3", "i-4"].map((id) => one.aws.instances.get(id)!.state),
      ["terminated", "running", "running", "terminated"],
    );
  });

  it("crashes a machine without a group", async () => {
    const one = underTest(instanceTerminate);
    one.aws.groups.delete("peer-2");
    assert.deepEqual((await one.plan(peer2)).objections, []);
  });

  it("asks for consent to lose a disk from the image if the machine is replaced, and objects if it isn't", async () => {
    const { aws, plan } = underTest(instanceTerminate);
    aws.instances.get("i-2")!.volumes = [
      { id: "vol-2", device: "/dev/xvdb", deleteOnTermination: true, isFromLaunch: true },
    ];
    const { objections, damage } = await plan(peer2);
    assert.deepEqual(objections, []);
    assert.deepEqual(damage, [
      { loss: "disk/peer-2/xvdb", says: "terminating a machine of group peer-2 deletes its data disk /dev/xvdb" },
    ]);
    aws.groups.delete("peer-2");
    aws.instances.get("i-2")!.tags = {};
    assert.match((await plan(peer2)).objections.join(), /its data volume vol-2/);
  });

  for (const [name, lifecycle, takesMs, headline] of [
    ["waits for a slow termination hook", "Terminating:Wait", 80_000, /^Held/],
    ["gives up on a hook at the recovery timeout", "Terminating:Wait", 3_600_000, /^Inconclusive.*Terminating:Wait/s],
    ["doesn't wait for a machine that its group retains", "Terminating:Retained", 80_000, /^Inconclusive.*Retained/s],
  ] as const)
    it(name, async () => {
      const { run } = await liveThrough({
        fault: instanceTerminate,
        spec: { ...peer2, how: "orderly" },
        recovery: { timeout: 300_000, stableFor: 1_000 },
        atLast(aws, clock) {
          aws.meddle = () => "ignored";
          Object.assign(aws.groups.get("peer-2")!.members[0]!, { lifecycle });
          clock.schedule(clock.now() + takesMs, () => (aws.instances.get("i-2")!.state = "terminated"));
        },
      });
      assert.match(verdictText(run.verdict), headline);
    });
});
