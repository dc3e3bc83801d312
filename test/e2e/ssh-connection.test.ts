import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../eventually.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { startSshd } from "./store-servers.ts";

describe("commands that share an ssh connection", () => {
  for (const [givenUp, other] of [
    ["first", "second"],
    ["second", "first"],
  ] as const)
    it(`the ${other} finishes although the ${givenUp} times out`, async () => {
      const folder = tempFolder();
      const world = worldFor(await startSshd());
      afterTest(() => world.close());
      const machines = await world.machines();
      const timeout = new AbortController();
      const start = (name: string) =>
        machines.run(
          { id: "bastion", name: "bastion", address: "127.0.0.1" },
          `cd ${folder}; touch ${name}; while [ -e ${name} ] && [ ! -e go ]; do sleep 0.05; done; echo done`,
          { signal: name === givenUp ? timeout.signal : undefined },
        );
      const running = { first: start("first"), second: start("second") };
      await eventually("both to run", () => [givenUp, other].every((name) => existsSync(join(folder, name))));
      timeout.abort(new Error("timed out"));
      await assert.rejects(running[givenUp], /timed out/);
      put(folder, "go", "");
      assert.deepEqual(await running[other], { exitCode: 0, output: "done" });
    });
});
