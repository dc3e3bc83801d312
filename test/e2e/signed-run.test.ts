import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lags, profiles } from "../../lab/aws/index.ts";
import { accountId, imageId, region, startAws, type AwsUnderTest } from "../lab/aws/aws-under-test.ts";
import { put, textAt } from "../scratch.ts";
import { eventually } from "../eventually.ts";
import { expectExit, RunsFolder } from "./firedrill.ts";

describe("a run in an environment with a signing key", function () {
  this.timeout("4m");
  let lab: AwsUnderTest;
  let runs: RunsFolder;
  let drill: string;
  before(async () => {
    lab = await startAws({ timing: profiles.fast, lag: lags.fast, shutdownMs: 1_000 });
    runs = new RunsFolder();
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
    await eventually("the machine", () =>
      lab.aws.status().instances.find(({ name, booted }) => name === "solo" && booted),
    );
    drill = put(
      runs.drills(),
      "drill.yaml",
      `name: signed
title: Stop a machine
why: Its journal is to be signed.
probes:
  machine: { kind: instances-running, every: 200ms, timeout: 5s, select: { role: solo } }
baseline: { for: 100ms }
faults:
  # Unlike "for", this also waits until the stop was seen, without which the run is inconclusive.
  - { id: f, kind: instance-stop, select: { role: solo }, minDuration: 1s }
slos:
  - { name: the machine is back, probe: machine, recoversWithin: 3m }
limits: { instances: 1 }
recovery: { timeout: 3m, stableFor: 100ms }
`,
    );
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(runs.drills(), "key")]);
    put(runs.drills(), "signers", `drills@example.com ${textAt(runs.drills(), "key.pub")}`);
  });
  after(async () => {
    await lab.close();
    runs.remove();
  });

  const runWith = (signingKey: string): string[] => {
    const environment = join(runs.drills(), "environment.yaml");
    const credentials = { accessKeyId: "tester", secretAccessKey: "any-key-opens-this-door" };
    writeFileSync(
      environment,
      JSON.stringify({
        name: "signed",
        aws: { region, accountId, endpoint: lab.endpoint, credentials },
        roles: { solo: { role: "solo" } },
        optIn: { tags: { role: "solo" } },
        limits: { instances: 1 },
        signingKey,
      }),
    );
    return ["run", drill, "--env", environment, "--out", runs.path, "--yes", "--id", "20261123T100000Z-signed-7f3a"];
  };

  it("breaks nothing when the key cannot sign", async () => {
    const { stderr } = await expectExit(2, ...runWith("nothing"));
    assert.match(stderr, /cannot sign with the key \S+nothing: /);
    assert.equal(lab.aws.callCounts()["ec2:StopInstances"], undefined);
  });

  it("is signed to its last line", async () => {
    await expectExit(0, ...runWith("key"));
    const { stdout } = await expectExit(
      0,
      "verify",
      "20261123T100000Z-signed-7f3a",
      "--out",
      runs.path,
      "--signers",
      join(runs.drills(), "signers"),
    );
    assert.match(stdout, /^20261123T100000Z-signed-7f3a: unchanged since it was signed/);
  });
});
