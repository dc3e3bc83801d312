import assert from "node:assert/strict";
import { createMask } from "../../../../runner/core/index.ts";
import { openCredentials } from "../../../../runner/platform/credentials/client.ts";
import { followingCountdown } from "../../../../runner/platform/credentials/countdown.ts";
import { parseToken } from "../../../../runner/platform/token.ts";
import { simulatedClock } from "../../simulated-clock.ts";

const url = "https://api.test";

/** Ten requests a second for a minute. The service takes the token that the issuer would give at that moment. */
async function measure(issue: (ms: number) => { token: string; expires_in?: number }, startMs = 0) {
  const clock = simulatedClock(0);
  await clock.advance(startMs);
  let asked = 0;
  const next = followingCountdown(async (signal) => {
    await clock.sleep(20, signal);
    asked += 1;
    return parseToken(JSON.stringify(issue(clock.now())), "the issuer");
  }, clock);
  const obtain = async (signal: AbortSignal) => {
    const { value, ...times } = await next(signal);
    return { ...times, headers: { value }, secrets: [], isStated: true };
  };
  const credentials = await openCredentials(
    { credentials: { [url]: { token: "unused" } } },
    { clock, mask: createMask(), sourceOf: () => ({ obtain }) },
  );
  const login = credentials.for({ url });
  await clock.advance(1_100);
  let [failed, unknown] = [0, 0];
  for (; clock.now() < 59_000; await clock.advance(100)) {
    const sent = login.headers();
    const status = sent?.["value"] === issue(clock.now()).token ? 200 : 401;
    if (!sent || !login.answered(status, sent)) unknown += 1;
    else if (status === 401) failed += 1;
  }
  credentials.close();
  return { failed, unknown, asked, problems: credentials.problems().map(({ why }) => why) };
}

const tokenAt = (ms: number): string => `token-${Math.floor(ms / 20_000)}`;
const secondsLeft = (ms: number): number => (20_000 - (ms % 20_000)) / 1_000;

describe("an issuer that returns the same token until it expires", () => {
  for (const [how, round] of [
    ["rounds down to 0", Math.floor],
    ["rounds up", Math.ceil],
    ["leaves out 0", (seconds: number) => Math.floor(seconds) || undefined],
  ] as const)
    it(`costs at most three unknown requests for each token if it ${how}`, async () => {
      const { failed, unknown, asked, problems } = await measure((ms) => ({
        token: tokenAt(ms),
        expires_in: round(secondsLeft(ms))!,
      }));
      assert.deepEqual([failed, problems], [0, []]);
      assert.ok(unknown <= 6 && asked < 60, `${unknown} unknown, asked ${asked} times`);
    });

  it("works if the run starts in a token's last second", async () => {
    const issue = (ms: number) => ({ token: tokenAt(ms), expires_in: Math.floor(secondsLeft(ms)) });
    const { failed, problems } = await measure(issue, 19_100);
    assert.deepEqual([failed, problems], [0, []]);
  });

  it("is named if it never replaces the token", async () => {
    const { problems } = await measure((ms) => ({ token: "token-0", expires_in: Math.floor(10 - ms / 1_000) }));
    assert.deepEqual(problems, ["the issuer keeps returning a token that has no time left"]);
  });

  it("is not one for which 0 means that tokens never expire", async () => {
    const result = await measure(() => ({ token: "token-0", expires_in: 0 }));
    assert.deepEqual(result, { failed: 0, unknown: 0, asked: 2, problems: [] });
  });
});
