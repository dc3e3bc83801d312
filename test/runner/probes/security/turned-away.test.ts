import assert from "node:assert/strict";
import type { Outcome } from "../../../../runner/platform/http/request.ts";
import turnedAway from "../../../../runner/probes/security/turned-away/turned-away.ts";
import { FakeAws } from "../../faults/aws/fake-aws.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { sampleContext } from "../aws/sample-fleet.ts";

const spec = { kind: "turned-away", ...turnedAway.schema.parse({ url: "http://shop.example.com/" }) } as Parameters<
  typeof turnedAway.open
>[0];

async function setUp() {
  const aws = new FakeAws();
  const clock = simulatedClock();
  const spans: { fromMs: number; toMs: number }[] = [];
  const rule = { has: false };
  const context = { ...sampleContext(clock, {}), world: aws.world(), inForce: () => (rule.has ? spans : undefined) };
  const { requests = [] } = await turnedAway.open(spec, context);
  const ask = async (): Promise<Outcome[]> =>
    Promise.all(
      requests.map(
        ({ sender }) =>
          new Promise<Outcome>(
            (resolve, reject) => void sender.send((outcome) => void Promise.resolve(outcome).then(resolve, reject)),
          ),
      ),
    );
  const block = (): void =>
    void aws.waf.rules.get("acl-1")!.push({ name: "ours", header: "x-firedrill-run", value: "run-1", tags: {} });
  return { clock, spans, rule, ask, block, names: requests.map(({ name }) => name) };
}

describe("turned-away", () => {
  it("expects marked requests to be blocked, and others to succeed", async () => {
    const { ask, block, names } = await setUp();
    assert.deepEqual(names, ["mine/marked", "mine/ordinary"]);
    assert.deepEqual(await ask(), ["200, expected 403", "ok"]);
    block();
    assert.deepEqual(await ask(), ["ok", "ok"]);
  });

  it("expects that of the drill's own rule only while it is in place", async () => {
    const { ask, clock, spans, rule } = await setUp();
    rule.has = true;
    assert.deepEqual(await ask(), ["ok", "ok"]);
    spans.push({ fromMs: clock.now(), toMs: Infinity });
    assert.deepEqual(await ask(), ["200, expected 403", "ok"]);
    await clock.advance(1_000);
    spans[0]!.toMs = clock.now() - 1;
    assert.deepEqual(await ask(), ["ok", "ok"]);
  });

  it("refuses a rate that leaves windows without a request", () => {
    assert.throws(
      () => turnedAway.preflight!({ ...spec, ordinary: 1 }, { name: "flood" } as never),
      /probe flood: every is 250ms, and 1\/s is less than one request per window; set every to 1000ms or more/,
    );
  });
});
