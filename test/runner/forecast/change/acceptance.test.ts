import assert from "node:assert/strict";
import {
  acceptedSchema,
  changeExitCode,
  forecastChange,
  overlayChange,
  withAccepted,
  withAcceptedFindings,
  type Change,
} from "../../../../runner/forecast/index.ts";
import { changed, planOf, platform } from "../terraform/plans.ts";
import { manifestsIn } from "./sample.ts";

const today = "2027-01-01";
const entriesOf = (ids: string[]) => ids.map((risk) => ({ risk, why: "intended", until: today }));

async function judged(given: Change) {
  const snapshot = { ...platform(), podLabels: [] };
  const { change, after } = forecastChange(snapshot, await overlayChange(snapshot, given, "shop"));
  return {
    after,
    ids: [...change.worse, ...change.during, ...change.unknowns].map(({ acceptAs }) => acceptAs!),
    passesWith: (...ids: string[]) =>
      changeExitCode(withAcceptedFindings(change, entriesOf(ids), today), after, "worse") === 0,
  };
}

const plan = (...changes: object[]) => judged({ plans: [{ name: "plan", plan: planOf(changes) }], manifests: [] });
const listener = (port: number) => changed("aws_lb_listener", { port });
const widgets = (sizes: Record<string, number>) =>
  Object.entries(sizes).flatMap(([name, size]) =>
    manifestsIn(JSON.stringify({ apiVersion: "example.test/v1", kind: "Widget", metadata: { name }, spec: { size } })),
  );
const manifests = (sizes: Record<string, number>) =>
  judged({ plans: [], previous: widgets({ a: 1, b: 1 }), manifests: widgets(sizes) });

describe("accepting a change", () => {
  it("by its printed ids accepts no other", async () => {
    const changes = await Promise.all([
      manifests({ a: 1, b: 2 }),
      manifests({ a: 1, b: 3 }),
      manifests({ a: 1 }),
      plan(listener(81)),
      plan(listener(82)),
      ...[["delete"], ["delete", "create"]].map((actions) => plan(changed("single-az.aws_db_instance", {}, actions))),
      ...[0, 1].map((index) => plan(changed(`etcd[${index}]`, {}, ["delete"]))),
    ]);
    for (const one of changes)
      for (const other of changes)
        assert.equal(other.passesWith(...one.ids), one === other, `${one.ids[0]}; ${other.ids[0]}`);
  });

  it("holds when something unrelated is deleted with it", async () => {
    const { ids } = await plan(listener(81));
    assert.ok((await plan(listener(81), changed("etcd[0]", {}, ["delete"]))).ids.includes(ids[0]!));
  });

  it("by a plain id or a wildcard accepts an edit, but no deletion", async () => {
    const [edit, deletion] = [await manifests({ a: 1, b: 2 }), await manifests({ a: 1 })];
    for (const id of ["not-understood Widget shop/b", "not-understood *", "*", "* on update"])
      assert.deepEqual([edit.passesWith(id), deletion.passesWith(id)], [true, false], id);
    assert.deepEqual([edit.passesWith("* on delete"), deletion.passesWith("* on delete")], [false, true]);
  });

  it("needs the action for what follows from a deletion, unless the kind names it", async () => {
    const { passesWith } = await plan(changed("etcd[0]", {}, ["delete"]));
    assert.ok(!passesWith("etcd-one-machine", "*", "* on *", "* on replace"));
    assert.ok(passesWith("etcd-one-machine on replace, delete"));
    assert.ok((await plan(changed("aws_lb.this", {}, ["delete"]))).passesWith("removed target-group/third-zone"));
  });

  it("accepts the risk that it leaves, and no other", async () => {
    const { ids, after } = await plan(changed("etcd[0]", {}, ["delete"]));
    const accepted = withAccepted(after.risks, entriesOf([...ids, "* on delete"]), today).filter(({ open }) => !open);
    assert.deepEqual(
      accepted.map(({ id }) => id),
      ["etcd-one-machine"],
    );
  });

  it("gives no way to guess a sensitive value", async () => {
    const idsWith = async (token: string) => {
      const entry = changed("aws_lb_listener", { token, copy: `x-${token}` });
      entry.change.after_sensitive = { token: true };
      return (await plan(entry)).ids;
    };
    assert.deepEqual(await idsWith("sparrow"), await idsWith("swallow"));
  });

  it("names the format of a date", () => {
    for (const until of ["2027/03/04", "2027-02-30", 20270304]) {
      const { error } = acceptedSchema.safeParse({ accepted: [{ risk: "*", why: "x", until }] });
      assert.deepEqual(
        error!.issues.map(({ message }) => message.includes("YYYY-MM-DD")),
        [true],
      );
    }
  });
});
