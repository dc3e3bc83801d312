import assert from "node:assert/strict";
import { StreamState } from "../../../../runner/execution/ask-repeatedly.ts";
import podStarts from "../../../../runner/probes/kubernetes/pod-starts/pod-starts.ts";
import type { Raw } from "../../../raw.ts";
import { FakeAws } from "../../faults/aws/fake-aws.ts";
import { failure } from "../../faults/kubernetes/fake-kubernetes.ts";
import { addRoutedService } from "../../faults/mesh/fake-routes.ts";
import { simulatedClock } from "../../simulated-clock.ts";

const ready = { conditions: [{ type: "Ready", status: "True" }] };
const waiting = (reason: string, message: string) => ({
  containerStatuses: [{ state: { waiting: { reason, message } } }],
});
const named = (name: string) => ({ metadata: { name, namespace: "shop" } });

/** Deployment web, and the pod that each Job gets. */
function platform(settings = {}) {
  const [aws, clock] = [new FakeAws(), simulatedClock()];
  const cluster = aws.kubernetes;
  const containers = () => [{ name: "app", image: "web:1", ports: [{ containerPort: 80 }] }];
  const template: Raw = { metadata: { labels: { app: "web" } }, spec: { containers: containers() } };
  cluster.get("deployments", "web").spec.template = template;
  const pod: Raw = {
    metadata: {},
    spec: { nodeName: "node-1", containers: containers() },
    status: ready,
    says: "answers",
  };
  cluster.routes.podsOf = () => [pod];
  const jobs: Raw[] = [];
  cluster.onChange = (resource, job) => resource === "jobs" && jobs.push(job);
  const environment: Raw = { ...aws.world().environment };
  const world = {
    ...aws.world(),
    environment,
    pods: async () => ({ hasProxy: async () => true, ask: async () => pod.says }),
  };
  const context: Raw = {
    name: "new",
    world,
    clock,
    run: { id: "r" },
    timeoutMs: 60_000,
    kubernetes: {},
    registerCleanup: async () => () => {},
  };
  const spec: Raw = { start: "placeholder", select: { namespace: "shop", owner: "deployment/web" }, ...settings };
  return {
    cluster,
    clock,
    template,
    pod,
    jobs,
    environment,
    spec,
    open: () => podStarts.open(spec, context),
    preflight: async () => podStarts.preflight!(spec, context),
    check: () => clock.until(podStarts.checkOnce!(spec, context, new AbortController().signal)),
  };
}
type Change = (one: ReturnType<typeof platform>) => unknown;

describe("pod-starts", () => {
  const stages: Record<string, Change> = {
    "not admitted: exceeded quota: pods": ({ cluster }) => {
      cluster.routes.podsOf = () => [];
      cluster.put("events", {
        ...named("e"),
        message: 'Error creating: pods "firedrill-start-1" is forbidden: exceeded quota: pods',
      });
    },
    "not scheduled in time": ({ pod }) => Object.assign(pod, { spec: {}, status: {} }),
    "not pulled: 429 Too Many Requests": ({ pod }) => (pod.status = waiting("ErrImagePull", "429 Too Many Requests")),
    "not started: secret not found": ({ pod }) =>
      (pod.status = waiting("CreateContainerConfigError", "secret not found")),
    "not ready: Readiness probe failed": ({ pod, cluster }) => {
      pod.status = { containerStatuses: [{ state: { running: {} } }] };
      cluster.put("events", { ...named("e"), message: "Readiness probe failed" });
    },
    "not meshed: it started without its Istio ambient proxy": ({ cluster }) => addRoutedService(cluster),
    "not reached: it is ready on node-1, but the API server gets no answer from it": ({ pod }) => (pod.says = "silent"),
  };
  for (const [why, change] of Object.entries(stages))
    it(`says "${why}", and removes the pod`, async () => {
      const one = platform();
      change(one);
      assert.deepEqual(await one.check(), { value: "bad", why, output: [] });
      assert.deepEqual(one.cluster.all("jobs"), []);
    });

  it("is unknown while the API doesn't answer", async () => {
    const one = platform();
    one.cluster.onChange = () => (one.cluster.down = failure(0, ""));
    assert.equal((await one.check()).value, "unknown");
  });

  it("starts none of the application by default, and a copy without its labels, data or priority", async () => {
    for (const start of ["placeholder", "copy"]) {
      const one = platform({ start });
      Object.assign(one.template.spec, {
        nodeSelector: { pool: "shop" },
        priorityClassName: "high",
        affinity: { podAntiAffinity: {} },
        volumes: ["persistentVolumeClaim", "hostPath", "nfs", "secret"].map((kind) => ({ name: "v", [kind]: {} })),
      });
      assert.equal((await one.check()).value, "good");
      const text = JSON.stringify(one.jobs[0]);
      assert.doesNotMatch(text, /"app":"web"|persistentVolumeClaim|hostPath|nfs|priority|AntiAffinity/);
      assert.match(text, /"activeDeadlineSeconds":70,.*"pool":"shop"/);
      assert.equal(/web:1|secret/.test(text), start === "copy");
    }
  });

  const refusals: readonly [RegExp, Change][] = [
    [
      /won't start a copy of statefulset/,
      ({ spec, cluster, template }) => {
        spec.select.owner = "statefulset/db";
        cluster.get("statefulsets", "db").spec.template = template;
      },
    ],
    [/take a port of their node/, ({ template }) => (template.spec.containers[0].ports[0].hostPort = 80)],
    [/without the opt-in/, ({ environment }) => (environment.optIn = { labels: { drills: "allowed" } })],
    [/environment staging denies/, ({ environment }) => (environment.deny = { namespaces: ["shop"] })],
    [
      /doesn't list under kubernetes.namespaces/,
      ({ environment }) => (environment.kubernetes = { namespaces: ["bank"] }),
    ],
    [
      /budget all would count them/,
      ({ cluster }) => cluster.put("poddisruptionbudgets", { ...named("all"), spec: { selector: {} } }),
    ],
    [/give one workload that has pods in shop/, ({ spec }) => (spec.select.owner = "deployment/wbe")],
    [/60 pods starting at once/, ({ spec }) => (spec.every = 1_000)],
  ];
  for (const [refusal, change] of refusals)
    it(`refuses: ${refusal.source}`, async () => {
      const one = platform({ start: "copy" });
      change(one);
      await assert.rejects(one.preflight(), refusal);
    });

  it("says that it doesn't reach pods behind a network policy", async () => {
    const one = platform();
    one.cluster.put("networkpolicies", { ...named("deny"), spec: { podSelector: {}, policyTypes: ["Ingress"] } });
    assert.match(JSON.stringify(await one.preflight()), /starts an idle pod.*as network policy deny covers them/);
  });

  it("is not steady while an earlier pod is stuck", async () => {
    const one = platform();
    one.cluster.routes.podsOf = (job) => (job.endsWith("-1") ? [] : [one.pod]);
    const [stream] = (await one.open()).streams;
    const [stuck, later] = await one.clock.until(
      Promise.all([1, 2].map(() => stream!.check(new AbortController().signal))),
    );
    assert.deepEqual([stuck!.value, later!.inProgress], ["bad", true]);
  });

  it("has only recovered once a pod that was created after the fault has started", () => {
    const state = new StreamState("new", "new", { everyMs: 10, timeoutMs: 60, hasLongChecks: true });
    state.restart(100);
    const steady = [85, 95, 105].map((startMs) => {
      state.observe(startMs, startMs + 20, "good", "");
      return state.isSteady(5, startMs + 20);
    });
    assert.deepEqual(steady, [false, false, true]);
  });
});
