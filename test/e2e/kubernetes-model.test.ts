import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { writeFileSync } from "node:fs";
import { json } from "node:stream/consumers";
import { setTimeout as wait } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { planSurvey } from "../../runner/campaigns/index.ts";
import { parseRef, realClock, seeded } from "../../runner/core/index.ts";
import { forecast, readPlatform } from "../../runner/forecast/index.ts";
import {
  constraintsOf,
  replicaCountsOf,
  rolloutLimits,
  Scheduler,
  withStatus,
} from "../../runner/kubernetes-model/index.ts";
import type { V1Deployment, V1Pod, V1PodDisruptionBudget, World } from "../../runner/platform/index.ts";
import { settlesAt } from "../eventually.ts";
import { worldFor } from "../world.ts";
import { generator, plainPod, variedNodes } from "./generated-workloads.ts";
import { startLocalApiServer } from "./local-api-server.ts";
import { startLocalCluster, type LocalCluster } from "./local-cluster.ts";

const seed = Number(process.env["SEED"] ?? 1);
const kinds = ["Deployment", "StatefulSet", "DaemonSet"];
const times = <T>(length: number, make: (index: number) => T): T[] => Array.from({ length }, (_, index) => make(index));
const isUnschedulable = ({ status }: V1Pod) => status?.conditions?.some(({ reason }) => reason === "Unschedulable");

interface Answers {
  readonly about: unknown;
  readonly model: unknown;
  readonly real: unknown;
}

/** Controllers don't say when they are done, so an agreement has to last, and a disagreement has to last much longer. */
async function agree(ask: () => Promise<Answers[]>): Promise<void> {
  let last: Answers[] = [];
  for (let unchanged = 0; ; await wait(500)) {
    const all = await ask();
    unchanged = isDeepStrictEqual(all, last) ? unchanged + 1 : 0;
    last = all;
    const wrong = all.filter(({ model, real }) => !isDeepStrictEqual(model, real));
    if (unchanged < (wrong.length === 0 ? 3 : 30)) continue;
    const shown = wrong.map((one) => JSON.stringify(one)).join("\n");
    return assert.ok(all.length > 0 && wrong.length === 0, `${wrong.length} of ${all.length} differ:\n${shown}`);
  }
}

describe(`the model of Kubernetes, beside a real control plane (seed ${seed})`, function () {
  this.timeout(240_000);
  let cluster: LocalCluster;
  let world: World;

  /** The scheduler shows an extender the nodes that have passed its filters. This one then keeps trial pods Pending. */
  const feasible = new Map<string, string[]>();
  const extender = createServer((request, response) => {
    json(request)
      .then((body) => {
        const { Pod: pod, NodeNames: nodes } = body as { Pod: V1Pod; NodeNames: string[] };
        feasible.set(pod.metadata!.uid!, nodes.toSorted());
        response.end(JSON.stringify({ NodeNames: pod.metadata!.name!.startsWith("trial-") ? [] : nodes }));
      })
      .catch(() => response.destroy());
  });

  const pathOf = (namespace: string, kind: string): string =>
    `${{ Pod: "/api", PodDisruptionBudget: "/apis/policy" }[kind] ?? "/apis/apps"}/v1/namespaces/${namespace}/${kind.toLowerCase()}s`;
  const list = async <T>(namespace: string, kind: string) =>
    ((await cluster.client.raw("GET", pathOf(namespace, kind))) as { items: T[] }).items;
  const snapshot = () => readPlatform(world, realClock);

  async function create(namespace: string, objects: readonly { kind: string }[]): Promise<void> {
    for (const object of objects) await cluster.client.raw("POST", pathOf(namespace, object.kind), object);
  }

  /** Creates a namespace with these workloads, and waits until they are available. */
  async function deploy(namespace: string, workloads: readonly { kind: string }[]): Promise<void> {
    await cluster.api.call("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
    await create(namespace, workloads);
    for (const kind of kinds) {
      const counts = async () =>
        (await list<V1Deployment>(namespace, kind)).map((one) => replicaCountsOf(kind.toLowerCase(), one));
      await settlesAt(
        [],
        async () => (await counts()).filter((one) => !one.observed || one.available < one.desired),
        120_000,
      );
    }
  }

  async function roll(
    namespace: string,
    workloads: readonly { kind: string; metadata: { name: string } }[],
    spec = {},
  ) {
    const template = { metadata: { labels: { version: "new" } }, spec };
    for (const { kind, metadata } of workloads)
      await cluster.api.call("PATCH", `${pathOf(namespace, kind)}/${metadata.name}`, { spec: { template } });
  }

  async function podsIn(namespace: string) {
    const pods = await list<V1Pod>(namespace, "Pod");
    return (name: string, version?: "new") =>
      pods.filter(({ metadata }) => metadata!.labels!["name"] === name && metadata!.labels!["version"] === version);
  }

  before(async () => {
    const gates = { "feature-gates": "MaxUnavailableStatefulSet=true" };
    const api = await startLocalApiServer("etcd", gates);
    for (const node of variedNodes) await api.call("POST", "/api/v1/nodes", node);
    await once(extender.listen(0, "127.0.0.1"), "listening");
    const config = `${api.kubeconfig}-scheduler`;
    const urlPrefix = `http://127.0.0.1:${(extender.address() as AddressInfo).port}`;
    writeFileSync(
      config,
      JSON.stringify({
        apiVersion: "kubescheduler.config.k8s.io/v1",
        kind: "KubeSchedulerConfiguration",
        clientConnection: { kubeconfig: api.kubeconfig, qps: 500 },
        extenders: [{ urlPrefix, filterVerb: "filter", nodeCacheCapable: true, httpTimeout: "60s" }],
      }),
    );
    const controllers = "deployment,replicaset,statefulset,daemonset,disruption";
    cluster = await startLocalCluster(
      {},
      { api, scheduler: { config }, controllerManager: { ...gates, controllers, "kube-api-qps": 200 } },
    );
    world = worldFor({ kubernetes: { kubeconfig: api.kubeconfig, context: "local" } });
  });

  after(async () => {
    await world.close();
    await cluster.close();
    await cluster.api.close();
    extender.close();
  });

  it("foresees in the forecast and the survey's plan which of 20 rollouts find no node for their extra pod", async () => {
    const draw = generator(seeded(seed));
    const workloads = times(20, (index) => draw.exclusive(`web-${index}`, 9_000 + index));
    await deploy("apart", workloads);
    const { risks } = forecast(await snapshot());
    const options = { namespaces: ["apart"], only: ["rollout"] };
    const { cells } = await planSurvey(world, { ...options, includeOutages: true });
    const stuck = risks.filter(({ kind }) => kind === "rollout-stuck").map(({ id }) => id.split("/").at(-1)!);
    assert.ok(stuck.length > 0 && stuck.length < workloads.length);
    assert.deepEqual(new Set(cells.filter(({ warnings }) => warnings).map(({ service }) => service)), new Set(stuck));
    const running = (await planSurvey(world, options)).cells.filter(({ entry }) => entry);
    assert.deepEqual(
      running.filter(({ service }) => stuck.includes(service)),
      [],
    );
    await roll("apart", workloads);
    await agree(async () => {
      const podsOf = await podsIn("apart");
      return workloads.map(({ metadata: { name }, spec }) => ({
        about: spec,
        model: { hasOld: stuck.includes(name), waits: stuck.includes(name) },
        real: { hasOld: podsOf(name).length > 0, waits: podsOf(name, "new").some(isUnschedulable) },
      }));
    });
  });

  describe("when the new pods of 60 workloads never get ready", () => {
    const draw = generator(seeded(seed));
    const workloads = times(60, (index) => draw.rolling(kinds[index % 3]!, `app-${index}`));

    before(async () => {
      await deploy("rolling", workloads);
      await create(
        "rolling",
        [1, 2].map((index) => ({
          kind: "Pod",
          metadata: { name: `bare-${index}`, labels: { group: `apps-${index}` } },
          spec: plainPod,
        })),
      );
      await roll("rolling", workloads, { schedulerName: "nobody" });
    });

    it("knows how many pods each rollout stops and starts, and how many stay available", async () => {
      const seen = (await snapshot()).workloads.filter(({ namespace }) => namespace === "rolling");
      await agree(async () => {
        const podsOf = await podsIn("rolling");
        const live = (await Promise.all(kinds.map((kind) => list<V1Deployment>("rolling", kind)))).flat();
        return seen.map(({ ref, wants, spec }) => {
          const name = parseRef(ref).name;
          const { unavailable, surge } = rolloutLimits(ref, spec!.strategy, wants);
          const { available } = replicaCountsOf(
            ref.split("/")[0]!,
            live.find(({ metadata }) => metadata!.name === name),
          );
          const started = Math.min(wants, unavailable + surge);
          return {
            about: [ref, wants, spec!.strategy],
            model: { old: wants - unavailable, available: wants - unavailable, started },
            real: { old: podsOf(name).length, available, started: podsOf(name, "new").length },
          };
        });
      });
    });

    it("gives 150 budgets the status that the disruption controller does", async () => {
      const names = workloads.map(({ metadata }) => metadata.name);
      await create(
        "rolling",
        times(150, (index) => draw.budget(`budget-${index}`, names)),
      );
      await agree(async () => {
        const seen = await snapshot();
        return (await list<V1PodDisruptionBudget>("rolling", "PodDisruptionBudget")).map(
          ({ metadata, spec, status }) => {
            const budget = seen.budgets.find(({ name }) => name === metadata!.name)!;
            const { pods, healthy, allowed } = withStatus({ ...budget, pods: -1, healthy: -1, allowed: -1 }, seen);
            const real = status?.conditions && [status.expectedPods, status.currentHealthy, status.disruptionsAllowed];
            return { about: spec, model: [pods, healthy, allowed], real };
          },
        );
      });
    });
  });

  it("finds the nodes that pass the scheduler's filters, for 400 pods", async () => {
    const draw = generator(seeded(seed));
    const namespaces = times(4, (index) => `placing-${index}`);
    for (const [index, namespace] of namespaces.entries())
      await deploy(
        namespace,
        times(2 + 4 * index, (number) => draw.resident(`resident-${number}`)),
      );
    for (const namespace of namespaces)
      await create(
        namespace,
        times(100, (index) => ({
          kind: "Pod",
          metadata: { name: `trial-${index}`, labels: draw.labels() },
          spec: draw.demandingPod(),
        })),
      );
    const seen = await snapshot();
    const scheduler = new Scheduler(seen);
    await agree(async () =>
      (await Promise.all(namespaces.map((namespace) => list<V1Pod>(namespace, "Pod"))))
        .flat()
        .filter(({ spec }) => !spec!.nodeName)
        .map((trial) => {
          const { namespace, name, uid, labels } = trial.metadata!;
          const pod = seen.pods.find((one) => one.namespace === namespace && one.name === name)!;
          const constraints = constraintsOf(trial.spec, namespace!);
          return {
            model: scheduler
              .nodesFor(pod, constraints)
              .map((node) => node.name)
              .sort(),
            real: isUnschedulable(trial) && (feasible.get(uid!) ?? []),
            about: [labels, constraints, seen.needs[pod.needs]],
          };
        }),
    );
  });
});
