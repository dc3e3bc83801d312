import assert from "node:assert/strict";
import { isAtRest, type ScalingReading } from "../../../../runner/core/index.ts";
import { autoscalerStateOf, shrinkers } from "../../../../runner/platform/index.ts";
import probe from "../../../../runner/probes/services/autoscaler/autoscaler.ts";
import {
  scalingReadingOf,
  type ScalingInput,
  type UsageSample,
} from "../../../../runner/probes/services/autoscaler/scaling-reading.ts";
import { selectedAutoscaler } from "../../../../runner/probes/services/autoscaler/workload-scaling.ts";
import { rawPod, type FakeKubernetesApi } from "../../fake-kubernetes-api.ts";
import { openOnCluster } from "../kubernetes/sample-cluster.ts";

const cpu = { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 70 } } };
const spec = { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 2, metrics: [cpu] };
const hpa = (...conditions: { type: string; status: string; reason: string; message?: string }[]) =>
  autoscalerStateOf({
    metadata: { name: "web" },
    spec,
    status: { currentReplicas: 2, desiredReplicas: 2, conditions },
  });
const inactive = (reason: string, message = "") => hpa({ type: "ScalingActive", status: "False", reason, message });

const pods = ["web-1", "web-2"].map((name) => shrinkers.pods(rawPod(name) as never));
const read = (input: Partial<ScalingInput>) =>
  scalingReadingOf({ autoscaler: hpa(), pods, samples: [], refusal: undefined, ...input });
const codes = (input: Partial<ScalingInput>) => read(input).obstacles.map(({ code }) => code);
const using = (used: string, more?: Partial<UsageSample>): UsageSample => ({
  used: new Map([["app", { cpu: used }]]),
  requested: new Map([["app", { cpu: "100m" }]]),
  isNew: false,
  isWarm: true,
  ...more,
});

describe("autoscaler", () => {
  it("sees the metric rise before the autoscaler does, beyond its tolerance", () => {
    assert.equal(read({ samples: [using("75m")] }).isAboveTarget, undefined);
    const { metric, isAboveTarget } = read({ samples: [using("150m"), using("50500000n")] });
    assert.deepEqual([metric, isAboveTarget], [{ name: "cpu", value: 100, target: 70, unit: "%" }, true]);
  });

  it("reads KEDA's external metric, and names its ScaledObject", () => {
    const metric = { name: "s0-prometheus" };
    const owner = { apiVersion: "keda.sh/v1alpha1", kind: "ScaledObject", name: "web", uid: "1" };
    const autoscaler = autoscalerStateOf({
      metadata: { name: "keda-hpa-web", ownerReferences: [owner] },
      spec: {
        ...spec,
        metrics: [
          { type: "External", external: { metric, target: { type: "AverageValue", averageValue: "10" } } },
          cpu,
        ],
      },
      status: {
        desiredReplicas: 2,
        currentMetrics: [{ type: "External", external: { metric, current: { averageValue: "25500m" } } }],
      },
    });
    assert.equal(autoscaler.ref, "scaledobject/web");
    assert.deepEqual(read({ autoscaler, samples: [using("90m")] }).metric, { ...metric, value: 25.5, target: 10 });
  });

  it("tells a missing request from a missing metric, and from a workload that is scaled to zero", () => {
    const failed = (why: string) =>
      inactive(
        "FailedGetResourceMetric",
        `the HPA was unable to compute the replica count: failed to get cpu utilization: ${why}`,
      ).obstacle;
    assert.deepEqual(failed("missing request for cpu in container logs of Pod web-1"), {
      code: "no-resource-request",
      detail: "missing request for cpu in container logs",
    });
    assert.deepEqual(failed("unable to get metrics for resource cpu: no metrics returned"), {
      code: "no-metric",
      detail: "no metrics returned",
    });
    const selector =
      "&LabelSelector{MatchLabels:map[string]string{scaledobject.keda.sh/name: web,},MatchExpressions:[]LabelSelectorRequirement{},}";
    const cause =
      "unable to fetch metrics from external metrics API: the server is currently unable to handle the request";
    assert.equal(failed(`unable to get external metric shop/s0-rate/${selector}: ${cause}`)?.detail, cause);
    assert.equal(inactive("ScalingDisabled").obstacle, undefined);
  });

  it("knows the other ways to be inactive", () => {
    const unable = (reason: string, message: string) => hpa({ type: "AbleToScale", status: "False", reason, message });
    const states = [
      unable("FailedGetScale", 'deployments/scale.apps "wbe" not found'),
      unable("FailedUpdateScale", "the object has been modified"),
      inactive("AmbiguousSelector"),
      autoscalerStateOf({ spec: { ...spec, behavior: { scaleUp: { selectPolicy: "Disabled" } } } }),
    ];
    assert.deepEqual(
      states.map(({ obstacle }) => obstacle?.code),
      ["no-target", undefined, "ambiguous-selector", "scale-up-disabled"],
    );
  });

  it("is not inactive while it reads one of two metrics", async () => {
    const queue = { type: "External", external: { metric: { name: "queue" }, target: { type: "Value", value: "10" } } };
    const reading = (...currentMetrics: object[]) =>
      autoscalerStateOf({
        metadata: { name: "web" },
        spec: { ...spec, maxReplicas: 9, metrics: [queue, cpu] },
        status: {
          currentReplicas: 2,
          desiredReplicas: 2,
          currentMetrics: currentMetrics as never,
          conditions: [{ type: "ScalingActive", status: "False", reason: "FailedGetExternalMetric" }],
        },
      });
    const autoscaler = reading({ type: "" }, { type: "Resource", resource: { current: { averageUtilization: 20 } } });
    assert.deepEqual(read({ autoscaler }).obstacles, [{ code: "unread-metric", detail: "queue" }]);
    assert.equal(isAtRest(read({ autoscaler, samples: [using("200m")] })), false, "it is going to scale on the other");
    const context = { name: "p", kubernetes: { list: async () => [autoscaler] } };
    const limits = await probe.preflight!({ select: { owner: "deployment/web" } } as never, context as never);
    assert.match(limits!.warnings![0]!, /can't read queue\. It can scale up on its other metrics/);
    assert.equal(reading({ type: "" }, { type: "" }).obstacle?.code, "no-metric");
  });

  it("tells a size that it set from one that it adopted", () => {
    const from = (currentReplicas: number) =>
      read({ autoscaler: autoscalerStateOf({ spec, status: { currentReplicas, desiredReplicas: 2 } }) });
    assert.deepEqual([from(1).scalingTo, from(2).scalingTo, from(2).replicas], [2, undefined, 2]);
  });

  it("warns in the plan if it is inactive or at its maximum", async () => {
    const warning = async (state: object) => {
      const context = { name: "p", kubernetes: { list: async () => [state] } };
      const limits = await probe.preflight!({ select: { owner: "deployment/web" } } as never, context as never);
      return limits?.warnings?.join() ?? "";
    };
    assert.match(await warning(hpa()), /hpa\/web, which has reached its maximum of 2/);
    assert.match(await warning(inactive("FailedGetPodsMetric", "no adapter")), /gets no metric \(no adapter\)/);
    assert.equal(await warning({ ...hpa(), max: 3 }), "");
  });

  it("doesn't blame the maximum while pods are missing, or a quota once they exist", () => {
    const input = {
      autoscaler: hpa({ type: "ScalingLimited", status: "True", reason: "TooManyReplicas" }),
      refusal: 'Error creating: pods "web-3" is forbidden: exceeded quota: team',
    };
    assert.deepEqual(codes(input), ["at-maximum"]);
    assert.deepEqual(codes({ ...input, pods: pods.slice(1) }), ["quota"]);
  });

  it("quotes any other refusal of its pods", () => {
    const refusal = 'Error creating: admission webhook "policy" denied the request: no';
    assert.deepEqual(read({ refusal, pods: pods.slice(1) }).obstacles, [
      { code: "pods-refused", detail: 'admission webhook "policy" denied the request: no' },
    ]);
  });

  it("keeps waiting while its behavior holds it back, but not if that delays a scale-down", () => {
    const stabilized = (reason: string) => ({
      ...hpa({ type: "AbleToScale", status: "True", reason, message: "wait" }),
      max: 8,
    });
    const reading = read({ autoscaler: stabilized("ScaleUpStabilized"), samples: [using("200m")] });
    assert.deepEqual(reading.obstacles, [{ code: "held-back", detail: "ScaleUpStabilized: wait" }]);
    assert.equal(isAtRest(reading), false);
    assert.deepEqual(codes({ autoscaler: stabilized("ScaleDownStabilized") }), []);
  });

  it("keeps waiting for a pod that has no node", () => {
    const waits = {
      reason: "Unschedulable",
      message: "0/3 nodes are available: 3 Insufficient cpu. preemption: none.",
    };
    const reading = read({ pods: [pods[0]!, { ...pods[1]!, node: undefined, ready: false, waits }] });
    assert.deepEqual(reading.obstacles, [
      { code: "no-node-fits", detail: "0/3 nodes are available: 3 Insufficient cpu" },
    ]);
    assert.equal(isAtRest(reading), false);
  });

  it("suspects kept connections only if a new pod stays idle beside a busy one", () => {
    const beside = (old: string, used: string, isWarm = true) =>
      codes({ samples: [using(old), using(used, { isNew: true, isWarm })] });
    assert.deepEqual(beside("100m", "3m"), ["kept-connections"]);
    assert.deepEqual([beside("100m", "3m", false), beside("100m", "60m"), beside("8m", "1m")], [[], [], []]);
  });

  it("refuses a workload without an autoscaler, or with two", () => {
    assert.throws(
      () => selectedAutoscaler([hpa()], { owner: "deployment/cart" }, "p"),
      /no Horiz.*hpa\/web scales deployment\/web/,
    );
    assert.throws(() => selectedAutoscaler([hpa(), hpa()], { owner: "deployment/web" }, "p"), /several autoscalers/);
  });
});

describe("autoscaler, with KEDA", () => {
  const select = { namespace: "shop", owner: "deployment/web" };
  const metric = { name: "s0-queue" };
  const scaledObject = (...types: string[]) => ({
    metadata: { name: "web", uid: "uid-scaled" },
    spec: { scaleTargetRef: { name: "web" } },
    status: { conditions: types.map((type) => ({ type, status: "True" })) },
  });
  const itsHpa = (value: string) => ({
    metadata: { name: "keda-hpa-web", uid: "uid-hpa", ownerReferences: [{ kind: "ScaledObject", name: "web" }] },
    spec: { ...spec, maxReplicas: 9, metrics: [{ type: "External", external: { metric, target: { value: "10" } } }] },
    status: {
      currentReplicas: 3,
      desiredReplicas: 3,
      currentMetrics: [{ type: "External", external: { current: { value } } }],
    },
  });

  async function follow() {
    const readings: ScalingReading[] = [];
    const recording: typeof probe = {
      ...probe,
      open: (given, context) => probe.open(given, { ...context, recordScaling: (_, one) => void readings.push(one) }),
    };
    const on = await openOnCluster(
      recording,
      { select },
      {
        world: { kubernetes: async () => ({ all: async () => [] }) as never },
        before(api) {
          api.put("scaledobjects", scaledObject());
          api.put("horizontalpodautoscalers", itsHpa("5"));
        },
      },
    );
    const after = async (change: (api: FakeKubernetesApi) => void) => {
      change(on.api);
      await on.clock.advance(1);
      const { metric: seen, obstacles } = readings.at(-1)!;
      return [(await on.ask()).value, seen?.value, ...obstacles.map(({ code }) => code)];
    };
    return { on, after };
  }

  it("sees no outage in a pause, which deletes the HorizontalPodAutoscaler", async () => {
    const { on, after } = await follow();
    assert.deepEqual(await after((api) => api.remove("uid-hpa")), ["unknown", 5]);
    assert.deepEqual(await after((api) => api.put("scaledobjects", scaledObject("Paused"))), [
      "good",
      undefined,
      "paused",
    ]);
    await assert.rejects(
      on.clock.until(Promise.resolve(probe.preflight!({ select } as never, on.context as never))),
      /scaledobject\/web is paused, so nothing scales deployment\/web/,
    );
    assert.equal((await after((api) => api.remove("uid-scaled")))[0], "bad");
    await on.close();
  });

  it("doesn't take the metric of a fallback for load", async () => {
    const { on, after } = await follow();
    await after((api) => api.put("scaledobjects", scaledObject("Fallback")));
    assert.deepEqual(await after((api) => api.put("horizontalpodautoscalers", itsHpa("80"))), [
      "good",
      undefined,
      "fallback",
    ]);
    await on.close();
  });
});
