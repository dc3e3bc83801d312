import assert from "node:assert/strict";
import { clientOf } from "../../../../runner/platform/machines/client.ts";

describe("the state of a change on a machine", () => {
  const saying = (output: string) =>
    clientOf({ run: async () => ({ exitCode: 0, output }) }).see(
      { id: "i-1", name: "web-a" },
      { key: "k", seen: "true" },
    );

  it("is what its check prints", async () => {
    assert.deepEqual(await saying("took it is slow"), { took: true, inForce: true, says: "it is slow" });
  });

  it("is unknown for no output, or unexpected output", async () => {
    await assert.rejects(
      saying(""),
      new Error(
        "cannot tell whether it took effect on web-a: the check printed nothing; make sure that the output of commands there gets back to firedrill",
      ),
    );
    await assert.rejects(saying("Welcome!"), /printed “Welcome!”$/);
  });
});
