import assert from "node:assert/strict";
import { stuckInWords } from "../../../reports/words/cleanup.ts";
import type { Fault } from "../../../runner/kinds/fault.ts";
import type { World } from "../../../runner/platform/world.ts";
import deploymentScale from "../../../runner/faults/kubernetes/deployment-scale/deployment-scale.ts";
import diskFail from "../../../runner/faults/machines/disk-fail/disk-fail.ts";
import networkCut from "../../../runner/faults/machines/network-cut/network-cut.ts";
import volumeDetach from "../../../runner/faults/aws/volume-detach/volume-detach.ts";
import kubeApi from "../../../runner/probes/kubernetes/kube-api/kube-api.ts";
import { folderUndo } from "../../../runner/probes/etcd/keyspace/keys.ts";
import { whyNotToReach } from "../../../runner/undoing/index.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { injected, underTest } from "../faults/fault-under-test.ts";

const denying = (aws: FakeAws, deny: World["environment"]["deny"]): World => {
  const world = aws.world();
  return { ...world, environment: { ...world.environment, deny } };
};
const first = { select: { names: ["peer-1"] }, for: 10_000 };

/** Injects a fault on one machine, and edits the marker there. */
async function edited(fault: Fault, from: string | RegExp, to: string) {
  const [one] = await injected(fault, first);
  const { inForce } = one.aws.machines;
  for (const [place, tags] of inForce) {
    const undo = tags["firedrill:undo"]!.replaceAll(from, to);
    assert.notEqual(undo, tags["firedrill:undo"]);
    inForce.set(place, { ...tags, "firedrill:undo": undo });
  }
  return one;
}

describe("edited undo records", () => {
  it("a marker only applies to the machine where it was found", async () => {
    const one = await edited(networkCut, '"id":"i-1"', '"id":"i-2"');
    assert.deepEqual((await one.sweep()).forHuman, []);
    assert.equal(one.aws.machines.isChanged("i-1"), false);
  });

  for (const [fault, from, to] of [
    [networkCut, '"direction"', '"ports":["22; id"],"direction"'],
    [diskFail, "EIO", "EIO'; id; '"],
  ] as const) {
    it(`a marker with ${to} reaches no script`, async () => {
      const one = await edited(fault, from, to);
      const { undone, forHuman } = await one.sweep();
      assert.deepEqual(undone, []);
      assert.match(stuckInWords(forHuman[0]!).why, /somebody has edited them/);
    });
  }

  for (const [fault, spec, deny, says] of [
    [volumeDetach, first, { names: ["peer-1"] }, /would change peer-1, .*deny\.names: peer-1/],
    [
      deploymentScale,
      { select: { owner: "deployment/web" }, to: 1 },
      { namespaces: ["shop"] },
      /shop\/web, .*deny\.namespaces/,
    ],
    [networkCut, first, { names: ["peer-1"] }, /^$/],
  ] as const) {
    it(`a sweep leaves what is denied: ${fault.summary}`, async () => {
      const [{ aws, clock }] = await injected(fault, spec);
      const { length } = aws.changes;
      const { forHuman } = await underTest(fault, aws, denying(aws, deny as never), clock).sweep();
      assert.match(forHuman.map((stuck) => stuckInWords(stuck).why).join(), says);
      assert.equal(aws.changes.length, length);
    });
  }

  it("a journal may only name machines that the environment knows and allows", async () => {
    const aws = new FakeAws();
    const world = denying(aws, { names: ["peer-2"] });
    const [one, two] = aws.inventory().instances.filter(({ id }) => ["i-1", "i-2"].includes(id));
    assert.equal(await whyNotToReach([one!], world, false), undefined);
    assert.match((await whyNotToReach([two!], world, false))!, /denies/);
    assert.match((await whyNotToReach([{ ...one!, address: "elsewhere.invalid" }], world, false))!, /doesn't know/);
    assert.equal(await whyNotToReach([{ id: "i-gone", name: "gone" }], world, true), undefined, "one's own run");
  });

  it("a probe's record only deletes that run's data", async () => {
    const context = { world: new FakeAws().world(), run: { id: "run-1" } } as never;
    await assert.rejects(folderUndo.undo({ prefix: "/registry/" }, context), /nothing was deleted/);
    await assert.rejects(kubeApi.undo!({ namespace: "kube-system", lease: "kube-scheduler" }, context), /firedrill-/);
  });
});
