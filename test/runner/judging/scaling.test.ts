import assert from "node:assert/strict";
import html from "../../../reports/html.ts";
import { scalingLines } from "../../../reports/words/scaling.ts";
import type { ScalingReading, Target } from "../../../runner/core/index.ts";
import type { RawHole } from "../../../runner/journal/index.ts";
import { reportSchema } from "../../../runner/judging/index.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

/** A surge of 120 s on two pods. Requests fail until `carriedS`, and the autoscaler changes at the given seconds. */
function surge(carriedS: number, changes: Record<number, Partial<ScalingReading>>, targets: Target[] = []) {
  const journal = new JournalBuilder(
    drill({
      probes: { requests: { kind: "http", every: "100ms" }, autoscaler: { kind: "autoscaler", every: "100ms" } },
      faults: [{ id: "surge", kind: "surge", at: "0s" }],
      slos: [{ name: "carried", probe: "requests", recoversWithin: "60s" }],
    }),
  );
  const asked = (fromS: number, toS: number, letter: "g" | "b") =>
    answers(1_000 * fromS, 1_000 * toS, letter, { everyMs: 100 });
  const requests = [...asked(-5, 0, "g"), ...asked(0, carriedS, "b"), ...asked(carriedS, 150, "g")];
  const raw = requests.map(([from, , letter]): (typeof requests)[number] => {
    const [start, sent] = [from + faultAtMs, from >= 0 && from < 120_000 ? 3 : 1];
    const times: [number, number, number] = [start, start + 66, start + 2];
    const bad: RawHole = [...times, null, null, null];
    const counts = letter === "g" ? { ok: sent, good: times } : { ok: 0, failed: { "5xx": sent }, bad };
    return [from, from + 100, letter, "", {}, { to: start + 100, ...counts }];
  });
  journal
    .fault(0, "surge", targets, {}, "surge")
    .observe("requests", raw)
    .observe("autoscaler", asked(-5, 150, "g"));
  journal.add(1, "surge", {
    fault: "surge",
    probe: "requests",
    baseRate: 10,
    peakRate: 30,
    rampMs: 0,
    from: faultAtMs,
  });
  journal.add(120_000, "fault.undone", { fault: "surge", verified: true, said: "", tookMs: 0 });
  const scaled = { probe: "autoscaler", target: "deployment/checkout", namespace: "shop", autoscaler: "hpa/checkout" };
  let reading: ScalingReading = { desired: 2, ready: 2, replicas: 2, min: 1, max: 8, nodes: 3, obstacles: [] };
  for (const [atS, change] of [[-5, {}] as const, ...Object.entries(changes)]) {
    reading = { ...reading, ...change };
    const seen = 1_000 * Number(atS) + faultAtMs;
    journal.add(seen - faultAtMs, "scaling", { ...scaled, reading, notYet: seen - 10, seen });
  }
  return judge(journal.end(120_001, 150_000).entries);
}

const high = { isAboveTarget: true, metric: { name: "cpu", value: 180, target: 70, unit: "%" } } as const;
const hit: Target = {
  kind: "workload",
  name: "checkout",
  id: "1",
  zone: "",
  roles: [],
  workload: "deployment/checkout",
};
const noNode = { pending: 2, obstacles: [{ code: "no-node-fits" }] } as const;

describe("the report of a surge", () => {
  it("shows where the time went", () => {
    const run = surge(94, {
      17: high,
      32: { desired: 4, ...noNode },
      80: { pending: 0, obstacles: [], nodes: 4, newNodes: ["node-4"] },
      94: { ready: 4 },
    });
    assert.match(
      verdictText(run.verdict),
      /^Broken: The service took 94 s to carry the higher load \(limit 60 s\)\..*from 10 to 30 requests.*2820 of 3950 requests failed.*scaled checkout from 2 to 4 pods/s,
    );
    assert.deepEqual(scalingLines(run), [
      "it took 17 s for the metric to rise, 15 s for the autoscaler to decide, 48 s for a node to have room and 14 s for the new pods to become ready",
    ]);
    assert.equal(run.waterfall[0]!.slowest, "waiting for a node");
    assert.deepEqual(reportSchema.parse(JSON.parse(JSON.stringify(run))).scaling, run.scaling);
    const page = String(html.render(run));
    for (const lane of ["cpu: value up to 180%", "ready up to 4, desired up to 4", "nodes: ready up to 4", "node-4"])
      assert.ok(page.includes(lane), lane);
  });

  it("quotes the condition that held the autoscaler back, if that took much of the time", () => {
    const stabilized = { code: "held-back", detail: "ScaleUpStabilized: recent recommendations were lower" } as const;
    const held = { ...high, obstacles: [stabilized] };
    const scaled = (changes: Parameters<typeof surge>[1]) => {
      const { outcome, stoppedBy, delayedBy } = surge(94, changes).scaling![0]!;
      return [outcome, stoppedBy, delayedBy];
    };
    const decided = { desired: 4, obstacles: [] };
    assert.deepEqual(scaled({ 10: held, 88: decided, 94: { ready: 4 } }), ["scaled", undefined, stabilized]);
    assert.deepEqual(scaled({ 10: held, 20: decided, 94: { ready: 4 } }), ["scaled", undefined, undefined]);
    assert.deepEqual(scaled({ 10: held }), ["stopped", stabilized, undefined]);
  });

  it("adds up the rounds that the load waited for", () => {
    const rounds = { 15: { desired: 3 }, 20: { ready: 3 }, 40: { desired: 5 }, 50: { ready: 5 } };
    const run = surge(50, { 10: high, ...rounds, 70: { desired: 6 }, 80: { ready: 6 }, 140: { desired: 2, ready: 2 } });
    assert.deepEqual(scalingLines(run), [
      "it took 10 s for the metric to rise, 25 s for the autoscaler to decide and 15 s for the new pods to become ready (the totals of 2 rounds of scaling)",
    ]);
    assert.match(verdictText(run.verdict), /^Held.*had recovered 51 s after.*from 2 to 6 pods, and back$/ms);
  });

  it("says how far the autoscaler went on after the surge", () => {
    const run = surge(40, { 10: high, 15: { desired: 3 }, 20: { ready: 3 }, 125: { desired: 4 }, 128: { ready: 4 } });
    assert.match(verdictText(run.verdict), /from 2 to 3 pods; it had 4 when the run ended$/m);
  });

  it("has no step for a metric that only the decision shows, as with KEDA", () => {
    assert.deepEqual(scalingLines(surge(40, { 30: { ...high, desired: 4 }, 40: { ready: 4 } })), [
      "it took 30 s for the autoscaler to decide and 10 s for the new pods to become ready",
    ]);
  });

  it("names what was in the way when the surge ended, and not what followed from it", () => {
    const obstacles = [{ code: "at-maximum" }, { code: "kept-connections" }] as const;
    const run = surge(120, { 10: high, 20: { desired: 8 }, 30: { ready: 8, obstacles }, 130: { obstacles: [] } });
    assert.match(
      verdictText(run.verdict),
      /^Broken: The service still could not carry .* from 2 to 8 pods; it had 8 when the run ended\n.*Cause: the new pods stay idle/s,
    );
    assert.equal(run.waterfall[0]!.whole, null);
  });

  it("starts from what is left if the fault scaled the workload down", () => {
    const run = surge(30, { 1: { desired: 1 }, 2: { ready: 1 }, 20: { desired: 2 }, 30: { ready: 2 } }, [hit]);
    assert.match(verdictText(run.verdict), /the autoscaler scaled checkout from 1 to 2 pods/);
    assert.deepEqual(scalingLines(run), [
      "it took 20 s for the autoscaler to decide and 10 s for the new pods to become ready",
    ]);
  });

  it("says if only the minimum restored the workload", () => {
    const cut = { min: 2, desired: 1, ready: 1, obstacles: [{ code: "no-metric" }] } as const;
    const verdict = surge(0, { 1: cut, 4: { desired: 2 }, 8: { ready: 2 } }, [hit]).verdict;
    assert.match(
      verdictText(verdict),
      /gets no metric\nNot tested: autoscaling, as the autoscaler only restored its minimum of 2 pods/,
    );
  });

  it("only blames a metric that can't be read if the others led to no scaling", () => {
    const unread = { obstacles: [{ code: "unread-metric", detail: "queue" }] } as const;
    const scaled = surge(30, { 1: unread, 22: { desired: 4 }, 30: { ready: 4 } }).verdict;
    assert.match(
      verdictText(scaled),
      /^Held.*the autoscaler scaled checkout from 2 to 4 pods; it had 4 when the run ended$/ms,
    );
    assert.match(
      verdictText(surge(150, { 1: unread }).verdict),
      /left checkout at 2 pods\nCause: .* can't read all its metrics \(queue\)/,
    );
  });

  it("doesn't credit the autoscaler with the replicas of KEDA's fallback, or of a pause", () => {
    const raisedBy = (code: "fallback" | "paused") =>
      surge(30, { 20: { obstacles: [{ code }], replicas: 4, desired: 4, scaledBy: "keda" }, 30: { ready: 4 } }).verdict;
    assert.match(verdictText(raisedBy("fallback")), /Cause: KEDA gets no metric, and uses its fallback/);
    assert.match(verdictText(raisedBy("paused")), /^Inconclusive.*somebody else raised the replicas of checkout to 4/s);
  });

  const help: Record<string, Partial<ScalingReading>> = {
    "kubectl raised the replicas": { replicas: 9, scaledBy: "kubectl" },
    "somebody else raised the replicas": { replicas: 9 },
    "somebody else raised the minimum": { min: 9, max: 9 },
    "somebody else raised the maximum": { max: 9 },
  };
  for (const [what, change] of Object.entries(help))
    it(`doesn't hold, or credit the autoscaler, if ${what}`, () => {
      const changes = { 10: high, 20: change, 25: { desired: 9 }, 30: { ready: 9 } };
      const run = surge(30, changes);
      assert.match(verdictText(run.verdict), new RegExp(`^Inconclusive.*${what} of checkout to 9`, "s"));
      assert.deepEqual(scalingLines(run), []);
      assert.equal(surge(90, changes).verdict.value, "broken");
    });

  it("holds if the autoscaler scaled, under any name, and others changed nothing that mattered", () => {
    const runs: Parameters<typeof surge>[1][] = [
      { 5: { scaledBy: "kubectl" }, 20: { replicas: 4, scaledBy: "kube-controller-manager" } },
      { 20: { replicas: 4, scaledBy: "k3s" }, 21: { scalingTo: 4 } },
      { 20: { scalingTo: 4 }, 21: { replicas: 4, scalingTo: undefined } },
      { 40: { min: 4, max: 9 }, 130: { replicas: 6, scaledBy: "kubectl" } },
    ];
    for (const changes of runs) {
      const told = surge(30, { ...changes, 22: { desired: 4 }, 30: { ready: 4 } }).verdict;
      assert.match(
        verdictText(told),
        /^Held.*the autoscaler scaled checkout from 2 to 4 pods; it had 4 when the run ended$/ms,
      );
    }
  });

  it("leaves the wait for a node open if none came", () => {
    const run = surge(120, { 10: high, 20: { desired: 4, ...noNode } });
    const missing = run.waterfall[0]!.steps.flatMap(({ step, at }) => (at ? [] : step));
    assert.deepEqual(missing, ["waiting for a node", "pod ready", "load carried"]);
    assert.match(
      verdictText(run.verdict),
      /asked for 4 pods of checkout, but only 2 were ready\n.*Cause: no node fits/s,
    );
  });

  it("names an obstacle that only delayed the scaling", () => {
    const run = surge(90, {
      1: { obstacles: [{ code: "no-metric" }] },
      80: { ...high, desired: 4, obstacles: [] },
      90: { ready: 4 },
    });
    assert.match(verdictText(run.verdict), /held up for a time: the autoscaler gets no metric/);
  });

  it("shows a metric that stays low while requests fail", () => {
    const verdict = surge(120, { 10: { metric: { ...high.metric, value: 20 } } }).verdict;
    assert.match(verdictText(verdict), /left checkout at 2 pods \(cpu reached 20%, and its target is 70%\)/);
  });

  it("says that autoscaling wasn't tested, and if it couldn't have worked", () => {
    assert.match(
      verdictText(surge(0, {}).verdict),
      /^Held.*Not tested: autoscaling, as checkout needed no more than its 2 pods$/s,
    );
    assert.match(
      verdictText(surge(0, { 1: { obstacles: [{ code: "no-metric" }] } }).verdict),
      /Cause: the autoscaler gets no metric\nNot tested: autoscaling/,
    );
  });
});
