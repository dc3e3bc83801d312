import assert from "node:assert/strict";
import { total } from "../../reports/data/probes.ts";
import { passedAgainForMs } from "../../reports/data/recovery.ts";
import { watchedBy } from "../../reports/words/probes.ts";
import { causeField } from "../../reports/words/verdict/cause.ts";
import { failedDrain } from "../../reports/words/verdict/drain.ts";
import { faultField } from "../../reports/words/verdict/fault.ts";
import { harmInWords, harmOf, spreadInWords } from "../../reports/words/verdict/harm.ts";
import { impactField, userImpact } from "../../reports/words/verdict/impact.ts";
import { nextField } from "../../reports/words/verdict/next.ts";
import { notTestedField } from "../../reports/words/verdict/not-tested.ts";
import { recoveryField } from "../../reports/words/verdict/recovery.ts";
import commandProbe from "../../runner/probes/custom/command/command.ts";
import type { Target } from "../../runner/core/index.ts";
import type { RunFacts } from "../../runner/judging/index.ts";
import { judge } from "../../runner/judging/judge.ts";
import { verdictJournals } from "./verdict-journals.ts";

describe("the fields of a verdict", () => {
  const facts = judge(verdictJournals["held: nobody noticed"]);
  const fault = facts.faults[0]!;
  const pod = fault.targets[0]!;
  const notTested = (run: RunFacts): string => notTestedField(run, { says: "" }).join("\n");

  it("name the node of a DaemonSet's pod", () => {
    const targets = [{ ...pod, name: "mesh-1", workload: "daemonset/mesh", node: "node-2.internal" }];
    assert.match(faultField({ ...facts, faults: [{ ...fault, targets }] })[0]!, /^pod mesh-1 on node node-2 /);
  });

  it("tell processes apart by their port, name up to six, and say if one was etcd's leader", () => {
    const etcd = (n: number): Target => ({
      kind: "process",
      id: `m${n}/:2379`,
      name: `etcd on m${n}`,
      zone: "",
      roles: [],
      port: 2379,
      etcdName: `m${n}`,
    });
    const leader = [{ leader: "m4", term: 2, fromMs: -5_000, toMs: 900 }];
    const lineFor = (...numbers: number[]): string =>
      faultField({ ...facts, leader, faults: [{ ...fault, among: undefined, targets: numbers.map(etcd) }] })[0]!;
    assert.match(lineFor(1), /^process etcd on m1 \(port 2379\) was /);
    assert.match(lineFor(1, 2, 3, 4), /^4 processes \(etcd on m1, .*, etcd on m4; including the leader\) were /);
  });

  it("advise on a failed drain by the number of budgets that cover the pod", () => {
    const adviceFor = (...names: string[]): unknown =>
      failedDrain({ code: "not-drained", pods: [{ target: pod, by: "budget", names, afterMs: 8_000 }] } as never).next;
    assert.deepEqual(adviceFor("a"), ["let the budget allow one eviction, or add a replica"]);
    assert.deepEqual(adviceFor("a", "b"), ["keep only one disruption budget for these pods"]);
  });

  it("name the Service that a surge went to", () => {
    const surge = {
      probe: facts.probes[0]!.name,
      baseRate: 20,
      peakRate: 60,
      rampMs: 0,
      fromMs: 0,
      sent: 600,
      scheduled: 600,
    };
    const probes = [{ ...facts.probes[0]!, service: "shop/web" }];
    const [line] = faultField({ ...facts, probes, faults: [{ ...fault, surge }] });
    assert.match(line!, /^the load was raised from 20 to 60 .*; it went to Service shop\/web$/);
  });

  it("don't count the clean-up after a fault without an undo as part of the recovery", () => {
    const outage = { ...judge(verdictJournals["held: a short outage"]), targets: [] };
    const faults = outage.faults.map((one) => ({ ...one, undone: { atMs: 9_000, verified: true, said: "" } }));
    const lineIf = (planned: object, rules = 5): string | undefined =>
      recoveryField({
        ...outage,
        run: { ...outage.run, rules },
        faults,
        plan: { faults: [{ id: faults[0]!.id, ...planned }] },
      } as unknown as RunFacts)[0];
    assert.match(lineIf({})!, /^everything had recovered 9 s after/);
    assert.equal(lineIf({ maySurvive: true }), recoveryField(outage)[0]);
    assert.equal(lineIf({ maySurvive: true }, 4), lineIf({})!.replace("the fault began", "the fault"));
  });

  it("say that etcd lost its quorum only if too few voters were left, and it had no leader", () => {
    const term = (leader: string | null, fromMs: number, toMs: number) => ({ leader, term: 2, fromMs, toMs });
    const impact = (hit: number, ...leader: RunFacts["leader"]): string => {
      const targets = Array.from({ length: hit }, (_, n) => ({ ...pod, etcdMember: `m${n}` }));
      const plan = { faults: [], quorum: { holds: false, voters: 3, needed: 2, down: 0 } };
      const run = { ...facts, faults: [{ ...fault, targets }], leader, plan } as unknown as RunFacts;
      return impactField(run, undefined).join("\n");
    };
    const terms = [term("a", -5_000, 0), term(null, 0, 4_000), term("b", 4_000, 9_000)];
    assert.match(impact(2, ...terms), /^etcd lost its quorum, and had no leader for about 4 s$/m);
    assert.match(impact(2, ...terms.slice(0, 2)), /had no leader for at least 4 s$/m);
    assert.match(impact(2), /^2 of the 3 etcd members were hit; a quorum needs 2 to be up$/m);
    assert.doesNotMatch(impact(1, ...terms) + impact(2, terms[0]!), /quorum/);
  });

  it("doubt whether a silent server was a second primary only while another one may have been the first", () => {
    const doubtWith = (...holders: string[]): string =>
      notTested({
        ...facts,
        roles: [{ role: "primary", segments: [{ fromMs: 0, toMs: 2_000, holders, silent: ["db-1"] }] }],
      });
    assert.match(doubtWith("db-2"), /whether db-1 acted as a second primary/);
    assert.doesNotMatch(doubtWith(), /second primary/);
  });

  it("never put a recovery after the end of the run", () => {
    const targets = [{ ...facts.targets[0]!, back: { min: 2_000, max: 29_000 } }];
    const lines = recoveryField({ ...facts, targets, run: { ...facts.run, endMs: 22_000 } });
    assert.equal(lines[0], "everything had recovered at most 22 s after the fault");
  });

  it("say that a stopped machine was started again", () => {
    const [way] = facts.waterfall;
    const steps = [{ ...way!.steps[0]!, step: "machine running again" }];
    const lines = recoveryField({ ...facts, waterfall: [{ ...way!, target: "app-2", steps }] });
    assert.ok(lines.includes("app-2 was started again"), lines.join("\n"));
  });

  it("don't blame the probes if the run timed out waiting for a fault's effect", () => {
    const linesWith = (doubts: RunFacts["verdict"]["doubts"]): string =>
      recoveryField({
        ...facts,
        probes: facts.probes.map((probe) => ({ ...probe, streams: [{ ...probe.streams[0]!, outages: [] }] })),
        run: { ...facts.run, ending: { code: "recovery-timeout", timeoutMs: 6_000, troubles: [], absent: [] } },
        verdict: { ...facts.verdict, value: "inconclusive", doubts },
      }).join("\n");
    assert.match(linesWith([]), /had not passed for long enough/);
    assert.doesNotMatch(linesWith([{ code: "no-effect", fault: fault.id }]), /had not passed/);
  });

  it("give a short fault's length as a bound if its injection and undo were slow", () => {
    const lengthWith = (undoneMs: number): string => {
      const undone = { atMs: undoneMs, verified: true, said: "" };
      return faultField({ ...facts, faults: [{ ...fault, began: { min: 0, max: 50 }, lastedMs: 3_000, undone }] })[0]!;
    };
    assert.match(lengthWith(3_100), / for 3 s, /);
    assert.match(lengthWith(3_800), / for at least 3 s, /);
  });

  it("say that etcd has another leader only if it has", () => {
    const linesWith = (last: string): string =>
      recoveryField({
        ...facts,
        leader: [
          { leader: "peer-1", term: 2, fromMs: -5_000, toMs: 100 },
          { leader: last, term: 3, fromMs: 900, toMs: 9_000 },
        ],
      }).join("\n");
    assert.match(linesWith("peer-5"), /^peer-5 took over from peer-1 as the leader of etcd$/m);
    assert.doesNotMatch(linesWith("peer-1"), /leader/);
  });

  it("count the targets that an interrupted rolling fault never reached", () => {
    const planned = { id: fault.id, kind: fault.kind, rolling: true, targets: [pod, pod, pod] };
    const plan = { faults: [planned], blastRadius: { zonesLost: [] } } as unknown as RunFacts["plan"];
    assert.match(
      notTested({ ...facts, plan, run: { ...facts.run, outcome: "interrupted" } }),
      /last 2 of the 3 targets/,
    );
    assert.doesNotMatch(notTested({ ...facts, plan }), /targets/);
  });

  it("say that a database was only read from", () => {
    const withRequests = (method: string): RunFacts => ({
      ...facts,
      targets: [{ ...facts.targets[0]!, kind: "process", before: [{ code: "fault-check", ports: [3306] }] }],
      scenario: { ...facts.scenario, probes: { served: { kind: "http", method } } },
    });
    assert.match(notTested(withRequests("GET")), /^writes, as the probes only sent GET requests$/m);
    assert.doesNotMatch(notTested(withRequests("POST")), /writes/);
  });

  it("say whether a target had a role, although it was selected by its name", () => {
    const lineWith = (holder: string): string =>
      faultField({
        ...facts,
        targets: [{ ...facts.targets[0]!, id: pod.id, before: [{ code: "role", name: "primary" }] }],
        roles: [{ role: "primary", segments: [{ fromMs: -1_000, toMs: 9_000, holders: [holder], silent: [] }] }],
        failovers: holder === pod.name ? [{ fault: fault.id, role: "primary", from: holder, to: null, at: null }] : [],
      })[0]!;
    assert.match(lineWith(pod.name), /\(the primary\) was/);
    assert.match(lineWith("another"), /not the primary\) was/);
  });

  it("name a command as the environment does", () => {
    const plan = { faults: [{ id: fault.id, runs: "cap.sh on" }] } as unknown as RunFacts["plan"];
    const scenario = { ...facts.scenario, faults: [{ id: fault.id, kind: "command", run: "cap-connections" }] };
    const [line] = faultField({ ...facts, plan, scenario, faults: [{ ...fault, kind: "command" }] });
    assert.match(line!, /^fault “.*” \(cap-connections\) was injected .*; its command was “cap\.sh on”$/);
  });

  it("name a probe that runs a command, and count its checks", () => {
    const [probe] = facts.probes;
    const run = {
      ...facts,
      probes: [{ ...probe!, kind: "command" }],
      kinds: { probes: { command: commandProbe.traits! }, faults: {} },
    };
    assert.equal(userImpact(run), `no check failed (probe ${probe!.name})`);
    assert.match(impactField(run, undefined)[0]!, /^probe \S+: no check failed \(\d+ succeeded\)$/);
  });

  it("say that users were served again, but only if they were and something else had not recovered", () => {
    const servedIn = (name: keyof typeof verdictJournals): string | undefined =>
      recoveryField(judge(verdictJournals[name])).find((line) => line.startsWith("users"));
    assert.match(servedIn("aborted") ?? "", /^users were served again for the last [\d.]+ s/);
    assert.equal(servedIn("interrupted while a probe is failing"), undefined);
    assert.equal(servedIn("held: nobody noticed"), undefined);
  });

  it("don't take a lull between failures for their end", () => {
    const passedFor = (lastMs: number): number | undefined => {
      const ends = [100, 600, 700, 1_200, 1_300, 1_300 + lastMs];
      const segments = ends.map((toMs, at) => ({ value: at % 2 ? "good" : "bad", fromMs: ends[at - 1] ?? 0, toMs }));
      return passedAgainForMs([{ streams: [{ segments, outages: [] }] }] as never);
    };
    assert.deepEqual([passedFor(1_500), passedFor(2_500)], [undefined, 2_500]);
  });

  it("give the time over which scattered failures were spread, and say that good answers came between them", () => {
    const failing = judge(verdictJournals["held: a short outage"]);
    const harm = { ...harmOf("writes", failing), isScattered: true };
    assert.match(harmInWords({ ...harm, spanMs: 3_000 }), /writes failed; the longest outage lasted/);
    assert.match(
      harmInWords({ ...harm, spanMs: 30_000 }),
      /writes failed, mixed with good answers; the longest outage/,
    );
    assert.equal(spreadInWords({ ...harm, longest: undefined, spanMs: 800 }), "the failures were spread over 800 ms");
  });

  it("say that a pod was its workload's only replica, if requests failed", () => {
    const broken = judge(verdictJournals["broken: an outage that was too long"]);
    const probes = broken.probes.map((one) => ({ ...one, errors: [{ kind: "refused", count: 9 }] }));
    const causeWith = (desired: number, run: object = { probes }): string => {
      const targets = [{ kind: "pod", before: [{ code: "workload", name: "deployment/web", desired }] }];
      return causeField({ ...broken, faults: [fault], targets, ...run } as unknown as RunFacts, { says: "" }).join(
        "\n",
      );
    };
    assert.match(causeWith(1), /^9 connections were refused\ndeployment\/web had only one replica$/m);
    assert.doesNotMatch(causeWith(2) + causeWith(1, { verdict: facts.verdict }), /replica/);
    const drain = [{ ...fault, targets: [{ ...pod, kind: "node" }, pod] }];
    assert.doesNotMatch(causeWith(1, { probes, faults: drain }), /replica/);
  });

  it("don't blame a member that is down if the run was interrupted, or the fault is still in force", () => {
    const broken = judge(verdictJournals["broken: no recovery"]);
    const causedBy = { code: "member-down", targets: ["peer-1"], why: "no answer" };
    const causeWith = (more: object): string => {
      const slos = broken.slos.map((slo) => ({ ...slo, causedBy }));
      return causeField({ ...broken, slos, ...more } as unknown as RunFacts, { says: "" }).join("\n");
    };
    assert.match(causeWith({}), /^etcd does not come up on peer-1: no answer$/m);
    assert.doesNotMatch(causeWith({ run: { ...broken.run, outcome: "interrupted" } }), /come up/);
    assert.doesNotMatch(causeWith({ faults: [{ ...fault, open: true }] }), /come up/);
  });

  it("don't call answers late if a probe was only waiting for something to finish", () => {
    const stillWith = (outages: object[]): string => {
      const probes = [{ name: "replicas", kind: "workload-available", streams: [{ bad: 0, outages }] }];
      return watchedBy("replicas", { ...facts, probes } as unknown as RunFacts).still;
    };
    assert.equal(stillWith([]), "not everything had recovered");
    assert.equal(stillWith([{ late: true }]), "answers were still late");
  });

  it("name the ways through which checks failed", () => {
    const failing = judge(verdictJournals["held: a short outage"]);
    const [probe, ...others] = failing.probes.toSorted((a, b) => total(b, "bad") - total(a, "bad"));
    const [stream] = probe!.streams;
    const impactWith = (other: typeof stream): string => {
      const streams = [
        { ...stream!, name: "writes/node-1" },
        { ...other!, name: "writes/node-2" },
      ];
      return impactField({ ...failing, probes: [{ ...probe!, streams }, ...others] }, undefined).join("\n");
    };
    assert.match(impactWith({ ...stream!, bad: 0, outages: [] }), /; only the checks through node-1 failed/);
    assert.match(impactWith(stream), /; checks failed through each of node-1 and node-2/);
  });

  it("say over how long a time short outages were spread", () => {
    const impactWith = (laterMs: number): string => {
      const run = judge(verdictJournals["held: a short outage"]);
      const again = { value: "bad", why: "refused", fromMs: laterMs, toMs: laterMs + 20 } as const;
      const probes = run.probes.map((probe) => ({
        ...probe,
        streams: probe.streams.map((stream) => ({ ...stream, segments: [...stream.segments, again] })),
      }));
      return impactField({ ...run, probes }, undefined).join("\n");
    };
    assert.match(impactWith(9_000), /; the failures were spread over 9 s/);
    assert.doesNotMatch(impactWith(1_500), /spread/);
  });

  it("say whose health is unknown, also if the run was interrupted", () => {
    const verdict: RunFacts["verdict"] = { ...facts.verdict, unchecked: [{ code: "health", names: ["db-3"] }] };
    assert.match(notTested({ ...facts, verdict, run: { ...facts.run, outcome: "interrupted" } }), /health of db-3/);
  });

  it("say that the responses were left out", () => {
    const responses = { given: [], leftOut: true, well: [], counterparts: [] };
    assert.match(notTested({ ...facts, responses }), /^the drill's responses/m);
  });

  it("don't give the length of a hang that a response may have ended", () => {
    const undone = { atMs: 5_100, verified: true, said: "" };
    const hang = { ...fault, targets: [{ ...pod, silenced: true as const }], lastedMs: 5_000, undone };
    const given = [{ ...fault, id: "restart", to: fault.id, injectedMs: 1_500, inForce: null }];
    const run = { ...facts, faults: [hang], targets: [] };
    assert.match(faultField(run)[0]!, / for 5 s, /);
    const responses = { given, leftOut: false, well: [], counterparts: [] };
    assert.match(faultField({ ...run, responses })[0]!, /; it was undone within 5\.\d s$/);
  });

  it("explain a recovery that took longer than a held SLO allows", () => {
    const linesWith = (recoversWithin: number): string => {
      const [slo] = facts.slos;
      const measure = { code: "recovery", length: { min: 900, max: 1_000 }, bestMs: 950 } as const;
      const held = { ...slo!, form: "recoversWithin" as const, slo: { ...slo!.slo, recoversWithin }, measure };
      return recoveryField({ ...facts, slos: [held] }).join("\n");
    };
    assert.match(linesWith(2_000), /^the SLO only measures probe \S+, which passed again after 1 s$/m);
    assert.doesNotMatch(linesWith(10_000), /SLO/);
  });

  it("don't call everything recovered if the writes can't be read", () => {
    const none = { count: 0, ids: [] };
    const writes = [{ error: "403", lost: none, duplicated: none }] as unknown as RunFacts["writes"];
    const [exception, state] = recoveryField({ ...facts, writes });
    assert.match(state!, /^everything else had recovered/);
    assert.equal(exception, "acknowledged writes may be lost, as they could not be read back");
    assert.ok(
      nextField({ ...facts, writes }, { says: "" }).includes("check by hand whether acknowledged writes are missing"),
    );
  });

  it("say why writes were not read back", () => {
    const writes = [{ noun: "order", readBack: "none", missing: { count: 0 } }] as unknown as RunFacts["writes"];
    const after = (outcome: "aborted" | "interrupted"): string =>
      notTested({ ...facts, writes, run: { ...facts.run, outcome } });
    assert.match(after("interrupted"), /^whether orders were lost, as the run ended before it read them back$/m);
    assert.match(after("aborted"), /^whether orders were lost, as they could not all be read back$/m);
  });

  it("suggest an autoscaler probe only if a surge broke an SLO and nothing watched the scaling", () => {
    const slo = { ...facts.slos[0]!, verdict: "broken" } as const;
    const surged = {
      ...facts,
      slos: [slo],
      faults: [{ ...fault, surge: { probe: slo.probe } }],
    } as unknown as RunFacts;
    const suggests = (run: RunFacts): boolean =>
      nextField(run, { says: "" }).some((line) => line.includes("autoscaler"));
    assert.ok(suggests(surged));
    assert.ok(!suggests({ ...surged, scaling: [] }));
    assert.ok(!suggests({ ...surged, slos: facts.slos }));
    assert.ok(!suggests({ ...surged, faults: facts.faults }));
  });

  it("don't give a length to a split brain that an interrupted run left", () => {
    const segments = [
      { fromMs: -1_000, toMs: 9_000, holders: ["db-1"], silent: [] },
      { fromMs: 9_000, toMs: 9_015, holders: ["db-1", "db-2"], silent: [] },
    ];
    const run: RunFacts = {
      ...facts,
      roles: [{ role: "primary", segments }],
      run: { ...facts.run, outcome: "interrupted" },
    };
    assert.match(impactField(run, undefined).join("\n"), /each acted as the primary at once, and still did/);
    assert.match(recoveryField(run)[0]!, /^not recovered when the run ended: db-1 and db-2 hold the role primary/);
  });
});
