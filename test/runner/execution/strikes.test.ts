import assert from "node:assert/strict";
import { Strikes } from "../../../runner/execution/injection.ts";
import { podTarget } from "../probes/sample-cluster.ts";

describe("what one injection has hit", () => {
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

  it("is what its calls have hit, as long as it lasts", async () => {
    assert.deepEqual(await hitBy(() => {}), ["a from 5000"]);
  });

  it("is all that was not spared once it has returned", async () => {
    assert.deepEqual(await hitBy((strikes) => strikes.end("injected")), ["a from 5000", "b", "c"]);
  });

  it("is not known of what no call has hit where it failed", async () => {
    assert.deepEqual(await hitBy((strikes) => strikes.end("failed")), ["a from 5000", "b perhaps", "c perhaps"]);
  });
});
