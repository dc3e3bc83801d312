import assert from "node:assert/strict";
import type { Milestone, RawHole, RawObservation } from "../../../runner/journal/index.ts";
import { judge } from "../../judged.ts";
import { drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { sampleTarget } from "../sample-platform.ts";

const owner = { namespace: "shop", workload: "deployment/web" };
const endMs = 60_000;

/** The journal of a run that kills web-1. Its methods take seconds. */
function podKill(slo: object) {
  const probes = { requests: { kind: "http", every: "1s" } };
  const slos = [{ name: "it serves", probe: "requests", ...slo }];
  const journal = new JournalBuilder(drill({ probes, slos, recovery: { timeout: "1m", stableFor: "2s" } }), {
    rules: 5,
  });
  journal.fault(0, "kill", [sampleTarget("pod", "web-1", { id: "web-1", ...owner })], null, "pod-kill");
  const tell = (facet: Milestone["facet"], subject: string, state: string, atS: number, detail: object): void => {
    const seen = 1_000 * atS;
    journal.milestone({ facet, subject, state, detail: { ...detail }, notYet: seen - 10, seen, source: "kubernetes" });
  };
  const said = (why: string) => ({ why, reason: why.split(":")[0] });
  const run = {
    pod(name: string, states: Record<string, number>) {
      for (const [state, atS] of Object.entries(states))
        if (state === "joined") tell("endpoint", name, "ready", atS, { uid: name, service: "web" });
        else tell("pod", name, state, atS, { uid: name, ...owner });
      return run;
    },
    waits: (atS: number, why: string) => (
      tell("pod", "web-9", "waiting", atS, { uid: "web-9", ...owner, ...said(why) }),
      run
    ),
    refused: (atS: number, why: string) => (
      tell("workload", "replicaset/web-5d8", "waiting", atS, { ...owner, ...said(why) }),
      run
    ),
    /** Four requests are sent each second; `failing` says how many get a 500, and who was asked if that is known. */
    cause(failing: (atS: number) => number, byAddress?: (failed: number) => Record<string, [number, number]>) {
      const rows = Array.from({ length: 65 }, (_, index): RawObservation => {
        const [from, failed] = [1_000 * (index - 5), index < 5 ? 0 : failing(index - 5)];
        const start = from + faultAtMs;
        const bad: RawHole = [start, start + 250 * (failed - 1), start + 2, null, null, null];
        const window = {
          to: start + 1_000,
          ok: 4 - failed,
          ...(failed < 4 && {
            good: [start + 250 * failed, start + 750, start + 250 * failed + 2] as [number, number, number],
          }),
          ...(failed > 0 && { failed: { "5xx": failed }, statuses: { 200: 4 - failed, 500: failed }, bad }),
          ...(byAddress && { byAddress: byAddress(failed) }),
        };
        return [from, from + 1_000, failed > 0 ? "b" : "g", "", {}, window];
      });
      const [judged] = judge(journal.observe("requests", rows).end(10, endMs).entries).slos;
      assert.equal(judged!.verdict, "broken");
      return judged!.cause;
    },
  };
  return run.pod("web-1", { gone: 0.2 });
}

const downUntil = (endS: number) => (atS: number) => (atS < endS ? 4 : 0);
const recovers = { recoversWithin: "10s" };

describe("the cause that Kubernetes gives", () => {
  const webhook =
    'FailedCreate: Internal error occurred: failed calling webhook "x": failed to call webhook: Post "https://x.shop.svc:443/?timeout=10s": connection refused';
  const fromWebhook =
    'Kubernetes (FailedCreate on replicaset/web-5d8): “failed calling webhook "x": … connection refused”';
  const init = "ContainersNotInitialized: containers with incomplete status: [wait-for-db]";
  const fromInit =
    "Kubernetes (ContainersNotInitialized on pod/web-9): “containers with incomplete status: [wait-for-db]”";
  const placed = { created: 0.3, scheduled: 0.4 };

  it("is the webhook that keeps the replacement from being created, for good or for too long", () => {
    assert.equal(podKill(recovers).refused(2, webhook).cause(downUntil(60)), fromWebhook);
    const late = podKill(recovers)
      .refused(2, webhook)
      .pod("web-9", { created: 30, scheduled: 30, started: 33, ready: 34 });
    assert.equal(late.waits(31, init).cause(downUntil(34)), fromWebhook);
  });

  it("is the init container that the pod waits in, for good or for too long", () => {
    assert.equal(podKill(recovers).pod("web-9", placed).waits(1, init).cause(downUntil(60)), fromInit);
    const late = podKill(recovers).pod("web-9", { ...placed, started: 30, ready: 31 });
    assert.equal(late.waits(1, init).cause(downUntil(31)), fromInit);
  });

  it("is what is still in the way, and not what was before", () => {
    const run = podKill(recovers).refused(2, webhook).pod("web-9", { created: 50, scheduled: 50 });
    assert.equal(run.waits(51, init).cause(downUntil(60)), fromInit);
  });

  it("is not an init container that took a moment", () => {
    const run = (states: object) =>
      podKill(recovers)
        .pod("web-9", { ...placed, started: 2, ...states })
        .waits(1, init);
    assert.equal(run({ ready: 30 }).cause(downUntil(30)), "the replacement for web-1 took 28 s to become ready");
    assert.equal(run({}).cause(downUntil(60)), "the replacement for web-1 did not become ready");
  });

  it("is not a refusal that went on after the service had recovered", () => {
    assert.equal(podKill(recovers).refused(2, webhook).cause(downUntil(20)), undefined);
  });
});

describe("a ready pod that fails its requests", () => {
  const available = { availability: "99%" };
  const replaced = (slo: object = available) =>
    podKill(slo).pod("web-9", { created: 0.3, scheduled: 0.4, started: 8, ready: 10, joined: 10 });
  const from =
    (startS: number, failed = 1) =>
    (atS: number) =>
      atS >= startS ? failed : 0;
  const guess = "firedrill's guess: the new pod web-9 answers 500, as those errors began when it joined the Service";

  it("is named if the requests that failed were sent to it", () => {
    assert.equal(
      replaced().cause(from(10), (failed) => ({ "web-2": [3, 0], ...(failed > 0 && { "web-9": [0, 1] }) })),
      "pod web-9 was ready, but failed 50 of its 50 requests",
    );
  });

  it("is not the pod that was killed", () => {
    const asked = (failed: number): Record<string, [number, number]> => ({ "web-1": [0, failed] });
    assert.equal(
      replaced().cause((atS) => (atS < 5 ? 1 : 0), asked),
      undefined,
    );
  });

  it("is a guess if the errors began when the replacement joined its Service", () => {
    assert.equal(replaced().cause(from(10)), guess);
    assert.equal(
      replaced().cause(from(11), () => ({ "web-2": [1, 0], "web-3": [1, 0] })),
      guess,
    );
  });

  it("is not guessed if the errors began earlier or much later, or other pods have them too", () => {
    assert.equal(replaced().cause(from(2)), undefined);
    assert.equal(replaced().cause(from(30)), undefined);
    assert.equal(replaced().cause(from(10, 4)), undefined);
    assert.equal(
      replaced().cause(from(10, 2), (failed) => ({ "web-2": [0, failed / 2] })),
      undefined,
    );
  });
});
