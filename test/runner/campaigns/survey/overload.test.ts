import assert from "node:assert/strict";
import { causeWords } from "../../../../reports/words/survey-causes.ts";
import type { FailedWindow, Timeline } from "../../../../runner/campaigns/survey/causes/timeline.ts";
import { failing, find, summary, type Setup } from "./configured.ts";

const timeouts = (fromMs: number, toMs: number) => failing(fromMs, toMs, "silent");
const at = (pod: string, how: FailedWindow["how"] = "silent") =>
  failing(4000, 8000, how).map((one): FailedWindow => ({ ...one, via: "kept", pod }));
/** One for each second, from the last before the fault. */
const medians = (...all: number[]) => all.map((p50, index) => ({ atMs: index * 1000 - 500, p50 }));
const steady = { latencies: medians(100, 110, 100, 120, 100) };

/** web-1 is away for 8 s, in which a queue builds up at web-2. */
function queued(more: FailedWindow[] = at("web-2"), rest: Partial<Timeline> = {}): Partial<Timeline> {
  return {
    failures: [...timeouts(4000, 10_000), ...more].sort((a, b) => a.fromMs - b.fromMs),
    latencies: medians(100, 200, 700, 1300, 1900),
    stops: [{ pod: "web-1", atMs: 0, downMs: 500 }],
    readyMs: [8000],
    ...rest,
  };
}

describe("the causes of failures while pods are missing", () => {
  const tcpProbed = { app: { readinessProbe: { tcpSocket: { port: 8080 } } } };
  const frozen = { stops: [], readyMs: [], unreadyMs: 1000 };
  const rows: [string, string, ...Parameters<typeof find>][] = [
    ["the other pod slows down and times out", "overloaded $", "pod-killed", {}, queued()],
    ["its queue outlasts the new pod's start", "overloaded $", "evicted", tcpProbed, queued()],
    [
      "it then fails its readiness probe",
      "overloaded $",
      "pod-killed",
      {},
      queued([...at("web-2"), ...failing(10_000, 50_000)], { readyMs: [50_000] }),
    ],
    ["that follows a freeze", "overloaded $", "pod-frozen", {}, queued(undefined, frozen)],
    ["no failure is known to be the other pod's", "overloaded?", "pod-killed", {}, queued([])],
    ["nothing slows down first", "overloaded?", "pod-killed", {}, queued(undefined, steady)],
    ["only the lost pod times out", "", "pod-killed", {}, queued(at("web-1"), steady)],
    ["the other pod is quick to answer with errors", "", "pod-killed", {}, queued(at("web-2", "error"), steady)],
    ["a rollout never lacks a pod", "", "rollout", {}, queued(undefined, { readyMs: [0] })],
    ["the frozen pod stays ready", "", "pod-frozen", {}, queued(undefined, { ...frozen, unreadyMs: Infinity })],
    [
      "it only slows down with the new pod",
      "slow-start-tcp-probe $",
      "pod-killed",
      tcpProbed,
      queued([], { readyMs: [4000], latencies: medians(100, 100, 100, 100, 100, 900, 900) }),
    ],
    [
      "the old pod also stops listening early",
      "no-prestop $, overloaded $",
      "evicted",
      {},
      queued([...failing(0, 1000), ...at("web-2")]),
    ],
    [
      "the old pod also drops its kept connections",
      "exits-with-requests, overloaded",
      "evicted",
      {},
      queued([...failing(0, 500).map((one): FailedWindow => ({ ...one, via: "kept", wasCut: true })), ...at("web-2")]),
    ],
  ];
  for (const [when, expected, ...input] of rows)
    it(`are ${expected || "not found"} if ${when}`, () => {
      const causes = find(...input);
      assert.equal(summary(causes), expected);
      assert.doesNotMatch(JSON.stringify(causes.map((cause) => causeWords(cause))), /undefined|NaN|false/);
    });
});

describe("the fix of an overload", () => {
  const script = (failure: string, setup: Setup) => find(failure, setup, queued())[0]!.fix.commands.join();

  it("leaves as many pods as there were before the failure", () => {
    assert.match(script("pod-killed", {}), /"replicas":3/);
    assert.match(script("zone-lost", {}), /"replicas":4/);
    const spec = { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 9 };
    assert.match(
      script("evicted", { autoscaler: { metadata: { name: "web" }, spec } }),
      /"minReplicas":3,"maxReplicas":9/,
    );
  });

  it("scales nothing that may hold state, and no DaemonSet", () => {
    for (const setup of [{ ref: "statefulset/web" }, { app: { image: "redis" } }, { protocol: "tcp" }] as const) {
      const [cause] = find("pod-killed", setup, queued());
      assert.deepEqual([cause!.code, cause!.fix.commands, cause!.fix.manifest], ["overloaded", [], undefined]);
      assert.match(causeWords(cause!).fix, /may hold state/);
    }
    assert.equal(script("pod-killed", { ref: "daemonset/web" }), "");
  });
});
