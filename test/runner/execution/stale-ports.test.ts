import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { Worker } from "node:worker_threads";
import { newUnansweredCounts, portReserver } from "../../../runner/execution/observers/stale-ports.ts";
import { knock } from "../../../runner/platform/network.ts";
import { freePort, freePorts, listen } from "../../scratch.ts";
import { simulatedClock } from "../simulated-clock.ts";

const isBound = (port: number): Promise<boolean> =>
  knock("127.0.0.1", port, new AbortController().signal).then(
    () => true,
    () => false,
  );

describe("the source ports of unanswered connections", () => {
  it("are known after their thread has ended, without those that connected", async () => {
    const [open, closed] = [await listen(createServer((socket) => socket.end())), await freePort()];
    const counts = newUnansweredCounts();
    const module = import.meta.resolve("../../../runner/execution/observers/stale-ports.ts");
    const program = `import(${JSON.stringify(module)}).then(({ countUnanswered }) => {
      countUnanswered(require("node:worker_threads").workerData);
      for (const port of [${[open, closed, open, open, closed].join()}])
        require("node:net").connect(port, "127.0.0.1").on("error", () => {}).resume();
    })`;
    await once(new Worker(program, { eval: true, workerData: counts }), "exit");
    assert.equal(
      counts.reduce((sum, count) => sum + count),
      2,
    );
  });

  it("are reserved for two minutes, and the oldest make room for those of the latest run", async () => {
    const clock = simulatedClock();
    const reserve = portReserver(clock, assert.ifError, 2);
    const ports = await freePorts(3);
    const bound = () => Promise.all(ports.map(isBound));
    for (const port of ports) {
      reserve(newUnansweredCounts().fill(1, port, port + 1));
      await clock.advance(10_000);
    }
    assert.deepEqual(await bound(), [false, true, true]);
    await clock.advance(109_000);
    assert.deepEqual(await bound(), [false, false, true]);
    await clock.advance(1_000);
    assert.deepEqual(await bound(), [false, false, false]);
  });
});
