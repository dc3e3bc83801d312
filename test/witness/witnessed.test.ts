import assert from "node:assert/strict";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { witnessed, type Witness } from "./witnessed.ts";

const runs = (value: string) => ({
  isEmpty: () => false,
  report: () => ({ verdict: { value, headline: value } }) as JudgedRun,
});
const drill = () => Promise.resolve("ended");

/** After the verdict, the platform goes through these states, one for each look, and stays in the last. */
function watching(...states: string[]): Witness<string[]> {
  const seen: string[] = [];
  return {
    restMs: 8,
    unsettled() {
      seen.push(states[seen.length] ?? states.at(-1)!);
      return Promise.resolve(seen.slice(-1).filter((state) => state !== "at rest"));
    },
    stop: () => Promise.resolve([...seen]),
    contradictions: (_, all) => all.filter((state) => state === "writes are lost"),
  };
}

describe("a drill beside a witness", () => {
  it("passes if the platform comes to rest without harm", async () => {
    const { ended, seen } = await witnessed(watching("syncing", "at rest"), runs("held"), drill);
    assert.deepEqual([ended, ...new Set(seen)], ["ended", "syncing", "at rest"]);
  });

  it("fails on a loss after the verdict, although the platform seemed at rest before it", async () => {
    const witness = watching("at rest", "two primaries", "at rest", "writes are lost", "at rest");
    await assert.rejects(witnessed(witness, runs("held"), drill), /contradicts “held”\n- writes are lost$/);
  });

  it("fails if the platform never comes to rest, unless it may stay broken and the drill didn't hold", async () => {
    const stuck = { ...watching("two primaries"), timeoutMs: 10 };
    const sabotaged = { ...stuck, mayStayBroken: true };
    await assert.rejects(witnessed(stuck, runs("broken"), drill), /never came to rest: two primaries/);
    await assert.rejects(witnessed(sabotaged, runs("held"), drill), /never came to rest: two primaries/);
    await witnessed(sabotaged, runs("broken"), drill);
  });

  it("stops the witness if the drill throws, and shows the drill's error", async () => {
    let stops = 0;
    const witness = { ...watching(), stop: () => Promise.reject(new Error(`stop ${++stops}`)) };
    await assert.rejects(
      witnessed(witness, runs("held"), () => Promise.reject(new Error("exit code 2"))),
      /exit code 2/,
    );
    assert.equal(stops, 1);
  });
});
