import assert from "node:assert/strict";
import type { Activity } from "../../../runner/platform/aws/auto-scaling.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import { scalingActivities } from "../../../runner/execution/platform-watch.ts";
import { simulatedClock } from "../simulated-clock.ts";

const signal = new AbortController().signal;

/** An account that takes so long to tell of all its groups. */
function account(wholeTakesMs: number) {
  const clock = simulatedClock();
  const asked: (string | undefined)[] = [];
  const hits: Target[] = [];
  const before = clock.wall() - 60_000;
  const autoScaling = {
    async activities({ group }: { group?: string } = {}) {
      asked.push(group);
      await clock.sleep(group === undefined ? wholeTakesMs : 50);
      return [before, clock.wall()].map(
        (startedAtMs) => ({ id: `${group} ${startedAtMs}`, group: group ?? "any", startedAtMs }) as Activity,
      );
    },
  };
  const look = scalingActivities({ autoScaling, clock, hit: () => hits });
  return { asked, hits, look: () => clock.until(look(signal)) };
}

describe("scaling activities", () => {
  it("are asked for by one request for all groups", async () => {
    const { asked, hits, look } = account(500);
    hits.push({ group: "peer-1" } as Target);
    assert.equal((await look()).length, 2);
    assert.equal((await look()).length, 2);
    assert.deepEqual(asked, [undefined, undefined]);
  });

  it("are asked for by the groups that were hit, in turn, where an account has too many to tell of all", async () => {
    const { asked, hits, look } = account(60_000);
    assert.deepEqual(await look(), []);
    hits.push(...["peer-1", "peer-2", "peer-1"].map((group) => ({ group }) as Target), {} as Target);
    const seen = [...(await look()), ...(await look()), ...(await look())];
    assert.deepEqual(new Set(asked.slice(1)), new Set(["peer-1", "peer-2"]));
    assert.equal(asked.length, 4);
    assert.equal(seen.length, 3, "what began before the drill is left out");
  });
});
