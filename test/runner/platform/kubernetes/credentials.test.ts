import assert from "node:assert/strict";
import { renewed, type Given } from "../../../../runner/platform/kubernetes/credentials.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";

describe("renewable credentials", () => {
  let clock: SimulatedClock;
  let fetched: number;
  let lastsMs: number | undefined;
  let fails: boolean;
  let source: ReturnType<typeof renewed>;
  const fetch = async (): Promise<Given> => {
    fetched += 1;
    const mine = fetched;
    await clock.sleep(100);
    if (fails) throw new Error(`no login ${mine}`);
    return { credentials: { token: `token-${mine}` }, expiresMs: lastsMs && clock.wall() + lastsMs };
  };
  beforeEach(() => {
    clock = simulatedClock();
    fetched = 0;
    lastsMs = 600_000;
    fails = false;
    source = renewed(fetch, clock);
  });
  const tokenOf = async (): Promise<string | undefined> => (await clock.until(source.get())).token;

  it("are fetched once for all waiters", async () => {
    assert.deepEqual(
      (await clock.until(Promise.all([source.get(), source.get()]))).map(({ token }) => token),
      ["token-1", "token-1"],
    );
    assert.equal(fetched, 1);
  });

  it("are fetched before the old ones expire, which stay in use meanwhile and on failure", async () => {
    assert.equal(await tokenOf(), "token-1");
    await clock.advance(545_000);
    fails = true;
    assert.equal(await tokenOf(), "token-1");
    await clock.advance(10_000);
    fails = false;
    assert.equal(await tokenOf(), "token-1");
    await clock.advance(1_000);
    assert.equal(await tokenOf(), "token-3");
  });

  it("are awaited once the old ones have expired", async () => {
    await tokenOf();
    await clock.advance(700_000);
    assert.equal(await tokenOf(), "token-2");
  });

  it("aren't fetched in a loop if that fails, or they expire at once", async () => {
    fails = true;

    await assert.rejects(clock.until(source.get()), /no login 1/);
    await assert.rejects(source.get(), /no login 1/);
    await clock.advance(6_000);
    fails = false;
    lastsMs = -1;
    assert.deepEqual([await tokenOf(), await tokenOf()], ["token-2", "token-2"]);
  });

  it("are refetched once for all the requests that were rejected together", async () => {
    await tokenOf();
    assert.deepEqual([source.refused(1), source.refused(1), source.refused(1)], [true, true, true]);
    assert.deepEqual([await tokenOf(), await tokenOf()], ["token-2", "token-2"]);
  });

  it("are refetched when the server rejects them, but not every time", async () => {
    await tokenOf();
    assert.equal(source.refused(source.generation()), true);
    assert.equal(await tokenOf(), "token-2");
    assert.equal(source.refused(1), true, "there are others by now");
    assert.equal(source.refused(2), false);
    assert.equal(await tokenOf(), "token-2");
  });
});
