import assert from "node:assert/strict";
import type { EtcdMember, EtcdStatus, Inventory, Target } from "../../../runner/core/index.ts";
import { ownAlarmId } from "../../../runner/platform/index.ts";
import { etcdAbsences, etcdRequirements, replaceableMembers } from "../../../runner/targets/etcd-cluster.ts";

/** @param status null if it doesn't answer */
function member(id: string, status: Partial<EtcdStatus> | null = {}): EtcdMember {
  return {
    id,
    name: id,
    learner: false,
    clientUrls: [],
    status: status ? { leader: "a", term: 2, raftIndex: 9, dbSizeBytes: 1, version: "3.6.0", ...status } : undefined,
    silence: status ? undefined : "connection refused",
    instanceId: `i-${id}`,
  };
}

const cluster = (members: EtcdMember[]) =>
  ({ etcd: { clusterId: "1", members }, instances: [] }) as unknown as Inventory;
const [a, b, c] = [member("a"), member("b"), member("c")];

function differences(members: EtcdMember[], mayShrink = false): string[] {
  const [was] = etcdRequirements(cluster([a, b, c]), mayShrink);
  assert.ok(was?.code === "etcd");
  return etcdAbsences(was, cluster(members), (id) => id === "c").map(({ code }) => code);
}

describe("the etcd that comes back", () => {
  it("is the same if the member that was destroyed is replaced, or it has grown and all voters answer", () => {
    assert.deepEqual(differences([a, b, member("d")]), []);
    assert.deepEqual(differences([a, b, c, member("d")]), []);
  });

  it("differs if a dead voter is left beside its replacement, or the replacement is only a learner", () => {
    assert.deepEqual(differences([a, b, member("c", null), member("d")]), ["etcd-voters"]);
    assert.deepEqual(differences([a, b, { ...member("d"), learner: true }]), ["etcd-voters"]);
  });

  it("differs if another voter was replaced", () => {
    assert.deepEqual(differences([a, member("d"), c]), ["etcd-replaced"]);
    assert.deepEqual(differences([a, c], true), ["etcd-replaced"]);
  });

  it("may have another voter in place of one that a fault destroyed, or hit in a group", () => {
    const killed = { kind: "instance", id: "i-c", etcdMember: "c" } as Target;
    const paused = { ...killed, survives: true } as Target;
    const listed = cluster([a, b, c]);
    const grouped = { ...listed, instances: ["a", "b", "c"].map((id) => ({ id: `i-${id}`, group: "etcd" })) };
    const after = (plan: object, inventory: object = listed, spec = {}): string =>
      replaceableMembers({ kind: "command", targets: [], ...plan }, spec, inventory as Inventory).join("");
    assert.deepEqual([after({ targets: [killed] }), after({ targets: [paused] }, grouped)], ["c", "c"]);
    assert.deepEqual([after({ targets: [paused] }), after({})], ["", ""]);
    assert.equal(after({ targets: [paused] }, listed, { comesBack: false }), "c");
    assert.deepEqual([after({ kind: "during" }), after({ maySurvive: true })], ["abc", "abc"]);
  });

  it("may only be smaller if the drill says so", () => {
    assert.deepEqual([differences([a, b]), differences([a, b], true)], [["etcd-voters"], []]);
  });

  it("differs if its members follow two leaders", () => {
    assert.deepEqual(differences([a, b, member("c", { leader: "c" })]), ["etcd-leaders"]);
  });

  it("differs if it has an alarm, unless a fault raised that", () => {
    const withAlarm = (memberId: string) => [a, b, member("c", { alarms: [{ name: "NOSPACE", memberId }] })];
    assert.deepEqual(differences(withAlarm("c")), ["etcd-alarm"]);
    assert.deepEqual(differences(withAlarm(ownAlarmId("run", "fault"))), []);
  });
});
