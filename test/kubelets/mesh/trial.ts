// The catalogue's drills on a workload in a mesh, run as a new user would, beside the witness.
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import type { V1DeploymentList, V1ReplicaSetList } from "@kubernetes/client-node";
import type { JudgedRun } from "../../../runner/judging/judged-run.ts";
import { RunsFolder } from "../../e2e/firedrill.ts";
import { retryAfterStall } from "../../e2e/retry.ts";
import { afterTest, textAt } from "../../scratch.ts";
import { compareWithWitness } from "../../witness/witnessed.ts";
import {
  addImages,
  api,
  createNamespace,
  newUser,
  until,
  workload,
  type Namespace,
  type User,
  type WorkloadOptions,
} from "../cluster/index.ts";
import { serverImages } from "../survey/shop/images.ts";
import {
  hasProxy,
  installMesh,
  meshedClient,
  waitForZtunnel,
  type Kind,
  type Mesh,
  type MeshedClient,
  type MeshOptions,
} from "./index.ts";
import { verdictText } from "../../verdict-text.ts";
import { meshWitness, type Witnessed } from "./witness.ts";

export interface Platform {
  readonly shop: Namespace;
  readonly mesh: Mesh;
  readonly user: User;
  readonly client: MeshedClient;
}

export interface PlatformOptions {
  readonly mesh?: Omit<MeshOptions, "namespaces">;
  readonly workload?: WorkloadOptions;
  /** The Deployment stops its old pods before it starts new ones. */
  readonly recreate?: boolean;
  readonly serviceAnnotations?: Readonly<Record<string, string>>;
  /** What the workload speaks, if not HTTP. For Redis, it is a real server. */
  readonly protocol?: "grpc" | "redis";
  /** Applied first. The witness has the service account `caller`. */
  readonly policies?: readonly object[];
}

export interface Drill {
  readonly drill: string;
  readonly set?: Readonly<Record<string, string>>;
  readonly flags?: readonly string[];
}

/** With less, they starve while a control plane starts on the same two cores. */
const resources = { requests: { cpu: "300m" } };

const redis = {
  image: serverImages.redis.name,
  ports: [{ containerPort: 6379 }],
  readinessProbe: { exec: { command: ["redis-cli", "ping"] }, periodSeconds: 2, timeoutSeconds: 5 },
};

export const argsOf = ({ drill, set }: Drill): string[] => [
  drill,
  ...Object.entries({ workload: "web", ...set }).flatMap((pair) => ["--set", pair.join("=")]),
];

/** Checks the exit code, that the witness has the same verdict, and that everything is restored. */
export function runDrill(platform: Platform, drill: Drill, exitCode: number): Promise<[Witnessed, JudgedRun]> {
  const { shop, user, client } = platform;
  return restoring(platform, async () => {
    const runs = new RunsFolder(join(user.folder, "runs"));
    const run = () => user.firedrill("run", ...argsOf(drill), ...(drill.flags ?? []), "--yes");
    const { ended, seen, contradictions } = await retryAfterStall(
      runs.path,
      () => compareWithWitness(meshWitness(shop, client), runs, run),
      () => replacePods(platform),
    );
    const account = `The witness: ${JSON.stringify(seen.requests.outcomes)}`;
    assert.deepEqual([ended.code, contradictions], [exitCode, []], [ended.stdout, ended.stderr, account].join("\n"));
    const report = user.report();
    console.log(`      ${verdictText(report.verdict).replaceAll("\n", "\n      ")}\n      ${account}`);
    return [seen, report];
  });
}

/** A container that has restarted once waits out a back-off the next time. */
export async function replacePods({ shop, mesh, client }: Platform): Promise<void> {
  await mesh.ready();
  const old = (await shop.pods("app=web")).map(({ metadata }) => metadata!.name!);
  await shop.kubectl("rollout", "restart", "deployment/web");
  await shop.rolledOut("web");
  await until("the old pods to go", async () => !(await shop.names("pods")).some((name) => old.includes(name)));
  await client.served();
}

/** Checks that `act` leaves the Deployments as they were, every pod with its proxy, and none of firedrill's. */
export async function restoring<T>(platform: Platform, act: () => Promise<T>): Promise<T> {
  const { shop, mesh } = platform;
  const before = await deploymentsOf(platform);
  async function actAndCheck(): Promise<T> {
    const result = await act();
    assert.deepEqual(await deploymentsOf(platform), before);
    assert.ok((await shop.pods("app=web")).every(hasProxy), "a pod was left without its proxy");
    await mesh.ready();
    await shop.rolledOut("web");
    await until("firedrill's pods to go", async () => (await shop.pods("app notin (web,client)")).length === 0);
    return result;
  }
  let [ticks, hasEnded] = [0, false];
  async function hurry(): Promise<boolean> {
    if (++ticks % 12 === 0) await skipBackOff(shop);
    return hasEnded;
  }
  const [result] = await Promise.all([
    actAndCheck().finally(() => (hasEnded = true)),
    until("the end", hurry, Infinity),
  ]);
  return result;
}

/** The workload web in a mesh, its witness, and a user who has run `init`. */
export async function setUp(kind: Kind, options: PlatformOptions): Promise<Platform> {
  const labels = { drills: "allowed" };
  const ambient = kind === "istio-ambient";
  // Without a waypoint, ambient neither retries nor avoids an endpoint.
  const shop = await createNamespace("mesh", {
    labels: { ...labels, ...(ambient && { "istio.io/use-waypoint": "waypoint" }) },
  });
  const mesh = await installMesh(kind, { namespaces: [shop.name], ...options.mesh });
  await api(`/api/v1/namespaces/${mesh.controlPlane.name}`, "PATCH", { metadata: { labels } });
  // One pod each on two nodes; the third is the client's, so its own ztunnel is never hit.
  const topologyKey = "kubernetes.io/hostname";
  const nodeSelectorTerms = [{ matchExpressions: [{ key: topologyKey, operator: "NotIn", values: ["node-c"] }] }];
  const { protocol, policies = [] } = options;
  if (protocol === "redis") await addImages(serverImages.redis);
  const [deployment, service] = workload("web", {
    ...options.workload,
    container: { resources, ...(protocol === "redis" && redis), ...options.workload?.container },
    pod: {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      topologySpreadConstraints: [
        { topologyKey, maxSkew: 1, whenUnsatisfiable: "DoNotSchedule", labelSelector: { matchLabels: { app: "web" } } },
      ],
      ...(ambient && { initContainers: [waitForZtunnel] }),
      ...options.workload?.pod,
    },
  });
  // A rollout in one step is the quickest, and the hardest on callers with stale addresses.
  deployment.spec!.strategy = options.recreate ? { type: "Recreate" } : { rollingUpdate: { maxSurge: "100%" } };
  service.metadata = { ...service.metadata, annotations: { ...options.serviceAnnotations } };
  if (protocol === "grpc") service.spec!.ports![0]!.name = "grpc";
  if (protocol === "redis") service.spec!.ports = [{ port: 6379 }];
  const caller = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "caller" } };
  await shop.apply(caller, ...policies, deployment, service);
  await shop.rolledOut("web");
  const user = newUser();
  const keep = process.env["FIREDRILL_TEST_KEEP"];
  if (keep) afterTest(() => cpSync(user.folder, join(keep, shop.name), { recursive: true }));
  const pod = { nodeName: "node-c", serviceAccountName: "caller" };
  const [client] = await Promise.all([
    meshedClient(shop, "web", { perSecond: 10, timeoutMs: 5000, protocol, pod }),
    user.expectExit(0, "init", "--namespace", shop.name),
  ]);
  const file = "environments/default.yaml";
  const written = textAt(user.folder, file).replace("observers: {}", `observers: ${JSON.stringify({ resources })}`);
  // Some trials take all pods of web, which `init` only allows for the mesh's own workloads.
  user.write(file, written.replace(/podsOfWorkload: ["']?50%["']?/, "podsOfWorkload: all"));
  return { shop, mesh, user, client };
}

/** A ReplicaSet whose pods a webhook has refused waits minutes to try again, but any change makes it try at once. */
async function skipBackOff({ name }: Namespace): Promise<void> {
  const path = `/apis/apps/v1/namespaces/${name}/replicasets`;
  for (const { metadata, status } of (await api<V1ReplicaSetList>(path)).items) {
    if (!status?.conditions?.some(({ type }) => type === "ReplicaFailure")) continue;
    await api(`${path}/${metadata!.name}`, "PATCH", { metadata: { annotations: { retried: String(Date.now()) } } });
  }
}

/** All that a drill has to leave as it was. A rollout changes only the revision and the template's annotations. */
async function deploymentsOf({ shop, mesh }: Platform): Promise<object[]> {
  const lists = await Promise.all(
    [shop, mesh.controlPlane].map(({ name }) => api<V1DeploymentList>(`/apis/apps/v1/namespaces/${name}/deployments`)),
  );
  return lists
    .flatMap(({ items }) => items)
    .map(({ metadata, spec }) => ({
      name: metadata!.name,
      labels: metadata!.labels,
      annotations: Object.keys(metadata!.annotations ?? {}),
      spec: { ...spec, template: spec!.template.spec },
    }));
}
