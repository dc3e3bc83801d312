import assert from "node:assert/strict";
import fault from "../../../../runner/faults/aws/zone-power-loss/zone-power-loss.ts";
import { argumentsFor, undoFromRecord, type ObserveContext } from "../../../../runner/kinds/index.ts";
import { undoFault } from "../../../../runner/undoing/index.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import type { FakeAws } from "./fake-aws.ts";
import { awsError } from "../fake-errors.ts";
import { injected, names, planned, refuses, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const spec = { select: { role: "etcd", zone: "eu-west-1b" }, machines: "stop" };
const optedIn = { ...spec, select: { zone: "eu-west-1b", optedIn: true } };

const change = (aws: FakeAws, id: string, keys: object) => Object.assign(aws.instances.get(id)!, keys);
const states = (aws: FakeAws) => ["i-4", "i-5", "i-6"].map((id) => aws.instances.get(id)!.state);
const suspended = (aws: FakeAws) => [...aws.groups.values()].flatMap((group) => group.suspended);
const spread = (aws: FakeAws, group: string) =>
  aws.setPlacement(group, "subnets", ["subnet-a", "subnet-b", "subnet-c"]);
const noCapacity = awsError("InsufficientInstanceCapacity", "Insufficient capacity.");

describe("zone-power-loss with machines: stop", () => {
  it("stops without a shutdown, and keeps groups of one zone from replacing their machines until they run", async () => {
    const [one, plan] = await injected(fault, spec);
    const { changes, groups } = one.aws;
    assert.equal(changes.at(-1), "StopInstances i-4 i-5 i-6 without a shutdown");
    assert.deepEqual(groups.get("peer-4")!.suspended, ["Launch", "HealthCheck", "ReplaceUnhealthy"]);
    assert.ok(plan.targets.every(({ survives }) => survives));
    await one.undo(plan);
    assert.deepEqual(states(one.aws), ["running", "running", "running"]);
    assert.ok(changes.lastIndexOf("StartInstances i-6") < changes.lastIndexOf("ResumeProcesses peer-4"));
  });

  it("tells a human neither to start machines nor to restore groups that it never got to change", async () => {
    const one = underTest(fault);
    spread(one.aws, "peer-4");
    const plan = await one.plan(spec);
    one.aws.meddle = (what) => (/Tags /.test(what) ? awsError("ValidationError", "too many tags") : undefined);
    let record = plan.undo!;
    await assert.rejects(one.inject(plan, "run-1", { amend: async (amended) => void (record = amended) }), /too many/);
    const { verified, said } = await one.clock.until(
      undoFault({
        id: "f",
        undo: undoFromRecord(fault, record),
        world: one.aws.world(),
        clock: one.clock,
        run: { id: "run-1", drill: "d" },
        // The time is up while the second attempt waits to see whether the groups only look unchanged.
        timeoutMs: 14_000,
        cutShortMs: undefined,
        note: () => {},
      }),
    );
    assert.equal(verified, false);
    assert.match(said, /too many tags/);
    assert.doesNotMatch(said, /start-instances|still without|still suspended/);
  });

  it("resumes a load balancer's health checks only once the machine has booted", async () => {
    const [{ aws, clock, undo, notes }, plan] = await injected(fault, spec);
    const target = { id: "i-4", state: "unhealthy" };
    aws.targetGroups.push({
      arn: "arn:peers",
      name: "peers",
      targetType: "instance",
      balancers: [],
      targets: [target],
      attributes: {},
    });
    Object.assign(aws.groups.get("peer-4")!, { healthCheckedBy: ["arn:peers"] });
    clock.schedule(clock.now() + 600_000, () => (target.state = "healthy"));
    let meanwhile: string[] = [];
    clock.schedule(clock.now() + 599_000, () => (meanwhile = suspended(aws)));
    await undo(plan);
    assert.deepEqual([meanwhile, suspended(aws)], [["HealthCheck", "ReplaceUnhealthy"], []]);
    assert.match(notes.join(), /peer-4 \(i-4\) is unhealthy in target group/);
  });

  it("says why EC2 stopped a machine again, and leaves its protection and its tags to a later sweep", async () => {
    const [{ aws, clock, undo, sweep }, plan] = await injected(fault, spec);
    const stopReason = "Client.InternalError: Client error on launch";
    const machine = Object.assign(aws.instances.get("i-4")!, { stopReason });
    Object.defineProperty(machine, "state", { get: () => "stopped", set: () => {}, configurable: true });
    const fromMs = clock.now();
    await assert.rejects(undo(plan), /peer-4 \(EC2 stopped it: Client.InternalError.*kms:CreateGrant/);
    assert.ok(clock.now() - fromMs >= 15 * 60_000);
    assert.equal((await sweep()).forHuman.length, 1);
    assert.deepEqual(suspended(aws), ["HealthCheck", "ReplaceUnhealthy"]);
    Object.defineProperty(machine, "state", { value: "stopped", writable: true });
    assert.deepEqual([(await sweep()).forHuman, suspended(aws)], [[], []]);
  });

  it("is held when a group in three zones replaces its stopped member", async () => {
    const { run, aws } = await liveThrough({
      fault,
      spec,
      before: (aws) => spread(aws, "peer-4"),
      meanwhile: (aws) => change(aws, "i-4", { state: "terminated" }),
    });
    assert.equal(run.verdict.value, "held", verdictText(run.verdict));
    assert.equal(aws.groups.get("peer-4")!.zones.length, 3);
  });

  for (const state of ["terminated", "running"])
    it(`is inconclusive when a machine that should be stopped is ${state}`, async () => {
      const { run } = await liveThrough({ fault, spec, meanwhile: (aws) => change(aws, "i-4", { state }) });
      assert.equal(run.verdict.value, "inconclusive", verdictText(run.verdict));
    });

  it("terminates the members that can't be stopped, and says so", async () => {
    const { aws, plan, inject } = underTest(fault);
    change(aws, "i-4", { isSpot: true });
    change(aws, "i-5", { hasEphemeralRoot: true });
    const made = await plan(spec);
    assert.match(made.says, /stop peer-6 .*kill peer-4, peer-5 \(Spot and instance-store machines can't be stopped/);
    await inject(made);
    assert.deepEqual(states(aws), ["terminated", "terminated", "stopped"]);
  });

  const obstacles: [string, (aws: FakeAws) => unknown, RegExp][] = [
    [
      "a Spot Instance that nothing replaces",
      (aws) => aws.groups.delete("peer-4") && change(aws, "i-4", { isSpot: true, tags: {} }),
      /peer-4 is a Spot Instance.*nothing would replace it/,
    ],
    ["a protected machine", (aws) => aws.unstoppable.add("i-4"), /peer-4 is protected from being stopped/],
    [
      "a machine whose group would delete its data",
      (aws) => {
        spread(aws, "peer-4");
        change(aws, "i-4", { volumes: [{ id: "vol-4", device: "/dev/xvdf", deleteOnTermination: true }] });
      },
      /data volume vol-4/,
    ],
  ];
  refuses(fault, spec, obstacles);
  for (const [name, prepare, why] of obstacles)
    it(`leaves out ${name} under select.optedIn, and says why`, async () => {
      const one = underTest(fault);
      prepare(one.aws);
      const plan = await one.plan(optedIn);
      assert.deepEqual([names(plan), plan.objections], [["peer-5", "peer-6"], []]);
      assert.match(plan.says, why);
    });

  it("takes the zone from an allowed group that has no member there, and shows the guard that group", async () => {
    const one = underTest(fault);
    spread(one.aws, "peer-1");
    const plan = await one.plan(optedIn);
    await one.inject(plan);
    assert.deepEqual([plan.groups, one.aws.groups.get("peer-1")!.subnets], [["peer-1"], ["subnet-a", "subnet-c"]]);
  });

  it("stops a pending machine as soon as it runs, and the others at once", async () => {
    const { aws, clock, plan, inject, struck } = underTest(fault);
    change(aws, "i-4", { state: "pending" });
    clock.schedule(clock.now() + 20_000, () => change(aws, "i-4", { state: "running" }));
    await inject(await plan(spec));
    assert.deepEqual(struck, ["i-5", "i-6", "i-4"]);
  });

  it("spares a machine that was terminated after planning", async () => {
    const [one, plan] = await planned(fault, spec);
    change(one.aws, "i-4", { state: "terminated" });
    await one.inject(plan);
    assert.deepEqual([one.spared, one.struck], [["i-4"], ["i-5", "i-6"]]);
  });

  for (const [name, beforeUndo, state] of [
    [
      "can't start",
      (aws: FakeAws) => (aws.meddle = (call) => (call === "StartInstances i-4" ? noCapacity : undefined)),
      "stopped",
    ],
    ["is stuck stopping", (aws: FakeAws) => change(aws, "i-4", { state: "stopping" }), "stopping"],
  ] as const)
    it(`restores all the rest when one machine ${name}, and asks for a human`, async () => {
      const { run, aws } = await liveThrough({ fault, spec, beforeUndo });
      assert.equal(run.verdict.exitCode, 6, verdictText(run.verdict));
      assert.deepEqual(
        [states(aws), suspended(aws)],
        [
          [state, "running", "running"],
          ["HealthCheck", "ReplaceUnhealthy"],
        ],
      );
    });

  it("keeps health checks suspended while starts fail for a minute", async () => {
    const [{ aws, clock, undo }, plan] = await injected(fault, spec);
    aws.meddle = (call) => (call.startsWith("Start") ? noCapacity : undefined);
    clock.schedule(clock.now() + 60_000, () => (aws.meddle = undefined));
    await undo(plan);
    assert.ok(aws.changes.lastIndexOf("StartInstances i-6") < aws.changes.lastIndexOf("ResumeProcesses peer-4"));
  });

  it("doesn't blame anybody for a launch that its undo allowed", async () => {
    const [{ aws }, plan] = await injected(fault, spec);
    aws.instances.set("i-new", { ...aws.instances.get("i-4")!, id: "i-new", state: "running", launchedAtMs: 60_000 });
    const lapses = (undoneMs: number) =>
      fault.finalCheck!(...argumentsFor(fault, plan, { world: aws.world(), undoneMs } as unknown as ObserveContext));
    assert.deepEqual(await lapses(60_400), []);
    assert.match((await lapses(65_000)).join(), /i-new.* started in eu-west-1b/);
  });
});
