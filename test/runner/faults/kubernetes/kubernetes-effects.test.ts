import assert from "node:assert/strict";
import type { FaultPlan } from "../../../../runner/core/plan.ts";
import { loadKinds } from "../../../../runner/kinds/index.ts";
import { failure } from "./fake-kubernetes.ts";
import { injected, planned, selecting, underTest, type UnderTest } from "../fault-under-test.ts";
import containerSignal from "../../../../runner/faults/kubernetes/container-signal/container-signal.ts";
import cpuThrottle from "../../../../runner/faults/kubernetes/cpu-throttle/cpu-throttle.ts";
import deploymentScale from "../../../../runner/faults/kubernetes/deployment-scale/deployment-scale.ts";
import networkDeny from "../../../../runner/faults/kubernetes/network-deny/network-deny.ts";
import podEvict from "../../../../runner/faults/kubernetes/pod-evict/pod-evict.ts";
import podKill from "../../../../runner/faults/kubernetes/pod-kill/pod-kill.ts";
import rolloutRestart from "../../../../runner/faults/kubernetes/rollout-restart/rollout-restart.ts";

/** The observed effect on each target. */
async function seen(
  { observe, spared }: UnderTest,
  plan: FaultPlan,
): Promise<Record<string, [took: boolean, says: string]>> {
  const targets = plan.targets.filter(({ id }) => !spared.includes(id));
  const sightings = await observe({ ...plan, targets });
  assert.deepEqual(sightings.map(({ id }) => id).sort(), targets.map(({ id }) => id).sort(), "each has a sighting");
  return Object.fromEntries(
    sightings.map(({ id, took, says }) => [targets.find((target) => target.id === id)!.name, [took, says]]),
  );
}

const { faults } = await loadKinds();
const web2 = selecting("web-2");
const web = { select: { owner: "deployment/web" } };
const agent2 = { select: { owner: "daemonset/agent", node: "node-2" } };

describe("the observed effect of a Kubernetes fault", () => {
  interface Case {
    readonly spec: Record<string, unknown>;
    /** Before and after the fault takes effect. */
    readonly not: RegExp;
    readonly took: RegExp;
  }
  const cases: Readonly<Record<string, Case>> = {
    "pod-kill": {
      spec: web2,
      not: /^web-2 still exists and is not terminating$/,
      took: /^web-2 is gone$/,
    },
    "pod-evict": { spec: web2, not: /^web-2 still exists/, took: /^web-2 is gone$/ },
    "daemon-kill": {
      spec: agent2,
      not: /^agent-2 still exists/,
      took: /^agent-2 is gone$/,
    },
    "node-drain": {
      spec: { select: { node: "node-2" } },
      not: /^node-2 is not cordoned$|^web-2 still exists/,
      took: /^node-2 is cordoned$|^web-2 is gone$/,
    },
    "deployment-scale": {
      spec: { select: { owner: "deployment/web" }, to: 2 },
      not: /^deployment\/web has 6 pods$/,
      took: /^deployment\/web has 2 pods$/,
    },
    "rollout-restart": {
      spec: web,
      not: /^deployment\/web now has a different template$/,
      took: /^deployment\/web has 6 pods with the new template$/,
    },
    "container-signal": {
      spec: web2,
      not: /^my app \(7\) of web-2 is still running$/,
      took: /^my app \(7\) of web-2 is stopped$/,
    },
    "daemon-stop": {
      spec: agent2,
      not: /^my app \(7\) of agent-2 is still running$/,
      took: /^my app \(7\) of agent-2 is stopped$/,
    },
    "cpu-throttle": {
      spec: web2,
      not: /^app of web-2 has a CPU limit of 500m$/,
      took: /^app of web-2 has a CPU limit of 50m, and is throttled by it$/,
    },
    "mesh-latency": {
      spec: agent2,
      not: /^the proxy of agent-2 reports that it is not delaying requests$/,
      took: /^the proxy of agent-2 reports that it is delaying requests$/,
    },
    "network-deny": {
      spec: web2,
      not: /^web-2 reaches the API server and \S+ reaches web-2 as before: does the network plugin enforce policies\?$/,
      took: /^web-2 reached the API server and \S+ reached web-2 before, but neither does any more; existing connections may have survived$/,
    },
    "network-deny of the way out": {
      spec: { ...web2, direction: "egress" },
      not: /^web-2 reaches the API server as before/,
      took: /^web-2 reached the API server before, but does not any more; existing connections may have survived$/,
    },
    "network-deny of the way in": {
      spec: { ...web2, direction: "ingress" },
      not: /^\S+ reaches web-2 as before/,
      took: /^\S+ reached web-2 before, but does not any more; existing connections may have survived$/,
    },
  };
  for (const [name, { spec, not, took }] of Object.entries(cases)) {
    it(`${name}: what it did to each target, and nothing where it did nothing`, async () => {
      const [one, plan] = await planned(faults[name.split(" ")[0]!]!, spec);
      assert.deepEqual(plan.objections, []);
      assert.equal(plan.unobservable, undefined);
      const expectAll = async (hasTaken: boolean, pattern: RegExp) => {
        for (const [was, says] of Object.values(await seen(one, plan))) {
          assert.match(says, pattern);
          assert.equal(was, hasTaken);
        }
      };
      await expectAll(false, not);
      await one.inject(plan);
      assert.deepEqual(one.struck.sort(), plan.targets.map(({ id }) => id).sort(), "each counts from its own call");
      await expectAll(true, took);
    });
  }

  it("a Deployment isn't scaled or restarted until its controller acts", async () => {
    for (const [fault, says] of [
      [deploymentScale, "deployment/web has 6 pods"],
      [rolloutRestart, "deployment/web has 0 pods with the new template"],
    ] as const) {
      const [one, plan] = await planned(fault, web);
      one.kubernetes.controls = false;
      await one.inject(plan);
      one.kubernetes.get("deployments", "web").metadata.generation += 1;
      assert.deepEqual(await one.seen(plan), [[false, says]]);
    }
  });

  it("network-deny: is partial, as open connections can't be observed", async () => {
    const [one, plan] = await injected(networkDeny, web2);
    const sightings = await one.observe(plan);
    assert.deepEqual(
      sightings.map(({ took, partly }) => [took, partly]),
      [[true, true]],
    );
  });

  describe("network-deny, on a pod whose image has no tool to connect with", () => {
    function withoutTools(...pods: readonly string[]): UnderTest {
      const one = underTest(networkDeny);
      for (const name of pods) one.kubernetes.processes.delete(name);
      return one;
    }
    const bothWays = /^web-2 reached the API server and \S+ reached web-2 before, but neither does any more; /;
    const everyPod = [...underTest(networkDeny).aws.kubernetes.processes.keys()];

    for (const [who, helpless, nodesHaveTools, says] of [
      [
        "another pod",
        ["web-2"],
        false,
        /^\S+ reached web-2 before, but does not any more; whether web-2 still reaches others could not be checked; /,
      ],
      ["its node", ["web-2"], true, bothWays],
      ["nodes for all pods", everyPod, true, bothWays],
    ] as const) {
      it(`is seen by ${who}, also that the network plugin enforces nothing`, async () => {
        for (const enforces of [true, false]) {
          const one = withoutTools(...helpless);
          Object.assign(one.kubernetes, { enforces, nodesHaveTools });
          const plan = await one.plan(web2);
          assert.equal(plan.unobservable, undefined);
          await one.inject(plan);
          const [took, said] = (await seen(one, plan))["web-2"]!;
          assert.equal(took, enforces);
          assert.match(said, enforces ? says : /as before: does the network plugin enforce policies\?$/);
        }
      });
    }

    it("is checked in one pod per workload, as the others have the same image", async () => {
      const one = withoutTools(...everyPod.filter((name) => name !== "db-0"));
      one.kubernetes.nodesHaveTools = false;
      const plan = await one.plan(web2);
      await one.inject(plan);
      assert.match((await seen(one, plan))["web-2"]![1], /^db-0 reached web-2 before/);
    });

    it("is declared unobservable if nothing can check it", async () => {
      const one = withoutTools(...everyPod);
      one.kubernetes.nodesHaveTools = false;
      assert.match(
        (await one.plan(web2)).unobservable!,
        /enforces the policy: web-2 has no shell with nc, bash or curl; peer-2: sh: nsenter: not found; /,
      );
    });

    it("is inferred from the other targets, which share the policy", async () => {
      const one = withoutTools(...everyPod.filter((name) => name !== "web-1"));
      one.kubernetes.nodesHaveTools = false;
      const plan = await one.plan(selecting("web-1", "web-2"));
      assert.equal(plan.unobservable, undefined);
      await one.inject(plan);
      assert.deepEqual((await seen(one, plan))["web-2"], [true, "web-2 can't be checked; the others are cut off"]);
    });
  });

  it("cpu-throttle: an idle container isn't throttled; the limit alone counts if that can't be read", async () => {
    const [one, plan] = await injected(cpuThrottle, web2);
    one.kubernetes.busy = false;
    assert.deepEqual(await one.seen(plan), [[false, "app of web-2 has a CPU limit of 50m, and stays below it"]]);
    one.kubernetes.busy = undefined;
    assert.deepEqual(await one.seen(plan), [
      [true, "app of web-2 has a CPU limit of 50m, but its throttling statistics can't be read"],
    ]);
    const [sighting] = await one.observe(plan);
    assert.equal(sighting!.partly, true, "the verdict says so");
    one.kubernetes.unstarted = failure(500, "InternalError");
    assert.deepEqual(await one.seen(plan), [
      [true, "app of web-2 has a CPU limit of 50m, but its throttling statistics can't be read"],
    ]);
  });

  it("a failed exec is not blamed on the image", async () => {
    const one = underTest(networkDeny);
    Object.assign(one.kubernetes, { unstarted: failure(500, "InternalError"), nodesHaveTools: false });
    assert.match((await one.plan(web2)).unobservable!, /enforces the policy: said 500 InternalError; /);
    const { objections } = await underTest(containerSignal, one.aws).plan({ ...web2, signal: "TERM" });
    assert.match(objections.join(), /of web-2\. Via exec: said 500 InternalError\./);
  });

  it("container-signal: TERM is seen by the container's restart; USR1 is declared unobservable", async () => {
    const [one, plan] = await injected(containerSignal, { ...web2, signal: "TERM" });
    assert.deepEqual(await one.seen(plan), [[false, "tini (1) of web-2 is still running"]]);
    one.kubernetes.get("pods", "web-2").status.containerStatuses[0].containerID = "containerd://web-2-2";
    assert.deepEqual(await one.seen(plan), [[true, "app of web-2 has exited"]]);
    assert.match(
      (await one.plan({ ...web2, signal: "USR1" })).unobservable!,
      /what a process does on USR1 is up to the program/,
    );
  });

  it("a pod kept by a finalizer counts as ended once it stops serving", async () => {
    const [one, plan] = await planned(podKill, web2);
    const pod = one.kubernetes.get("pods", "web-2");
    pod.metadata.deletionTimestamp = "2026-11-23T10:00:00Z";
    assert.deepEqual(await one.seen(plan), [[false, "web-2 is terminating but still ready"]]);
    pod.status.conditions[0].status = "False";
    assert.deepEqual(await one.seen(plan), [[true, "web-2 is terminating and no longer ready"]]);
  });

  it("waits for a pod's own grace period", async () => {
    const one = underTest(podKill);
    one.kubernetes.get("pods", "web-2").spec.terminationGracePeriodSeconds = 600;
    assert.equal((await one.plan(web2)).effectWithinMs, 660_000);
    assert.equal((await one.plan({ ...web2, graceSeconds: 0 })).effectWithinMs, 90_000);
  });
});

describe("pods that are deleted or evicted", () => {
  it("count as hit if the answer was lost and they are gone by the retry", async () => {
    for (const fault of [podKill, podEvict]) {
      const [one, plan] = await planned(fault, web2);
      one.kubernetes.losesAnswer = true;
      await one.inject(plan);
      assert.deepEqual([one.spared, one.struck], [[], ["uid-pods-web-2"]]);
    }
  });

  it("don't count as hit if the eviction is refused", async () => {
    const one = underTest(podEvict);
    one.kubernetes.budgetRefusals.set("web-2", 1_000);
    await one.inject(await one.plan({ ...web2, within: "5s" }));
    assert.deepEqual([one.spared, one.struck], [["uid-pods-web-2"], []]);
    assert.deepEqual(one.aws.changes, []);
  });

  it("are not confused with a new pod of the same name", async () => {
    const [one, plan] = await planned(containerSignal, { ...web2, signal: "TERM" });
    one.kubernetes.get("pods", "web-2").metadata.uid = "another";
    one.kubernetes.answers.push(failure(0, ""));
    await one.inject(plan);
    assert.deepEqual([one.spared, one.struck, one.aws.changes], [["uid-pods-web-2"], [], []]);
  });
});

describe("a pod that was gone before it was hit", () => {
  const agents = { select: { owner: "daemonset/agent", zone: "eu-west-1a" } };
  for (const name of ["container-signal", "cpu-throttle", "mesh-latency", "network-deny"]) {
    it(`${name}: is spared, and the undo misses only a pod that goes later`, async () => {
      const [one, plan] = await planned(faults[name]!, agents);
      one.kubernetes.objects.delete("pods shop/agent-1");
      await one.inject(plan);
      assert.deepEqual(one.spared, ["uid-pods-agent-1"]);
      one.kubernetes.objects.delete("pods shop/agent-2");
      await one.undo(plan);
      assert.deepEqual(one.missed, ["pod agent-2 no longer exists"]);
    });
  }
});
