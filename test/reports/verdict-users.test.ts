import assert from "node:assert/strict";
import { impactField } from "../../reports/words/verdict/impact.ts";
import { recoveryField } from "../../reports/words/verdict/recovery.ts";
import type { RunFacts } from "../../runner/judging/index.ts";
import { judge } from "../../runner/judging/judge.ts";
import { verdictJournals } from "./verdict-journals.ts";

describe("what a verdict says about users", () => {
  const held = judge(verdictJournals["held: a short outage"]);

  it("leaves out how slowly an API reported a state", () => {
    const latency = Array.from({ length: 12 }, (_, n) => ({ atMs: n * 1_000 - 2_500, p50: n < 3 ? 5 : 500, max: 500 }));
    const probe = held.probes.find(({ name }) => name === "writes");
    const slow = { ...probe!, streams: [{ ...probe!.streams[0]!, latency }] };
    const recoveryWith = (kind: string): string =>
      recoveryField({ ...held, probes: [{ ...slow, kind }] } as unknown as RunFacts).join("\n");
    assert.match(recoveryWith("etcd-write"), /answers were still slow when the run ended/);
    assert.doesNotMatch(recoveryWith("asg-capacity"), /slow/);
  });

  it("includes that they were still failing, if the fault was left in force", () => {
    const failing = judge(verdictJournals["interrupted, with no check after the undo"]);
    const recoveryOf = (run: RunFacts): string =>
      recoveryField({ ...run, faults: run.faults.map((fault) => ({ ...fault, open: true })) }).join("\n");
    assert.match(recoveryOf(failing), /may still be in force\n.* still failing when the run ended$/m);
    assert.doesNotMatch(recoveryOf(held), /still failing/);
  });

  it("begins with a warning if no measured request needed the dependency", () => {
    const slos = held.slos.map((slo) => ({ ...slo, verdict: "inconclusive", basis: { code: "not-exercised" } }));
    const [first] = impactField({ ...held, slos } as unknown as RunFacts, undefined);
    assert.equal(first, "requests that need the dependency may have failed, but none of those was measured");
  });
});
