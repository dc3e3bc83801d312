import assert from "node:assert/strict";
import { EtcdHistory } from "../../../runner/consistency/etcd-history.ts";
import { checkEtcd } from "../../../runner/consistency/etcd/check.ts";
import { etcdLog, type EtcdLogOptions } from "./etcd-log.ts";

/** The finding on linearizability, and the work that it took, in looks at the budget. */
function checked(options: Partial<EtcdLogOptions>) {
  const history = new EtcdHistory();
  for (const record of etcdLog({ seed: 1, operations: 20_000, members: 1, ...options })) history.add(record);
  history.close();
  let looks = 0;
  const [finding] = checkEtcd(history, { over: () => (looks += 1) > 200, memoryBytes: Infinity });
  return { ...finding!, looks };
}

describe("a long history with a kill every second", () => {
  it("is linearizable, with ten times the work for ten times the operations", () => {
    const [short, long] = [checked({ operations: 5_000 }), checked({ operations: 50_000 })];
    assert.deepEqual([short.verdict, long.verdict], ["held", "held"]);
    assert.ok(long.looks <= 12 * short.looks, `${short.looks} and ${long.looks}`);
  });

  it("is linearizable if no watch saw the lost writes, and others write too", () =>
    assert.equal(checked({ watched: false, foreign: 0.2 }).verdict, "held"));

  it("is broken by versions that no lost write can explain", () =>
    assert.equal(checked({ bug: "miscounts" }).counterexample?.violation.code, "conflict"));

  it("is broken by revisions that the member forgot", () =>
    assert.equal(checked({ bug: "forgets" }).counterexample?.violation.code, "revision-lost"));
});
