import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { join } from "node:path";
import { stringify } from "yaml";
import { healthCheck } from "../../cli/platform/health.ts";
import { pods, startInformer } from "../../lab/kubernetes/client/index.ts";
import { realClock, seeded, type UndoRecord } from "../../runner/core/index.ts";
import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import {
  injectFault,
  loadKinds,
  prepareFault,
  undoFromRecord,
  type JournalingContext,
} from "../../runner/kinds/index.ts";
import { bindingsFor, examine, namespacesHit, rightsOf, rolesFor, type Role } from "../../runner/planning/index.ts";
import { mayWe } from "../../runner/platform/kubernetes/api.ts";
import { watchCluster } from "../../runner/platform/kubernetes/watches.ts";
import { takeInventory, type World } from "../../runner/platform/index.ts";
import { findTaggedResources } from "../../runner/undoing/tagged-resources.ts";
import { FakeKubernetes, failure } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { sampleScenario } from "../runner/sample-scenario.ts";
import { tempFolder, put } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { clientOf } from "../runner/faults/kubernetes/fake-kubernetes-client.ts";
import { collect, expectEnded, expectExit, main } from "./firedrill.ts";
import { startLocalCluster, type LocalCluster } from "./local-cluster.ts";
import { sample } from "./sample.ts";
import { settlesAt } from "../eventually.ts";
import { openNamespaces } from "../open-policy.ts";

const kinds = await loadKinds();
const agent = { namespace: "shop", owner: "daemonset/agent", pick: 1 };
/** One of each kind that needs only Kubernetes. None names a namespace unless it must. */
const faults: Readonly<Record<string, object>> = {
  "container-signal": { signal: "STOP", select: { owner: "deployment/web", pick: 1 } },
  "cpu-throttle": { to: "100m", select: { owner: "deployment/web", pick: 1 } },
  "daemon-kill": { select: agent },
  "daemon-stop": { select: agent },
  "deployment-scale": { to: 1, select: { owner: "deployment/web" } },
  "mesh-latency": { delay: "100ms", select: agent },
  "network-deny": { select: { owner: "deployment/web", pick: 1 } },
  "node-drain": { select: { names: ["node-1"] } },
  "pod-evict": { select: { owner: "deployment/web", pick: 1 } },
  "pod-kill": { select: { owner: "deployment/web", pick: 1 } },
  "rollout-restart": { select: { owner: "deployment/web" } },
};

describe("a harness with only the printed roles", function () {
  this.timeout(300_000);
  const folder = tempFolder();
  const account = { namespace: "default", name: "harness" };
  let cluster: LocalCluster;
  let world: World;
  let ownToken: string;
  let stopPlaying: () => void;

  const apply = (...items: object[]): Promise<string> =>
    cluster.kubectl(["apply", "--validate=false", "-f", "-"], { apiVersion: "v1", kind: "List", items });
  const take = (roles: readonly Role[]): Promise<string> =>
    cluster.kubectl(["delete", "-f", "-", "--ignore-not-found"], {
      apiVersion: "v1",
      kind: "List",
      items: [...bindingsFor(roles, [account]), ...roles],
    });
  /** Waits until the doctor misses exactly these: the API server applies a changed role a moment after storing it. */
  const untilMissing = async (rights: ReturnType<typeof rightsOf>, expected: readonly string[]): Promise<void> => {
    const missing = async () =>
      (await examine(rights, world)).missing.map((line) => line.replace(/^Kubernetes: may not \w+ /, ""));
    await settlesAt(expected, missing, 60_000);
  };
  /** Retries on a timeout, as a sweep does. */
  const look = async (): ReturnType<typeof findTaggedResources> => {
    const seen = await findTaggedResources(world, async () => {});
    return seen.unseen.some(({ passing }) => passing) ? look() : seen;
  };
  const workload = (kind: string, name: string, namespace: string, more: object): object => ({
    apiVersion: "apps/v1",
    kind,
    metadata: { name, namespace },
    spec: {
      selector: { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name }, annotations: { [delayKeys.takes]: "true" } },
        // One node is drained, so the pods that the environment doesn't allow are on the other.
        spec: {
          ...(namespace === "bank" ? { nodeSelector: { "kubernetes.io/hostname": "node-2" } } : {}),
          containers: [
            {
              name: "app",
              image: "app",
              ports: [{ containerPort: 80 }],
              resources: { limits: { cpu: "500m", memory: "64Mi" }, requests: { cpu: "200m", memory: "64Mi" } },
            },
          ],
        },
      },
      ...more,
    },
  });
  const settled = async (): Promise<void> => {
    for (const what of ["deployment/web", "daemonset/agent"])
      await cluster.kubectl(["-n", "shop", "rollout", "status", what, "--timeout=240s"]);
  };

  before(async () => {
    cluster = await startLocalCluster({ "node-1": "eu-west-1a", "node-2": "eu-west-1b" });
    stopPlaying = playPods(cluster);
    await apply(
      ...["shop", "bank"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
      { apiVersion: "v1", kind: "ServiceAccount", metadata: account },
      workload("Deployment", "web", "shop", { replicas: 3 }),
      workload("Deployment", "web", "bank", { replicas: 1 }),
      workload("DaemonSet", "agent", "shop", {}),
    );
    const token = await cluster.kubectl(["create", "token", account.name, "-n", account.namespace]);
    ownToken = token.trim();
    const kubeconfig = cluster.api.kubeconfigWith({ user: { token: token.trim() } });
    const environment = { name: "staging", kubernetes: { kubeconfig, context: "local", namespaces: ["shop"] } };
    put(folder, "staging.yaml", stringify({ ...environment, ...openNamespaces }));
    world = withPlayedContainers(worldFor(environment));
  });
  after(async () => {
    await world?.close();
    stopPlaying?.();
    await cluster?.close();
  });

  it("cover every kind of fault that needs only Kubernetes", () => {
    const all = Object.entries(kinds.faults).filter(
      ([kind, { needs, permissions }]) =>
        needs?.join() === "kubernetes" && permissions.iam.length === 0 && !/^(chaos-mesh|route-)/.test(kind),
    );
    // Those need Chaos Mesh or a service mesh in the cluster as well.
    assert.deepEqual(
      Object.keys(faults),
      all.map(([kind]) => kind),
    );
  });

  for (const [kind, own] of sample(Object.entries(faults), 4)) {
    it(`${kind}: plans, breaks, looks, undoes and sweeps in the allowed namespace, and the doctor names a missing permission`, async () => {
      await settled();
      const fault = kinds.faults[kind]!;
      const { select, ...rest } = own as { select: object };
      const spec = { id: "f", kind, select, ...fault.schema.parse(rest) } as never;
      const scenario = sampleScenario({ faults: [spec], probes: {} });
      const { environment } = world;
      const granted = rightsOf([scenario], kinds, { looks: true, environment });
      const roles = rolesFor(granted);
      await apply(...roles, ...bindingsFor(roles, [account]));
      await untilMissing(granted, []);
      for (const beyond of [
        ["get", "secrets", "-n", "shop"],
        ["delete", "pod", "any", "-n", "bank"],
      ]) {
        await assert.rejects(cluster.kubectl([...beyond, `--token=${ownToken}`]), /forbidden/i, beyond.join(" "));
      }
      const notes: string[] = [];
      const plan = await prepareFault(fault, spec, {
        inventory: await takeInventory(world, {
          kubernetes: true,
          namespaces: namespacesHit(scenario, kinds, environment),
        }),
        lastsMs: 60_000,
        rng: seeded(1),
        world,
      });
      assert.deepEqual(plan.objections, []);
      let record: UndoRecord | null = plan.undo;
      const context: JournalingContext = {
        kind,
        world,
        clock: realClock,
        run: { id: "run-1", drill: "d" },
        signal: AbortSignal.timeout(120_000),
        note: (text) => void notes.push(text),
        spareTargets: (_ids, why = "") => void notes.push(why),
        strike: (_ids, call) => call(),
        amend: async (amended) => void (record = amended),
      };
      await injectFault(fault, plan, context);
      const { unseen } = await look();
      if (fault.undo) {
        assert.deepEqual(unseen, []);
        await undoFromRecord(fault, record!)!.attempt(context);
        assert.deepEqual((await look()).seen, []);
      }
      assert.doesNotMatch(notes.join("\n"), /403|not allowed|may not/);

      const rights = rightsOf([scenario], kinds, { environment });
      assert.deepEqual((await examine(rights, world)).missing, []);
      const last = rights.rbac.at(-1)!;
      await apply(
        ...roles.map((role) => ({
          ...role,
          rules: role.rules.filter(
            ({ resources }) => role.metadata.namespace !== last.namespace || !resources.includes(last.resource),
          ),
        })),
      );
      await untilMissing(
        rights,
        last.verbs.map(
          () => `${last.resource}${last.apiGroup === "" ? "" : ` (${last.apiGroup})`} in namespace ${last.namespace}`,
        ),
      );
      await take(roles);
    });
  }

  it("watch the environment's allowed namespaces if a probe names none", async () => {
    const { kubernetes, ...rest } = world.environment;
    const namespaces = ["bank", "shop"];
    const scenario = sampleScenario({
      faults: [],
      probes: { ready: { kind: "pods-ready", every: 500, timeout: 3_000 } },
    });
    const rights = rightsOf([scenario], kinds, {
      environment: { ...rest, kubernetes: { ...kubernetes!, namespaces } },
    });
    const roles = rolesFor(rights);
    await apply(...roles, ...bindingsFor(roles, [account]));
    await untilMissing(rights, []);
    const watch = watchCluster({
      api: async () => (await world.kubernetes()).connection,
      clock: realClock,
      namespaces,
      note: () => {},
    });
    try {
      const seen = await watch.open({ collection: "pods" });
      await seen.settled(AbortSignal.timeout(60_000));
      assert.deepEqual([...new Set([...seen.items.values()].map(({ namespace }) => namespace))].sort(), namespaces);
      const gone = Promise.withResolvers<boolean>();
      const [victim] = [...seen.items.values()].filter(({ namespace }) => namespace === "bank");
      seen.onChange(({ before, after }) => {
        if (before?.uid === victim!.uid && !after) gone.resolve(seen.items.has(victim!.uid));
      });
      await cluster.kubectl(["-n", "bank", "delete", "pod", victim!.name]);
      assert.equal(await gone.promise, false);
    } finally {
      await watch.close();
      await take(roles);
    }
  });

  it("checks health, as gates and game days do, with roles for one of several namespaces", async () => {
    const { kubeconfig, context } = world.environment.kubernetes!;
    const scenario = sampleScenario({
      faults: [{ id: "f", kind: "pod-kill", select: { namespace: "shop" } }],
      probes: { nodes: { kind: "nodes-ready", every: 500, timeout: 3_000 } },
    });
    const rights = rightsOf([scenario], kinds, { looks: true });
    const roles = rolesFor(rights);
    await apply(...roles, ...bindingsFor(roles, [account]));
    await untilMissing(rights, []);
    for (const namespaces of [undefined, ["bank", "shop"]]) {
      const { environment } = worldFor({ name: "staging", kubernetes: { kubeconfig, context, namespaces } });
      const warnings: string[] = [];
      const { inventory } = await healthCheck(environment, { out: folder, warn: (line) => warnings.push(line) });
      assert.match(warnings.join("\n"), /the health check can't see pods outside namespace shop$/m);
      assert.deepEqual([...new Set(inventory.kubernetes!.workloads.map(({ namespace }) => namespace))], ["shop"]);
    }
    const bankOnly = { name: "staging", kubernetes: { kubeconfig, context, namespaces: ["bank"] }, ...openNamespaces };
    const env = put(folder, "bank.yaml", stringify(bankOnly));
    const { stderr } = await expectExit(4, "status", "--health", "--env", env);
    assert.match(stderr, /the health check can't see any pods/);
    await take(roles);
  });

  it("gets them when an administrator runs the command that plan shows", async () => {
    const env = join(folder, "staging.yaml");
    const { stderr } = await expectExit(2, "plan", "pod-kill", "--env", env);
    const [, command = ""] = /^to grant everything it needs:\n +(.+)$/m.exec(stderr) ?? [];
    assert.match(command, /^firedrill permissions pod-kill --env \S+ \| kubectl --context \S+ auth reconcile -f -$/);
    const shell = spawn(
      "bash",
      ["-c", `set -o pipefail; firedrill() { "${process.execPath}" "${main}" "$@"; }; ${command}`],
      { stdio: ["ignore", "pipe", "pipe"], env: { ...process.env, KUBECONFIG: cluster.api.kubeconfig } },
    );
    expectEnded(0, [command], await collect(shell).ended);
    assert.match((await expectExit(0, "doctor", "pod-kill", "--env", env)).stdout, /, 0 missing/);
  });
});

/** Plays kubelet and proxy: applies limits, and delays requests. */
function playPods({ client }: LocalCluster): () => void {
  const informer = startInformer(client, pods);
  const follow = ({
    metadata,
    spec,
    status,
  }: Parameters<Parameters<typeof informer.on>[0]["changed"] & object>[0]): void => {
    const { name, namespace, annotations = {} } = metadata;
    // Until it is ready, its node writes the same status.
    if (
      metadata.deletionTimestamp !== undefined ||
      !status?.conditions?.some((one) => one.type === "Ready" && one.status === "True")
    )
      return;
    const ref = { name, ...(namespace === undefined ? {} : { namespace }) };
    const failed = (error: unknown): void => void (process.env["DEBUG_CLUSTER"] && console.error(error));
    if (annotations[delayKeys.delay] !== annotations[delayKeys.inForce])
      client
        .patch(pods, ref, "merge", {
          metadata: { annotations: { [delayKeys.inForce]: annotations[delayKeys.delay] ?? null } },
        })
        .catch(failed);
    const containers = (status.containerStatuses ?? []) as unknown as { name: string; resources?: object }[];
    const asked = (spec.containers as unknown as { name: string; resources?: object }[])[0]?.resources;
    if (containers[0] && JSON.stringify(containers[0].resources) !== JSON.stringify(asked)) {
      client
        .patch(
          pods,
          ref,
          "merge",
          { status: { containerStatuses: containers.map((one) => ({ ...one, resources: asked })) } },
          "status",
        )
        .catch(failed);
    }
  };
  informer.on({ added: follow, changed: follow });
  return () => informer.close();
}

/** No container runs here. The API server authorizes the exec, and its output is faked. */
function withPlayedContainers(world: World): World {
  const fake = new FakeKubernetes();
  return {
    ...world,
    kubernetes: async () => {
      const client = await world.kubernetes();
      const exec: typeof client.exec = async (target, options) => {
        for (const verb of ["create", "get"]) {
          if (
            !(await mayWe(
              { apiGroup: "", resource: "pods/exec", verb, namespace: target.namespace },
              client.connection,
            ))
          )
            throw failure(403, "Forbidden");
        }
        if (!fake.processes.has(target.pod)) {
          fake.put("pods", { metadata: { namespace: target.namespace, name: target.pod } });
          fake.processes.set(
            target.pod,
            new Map([
              [1, "S"],
              [7, "S"],
            ]),
          );
        }
        return clientOf(fake, async (_what, effect) => effect()).exec(target, options);
      };
      return { ...client, exec };
    },
  };
}
