import assert from "node:assert/strict";
import { commonErrorInWords } from "../../reports/words/errors.ts";
import { hidden } from "../../runner/core/index.ts";
import type { Entry, RawObservation } from "../../runner/journal/index.ts";
import { judge } from "../../runner/judging/index.ts";
import { ErrorTally } from "../../runner/judging/traffic/error-tally.ts";
import type { Outcome, Sender } from "../../runner/platform/index.ts";
import http from "../../runner/probes/services/http/http.ts";
import { runDrill, Service } from "../runner/engine.ts";
import { drill, instance, JournalBuilder } from "../runner/journal-builder.ts";

type Failure = readonly [outcome: Outcome, error?: string, status?: number];

/** The journal of a run in which the first `failing` requests after the fault fail. */
async function journalOf(failing: number, failure: (n: number) => Failure, rate = "100/s"): Promise<Entry[]> {
  const service = new Service();
  let failed = 0;
  const { entries } = await runDrill(
    service,
    {
      probes: { pay: { kind: "http", every: 100, timeout: 1_000, ...http.schema.parse({ url: "http://pay/", rate }) } },
      faults: [{ id: "f", kind: "stop", at: 1_000, for: 3_000 }],
      slos: [],
    },
    {
      probes: { http: http as never },
      environment: { traffic: { hosts: ["pay"], maxRate: "1000/s", maxRequests: 1_000_000 } },
      world: (clock) => {
        const sender: Sender = {
          send(done) {
            const isFailing = service.broken.size > 0 && failed < failing;
            const [outcome, error, status]: Failure = isFailing ? failure(failed++) : ["ok", undefined, 200];
            const details = { ...(status && { status }), ...(error !== undefined && { explain: () => error }) };
            return clock.schedule(clock.now() + 1, () => done(outcome, undefined, details));
          },
          close() {},
        };
        return { http: async () => ({ requester: () => assert.fail("nothing is read back"), sender: () => sender }) };
      },
    },
  );
  return JSON.parse(JSON.stringify(entries)) as Entry[];
}

const said = (entries: readonly Entry[], probe = "pay"): string | undefined =>
  commonErrorInWords(judge(entries), probe);

const tooFewReplicas = (n: number): Failure => [
  "refused",
  `${n < 3 ? "NOT_LEADER_OR_FOLLOWER" : "NOT_ENOUGH_REPLICAS"} for partition ${n % 3} of drills.events`,
];

describe("the most frequent error of a probe", () => {
  it("is Kafka's lack of replicas, though the leader's move came first", async () => {
    const run = judge(await journalOf(70, tooFewReplicas));
    const message = "NOT_ENOUGH_REPLICAS for partition … of drills.events";
    assert.equal(commonErrorInWords(run, "pay"), `the server refused 70 requests, 67 of them with “${message}”`);
    assert.deepEqual(
      run.notes.flatMap(({ fact }) => (fact.code === "request-error" ? [[fact.error, fact.commonest]] : [])),
      [["NOT_LEADER_OR_FOLLOWER for partition 0 of drills.events", { message, count: 67 }]],
    );
  });

  const cases: Record<string, (n: number) => Failure> = {
    "70 connections were refused": (n) => ["refused", `connect ECONNREFUSED 10.0.0.${n}:80`],
    "45 connections were refused; 25 requests timed out": (n) =>
      n < 25 ? ["timeout"] : ["refused", "connect ECONNREFUSED 10.0.0.1:80"],
    "70 requests timed out": () => ["timeout"],
    "70 requests lost their connection": () => ["reset", "socket hang up"],
    "70 requests failed: “partition 2 of orders has no leader”": () => [
      "unreachable",
      "partition 2 of orders has no leader",
    ],
    "the server answered HTTP 503 to 60 requests": (n) => (n < 10 ? ["5xx", "502", 502] : ["5xx", "503", 503]),
    "the server answered HTTP 500 to 70 requests": () => ["5xx", `500 “${hidden}”`, 500],
    "the server answered HTTP 502 to 70 requests": () => ["5xx", "502 “<html><title>Bad Gateway</title>”", 502],
    "the server answered HTTP 429 to 70 requests: “slow down”": () => [
      "429, expected 2xx",
      "429 “slow down”; lower the rate",
      429,
    ],
    "the server answered HTTP 500 to 70 requests: “order …: connect ECONNREFUSED 10.0.0.5:5432”": (n) => [
      "5xx",
      `500 “order 7f3a-${n}: connect ECONNREFUSED 10.0.0.5:5432”`,
      500,
    ],
  };
  for (const [words, failure] of Object.entries(cases))
    it(`tells an answer from what the client saw: ${words}`, async () => {
      assert.equal(said(await journalOf(70, failure)), words);
    });

  it("reads only some messages at a high rate, and says so", async () => {
    let read = 0;
    const entries = await journalOf(1_000, () => ["5xx", "503 “overloaded”", 503], "1000/s");
    for (const [, count] of JSON.stringify(entries).matchAll(/overloaded”":(\d+)/g)) read += Number(count);
    assert.ok(read >= 500 && read < 600, `${read}`);
    assert.equal(
      said(entries),
      `the server answered HTTP 503 to 1000 requests, at least ${read} of them with “overloaded”`,
    );
  });

  it("claims only the first error for a journal that has no others", async () => {
    const text = JSON.stringify(await journalOf(70, tooFewReplicas));
    const entries = JSON.parse(text, (key, value: unknown) => (key === "messages" ? undefined : value)) as Entry[];
    assert.match(said(entries)!, /^the server refused 70 requests, at least 1 of them with “NOT_LEADER_OR_FOLLOWER/);
  });

  it("is absent if nothing failed", async () => {
    assert.equal(said(await journalOf(0, tooFewReplicas)), undefined);
  });

  function checked(
    kind: string,
    failure: (atMs: number) => [why: string, detail?: Record<string, string>],
  ): string | undefined {
    const rows = Array.from({ length: 30 }, (_, n): RawObservation => {
      const atMs = (n - 10) * 100;
      return [atMs, atMs + 2, "b", ...failure(atMs)];
    });
    const scenario = drill({
      probes: { own: { kind, every: "100ms" } },
      slos: [{ name: "up", probe: "own", always: true }],
    });
    const journal = new JournalBuilder(scenario).fault(0, "zone", [instance(1)]).observe("own", rows);
    return said(journal.end(1_000, 2_000).entries, "own");
  }

  it("leaves out the checks before the first fault", () => {
    assert.equal(
      checked("redis", (atMs) => [atMs < 0 ? "LOADING" : `MOVED ${atMs} 10.0.0.2:6379`]),
      "20 checks failed: “MOVED … 10.0.0.2:6379”",
    );
  });

  it("quotes etcd, and what a command printed", () => {
    assert.equal(
      checked("etcd-write", () => ["etcdserver: no leader"]),
      "the server refused 20 etcd writes: “etcdserver: no leader”",
    );
    assert.equal(
      checked("command", (atMs) => ["exit code 1", { printed: atMs < 500 ? "LOADING" : "CLUSTERDOWN" }]),
      "20 checks failed, 15 of them with “exit code 1: CLUSTERDOWN”",
    );
  });

  it("is absent for a probe that describes a state", () => {
    assert.equal(
      checked("etcd-members", () => ["down: peer-1"]),
      undefined,
    );
  });
});

describe("a tally of errors", () => {
  it("keeps status and exit codes apart", () => {
    const tally = new ErrorTally();
    const messages = ["exit code 1", "exit code 2", "502", "503", "HTTP 500", "HTTP 504"];
    for (const message of messages) tally.add(message);
    assert.deepEqual(
      tally.counts.map(({ message }) => message),
      messages,
    );
  });

  it("finds a frequent error that comes after more rare ones than it can hold", () => {
    const tally = new ErrorTally(4);
    for (let n = 1; n <= 50; n++) tally.add(`no user ${"x".repeat(n)}`);
    for (let n = 0; n < 20; n++) tally.add(`request ${n} failed`);
    assert.equal(tally.counts.length, 4);
    assert.deepEqual(tally.counts[0], { message: "request … failed", count: 20 });
  });
});
