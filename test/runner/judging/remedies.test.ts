import assert from "node:assert/strict";
import { remediesOf } from "../../../runner/judging/remedies.ts";

const remedies = [
  { symptom: "failed-requests", cause: "no retries", change: "retries" },
  { symptom: "not-ready", cause: "a strict probe", change: "a lenient probe" },
];

function changesFor(traits: object): string[] {
  const history = {
    plan: { faults: [{ id: "kill", remedies }] },
    faults: [{ id: "kill", injectedMs: 0 }],
    notes: [],
    probes: [{ name: "web", traits }],
  };
  const slos = [{ probe: "web", form: "availability", counts: "answers", verdict: "broken" }];
  return remediesOf(history as never, slos as never).map(({ change }) => change);
}

describe("the remedies of a broken run", () => {
  it("are those for failed requests if a probe such as grpc failed", () => {
    assert.deepEqual(changesFor({}), ["retries"]);
  });

  it("are those for readiness if a probe that counts pods failed", () => {
    assert.deepEqual(changesFor({ recoverySteps: ["ready"] }), ["a lenient probe"]);
  });
});
