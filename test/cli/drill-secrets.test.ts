import assert from "node:assert/strict";
import { chooseDrill, chooseListedDrill } from "../../cli/drills/drill.ts";
import { variedDrill } from "../../cli/margin/varied-drill.ts";
import { shellWords } from "../../cli/terminal/arguments.ts";
import { mask as ownMask } from "../../cli/terminal/output.ts";
import { parseRange } from "../../runner/campaigns/margin/range.ts";
import { createMask } from "../../runner/core/index.ts";
import {
  hideDrillSecrets,
  recordedDrill,
  requireReadableNames,
  withoutCredentials,
} from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { put, tempFolder } from "../scratch.ts";

const text = `name: pay
title: Pay
why: To send a token.
parameters: { who: { description: the header }, rate: { description: the rate, default: 5/s } }
probes: { pay: { kind: http, url: 'http://shop/', rate: $rate, headers: { X-Made-Up: $who } } }
baseline: { for: 1s }
faults: [{ id: f, kind: command, run: flip, for: 1s }]
slos: [{ name: back, probe: pay, longestOutage: 8s }]
recovery: { timeout: 20s, stableFor: 1s }
`;

const kinds = await loadKinds();

describe("a secret header that is given as a parameter", () => {
  const file = (): string => put(tempFolder(), "pay.yaml", text);
  async function given(value: string) {
    const { scenario } = await chooseListedDrill(file(), await loadKinds(), { set: [`who=${value}`] });
    const mask = createMask();
    hideDrillSecrets(scenario, kinds, mask);
    return { scenario, mask };
  }

  for (const value of ["Bearer made-up-4711", "it's-made-up-4711", "q7", "4711.50"]) {
    it(`is neither in the recorded drill nor in the command to repeat it: ${value}`, async () => {
      const { scenario, mask } = await given(value);
      assert.ok(!JSON.stringify(recordedDrill(scenario, kinds)).includes(value));
      assert.equal(mask.text(shellWords(["--set", `who=${value}`, "--env", "a"])), "--set 'who=***' --env a");
    });
  }

  it("is masked where a service echoes it without its scheme", async () => {
    await chooseDrill(file(), await loadKinds(), { set: ["who=Bearer made-up-4712"] });
    assert.equal(ownMask.text("made-up-4712 has expired"), "*** has expired");
  });

  for (const value of [
    "1",
    "none",
    "eu-west-1a",
    "checkout-v2",
    "10.200.1.20:4140",
    "payments-api.shop.svc.cluster.local",
  ])
    it(`stays readable in other texts if it may be a name or a figure: ${value}`, async () => {
      assert.equal((await given(value)).mask.text(`pod of ${value}`), `pod of ${value}`);
    });

  for (const key of [
    "0123456789abcdef0123456789abcdef",
    "550e8400-e29b-41d4-a716-446655440000",
    "sk_live_Zq4eC39HqLyjWDar",
  ])
    it(`is masked in any text if it looks like a key: ${key}`, async () => {
      assert.equal((await given(`session=${key}; theme=dark`)).mask.text(`no ${key}`), "no ***");
    });

  it("is not quoted when it is invalid", async () => {
    await assert.rejects(given("made-up-\u00e9"), /X-Made-Up is a string that is not shown/);
  });

  it("has to be filled in when a recorded command is repeated", async () => {
    await assert.rejects(given("***"), /probes\.pay\.headers\.X-Made-Up is \*\*\*.*give its real value/);
  });

  it("is treated like a plugin's secret setting, unlike a setting that only names a secret", async () => {
    const { scenario } = await given("made-up-4714");
    const own = { kind: "mine", apiKey: "made-up-4714", secretName: "payments-db", useToken: true };
    const who = { ...scenario.parameters["who"]!, usedAt: ["probes.own.apiKey"] };
    const { probes, parameters } = recordedDrill({ ...scenario, probes: { own }, parameters: { who } }, kinds);
    assert.deepEqual(probes["own"], { ...own, apiKey: "***" });
    assert.equal(parameters["who"]!.value, "***");
  });

  it("is treated like a plugin's nested secret, unlike a label or an expected field", async () => {
    const { scenario, mask } = await given("made-up-4715");
    const probesWith = (password: string) => ({
      own: { kind: "mine", login: { user: "ada", password }, servers: [{ apiKey: password }] },
      wall: { kind: "wall", to: { labels: { "example.com/secret": "payments-db-1" } } },
      token: { kind: "http", expect: { json: { "checks.token": "UP" } } },
    });
    const who = { ...scenario.parameters["who"]!, usedAt: ["faults[0].login.password"] };
    const drill = { ...scenario, probes: probesWith("made-up-4716"), parameters: { who } };
    const { probes, parameters } = withoutCredentials(drill);
    assert.deepEqual(probes, probesWith("***"));
    assert.equal(parameters["who"]!.value, "***");
    hideDrillSecrets(drill, kinds, mask);
    assert.equal(mask.text("payments-db-1 refused made-up-4716"), "payments-db-1 refused ***");
  });

  it("never hides the platform's name from recover", async () => {
    requireReadableNames(sampleEnvironment({ name: "production" }), (await given("production")).mask);
    const { mask } = await given("a1b2c3d4e5f6a7b8");
    assert.throws(
      () => requireReadableNames(sampleEnvironment({ name: "a1b2c3d4e5f6a7b8" }), mask),
      /name contains a secret/,
    );
  });

  it("is not in the drills that margin writes", async () => {
    const set = ["who=Bearer made-up-4713"];
    const varied = (await variedDrill(file(), parseRange("rate=5/s..10/s"), await loadKinds(), set)).at(5);
    assert.doesNotMatch(varied.text, /made-up/);
    assert.deepEqual(varied.set, set);
    assert.match(JSON.stringify(varied.scenario.probes), /made-up-4713/);
  });
});
