import assert from "node:assert/strict";
import { renewed, type Given } from "../../../../runner/platform/kubernetes/credentials.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";

describe("renewable credentials", () => {
  let clock: SimulatedClock;
  let fetched: number;
  let lastsMs: number | undefined;
  let fails: boolean;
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
  });
  const tokenOf = async (source: ReturnType<typeof renewed>): Promise<string | undefined> =>
    (await clock.until(source.get())).token;

  it("are fetched once for all waiters", async () => {
    const source = renewed(fetch, clock);
    assert.deepEqual(
      (await clock.until(Promise.all([source.get(), source.get()]))).map(({ token }) => token),
      ["token-1", "token-1"],
    );
    assert.equal(fetched, 1);
  });

  it("are fetched before the old ones expire, which stay in use meanwhile and on failure", async () => {
    const source = renewed(fetch, clock);
    assert.equal(await tokenOf(source), "token-1");
    await clock.advance(545_000);
    fails = true;
    assert.equal(await tokenOf(source), "token-1");
    await clock.advance(10_000);
    fails = false;
    assert.equal(await tokenOf(source), "token-1");
    await clock.advance(1_000);
    assert.equal(await tokenOf(source), "token-3");
  });

  it("are awaited once the old ones have expired", async () => {
    const source = renewed(fetch, clock);
    await tokenOf(source);
    await clock.advance(700_000);
    assert.equal(await tokenOf(source), "token-2");
  });

  it("aren't fetched in a loop if that fails, or they expire at once", async () => {
    fails = true;
    const source = renewed(fetch, clock);
    await assert.rejects(clock.until(source.get()), /no login 1/);
    await assert.rejects(source.get(), /no login 1/);
    await clock.advance(6_000);
    fails = false;
    lastsMs = -1;
    assert.deepEqual([await tokenOf(source), await tokenOf(source)], ["token-2", "token-2"]);
  });

  it("are refetched when the server rejects them, but not every time", async () => {
    const source = renewed(fetch, clock);
    await tokenOf(source);
    assert.equal(source.refused(source.generation()), true);
    assert.equal(await tokenOf(source), "token-2");
    assert.equal(source.refused(1), true, "there are others by now");
    assert.equal(source.refused(2), false);
    assert.equal(await tokenOf(source), "token-2");
  });
});
