import assert from "node:assert/strict";
import { assertExampleLoads, assertKeysDescribed } from "../../runner/kinds/contract/definition.ts";
import { loadKinds, type Fault } from "../../runner/kinds/index.ts";
import { kindFiles } from "../../runner/kinds/kind-files.ts";
import { targetPolicyRefusals } from "../../runner/planning/target-policy.ts";
import { faultBase } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";
import { injected, platformFor, underTest } from "../runner/faults/fault-under-test.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { neededKeys, someTargets } from "./some-targets.ts";

const { faults, probes } = await loadKinds();

describe("every kind of fault", () => {
  it("has a name that a drill can use, in only one family", () => {
    assert.deepEqual(
      Object.keys(faults),
      kindFiles("faults").map(({ name }) => name),
    );
    for (const kind of Object.keys(faults)) assert.match(kind, /^[a-z][a-z0-9]*(-[a-z0-9]+)*$/);
  });

  for (const [kind, fault] of Object.entries(faults)) {
    describe(kind, () => honours(kind, fault));
  }
});

function honours(kind: string, fault: Fault): void {
  it("is named after its file", () => assert.equal(fault.name, kind));

  it("runs through the engine's own lifecycle, without a plugin's host", () => assert.equal(fault.host, undefined));

  it("has a summary that fits into 80 columns", () => {
    assert.match(fault.summary, /^[a-z].{20,58}[^.]$/);
    assert.match(fault.description ?? "None.", /^[A-Z].*\.$/);
  });

  it("describes its own keys, repeats no common key, and rejects unknown ones", () => {
    assert.deepEqual(
      Object.keys(fault.schema.shape).filter((key) => key in faultBase.shape),
      [],
    );
    assertKeysDescribed(kind, fault);
    assert.doesNotThrow(() => fault.schema.parse(neededKeys(fault)));
    assert.equal(fault.schema.safeParse({ ...neededKeys(fault), nosuchkey: 1 }).success, false);
  });

  it("uses only the common selectors", () => {
    assert.deepEqual(
      fault.selects.filter((key) => !(key in selectSchema.shape)),
      [],
    );
  });

  // It changes nothing on the platform: see test/runner/faults/services/surge.test.ts.
  if (fault.raisesLoad) return;
  const aZone = someTargets(fault);

  // Only the environment knows what a command does.
  if (!fault.needs?.includes("commands"))
    it("has words for a verdict", () => {
      const { participle, clause } = fault.traits?.wording ?? {};
      assert.match(participle ?? clause ?? "", /^(?:[\w /']|\{targets\}|\{[\w ]+\|[\w ]+\})+$/);
    });

  it("has an example that loads and plans", async () => {
    assertExampleLoads(kind, { faults, probes });
    const { select, ...own } = fault.example;
    const plan = await underTest(fault).plan({
      ...own,
      select: select?.zone === "any" ? { ...select, zone: "eu-west-1b" } : select,
    });
    assert.deepEqual(plan.objections, []);
  });

  it("lists its IAM actions, each once, or its RBAC rules", () => {
    const { iam, rbac = [] } = fault.permissions;
    assert.ok(
      iam.length > 0 || rbac.length > 0 || fault.needs?.some((one) => one === "reach" || one === "etcd"),
      "or what its login may do",
    );
    if (fault.needs?.includes("kubernetes")) assert.ok(rbac.length > 0);
    for (const { resources, verbs } of rbac) assert.ok(resources.length > 0 && verbs.length > 0);
    for (const action of iam) assert.match(action, /^[a-z0-9-]+:[A-Z][A-Za-z0-9]+$/);
    assert.equal(new Set(iam).size, iam.length);
  });

  it("makes no change that its permissions don't list", async () => {
    const [one, plan] = await injected(fault, aZone);
    if (plan.undo) await one.undo(plan);
    const allowed = new Set(
      [fault.permissions, ...(fault.conditionalPermissions ?? [])]
        .flatMap(({ iam }) => iam)
        .map((action) => action.split(":")[1]),
    );
    // Auto Scaling and EC2 both have a DeleteTags; each is listed where it is used.
    const asked = new Set(
      one.aws.changes.filter((change) => /^[A-Z]/.test(change)).map((change) => change.split(" ")[0]!),
    );
    assert.deepEqual(
      [...asked].filter((action) => !allowed.has(action)),
      [],
    );
    const rules = [...(fault.permissions.rbac ?? []), ...(fault.permissions.optionalRbac ?? [])].flatMap(
      ({ resources, verbs }) => resources.flatMap((resource) => verbs.map((verb) => `${verb} ${resource}`)),
    );
    const used = [...one.aws.changes.filter((change) => /^[a-z]/.test(change)), ...one.aws.kubernetes.reads].map(
      (call) => call.split(" ").slice(0, 2).join(" "),
    );
    assert.deepEqual(
      used.filter((call) => !rules.includes(call)),
      [],
    );
  });

  it("has a described undo exactly when its plan has an undo record, which survives the disk", async () => {
    const plan = await underTest(fault).plan(aZone);
    assert.equal(fault.undo !== undefined, plan.undo !== null);
    assert.equal(fault.undoneBy !== undefined, plan.undo !== null);
    assert.deepEqual(JSON.parse(JSON.stringify(plan.undo)), plan.undo);
  });

  it("rebuilds its undo record from the ownership tags alone", async () => {
    assert.equal(fault.fromTags !== undefined, fault.undo !== undefined);
    if (!fault.fromTags) return;
    const [one, plan] = await injected(fault, aZone);
    const { undone, forHuman } = await one.sweep();
    assert.deepEqual(forHuman, []);
    assert.deepEqual(
      undone.map(({ run, drill, fault: id }) => ({ run, drill, id })),
      [{ run: "run-1", drill: "d", id: plan.undo!["fault"] }],
    );
    for (const { mark } of undone.flatMap(({ things }) => things))
      assert.ok(
        Date.parse(mark.expires!) - Date.parse(mark.note!.since) >= 120_000,
        "without `for`, its marks outlast the longest time that it may stay",
      );
    assert.deepEqual((await one.sweep()).undone, [], "a second sweep finds nothing");
  });

  it("plans without changing anything, describes the plan, and picks the same targets again", async () => {
    const aws = platformFor(fault);
    const one = underTest(fault, aws);
    const plan = await one.plan(aZone);
    assert.ok(plan.says.length > 20);
    assert.deepEqual(plan.objections, []);
    assert.deepEqual(aws.changes, []);
    assert.deepEqual(await one.plan(aZone), plan);
  });

  it("reports what it touches, so that an environment can deny it", async () => {
    const aws = platformFor(fault);
    const plan = await underTest(fault, aws).plan(aZone);
    const planned = { ...plan, id: "f", kind: "k", when: "0s" };
    const environment = sampleEnvironment({ deny: { names: ["*"] } });
    assert.match(
      targetPolicyRefusals(planned, environment, aws.inventory()).join(),
      /^fault f would hit \S.*, which environment staging denies \(deny\.names: \*\)/,
    );
  });

  if (fault.selects.length > 0)
    it("rejects an empty selection", async () => {
      await assert.rejects(
        underTest(fault).plan({ ...aZone, select: { ...aZone.select, names: ["nobody"] } }),
        /matches no/,
      );
    });
}
