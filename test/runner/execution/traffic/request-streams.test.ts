import assert from "node:assert/strict";
import { asker, type OpenedProbe } from "../../../../runner/execution/ask-probe.ts";
import type { OpenProbe, Probe } from "../../../../runner/kinds/probe.ts";
import { valueOfWindow, type Sender } from "../../../../runner/platform/index.ts";
import http from "../../../../runner/probes/services/http/http.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service } from "../../engine.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { verdictText } from "../../../verdict-text.ts";

type Send = (...args: Parameters<Sender["send"]>) => unknown;

function sending(send: Send, names = ["p"]): OpenProbe {
  const sender: Sender = { send: (...args) => (send(...args), () => {}), close: () => {} };
  return {
    streams: [],
    requests: names.map((name) => ({ name, perSecond: 30, sender, answerOf: (window) => valueOfWindow(window, 0) })),
    close: async () => {},
  };
}

describe("the requests of probes", () => {
  function setUp(names?: string[]) {
    const clock = simulatedClock(0);
    const sent: { n: number | undefined; atMs: number }[] = [];
    const probe = sending((done, _behind, _to, n) => (sent.push({ n, atMs: clock.now() }), done("ok")), names);
    const opened: OpenedProbe = { name: "p", kind: "http", probe, everyMs: 100, timeoutMs: 1_000, isWall: false };
    const newAsker = () => asker({ journal: { append: () => {}, runTime: (ms) => ms }, clock, blind: () => {} });
    return { clock, sent, opened, newAsker };
  }

  it("never share a number, across streams, observers and their replacements", async () => {
    const { clock, sent, opened, newAsker } = setUp(["p/a", "p/b"]);
    const observe = (turn: number) => newAsker()(opened, { observer: `o${turn}`, turn, of: 3 });
    const [first] = [0, 1, 2].map(observe);
    await clock.advance(1_030);
    await first!.stop();
    observe(0);
    await clock.advance(1_000);
    assert.ok(sent.length > 100);
    assert.equal(new Set(sent.map(({ n }) => n)).size, sent.length);
  });

  it("are not due at the same instant", async () => {
    const { clock, sent, opened, newAsker } = setUp();
    const ask = newAsker();
    for (let count = 0; count < 8; count += 1) ask(opened);
    await clock.advance(32);
    assert.equal(new Set(sent.map(({ atMs }) => Math.round(atMs))).size, 8);
  });

  it("are guarded unless their method only reads", () => {
    const effectOf = (method: string) =>
      http.sideEffect!(http.schema.parse({ url: "http://a", method }) as never, sampleEnvironment());
    for (const method of ["GET", "HEAD", "OPTIONS"]) assert.equal(effectOf(method), undefined);
    for (const method of ["PUT", "PATCH", "DELETE", "PURGE"])
      assert.equal(effectOf(method), `sends ${method} requests`);
  });

  async function judged(send: Send) {
    const { summary, schema, selects, permissions, defaults } = http;
    const requests: Probe = {
      summary,
      schema,
      selects,
      permissions,
      defaults,
      example: {},
      open: async () => sending(send),
    };
    const scenario = {
      faults: [{ id: "f", kind: "stop", at: 0, for: 1_000 }],
      probes: { p: { kind: "requests" } },
      slos: [{ name: "s", probe: "p", recoversWithin: 30_000 }],
    };
    return judge((await runDrill(new Service(), scenario, { probes: { requests } })).entries);
  }

  it("explain a missing baseline with their first error", async () => {
    let count = 0;
    const run = await judged((done) => done("tls", undefined, { explain: () => `error ${(count += 1)}` }));
    assert.match(verdictText(run.verdict), /No fault was injected.*^Cause: probe p: error 1$/ms);
    assert.ok(run.notes.some(({ text }) => text === "the first “tls” of probe p: error 1"));
  });

  it("say why they weren't sent", async () => {
    const run = await judged((done) => done("unknown", undefined, { why: "no valid login" }));
    assert.match(verdictText(run.verdict), /no data from probe p \(no valid login\)/);
  });

  it("are counted if they were resent", async () => {
    const run = await judged((done, _behind, _to, n) => done("ok", undefined, { wasResent: n === 1 || n === 20 }));
    assert.ok(run.notes.some(({ text }) => text.startsWith("probe p resent 2 requests")));
  });
});
