import assert from "node:assert/strict";
import type { Target } from "../../../runner/core/index.ts";
import { followEtcdAbsences } from "../../../runner/execution/etcd-absences.ts";
import { samplePlatform, sampleTarget } from "../sample-platform.ts";

const numbers = [1, 2, 3, 4, 5, 6, 7, 8, 9];
const inventory = samplePlatform({ member: (n) => ({ endpoint: `peer-${n}`, endpointPort: 2379 }) });
const machine = (n: number): Target => sampleTarget("instance", `i-${n}`, { etcdMember: `${n}${n}${n}` });

/** The members that a fault has hit, and those that it may have. */
function absent(targets: readonly Target[], settings: object = {}): number[][] {
  const plan = { id: "f", kind: "any", when: "0s", says: "", targets, undo: null, objections: [] };
  const fault = { spec: { id: "f", kind: "any", ...settings }, plan, beganMs: 1, strikes: { restoredMs: undefined } };
  const at = followEtcdAbsences(inventory, () => [fault])!;
  return [undefined, true].map((isUnsure) =>
    numbers.filter((n) => at({ host: `peer-${n}`, port: 2379 }).absences.some((one) => one.isUnsure === isUnsure)),
  );
}

describe("the etcd members that a fault takes away", () => {
  it("are those among its targets", () => {
    assert.deepEqual(absent([machine(2), machine(3)]), [[2, 3], []]);
    assert.deepEqual(absent([sampleTarget("instance", "worker"), sampleTarget("pod", "web-1")]), [[], []]);
  });

  it("may be one whose machine runs a process that is hit, such as a proxy", () => {
    assert.deepEqual(absent([sampleTarget("process", "haproxy", { machine: "i-4" })]), [[], [4]]);
  });

  it("may be any, without targets or with a plugin's", () => {
    for (const targets of [[], [sampleTarget("external", "container")]])
      assert.deepEqual(absent(targets), [[], numbers]);
  });

  it("may be the others, after a cut from peers or around most members", () => {
    assert.deepEqual(absent([machine(1)], { peers: { zone: "eu-west-1b" } }), [[1], numbers.slice(1)]);
    assert.deepEqual(absent(numbers.slice(0, 5).map(machine)), [numbers.slice(0, 5), numbers.slice(5)]);
  });
});
