import assert from "node:assert/strict";
import volumeDetach from "../../../../runner/faults/aws/volume-detach/volume-detach.ts";
import { FakeAws } from "./fake-aws.ts";
import { injected, planned, selecting, underTest } from "../fault-under-test.ts";

const peer2 = selecting("peer-2");

describe("volume-detach", () => {
  it("objects to a volume that several instances may share", async () => {
    const one = underTest(volumeDetach);
    for (const volume of one.aws.volumes.values()) Object.assign(volume, { isMultiAttach: true });
    assert.match((await one.plan(selecting("peer-1"))).objections.join(), /^volume \S+ has Multi-Attach enabled/);
  });

  it("reattaches a volume that was still detaching, but reported as attached, when the undo began", async () => {
    const [one, plan] = await planned(volumeDetach, peer2);
    one.aws.meddle = (what) => (what.startsWith("DetachVolume") ? "ignored" : undefined);
    await one.inject(plan);
    one.clock.schedule(one.clock.now() + 10_000, () =>
      Object.assign(one.aws.volumes.get("vol-2")!, { state: "available", attachment: undefined }),
    );
    assert.equal(await one.undo(plan), "reattached vol-2 to peer-2");
    await one.clock.advance(10_000);
    assert.equal(one.aws.volumes.get("vol-2")!.attachment?.instanceId, "i-2");
  });

  it("tells a human how to restore delete-on-termination", async () => {
    const one = underTest(volumeDetach);
    one.aws.instances.get("i-2")!.volumes = [{ id: "vol-2", device: "/dev/xvdf", deleteOnTermination: true }];
    assert.deepEqual(one.byHand(await one.plan(peer2)), [
      "aws ec2 attach-volume --volume-id vol-2 --instance-id i-2 --device /dev/xvdf --region eu-west-1",
      `aws ec2 modify-instance-attribute --instance-id i-2 --block-device-mappings '[{"DeviceName":"/dev/xvdf","Ebs":{"DeleteOnTermination":true}}]' --region eu-west-1`,
    ]);
  });

  it("leaves a volume to its instance's replacement", async () => {
    const [one, plan] = await injected(volumeDetach, peer2);
    one.aws.instances.get("i-2")!.state = "terminated";
    assert.match(await one.undo(plan), /peer-2 \(i-2\) is gone, and its replacement will attach it/);
    assert.ok(!one.aws.changes.includes("AttachVolume vol-2"));
  });

  it("restores delete-on-termination whichever answer is stale", async () => {
    for (let every = 6; every <= 12; every += 1) {
      const aws = new FakeAws();
      const had = [{ id: "vol-2", device: "/dev/xvdf", deleteOnTermination: true }];
      aws.instances.get("i-2")!.volumes = had;
      const ec2 = await aws.world().ec2();
      let looks = 0;
      const volumes: typeof ec2.volumes = async (options) => {
        const now = await ec2.volumes(options);
        return (looks += 1) % every === 0
          ? now.map((volume) => ({ ...volume, state: "available", attachment: undefined }))
          : now;
      };
      const one = underTest(volumeDetach, aws, { ...aws.world(), ec2: async () => ({ ...ec2, volumes }) });
      const plan = await one.plan(peer2);
      await one.inject(plan);
      await one.undo(plan);
      assert.deepEqual(aws.instances.get("i-2")!.volumes, had, `every ${every}th`);
    }
  });

  it("takes only data volumes", async () => {
    const one = underTest(volumeDetach);
    one.aws.instances.get("i-2")!.volumes = [
      { id: "vol-root", device: "/dev/sda", deleteOnTermination: true, isRoot: true },
    ];
    await assert.rejects(one.plan(peer2), /matches no running instance with a data volume/);
  });
});
