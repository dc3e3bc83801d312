import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import type { Client } from "../../lab/kubernetes/client/index.ts";
import { createStatusWriter } from "../../lab/kubernetes/kubelet/pod-status.ts";
import type { PodStatus } from "../../lab/kubernetes/objects.ts";
import { isConflict } from "../../runner/platform/kubernetes/failure.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import type { V1Pod } from "../../runner/platform/kubernetes/index.ts";
import { realClock, seeded } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/environment.ts";
import {
  injectFault,
  prepareFault,
  undoFromRecord,
  type JournalingContext,
  type PlanContext,
} from "../../runner/kinds/index.ts";
import cpuThrottle from "../../runner/faults/kubernetes/cpu-throttle/cpu-throttle.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { send, type ApiAnswer } from "./kubernetes-request.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

const pods = "/api/v1/namespaces/default/pods";
const given = { limits: { cpu: "500m", memory: "64Mi" }, requests: { cpu: "200m", memory: "64Mi" } };

describe("the resize of running pods on a real API server", () => {
  let server: LocalApiServer;
  let client: KubernetesClient;
  before(async () => {
    server = await sharedApiServer();
    client = await connectTo(server.kubeconfig);
  });
  after(() => client.close());

  const ask = (method: string, path: string, body?: unknown): Promise<ApiAnswer> =>
    send(server, server.adminToken, {
      method,
      path,
      body,
      headers: { "Content-Type": method === "PATCH" ? "application/strategic-merge-patch+json" : "application/json" },
    });
  const statusOf = (resources?: object) => ({
    phase: "Running",
    containerStatuses: [
      {
        name: "app",
        image: "web",
        imageID: "",
        ready: true,
        restartCount: 0,
        state: { running: {} },
        ...(resources ? { resources } : {}),
      },
    ],
  });
  const make = async (name: string, resources: object = given, metadata: object = {}): Promise<V1Pod> => {
    const spec = {
      nodeName: "node-1",
      serviceAccountName: "default",
      containers: [
        { name: "app", image: "web", resources },
        { name: "side", image: "web", resources: { limits: { cpu: "100m", memory: "64Mi" } } },
      ],
    };
    const made = await ask("POST", pods, {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, labels: { app: name }, ...metadata },
      spec,
    });
    assert.equal(made.status, 201, JSON.stringify(made.body));
    await ask("PATCH", `${pods}/${name}/status`, { status: statusOf(resources) });
    return made.body as V1Pod;
  };
  const resize = (
    { metadata }: V1Pod,
    limit: string,
    { dryRun = false, ...other }: { dryRun?: boolean; uid?: string; resourceVersion?: string } = {},
  ): Promise<V1Pod> =>
    client.resizePod(
      { namespace: "default", name: metadata!.name!, uid: metadata!.uid!, ...other },
      "app",
      { limit },
      { dryRun },
    );

  it("changes the CPU of one container and nothing else; a dry run keeps nothing", async () => {
    const before = await make("plain");
    const [app, side] = before.spec!.containers;
    await resize(before, "400m", { dryRun: true });
    assert.deepEqual((await ask("GET", `${pods}/plain`)).body.spec.containers, [app, side]);
    await resize(before, "300m");
    assert.deepEqual((await ask("GET", `${pods}/plain`)).body.spec.containers, [
      { ...app, resources: { ...given, limits: { ...given.limits, cpu: "300m" } } },
      side,
    ]);
  });

  it("is a conflict for a replaced or changed pod, and invalid if it is impossible", async () => {
    const pod = await make("other");
    await assert.rejects(resize(pod, "300m", { uid: "another" }), isConflict);
    await assert.rejects(resize(pod, "300m", { resourceVersion: pod.metadata!.resourceVersion! }), isConflict);
    await assert.rejects(resize(pod, "100m"), {
      reason: "Invalid",
      message: /must be less than or equal to cpu limit/,
    });
  });

  it("removes a condition that the kubelet has dropped", async () => {
    const { metadata } = await make("pending");
    const kubelet = {
      patch: async (_: unknown, __: unknown, ___: unknown, patch: unknown) =>
        assert.equal((await ask("PATCH", `${pods}/pending/status`, patch)).status, 200),
    } as unknown as Client;
    const writer = createStatusWriter(
      kubelet,
      () => metadata!.uid,
      () => {},
    );
    const pod = { metadata: { name: "pending", namespace: "default", uid: metadata!.uid! }, spec: { containers: [] } };
    const types = async (): Promise<string[]> =>
      (await ask("GET", `${pods}/pending`)).body.status.conditions.map(({ type }: { type: string }) => type);
    const ready = { type: "Ready", status: "True" as const };
    writer.put(pod, {
      ...statusOf(given),
      conditions: [{ type: "PodResizePending", status: "True", reason: "Infeasible", message: "no" }, ready],
    } as PodStatus);
    await writer.written(metadata!.uid!);
    assert.ok((await types()).includes("PodResizePending"));
    writer.put(pod, { ...statusOf(given), conditions: [ready] } as PodStatus);
    await writer.written(metadata!.uid!);
    assert.ok(!(await types()).includes("PodResizePending"));
    assert.ok((await types()).includes("Ready"));
  });

  it("works with the kubectl commands that firedrill prints", async () => {
    await make("typed");
    const one = {
      namespace: "default",
      name: "typed",
      uid: "u",
      container: "app",
      to: { limit: "500m", request: "200m" },
      original: { limit: "250m", request: "50m" },
    };
    const environment = {
      name: "here",
      kubernetes: { kubeconfig: server.kubeconfig, context: "local" },
    } as unknown as Environment;
    const [command] = undoFromRecord(cpuThrottle, { fault: "slow", lastsMs: 0, pods: [one] })!.byHand({
      environment,
      run: { id: "run-1", drill: "d" },
      isPending: () => true,
    });
    await promisify(execFile)("sh", ["-c", command!]);
    assert.deepEqual((await ask("GET", `${pods}/typed`)).body.spec.containers[0].resources, {
      limits: { cpu: "250m", memory: "64Mi" },
      requests: { cpu: "50m", memory: "64Mi" },
    });
  });

  it("lets cpu-throttle lower a limit and restore it", async () => {
    await make("throttled");
    const world = { kubernetes: async () => client, environment: { name: "here" } } as unknown as PlanContext["world"];
    const inventory = { kubernetes: await client.cluster() } as unknown as PlanContext["inventory"];
    const context: JournalingContext = {
      kind: "cpu-throttle",
      world,
      clock: realClock,
      run: { id: "run-1", drill: "d" },
      signal: AbortSignal.timeout(30_000),
      note: () => {},
      spareTargets: () => {},
      strike: (_ids, call) => call(),
      amend: async () => {},
    };
    const plan = await prepareFault(
      cpuThrottle,
      { id: "slow", kind: "cpu-throttle", to: "20%", select: { names: ["throttled"] } },
      { world, inventory, lastsMs: 60_000, rng: seeded(1) },
    );
    assert.deepEqual(plan.objections, []);
    const live = async () => (await ask("GET", `${pods}/throttled`)).body;
    const kubelet = new AbortController();
    const obeying = obey("throttled", kubelet.signal);
    try {
      await injectFault(cpuThrottle, plan, context);
      // A request of 100m would make the pod Guaranteed.
      assert.deepEqual((await live()).status.containerStatuses[0].resources, {
        limits: { cpu: "100m", memory: "64Mi" },
        requests: { cpu: "99m", memory: "64Mi" },
      });
      assert.equal((await live()).metadata.annotations["firedrill.dev/run"], "run-1");
      assert.equal(
        await undoFromRecord(cpuThrottle, plan.undo!)!.attempt(context),
        "restored the CPU limit of throttled to 500m",
      );
    } finally {
      kubelet.abort();
      await obeying;
    }
    const after = await live();
    assert.deepEqual(after.status.containerStatuses[0].resources, given);
    assert.equal(after.metadata.annotations, undefined);
    assert.equal(after.metadata.generation, 3);
  });

  /** Writes a pod's status as its kubelet would, until aborted. */
  async function obey(name: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { body } = await ask("GET", `${pods}/${name}`);
      await ask("PATCH", `${pods}/${name}/status`, { status: statusOf(body.spec.containers[0].resources) });
      await wait(50);
    }
  }
});
