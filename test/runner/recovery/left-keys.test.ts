import assert from "node:assert/strict";
import { findLeftKeys } from "../../../runner/recovery/sweep.ts";
import { FakeAws } from "../faults/fake-aws.ts";

describe("the keys that probes of dead runs have left in etcd", () => {
  it("are found by run, with the command that deletes them; the marks of alarms are none", async () => {
    const aws = new FakeAws();
    const world = aws.world();
    const prefix = world.environment.etcd!.prefix;
    for (const key of ["run-1/writes/a", "run-1/writes/b", "run-2/history/x/y", "alarms/8e9e05c52164694d"])
      aws.etcd.keys.set(prefix + key, "{}");
    aws.etcd.keys.set("theirs/run-3/writes/a", "{}");
    const left = await findLeftKeys(world);
    assert.deepEqual(
      left.map(({ run, count }) => [run, count]),
      [
        ["run-1", 2],
        ["run-2", 1],
      ],
    );
    assert.match(left[0]!.todo, new RegExp(`^etcdctl .* del --prefix ${prefix}run-1/$`));
  });
});
