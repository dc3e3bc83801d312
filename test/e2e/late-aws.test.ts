import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { lags, profiles } from "../../lab/aws/index.ts";
import { accountId, imageId, region, startAws, zones, type AwsUnderTest } from "../lab/aws/aws-under-test.ts";
import { put } from "../scratch.ts";
import { eventually } from "../eventually.ts";
import { expectExit, RunsFolder, startFiredrill } from "./firedrill.ts";
import { wideLimits } from "../open-policy.ts";

const names = ["peer-1", "peer-2", "peer-3"];

describe("a drill on an eventually consistent AWS", function () {
  this.timeout("4m");
  let lab: AwsUnderTest;
  let runs: RunsFolder;
  let environment: string;
  before(async () => {
    lab = await startAws({ timing: profiles.fast, lag: lags.fast, shutdownMs: 1_000 });
    runs = new RunsFolder();
    const machine = (name: string) =>
      eventually(`the machine ${name}`, () =>
        lab.aws.status().instances.find((each) => each.name === name && each.booted),
      );
    for (const [index, name] of names.entries()) {
      const VolumeId = await lab.aws.createVolume({ name: `${name}-ssd`, zone: zones[index]! });
      lab.aws.createGroup({ name, zones: [zones[index]!], userData: "true", tags: { role: `${name}.etcd3` } });
      await lab.ec2.attachVolume({ VolumeId, InstanceId: (await machine(name)).id, Device: "/dev/xvdf" });
    }
    const Tags = [
      { Key: "Name", Value: "solo" },
      { Key: "role", Value: "solo" },
    ];
    await lab.ec2.runInstances({
      ImageId: imageId,
      InstanceType: "t3.micro",
      MinCount: 1,
      MaxCount: 1,
      TagSpecifications: [{ ResourceType: "instance", Tags }],
    });
    await machine("solo");
    await eventually("all volumes", () => lab.hypervisor.attached.size === names.length);
    lab.aws.markWhole();
    const credentials = { accessKeyId: "tester", secretAccessKey: "any-key-opens-this-door" };
    const roles = { etcd: { role: "*.etcd3" }, solo: { role: "solo" } };
    environment = put(
      runs.drills(),
      "late.yaml",
      JSON.stringify({
        name: "late",
        aws: { region, accountId, endpoint: lab.endpoint, credentials },
        roles,
        optIn: { tags: { role: "*" } },
        limits: wideLimits,
      }),
    );
  });
  after(async () => {
    await lab.close();
    runs.remove();
  });

  /** @returns the arguments that run it */
  const drillWith = (fault: string): string[] => {
    const drill = put(
      runs.drills(),
      "drill.yaml",
      `name: late
title: One fault on an AWS that shows it late
why: What is not seen yet may be there all the same.
probes:
  groups: { kind: asg-capacity, every: 500ms, timeout: 5s, select: { role: etcd } }
baseline: { for: 100ms }
faults:
  - { id: f, ${fault} }
slos:
  - { name: groups are whole, probe: groups, recoversWithin: 5m, outageUntilUndo: expected }
limits: { zones: 1, instances: 3 }
recovery: { timeout: 5m, stableFor: 100ms }
`,
    );
    return ["run", drill, "--env", environment, "--out", runs.path, "--yes"];
  };

  const faults: [fault: string, breaks: string][] = [
    ["kind: instance-isolate, select: { role: etcd, pick: 1 }", "ec2:CreateSecurityGroup"],
    ["kind: instance-stop, select: { role: solo }", "ec2:StopInstances"],
    ["kind: asg-suspend, select: { role: etcd, pick: 1 }", "autoscaling:SuspendProcesses"],
    ["kind: asg-launch-failure, select: { role: etcd, pick: 1 }", "autoscaling:UpdateAutoScalingGroup"],
    ["kind: zone-partition, select: { zone: eu-west-1b }", "ec2:ReplaceNetworkAclAssociation"],
    ["kind: volume-detach, select: { role: etcd, pick: 1 }", "ec2:DetachVolume"],
  ];
  for (const [fault, call] of faults) {
    it(`puts everything back: ${fault}`, async () => {
      const before = lab.aws.normalForm();
      // These can't be observed: the group has no reason to launch anything, and the machines have no network.
      await expectExit(/asg-launch-failure|isolate|partition/.test(fault) ? 4 : 0, ...drillWith(`${fault}, for: 4s`));
      assert.ok(lab.aws.callCounts()[call], "something was broken");
      assert.deepEqual(lab.aws.normalForm(), before);
    });
  }

  it("that died leaves nothing that a sweep does not find", async () => {
    const before = lab.aws.normalForm();
    const run = startFiredrill([
      ...drillWith("kind: instance-isolate, select: { role: etcd, pick: 1 }, for: 4m"),
      "--no-watchdog",
    ]);
    await run.says(/fault f: injected/);
    run.child.kill("SIGKILL");
    await run.ended;
    assert.notDeepEqual(lab.aws.normalForm(), before);
    await expectExit(0, "status", "--env", environment, "--break-lock", readdirSync(runs.path).sort().at(-1)!);
    await expectExit(0, "recover", "--sweep", "--env", environment, "--out", runs.path);
    assert.deepEqual(lab.aws.normalForm(), before);
  });
});
