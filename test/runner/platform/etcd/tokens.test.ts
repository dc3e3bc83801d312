import assert from "node:assert/strict";
import { tokensOf, type Login, type Tokens } from "../../../../runner/platform/etcd/tokens.ts";
import { simulatedClock } from "../../simulated-clock.ts";

/** A cluster that checks a password for so long, and whose members take each other's tokens. */
function cluster({ loginMs = 100 } = {}) {
  const clock = simulatedClock();
  const login: Login = {};
  const good = new Set<string>();
  let logins = 0;
  const member = ({ isDead = false } = {}): Tokens =>
    tokensOf("root", clock, login, async (timeoutMs) => {
      logins += 1;
      const token = `token-${logins}`;
      await clock.sleep(isDead ? timeoutMs : loginMs);
      if (isDead) throw new Error("no answer");
      good.add(token);
      return token;
    });
  const ask = (tokens: Tokens): Promise<string> =>
    tokens.always(1_000, async (_timeoutMs, token) => {
      if (token === undefined || !good.has(token)) throw new Error("etcdserver: invalid auth token");
      return token;
    });
  return { clock, good, member, ask, logins: () => logins };
}

describe("the tokens of etcd", () => {
  it("are asked for once, for all members and for each connection that comes later", async () => {
    const { clock, member, ask, logins } = cluster();
    const all = Array.from({ length: 9 }, () => member());
    assert.deepEqual(new Set(await clock.until(Promise.all(all.map(ask)))), new Set(["token-1"]));
    await clock.until(ask(member()));
    assert.equal(logins(), 1);
  });

  it("are not waited for where the first who asked gets no answer", async () => {
    const { clock, member, ask } = cluster();
    const [dead, alive] = [member({ isDead: true }), member()];
    const silent = ask(dead).catch((error: Error) => error.message);
    const startMs = clock.now();
    assert.equal(await clock.until(ask(alive)), "token-2");
    assert.ok(clock.now() - startMs <= 500);
    assert.equal(await clock.until(silent), "no answer");
  });

  it("are renewed once they are refused, and the question is put again", async () => {
    const { clock, good, member, ask, logins } = cluster();
    const all = [member(), member()];
    await clock.until(Promise.all(all.map(ask)));
    good.clear();
    assert.deepEqual(await clock.until(Promise.all(all.map(ask))), ["token-2", "token-2"]);
    assert.equal(logins(), 2);
  });
});
