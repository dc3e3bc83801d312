import assert from "node:assert/strict";
import fisExperiment from "../../../../runner/faults/aws/fis-experiment/fis-experiment.ts";
import type { Kinds } from "../../../../runner/kinds/kinds.ts";
import { makePlan } from "../../../../runner/planning/plan.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { sampleScenario } from "../../sample-scenario.ts";
import { FakeAws } from "./fake-aws.ts";
import { arnOf, sampleTemplate, type RawTemplate } from "./fake-fis.ts";
import { planned, underTest, type UnderTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const stop = "aws:ec2:stop-instances";
const machines = { resourceType: "aws:ec2:instance" };
const spec = { template: sampleTemplate.id, for: 60_000 };

/** A platform with that template in place of the usual one. */
function having(template: Partial<RawTemplate>): UnderTest {
  const one = underTest(fisExperiment);
  one.aws.fis.templates.set(sampleTemplate.id, { ...sampleTemplate, ...template });
  return one;
}

/** The fake service follows the real one's documentation: see `fake-fis.ts`. */
describe("fis-experiment", () => {
  it("counts every candidate instance, and hits those chosen", async () => {
    const [one, plan] = await planned(fisExperiment, spec);
    assert.match(
      plan.says,
      /^start an AWS FIS experiment from EXT1a2b3c4d5e6f7: stop 2 of peer-4, peer-5, peer-6 \(undone by stopping it, which can't be tested in advance, and starting the instances again if they still exist; Auto Scaling treats .*\); the public address changes unless it is an Elastic IP$/,
    );
    assert.deepEqual(
      plan.targets.map(({ id }) => id),
      ["i-4", "i-5", "i-6"],
    );
    await one.inject(plan);
    assert.deepEqual(one.spared, ["i-4"]);
    assert.deepEqual(await one.seen(plan), [
      [false, "peer-4 is running"],
      [true, "peer-5 is stopped"],
      [true, "peer-6 is stopped"],
    ]);
  });

  const sums = async (selectionMode: string, aws = new FakeAws(), more: object = {}) => {
    aws.fis.templates.set(sampleTemplate.id, {
      ...sampleTemplate,
      targets: { some: { ...machines, selectionMode, ...more } },
    });
    const kinds: Kinds = { faults: { "fis-experiment": fisExperiment }, probes: {} };
    const scenario = sampleScenario({ faults: [{ id: "f", kind: "fis-experiment", at: 0, ...spec }] });
    const { quorum, blastRadius } = await makePlan({
      scenario,
      world: aws.world(),
      kinds,
      inventory: aws.inventory(),
      seed: 1,
    });
    return [quorum!.taken, quorum!.holds, blastRadius.instances, blastRadius.zonesLost.length];
  };

  it("assumes the worst draw for the quorum", async () => {
    assert.deepEqual(await sums("COUNT(4)"), [4, true, 4, 3]);
    assert.deepEqual(await sums("PERCENT(60)"), [5, false, 5, 3]);
    assert.deepEqual(
      await sums("ALL", undefined, { filters: [{ path: "Placement.AvailabilityZone", values: ["eu-west-1b"] }] }),
      [3, true, 3, 1],
    );
    assert.deepEqual(
      await sums("ALL", undefined, { filters: [{ path: "VpcId", values: ["vpc-9"] }] }),
      [9, false, 9, 3],
      "what cannot be evaluated leaves nobody out",
    );
    const aws = new FakeAws();
    const inventory = aws.inventory();
    const members = inventory.etcd!.members.map((member, index) =>
      index < 3 ? { ...member, status: undefined } : { ...member, status: { ...member.status!, leader: "444" } },
    );
    aws.inventory = () => ({ ...inventory, etcd: { ...inventory.etcd!, members } });
    assert.deepEqual(
      await sums("COUNT(2)", aws, { resourceArns: ["i-1", "i-2", "i-3", "i-8", "i-9"].map(arnOf) }),
      [2, false, 2, 1],
      "those that are up are lost first",
    );
  });

  const refusals: [name: string, template: Partial<RawTemplate>, says: RegExp][] = [
    [
      "what ends instances",
      { actions: { end: { actionId: "aws:ec2:terminate-instances", targets: { Instances: "some" } } } },
      /^action end of the template \(aws:ec2:terminate-instances\) terminates instances, which cannot be undone; use the fault instance-terminate$/,
    ],
    [
      "commands on machines",
      {
        actions: {
          ...sampleTemplate.actions,
          load: { actionId: "aws:ssm:send-command", targets: { Instances: "some" } },
        },
      },
      /^action load .* cannot see what that hits or leaves behind/,
    ],
    [
      "kinds that it does not know",
      { actions: { new: { actionId: "aws:lambda:invocation-error" } } },
      /cannot tell what it hits or whether it is undone; remove it/,
    ],
    [
      "targets that are no instances",
      { targets: { some: { resourceType: "aws:ec2:spot-instance" } } },
      /target some of the template is of type aws:ec2:spot-instance, but only aws:ec2:instance can be counted/,
    ],
    [
      "a selection that it does not know",
      { targets: { some: { ...machines, selectionMode: "MOST" } } },
      /has the selection mode MOST, which is not supported/,
    ],
    ["other accounts", { experimentOptions: { accountTargeting: "multi-account" } }, /targets other accounts/],
    [
      "what only waits",
      { actions: { wait: { actionId: "aws:fis:wait" } } },
      /^no action of the template breaks anything/,
    ],
  ];
  for (const [name, template, says] of refusals) {
    it(`refuses ${name}`, async () => assert.match((await having(template).plan(spec)).objections.join(), says));
  }

  it("refuses instances that are unselected, already hit, or not running", async () => {
    const one = underTest(fisExperiment);
    assert.match(
      (await one.plan({ ...spec, select: { names: ["peer-5", "peer-6"] } })).objections.join(),
      /^the template may choose peer-4, which select does not match or this drill has already hit/,
    );
    const inventory = one.aws.inventory();
    one.aws.inventory = () => ({ ...inventory, instances: inventory.instances.filter(({ id }) => id !== "i-5") });
    assert.match((await one.plan(spec)).objections.join(), /^the template may choose peer-5, which select/);
    const other = underTest(fisExperiment);
    other.aws.instances.get("i-6")!.state = "stopped";
    assert.deepEqual((await other.plan(spec)).objections, [
      "the template may choose peer-6, which is stopped; add the filter State.Name: running, or target other instances",
    ]);
  });

  it("says when the template doesn't exist, or has no targets", async () => {
    await assert.rejects(
      underTest(fisExperiment).plan({ template: "EXTnone" }),
      /AWS FIS has no experiment template EXTnone in this account and region/,
    );
    await assert.rejects(
      having({ targets: { some: { ...machines, resourceTags: { env: "none" } } } }).plan(spec),
      /the targets of template EXT1a2b3c4d5e6f7 match no instance/,
    );
  });

  it("is recorded in the journal, with each action's times, until it is undone", async () => {
    const { entries, run } = await liveThrough({ fault: fisExperiment, spec: { template: sampleTemplate.id } });
    const notes = entries.flatMap((entry) => (entry.type === "note" ? [entry.text] : []));
    const since = "since 2026-01-02T03:04:05.000Z";
    assert.deepEqual(notes, [
      `AWS FIS: action stop (${stop}) is running ${since}`,
      "AWS FIS: experiment EXP1 is running",
      `AWS FIS: action stop (${stop}) is stopped since 2026-01-02T03:05:05.000Z`,
      "AWS FIS: experiment EXP1 is stopped",
    ]);
    assert.match(run.faults[0]!.undone!.said, /^stopped experiment EXP1; peer-5 is running; peer-6 is running$/);
  });

  it("is inconclusive if a stop condition ends it early, but not if the template does", async () => {
    const verdictAfter = async (meanwhile: (aws: FakeAws) => unknown) =>
      (await liveThrough({ fault: fisExperiment, spec: { template: sampleTemplate.id }, meanwhile })).run.verdict;
    const { value, ...told } = await verdictAfter(({ fis }) => fis.client().stop("EXP1"));
    assert.equal(value, "inconclusive", verdictText(told));
    assert.match(verdictText(told), /experiment EXP1 is stopp/);
    assert.equal((await verdictAfter(({ fis }) => fis.elapse())).value, "held");
  });

  it("is inconclusive if an action fails midway", async () => {
    const meanwhile = ({ fis }: FakeAws): void => {
      fis.elapse();
      Object.assign(fis.experiments.get("EXP1")!, { status: "failed", reason: "Action failed." });
    };
    const { run } = await liveThrough({ fault: fisExperiment, spec: { template: sampleTemplate.id }, meanwhile });
    assert.equal(run.verdict.value, "inconclusive", verdictText(run.verdict));
    assert.match(verdictText(run.verdict), /experiment EXP1 is failed/);
  });

  it("starts instances that the experiment leaves stopped, and stops the experiment only once", async () => {
    const one = having({ actions: { stop: { actionId: stop, targets: { Instances: "some" } } } });
    const plan = await one.plan(spec);
    await one.inject(plan);
    assert.equal(await one.undo(plan), "stopped experiment EXP1; started peer-5; started peer-6");
    await one.undo(plan);
    assert.equal(one.aws.changes.filter((change) => change.startsWith("StopExperiment")).length, 1);
    assert.deepEqual(
      [...one.aws.instances.values()].filter(({ state }) => state !== "running"),
      [],
    );
  });

  it("finds an experiment that already ended, and says what was lost meanwhile", async () => {
    const one = underTest(fisExperiment);
    one.aws.groups.clear();
    const plan = await one.plan(spec);
    await one.inject(plan);
    one.aws.fis.elapse();
    one.aws.instances.get("i-5")!.state = "terminated";
    assert.equal(
      await one.undo(plan),
      "experiment EXP1 had already ended: completed; peer-5 was replaced by its group, or terminated: left unchanged; peer-6 is running",
    );
    assert.deepEqual(one.missed, ["peer-5 was replaced by its group, or terminated: left unchanged"]);
  });

  it("stops an experiment that hits uncounted instances, and restores those too", async () => {
    const [one, plan] = await planned(fisExperiment, spec);
    one.aws.fis.chooses = ["i-9"];
    await assert.rejects(one.inject(plan), /experiment EXP1 chose i-9, which the plan did not count/);
    await one.undo(plan);
    assert.equal(one.aws.instances.get("i-9")!.state, "running");
    const other = underTest(fisExperiment);
    const again = await other.plan(spec);
    other.aws.fis.templates.set(sampleTemplate.id, {
      ...sampleTemplate,
      actions: { ...sampleTemplate.actions, more: { actionId: "aws:ec2:terminate-instances" } },
    });
    await assert.rejects(other.inject(again), /experiment EXP1 is not what was planned: action more of the template/);
  });

  it("says why FIS has ended an experiment", async () => {
    const [one, plan] = await planned(fisExperiment, spec);
    one.aws.instances.get("i-6")!.state = "terminated";
    await assert.rejects(one.inject(plan), /AWS FIS has ended experiment EXP1: failed \(Unable to stop EC2 instances/);
  });

  it("declares a reboot unobservable without an etcd member", async () => {
    const plan = await having({
      actions: { again: { actionId: "aws:ec2:reboot-instances", targets: { Instances: "some" } } },
    }).plan(spec);
    assert.match(
      plan.says,
      /reboot 2 of peer-4, peer-5, peer-6 \(undone by stopping it, which can't be tested in advance, and starting the instances again\)$/,
    );
    assert.match(plan.unobservable!, /nothing can show that the machines restart/);
    assert.ok(plan.targets.every(({ survives }) => survives));
  });
});
