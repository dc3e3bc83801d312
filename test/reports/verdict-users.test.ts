import assert from "node:assert/strict";
import { impactField } from "../../reports/words/verdict/impact.ts";
import { nextField } from "../../reports/words/verdict/next.ts";
import { notTestedField } from "../../reports/words/verdict/not-tested.ts";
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

  it("doesn't claim that they were served if a probe had no result until the run was interrupted", () => {
    const run = judge(verdictJournals.interrupted);
    const segments = [{ value: "unknown", fromMs: 0, toMs: 5_100, why: "" }];
    const probes = run.probes.map((probe) => ({
      ...probe,
      streams: probe.streams.map((stream) => ({ ...stream, segments, unknown: 900 })),
    }));
    const blind = { ...run, probes, run: { ...run.run, endMs: 5_100, rules: 5 } } as RunFacts;
    assert.match(impactField(blind, undefined)[0]!, /^what users saw is partly unknown: 750 checks succeeded, but 900/);
    assert.match(recoveryField(blind)[0]!, /^not confirmed: firedrill undid the fault, but the run ended before/);
    assert.equal(nextField(blind, { says: "" })[0], "check that the platform has recovered");
    assert.match(recoveryField({ ...blind, probes: run.probes })[0]!, /^everything had recovered/);
  });

  it("names the nodes whose proxies were hit, if requests only went through others", () => {
    const targets = [{ kind: "pod", name: "linkerd-1", workload: "daemonset/linkerd", node: "node-2.internal" }];
    const notTestedVia = (path: string): string =>
      notTestedField(
        {
          ...held,
          faults: [{ ...held.faults[0]!, targets }],
          probes: held.probes.map((probe) => ({
            ...probe,
            streams: probe.streams.map((stream) => ({ ...stream, name: probe.name + path })),
          })),
          scenario: { ...held.scenario, probes: { writes: { kind: "http", via: "node-local" } } },
        } as unknown as RunFacts,
        { says: "" },
      ).join("\n");
    assert.match(notTestedVia("/node-1"), /^requests through node-2, where the pods that were hit run; only other/m);
    assert.doesNotMatch(notTestedVia("/node-2") + notTestedVia(""), /requests through/);
  });

  it("names the nodes that had most of the failures, and not those with a stray one", () => {
    const probe = held.probes.find(({ name }) => name === "writes")!;
    const impactWith = (...failures: number[]): string => {
      const streams = failures.map((bad, n) => ({ ...probe.streams[0]!, name: `writes/node-${n}`, bad }));
      return impactField({ ...held, probes: [{ ...probe, streams }] }, undefined)[0]!;
    };
    assert.match(impactWith(20, 22, 1, 2, 0), /; most of the failed checks went through node-0 and node-1/);
    assert.match(impactWith(20, 22, 0), /; only the checks through node-0 and node-1 failed/);
  });

  it("doesn't say that no request failed if the run died before any could time out", () => {
    const killed = judge(verdictJournals["inconclusive: the run was killed"]);
    const impactWith = (timeout: number): string => {
      const scenario = { ...killed.scenario, probes: { writes: { kind: "etcd-write", timeout } } };
      return impactField({ ...killed, scenario }, undefined).join("\n");
    };
    assert.match(impactWith(1_000), /^no etcd write failed/m);
    assert.match(impactWith(30_000), /^what users saw is only known up to 10 s after the fault[^\n]*$/);
  });

  it("says that only the Kubernetes API was measured, also if the run was killed", () => {
    const killed = judge(verdictJournals["inconclusive: the run was killed"]);
    const probes = killed.probes.map((probe) => ({ ...probe, kind: "kube-api" }));
    const [first, second] = impactField({ ...killed, probes }, undefined);
    assert.match(first!, /^no requests to your services were measured/);
    assert.match(second!, /^what users saw is only known up to/);
  });

  it("begins with a warning if no measured request needed the dependency", () => {
    const impactIf = (value: string): string => {
      const untested = { verdict: "inconclusive", basis: { code: "not-exercised" }, exercise: { value } };
      const slos = held.slos.map((slo) => ({ ...slo, ...untested }));
      return impactField({ ...held, slos } as unknown as RunFacts, undefined)[0]!;
    };
    assert.match(impactIf("not-waited-for"), /^requests that need the dependency may have failed, but none of those/);
    assert.doesNotMatch(impactIf("too-short") + impactIf("never-tried"), /dependency/);
  });
});
