import assert from "node:assert/strict";
import { examine, shortcomings, type InstancesFor } from "../../../runner/planning/doctor.ts";
import { rightsOf } from "../../../runner/planning/index.ts";
import { DryRunIgnored } from "../../../runner/platform/aws/api.ts";
import { ec2Behind } from "../platform/aws/ec2-behind.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { planText } from "../../../cli/plan/plan-text.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { awsWorld, bareWorld, drillOf, kinds, plainFaults, plainProbes, prepared, stopWith } from "./prepared.ts";

describe("a drill's AWS permissions", () => {
  const realFaults = { ...kinds, probes: plainProbes };

  /** @param carriesOut the calls that this AWS executes despite DryRun */
  const preparing = async (carriesOut: (action: string) => boolean) => {
    const clock = simulatedClock();
    const beganMs = clock.now();
    const aws = new FakeAws();
    const asked: string[] = [];
    const client = {
      async send(command: { input: { DryRun?: boolean } }) {
        if (!command.input.DryRun) return { Reservations: [{ Instances: [{ InstanceId: "i-1" }] }] };
        const action = command.constructor.name.replace("Command", "");
        asked.push(action);
        if (carriesOut(action)) return {};
        throw Object.assign(new Error("Request would have succeeded, but DryRun flag is set."), {
          name: "DryRunOperation",
        });
      },
    };
    const { mayWe, examples } = ec2Behind(client);
    const ec2 = { ...(await aws.world().ec2()), mayWe, examples };
    const world = awsWorld({ ec2: async () => ec2 }, aws);
    const scenario = drillOf([{ id: "f", kind: "instance-stop", at: 0, for: 1_000, select: { names: ["peer-1"] } }]);
    const lacking = async (instancesFor: InstancesFor) => {
      const diagnosis = await examine(rightsOf([scenario], realFaults), world, instancesFor);
      return { says: shortcomings(diagnosis), deniedBy: diagnosis.deniedBy };
    };
    const refusals = prepared(world, { scenario, kinds: realFaults, shortcomings: lacking }, clock).then(
      (result) => result.refusals,
      (error: unknown) => error,
    );
    return {
      said: await refusals,
      changes: asked.filter((action) => !action.startsWith("Describe")),
      tookMs: clock.now() - beganMs,
    };
  };

  it("are checked before it starts", async () => {
    const { said, changes } = await preparing(() => false);
    assert.deepEqual(said, []);
    assert.deepEqual(changes.toSorted(), ["CreateTags", "DeleteTags", "StartInstances", "StopInstances"]);
  });

  /** What each action would be checked on. */
  async function checkedOn(faults: Scenario["faults"], aws?: FakeAws): Promise<InstancesFor> {
    let found!: InstancesFor;
    const lacking = async (instancesFor: InstancesFor) => {
      found = instancesFor;
      return { says: [], deniedBy: [] };
    };
    await prepared(awsWorld({}, aws), { scenario: drillOf(faults), kinds: realFaults, shortcomings: lacking });
    return found;
  }

  it("are checked on the actual targets, as a role's permissions may differ by machine", async () => {
    const instancesFor = await checkedOn([
      { id: "a", kind: "instance-stop", at: 0, for: 1_000, select: { names: ["peer-1"] } },
      { id: "b", kind: "instance-reboot", at: 10_000, for: 1_000, select: { names: ["peer-2"] } },
    ]);
    assert.deepEqual(["ec2:StopInstances", "ec2:RebootInstances", "ec2:DescribeTags"].map(instancesFor), [
      ["i-1"],
      ["i-2"],
      ["i-1", "i-2"],
    ]);
  });

  it("are checked on a group's machines, and on what it launches", async () => {
    const aws = new FakeAws();
    aws.instances.get("i-2")!.state = "stopped";
    const fault = { id: "f", kind: "asg-launch-failure", at: 0, for: 1_000, select: { names: ["peer-1", "peer-2"] } };
    assert.deepEqual((await checkedOn([fault], aws))("iam:PassRole"), [
      "i-1",
      { template: { id: "lt-1", version: "$Default" }, subnet: undefined },
    ]);
  });

  it("are unknown if AWS ignores DryRun on a read, as emulators do, and then no change is tried", async () => {
    const { said, changes } = await preparing((action) => action === "DescribeVolumes");
    assert.deepEqual(said, []);
    assert.deepEqual(changes, []);
  });

  it("are checked harmless ones first, and no further once a change was executed", async () => {
    const { said, changes, tookMs } = await preparing((action) => !action.startsWith("Describe"));
    assert.ok(said instanceof DryRunIgnored);
    assert.equal(said.exitCode, 3);
    assert.match(
      said.message,
      /^AWS carried out \w+, although it was only a dry run \(DryRun\): it changed nothing; no more requests are sent to this endpoint$/m,
    );
    assert.deepEqual(changes.toSorted(), ["DeleteTags", "StartInstances"]);
    assert.equal(tookMs, 0, "it is not tried again");
  });
});

describe("a drill on an AWS session", () => {
  /** It is 03:04:05 UTC, and the drill may take 65 seconds. */
  const preparedWith = async (endsAtMs: number | "unknown") => {
    const sts = {
      accountId: async () => "123456789012",
      endsBefore: async (ms: number) => (endsAtMs === "unknown" || endsAtMs < ms ? endsAtMs : undefined),
    };
    const { refusals, warnings = [] } = await prepared(awsWorld({ sts: async () => sts }));
    return { refusals, warnings: warnings.filter((one) => !one.startsWith("fault f")) };
  };

  it("starts with a warning if the expiry is unknown", async () => {
    const { refusals, warnings } = await preparedWith("unknown");
    assert.deepEqual(refusals, []);
    assert.match(
      warnings.join(),
      /^the AWS credentials are a session with no known expiry, and this may take until 2026-01-02 03:05 UTC/,
    );
  });

  it("is refused if the session could expire first", async () => {
    const { refusals } = await preparedWith(Date.UTC(2026, 0, 2, 3, 5));
    assert.deepEqual(refusals, [
      "the AWS credentials expire at 2026-01-02 03:05 UTC, and this may take until 2026-01-02 03:05 UTC: log in again, or shorten recovery.timeout",
    ]);
    assert.deepEqual(await preparedWith(Date.UTC(2026, 0, 2, 3, 6)), { refusals: [], warnings: [] });
  });
});

describe("a plan's list of what wasn't tested", () => {
  async function linesOf(kind: string, untried: readonly string[] = []): Promise<string[]> {
    const faults = { ...plainFaults, tried: stopWith({ triesUndo: true }).faults.stop };
    const [scenario, world] = [drillOf([{ id: "f", kind }]), bareWorld()];
    const result = await prepared(world, {
      scenario,
      kinds: { faults, probes: plainProbes },
      shortcomings: async () => ({ says: [], deniedBy: [], untried }),
    });
    const text = planText(scenario, world.environment, result, { columns: undefined });
    return [...text.matchAll(/^not tried +(.*)$/gm)].map(([, what]) => what!);
  }

  it("has each untested undo, and nothing for faults without one", async () => {
    assert.deepEqual(await linesOf("stop"), ["the undo of f (stop) can't be tried before the fault"]);
    assert.deepEqual([await linesOf("tried"), await linesOf("kill")], [[], []]);
  });

  it("has each permission that no dry run checks", async () => {
    assert.match(
      (await linesOf("tried", ["kms:CreateGrant"])).join(),
      /^no dry run shows whether AWS allows kms:CreateGrant;/,
    );
  });
});
