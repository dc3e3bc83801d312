import assert from "node:assert/strict";
import { journalWords } from "../../../reports/words/endings.ts";
import type { Group, PlannedFault } from "../../../runner/core/index.ts";
import { targetOf, type HitTarget } from "../../../runner/kinds/index.ts";
import type { RegisteredTarget } from "../../../runner/platform/index.ts";
import { MachineServices } from "../../../runner/targets/machine-services.ts";
import { notServing, type Registration } from "../../../runner/targets/target-groups.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { awsError } from "../faults/fake-errors.ts";
import { samplePlatform } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

const { signal } = new AbortController();
const sample = samplePlatform();
type States = Record<string, string>;

/** Hits i-1, of a group of two in the target group `web`. */
async function setUp(
  fate: Partial<HitTarget>,
  { isAttached = true, second = "healthy", isDenied = false, checkPort = 80 } = {},
) {
  const [aws, clock, notes] = [new FakeAws(), simulatedClock(), [] as string[]];
  const targets: RegisteredTarget[] = [];
  aws.targetGroups.push({ arn: "web", name: "web", targetType: "instance", balancers: ["a"], attributes: {}, targets });
  const show = (states: States, group?: Partial<Group>) => {
    targets.splice(0, 9, ...Object.entries(states).map(([id, state]) => ({ id, state, port: 80, checkPort })));
    const instances = sample.instances.filter(({ id }) => id in states).map((one) => ({ ...one, group: "app" }));
    const members = instances.map(({ id, zone }) => ({ instanceId: id, zone, lifecycle: "InService", healthy: true }));
    const own = { name: "app", desired: 2, members, targetGroups: isAttached ? ["web"] : [], ...group };
    return { ...sample, instances, groups: [{ ...sample.groups[0]!, ...own }] };
  };
  const before = show({ "i-1": "healthy", "i-2": second });
  const target = { ...targetOf(before.instances[0]!, before), ...fate };
  const denied = isDenied && { loadBalancing: () => Promise.reject(awsError("AccessDenied", "no")) };
  const world = { ...aws.world(), ...denied };
  const services = new MachineServices({ world, clock, note: (fact) => notes.push(journalWords.note(fact)) });
  await services.preflight([{ targets: [target] } as unknown as PlannedFault], before, signal);
  const { requires } = services.addTo({ id: target.id, requires: [] }, target, before);
  const killed = new Set(target.survives ? [] : [target.id]);
  const absent = async (states: States, group?: Partial<Group>): Promise<string> => {
    const found = await services.check(requires, { inventory: show(states, group), killed, targets: [target] }, signal);
    return found.flatMap(([, some]) => some.map(journalWords.absence)).join();
  };
  return { absent, clock, notes };
}

describe("a machine behind a load balancer", () => {
  const rebooted = { survives: true, silenced: true } as const;
  const both = { "i-1": "healthy", "i-2": "healthy" };
  const short = "target group web has 1 of 2 healthy targets";

  for (const isAttached of [true, false])
    it(`is replaced once the new one is healthy, if ${isAttached ? "its group" : "a controller"} registers it`, async () => {
      const { absent } = await setUp({}, { isAttached });
      assert.equal(await absent({ ...both, "i-3": "unhealthy" }), short);
      assert.equal(await absent({ "i-2": "healthy", "i-3": "healthy" }), "");
      assert.equal(await absent({ "i-2": "healthy" }, { desired: 1 }), "", "scaled in");
    });

  it("is missing for the reason that the load balancer gives for its replacement", () => {
    const was = { name: "web", machine: "i-old", registeredAs: "i-old", serving: 1 } as Registration;
    const targets = [
      { id: "i-old", state: "unhealthy", description: "Request timed out" },
      { id: "i-new", state: "unhealthy", description: "Health checks failed with these codes: [500]" },
    ];
    assert.deepEqual(notServing(was, targets, { inventory: sample, killed: new Set(["i-old"]) }), [
      { code: "target-group", name: "web", has: 0, of: 1, why: targets[1]!.description },
    ]);
  });

  it("is back from a reboot once the load balancer has had time to check it", async () => {
    const { absent, clock } = await setUp(rebooted);
    assert.match(await absent(both), /web hasn't had time to check peer-1/);
    await clock.advance(65_000);
    assert.equal(await absent(both), "");
  });

  it("is not back while it is unhealthy, even after a scale-out", async () => {
    const { absent } = await setUp(rebooted);
    assert.match(await absent({ ...both, "i-1": "unhealthy", "i-3": "healthy" }), /peer-1 is unhealthy in target/);
    assert.equal(await absent(both), "");
  });

  it("may leave its place to a standby", async () => {
    const { absent } = await setUp(rebooted, { second: "unhealthy" });
    assert.match(await absent({ "i-1": "unhealthy", "i-2": "unhealthy" }), /has no healthy target/);
    assert.equal(await absent({ "i-1": "unhealthy", "i-2": "healthy" }), "");
  });

  it("needn't be healthy where that only means that it has one of a Service's pods", async () => {
    const { absent } = await setUp(rebooted, { checkPort: 31_000 });
    assert.equal(await absent({ ...both, "i-1": "unhealthy" }), "");
  });

  it("is said to be unchecked under a policy that doesn't allow it", async () => {
    const { absent, notes } = await setUp({}, { isDenied: true });
    assert.equal(await absent({}), "");
    assert.match(notes.join(), /couldn't check the target groups .* lack elasticloadbalancing:Describe/);
  });
});
