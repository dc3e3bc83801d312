import assert from "node:assert/strict";
import { Strikes } from "../../../runner/execution/strikes.ts";
import { podTarget } from "../probes/kubernetes/sample-cluster.ts";

describe("the targets hit by an injection", () => {
  const targets = ["a", "b", "c"].map((id) => podTarget(id, { id }));
  const hitBy = async (isOver: (strikes: Strikes) => void): Promise<string[]> => {
    const strikes = new Strikes(targets, () => 5_000);
    await strikes.strike(["a"], async () => "done");
    await assert.rejects(strikes.strike(["b"], async () => Promise.reject(new Error("refused"))));
    isOver(strikes);
    return strikes
      .hit()
      .map(
        ({ id, isUnsure, sentMs }) =>
          `${id}${isUnsure ? " perhaps" : ""}${sentMs === undefined ? "" : ` from ${sentMs}`}`,
      );
  };

  it("are those of its calls so far, while it runs", async () => {
    assert.deepEqual(await hitBy(() => {}), ["a from 5000"]);
  });

  it("are all that weren't spared, once it has returned", async () => {
    assert.deepEqual(await hitBy((strikes) => strikes.end("injected")), ["a from 5000", "b", "c"]);
  });

  it("are unknown beyond its calls, if it failed", async () => {
    assert.deepEqual(await hitBy((strikes) => strikes.end("failed")), ["a from 5000", "b perhaps", "c perhaps"]);
  });
});
