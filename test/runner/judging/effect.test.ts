import assert from "node:assert/strict";
import type { EntryBodies } from "../../../runner/journal/entries.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service } from "../engine.ts";
import { answers, drill, instance, JournalBuilder, timeline } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

const budget = "Cannot evict pod as it would violate the pod's disruption budget.";

/** A run with only good answers, and these observations of its fault's effect. */
function judged(
  injected: Omit<EntryBodies["fault.injected"], "fault">,
  effects: Omit<EntryBodies["fault.effect"], "fault">[],
  observed?: true | string,
  letter: "g" | "b" = "g",
  rules = 2,
): JudgedRun {
  const targets = [instance(1), instance(2)];
  const journal = new JournalBuilder(drill(), { rules });
  journal.intent(0, "one", {
    targets,
    ...(observed === undefined ? {} : { observed }),
  });
  journal.add(8, "fault.injected", { fault: "one", ...injected });
  for (const effect of effects) journal.add(50, "fault.effect", { fault: "one", ...effect });
  return judge(
    journal.observe("writes", [...answers(-5_800, 100), ...answers(100, 10_000, letter)]).end(1_000, 10_000).entries,
  );
}

function seen(index: number, took = true): Omit<EntryBodies["fault.effect"], "fault"> {
  return {
    id: instance(index).id,
    took,
    says: `peer-${index} is ${took ? "shutting-down" : "running"}`,
    notYet: 6_010,
    seen: 6_040,
  };
}

const spared = [instance(1).id, instance(2).id];

describe("a verdict of broken", () => {
  it("needs a fault that was injected", () => {
    const journal = new JournalBuilder(drill(), { rules: 4 });
    journal.intent(0, "one", { targets: [instance(1)] });
    journal.add(9_000, "fault.failed", { fault: "one", error: "requests fail even without the fault" });
    journal.observe("writes", [...answers(-5_800, 100), ...answers(100, 10_000, "b")]).end(9_000, 10_000);
    const { verdict, slos } = judge(journal.entries);
    assert.deepEqual([slos[0]!.verdict, verdict.value], ["broken", "inconclusive"]);
  });
});

describe("a verdict of held", () => {
  it("stands when the fault took effect on every target, and says when", () => {
    const { verdict, faults } = judged({}, [seen(1), seen(2)], true);
    assert.equal(verdict.value, "held");
    assert.deepEqual(faults[0]!.effect, {
      value: "seen",
      saw: ["peer-1 is shutting-down", "peer-2 is shutting-down"],
      partly: [],
      says: "peer-1 is shutting-down, peer-2 is shutting-down",
      at: { min: 10, max: 40 },
    });
  });

  it("needs an effect on every target: one that kept running makes it inconclusive, and is named first", () => {
    const { verdict } = judged({}, [seen(1), seen(2, false)], true);
    assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
    assert.match(
      verdictText(verdict),
      /^Inconclusive: The fault was not seen to take effect\..*^Cause: its check found: peer-2 is running$/ms,
    );
  });

  it("is withheld when a journal lacks the effect that it should have", () => {
    assert.equal(judged({}, [], true).verdict.value, "inconclusive");
  });

  it("is withheld when every target was spared, quoting the platform, even in a journal that predates effects", () => {
    const why = Object.fromEntries(spared.map((id) => [id, budget]));
    assert.deepEqual(judged({ spared, why }, [], true).verdict.fields?.cause, [
      `peer-1, peer-2 were spared (${budget})`,
    ]);
    assert.match(
      verdictText(judged({ spared }, []).verdict),
      /^Inconclusive: The fault hit nothing\..*^Cause: peer-1, peer-2 were spared$/ms,
    );
  });

  it("quotes the API server's answer once for several pods", () => {
    const said = "Cannot evict pod as it would violate the pod's disruption budget.";
    const refusal = (pod: string): string => `Kubernetes: create pods/eviction ${pod} in namespace shop: ${said} (429)`;
    const [one, other] = spared as [string, string];
    const told = judged({ spared, why: { [one]: refusal("web-1"), [other]: refusal("web-2") } }, [], true).verdict;
    assert.deepEqual(told.fields?.cause, [`peer-1, peer-2 were spared (${said})`]);
  });

  it("stands for the targets that were hit when others were spared", () => {
    const { verdict, faults } = judged({ spared: [instance(2).id] }, [seen(1)], true);
    assert.equal(verdict.value, "held");
    assert.deepEqual(
      faults[0]!.targets.map(({ name }) => name),
      ["peer-1"],
    );
  });

  describe("of a drain that a disruption budget stopped halfway", () => {
    const select = { namespace: "shop", owner: "deployment/web" };
    const pod = (name: string, namespace: string, workload: string): Target => ({
      ...instance(1),
      kind: "pod",
      name,
      id: name,
      namespace,
      workload,
    });
    const node: Target = { ...instance(1), kind: "node", name: "node-2", id: "node-2", survives: true };

    function drained(
      moved: readonly Target[],
      stayed: readonly Target[],
      probed: Record<string, unknown> = { select },
    ): JudgedRun {
      const journal = new JournalBuilder(
        drill({ probes: { writes: { kind: "pods-ready", every: "20ms", timeout: "1s", ...probed } } }),
      );
      journal.intent(0, "drain", {
        kind: "node-drain",
        says: "drain node-2",
        targets: [node, ...moved, ...stayed],
        observed: true,
      });
      const why = Object.fromEntries(
        stayed.map(({ id, namespace }) => [
          id,
          `Kubernetes: create pods/eviction ${id} in namespace ${namespace}: ${budget} (429)`,
        ]),
      );
      journal.add(8, "fault.injected", {
        fault: "drain",
        ...(stayed.length > 0 ? { spared: stayed.map(({ id }) => id), why } : {}),
      });
      for (const { id } of [node, ...moved])
        journal.add(50, "fault.effect", {
          fault: "drain",
          id,
          took: true,
          says: `${id} is left`,
          notYet: 6_010,
          seen: 6_040,
        });
      return judge(journal.observe("writes", answers(-5_800, 10_000)).end(1_000, 10_000).entries);
    }
    const web = [1, 2, 3].map((index) => pod(`web-${index}`, "shop", "deployment/web"));
    const dns = pod("coredns-1", "kube-system", "deployment/coredns");

    it("names what stayed, and why", () => {
      const { verdict, faults } = drained([dns, ...web.slice(1)], web.slice(0, 1));
      assert.deepEqual([verdict.value, verdict.exitCode], ["held", 0]);
      assert.ok(
        verdictText(verdict).endsWith(`Not tested: 1 of 4 pods was spared (web-1): ${budget}`),
        verdictText(verdict),
      );
      assert.match(faults[0]!.effect!.says, /; 1 of 4 pods was spared \(web-1\): /);
    });

    it("is withheld when no pod that an SLO covers could leave", () => {
      const { verdict } = drained([dns], web);
      assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
      assert.match(
        verdictText(verdict),
        /^Inconclusive: The SLO “writes are back within 5 s” was not tested, because the fault missed its pods\..*^Cause: web-1, web-2, web-3 were spared \(Cannot evict/ms,
      );
    });

    it("stands when only other pods couldn't leave, or the SLO's pods are unknown", () => {
      assert.equal(drained(web, [dns]).verdict.value, "held");
      assert.match(
        verdictText(drained([dns], web, {}).verdict),
        /^Held: .*^Not tested: 3 of 4 pods were spared \(web-1, web-2, web-3\): /ms,
      );
    });
  });

  it("is qualified when the effect is unobservable, in a run under the old rules", () => {
    const { verdict } = judged({}, [], "the pods have no shell", "g", 1);
    assert.equal(verdict.value, "held");
    assert.match(verdictText(verdict), /^Not tested: whether the fault took effect: the pods have no shell$/m);
  });

  describe("of an unobservable fault", () => {
    interface Case {
      readonly is: string;
      readonly value: "held" | "inconclusive";
      /** When the probe was bad, and its spec. */
      readonly bad?: readonly [number, number];
      readonly probe?: Record<string, unknown>;
      readonly indirect?: true;
      /** When a directly checked pod stopped answering. */
      readonly silentMs?: number;
      /** When another fault visibly hit something. */
      readonly otherMs?: number;
      /** The fault is seen to be active, but may miss the probed traffic. */
      readonly mayMiss?: true;
    }
    const cases: readonly Case[] = [
      { is: "everything kept answering", value: "inconclusive" },
      { is: "a probed service fell silent", value: "held", bad: [500, 1_000] },
      { is: "the silence began before it", value: "inconclusive", bad: [-500, 300] },
      { is: "the silence began after its undo", value: "inconclusive", bad: [4_000, 4_500] },
      { is: "another fault came between", value: "inconclusive", bad: [500, 1_000], otherMs: 300 },
      { is: "only an API reports something", value: "inconclusive", bad: [500, 1_000], indirect: true },
      { is: "a checked pod stopped answering", value: "held", silentMs: 700 },
      {
        is: "its consumers fell behind",
        value: "held",
        bad: [500, 1_000],
        indirect: true,
        probe: { kind: "consumer-lag", topic: "t", groups: ["g"] },
      },
      {
        is: "it may miss the probed traffic, and everything kept answering",
        value: "inconclusive",
        mayMiss: true,
      },
      {
        is: "it may miss the probed traffic, but that fell silent",
        value: "held",
        mayMiss: true,
        bad: [500, 1_000],
      },
    ];
    for (const { is, value, bad, probe = { kind: "etcd-write" }, indirect, silentMs, otherMs, mayMiss } of cases) {
      it(`${value === "held" ? "stands" : "is withheld"} if ${is}`, () => {
        const journal = new JournalBuilder(drill({ probes: { writes: { every: "20ms", timeout: "1s", ...probe } } }));
        journal.intent(0, "one", {
          targets: [instance(1)],
          undo: {},
          observed: mayMiss ?? "the pods have no shell",
        });
        journal.add(8, "fault.injected", { fault: "one" });
        if (mayMiss) journal.add(50, "fault.effect", { fault: "one", ...seen(1), mayMiss });
        if (otherMs !== undefined) journal.fault(otherMs, "other", [instance(2)]);
        if (silentMs !== undefined) journal.add(silentMs, "silent", { id: instance(1).id, notYet: 6_100, seen: 6_700 });
        journal.undone(3_000, "one", "undone");
        const [from, to] = bad ?? [0, 0];
        journal.observe("writes", timeline(-5_800, "g", from, "b", to, "g", 10_000), "writes", indirect);
        const { verdict, faults } = judge(journal.end(3_000, 10_000).entries);
        assert.equal(verdict.value, value, verdictText(verdict));
        if (value === "held" && !mayMiss)
          assert.match(faults[0]!.effect!.says, /^(probe writes had an outage meanwhile|peer-1 stopped answering)/);
        if (value === "inconclusive")
          assert.match(
            verdictText(verdict),
            /^Inconclusive: There is no sign that (the fault|fault “one”) had any effect\..*but nothing shows that it took effect.*^Next: .* add a probe for what it hits$/ms,
          );
      });
    }
  });

  describe("of a fault that others ended", () => {
    function endedAfter(letter: "g" | "b", overMs = 2_000): JudgedRun {
      const journal = new JournalBuilder(
        drill({ faults: [{ id: "pause", kind: "process-pause", at: "0s", for: "15s" }] }),
      );
      journal.intent(0, "pause", {
        kind: "process-pause",
        says: "pause it",
        targets: [instance(1)],
        undo: {},
        observed: true,
      });
      journal.add(8, "fault.injected", { fault: "pause", hits: { [instance(1).id]: [6_002, 6_007] } });
      journal.add(50, "fault.effect", { fault: "pause", ...seen(1) });
      journal.add(overMs + 1_100, "fault.over", {
        fault: "pause",
        id: instance(1).id,
        says: "peer-1: process 7 runs",
        notYet: overMs + 5_000,
        seen: overMs + 6_002,
      });
      journal.add(15_020, "fault.undone", {
        fault: "pause",
        verified: true,
        said: "etcd continues",
        ...(overMs < 10_000 && { hadEnded: ["nothing of it was left"] }),
      });
      return judge(
        journal.observe("writes", [...answers(-5_800, 100), ...answers(100, 18_000, letter)]).end(15_100, 18_000)
          .entries,
      );
    }

    it("is withheld, and the report says next to the undo how long it lasted", () => {
      const { verdict, faults } = endedAfter("g");
      assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
      assert.match(
        verdictText(verdict),
        /^Inconclusive: The fault ended before firedrill undid it\..*ended that within 2 s.*^Cause: peer-1: process 7 runs$/ms,
      );
      assert.deepEqual(faults[0]!.effect!.over, {
        lastedMs: 2_000,
        saw: ["peer-1: process 7 runs"],
        says: "ended by somebody else after at most 2 s of 15 s: peer-1: process 7 runs",
        at: { min: 1_000, max: 2_002 },
      });
    });

    it("stays broken if an SLO was broken", () => assert.equal(endedAfter("b").verdict.value, "broken"));

    it("stands if it may have lasted its full time, as when the machine ends it before a late undo", () => {
      const { verdict, faults } = endedAfter("g", 15_000);
      assert.equal(verdict.value, "held", verdictText(verdict));
      assert.equal(faults[0]!.effect!.over, undefined);
    });
  });

  it("is qualified when the fault took only partial effect", () => {
    const { verdict } = judged(
      { spared: [instance(2).id] },
      [{ ...seen(1), partly: true, says: "peer-1 took no new connection" }],
      true,
    );
    assert.equal(verdict.value, "held");
    assert.match(
      verdictText(verdict),
      /the full effect of the fault: peer-1 took no new connection( \(and 1 more\))?$/,
    );
  });

  it("says once what is true of many targets", () => {
    const partly = [1, 2].map((index) => ({
      ...seen(index),
      partly: true as const,
      says: `peer-${index} took no new connection`,
    }));
    assert.match(
      verdictText(judged({}, partly, true).verdict),
      /the full effect of the fault: peer-1 took no new connection( \(and 1 more\))?$/,
    );
    const third = { ...partly[0]!, id: "another", says: "peer-3 took no new connection" };
    assert.match(
      verdictText(judged({}, [...partly, third], true).verdict),
      /the full effect of the fault: peer-1 took no new connection \(and 2 more\)$/,
    );
  });

  it("stands in a journal that predates effects", () => {
    const { verdict, faults } = judged({}, []);
    assert.equal(verdict.value, "held");
    assert.equal("effect" in faults[0]!, false);
  });
});

describe("what an undo didn't find", () => {
  it("is named as not restored, and the run is not held although nothing is still broken", () => {
    const journal = new JournalBuilder(drill()).fault(0, "alone", [instance(1)], { group: "sg-1" });
    journal.add(900, "fault.undone", {
      fault: "alone",
      verified: true,
      said: "nothing is cut off any more",
      notAsBefore: ["peer-1 is not there any more"],
    });
    const { verdict } = judge(journal.observe("writes", answers(-5_800, 10_000)).end(1_000, 10_000).entries);
    assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
    assert.match(
      verdictText(verdict),
      /^Inconclusive: Not everything could be restored.*not restored: peer-1 is not there any more/s,
    );
  });

  it("is recorded by the engine", async () => {
    const service = new Service();
    service.undoMisses = "svc";
    const { of } = await runDrill(service, {});
    assert.deepEqual(
      of("fault.undone").map(({ verified, notAsBefore }) => [verified, notAsBefore]),
      [[true, ["svc"]]],
    );
  });
});

describe("a bad platform", () => {
  it("is reported, but not as a finding, if the fault had hit nothing", () => {
    const { verdict } = judged({ spared }, [], true, "b");
    assert.deepEqual([verdict.value, verdict.exitCode], ["inconclusive", 4]);
    assert.match(verdictText(verdict), /^Inconclusive: The fault hit nothing\..*^Impact: SLO broken: etcd writes/ms);
  });

  it("is broken even if fewer targets were hit than planned", () => {
    const { verdict } = judged({}, [seen(1), seen(2, false)], true, "b");
    assert.deepEqual([verdict.value, verdict.exitCode], ["broken", 1]);
    assert.match(verdictText(verdict), /^Broken: .*^Fault: [^\n]*, but its effect was not seen$/ms);
  });
});
