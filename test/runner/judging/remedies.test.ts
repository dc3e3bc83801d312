import assert from "node:assert/strict";
import { remediesOf } from "../../../runner/judging/remedies.ts";

const remedies = [
  { symptom: "failed-requests", retries: "failed", cause: "no retries", change: "retries" },
  { symptom: "failed-requests", retries: "slow", cause: "no timeout", change: "a timeout" },
  { symptom: "failed-requests", cause: "one pod", change: "more pods" },
  { symptom: "not-ready", cause: "a strict probe", change: "a lenient probe" },
];

function changesFor(traits: object, stream: object = {}, slo: object = {}, known: object[] = remedies): string[] {
  const history = {
    plan: { faults: [{ id: "kill", remedies: known }] },
    faults: [{ id: "kill", injectedMs: 0 }],
    notes: [],
    probes: [{ name: "web", traits, streams: [{ outages: [], ...stream }] }],
  };
  const slos = [{ probe: "web", form: "availability", counts: "answers", verdict: "broken", ...slo }];
  return remediesOf(history as never, slos as never).map(({ change }) => change);
}

const http = { countsRequests: true };
const failing = (failed: object) => ({ requests: { windows: [{ endMs: 1_000, failed }] } });

describe("the remedies of a broken run", () => {
  it("fit the way in which most requests failed", () => {
    assert.deepEqual(changesFor(http, failing({ "5xx": 9, timeout: 1 })), ["retries", "a timeout", "more pods"]);
    assert.deepEqual(changesFor(http, failing({ timeout: 9 })), ["a timeout", "more pods"]);
    assert.deepEqual(changesFor(http, failing({ refused: 9 })), ["more pods"]);
    assert.deepEqual(changesFor(http, failing({ "403, expected 2xx": 9 })), []);
  });

  it("are no retries if the service was down, or a pod is known to be the cause", () => {
    const errors = failing({ "5xx": 9 });
    assert.deepEqual(changesFor(http, { ...errors, outages: [{ start: { max: 0 }, lengthMs: 20_000 }] }), [
      "more pods",
    ]);
    assert.deepEqual(changesFor(http, errors, { causedBy: { code: "pod-not-created" } }), ["more pods"]);
  });

  it("leave out one for brief failures after a long outage", () => {
    const brief = [{ symptom: "failed-requests", timing: "brief", cause: "no preStop", change: "a sleep" }];
    const after = (lengthMs: number): string[] =>
      changesFor(http, { ...failing({ refused: 9 }), outages: [{ start: { max: 0 }, lengthMs }] }, {}, brief);
    assert.deepEqual([after(2_000), after(20_000)], [["a sleep"], []]);
    assert.deepEqual(changesFor(http, failing({ "5xx": 9 }), { causedBy: { code: "new-pod-suspected" } }, brief), []);
  });

  it("leave out one for lasting failures if they ended before the undo", () => {
    const lasting = [
      { symptom: "failed-requests", timing: "until-undo", cause: "no readiness probe", change: "a probe" },
    ];
    const changesWith = (slo: object): string[] => changesFor(http, failing({ timeout: 9 }), slo, lasting);
    assert.deepEqual([changesWith({ untilUndo: { fault: "kill" } }), changesWith({})], [["a probe"], []]);
  });

  it("leave out those that rest on timing if the drill has another fault", () => {
    const brief = { symptom: "failed-requests", timing: "brief", cause: "no preStop", change: "a sleep" };
    const history = {
      plan: { faults: [{ id: "evict", remedies: [brief] }, { id: "kill" }] },
      faults: [{ id: "evict", injectedMs: 0 }],
      notes: [],
      probes: [{ name: "web", traits: http, streams: [{ outages: [], ...failing({ refused: 9 }) }] }],
    };
    assert.deepEqual(remediesOf(history as never, [{ probe: "web", verdict: "broken" }] as never), []);
  });

  it("are no HTTP retries if a probe such as grpc failed", () => {
    assert.deepEqual(changesFor({ sendsRequests: true }), ["more pods"]);
  });

  it("are those for readiness if a probe that counts pods failed", () => {
    assert.deepEqual(changesFor({ recoverySteps: ["ready"] }), ["a lenient probe"]);
  });

  it("are none if the probe sends no requests", () => {
    assert.deepEqual(changesFor({}), []);
  });
});
