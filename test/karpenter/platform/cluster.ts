// Real Karpenter with its kwok provider, beside a real control plane on loopback. kwok plays the kubelets.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join, resolve } from "node:path";
import { etcds } from "../../e2e/etcds.ts";
import { startLocalApiServer, type LocalApiServer } from "../../e2e/local-api-server.ts";
import { settlesAt } from "../../eventually.ts";
import { optIn } from "../../moto/account.ts";
import type { Moto } from "../../moto/moto.ts";
import type { Raw } from "../../raw.ts";
import { afterTest, put, tempFolder } from "../../scratch.ts";
import { instanceType, startCloud, zoneIdKey, zoneIds } from "./cloud.ts";
import { relayTo } from "./isolated.ts";

export const poolPath = "/apis/karpenter.sh/v1/nodepools/default";
export const bootMs = 5_000;

function given(file: string): string {
  const folder = process.env["FIREDRILL_KARPENTER"];
  assert.ok(folder, "set FIREDRILL_KARPENTER to a folder with karpenter, kwok, crds/ and stage-fast.yaml");
  return resolve(folder, file);
}

const nodeClass = {
  apiVersion: "karpenter.kwok.sh/v1alpha1",
  kind: "KWOKNodeClass",
  metadata: { name: "default" },
  spec: { nodeRegistrationDelay: `${bootMs / 1_000}s` },
};
const nodePool = {
  apiVersion: "karpenter.sh/v1",
  kind: "NodePool",
  metadata: { name: "default", labels: optIn },
  spec: {
    disruption: { consolidateAfter: "Never", budgets: [{ nodes: "100%" }] },
    template: {
      spec: {
        nodeClassRef: { group: "karpenter.kwok.sh", kind: nodeClass.kind, name: "default" },
        requirements: [{ key: "kubernetes.io/os", operator: "In", values: ["linux"] }],
      },
    },
  },
};

/** Each pod fills a node. */
function web(replicas: number, spread: object | undefined): object {
  const labels = { app: "web", ...optIn };
  const selector = { matchLabels: labels };
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: "web", image: "web", resources: { requests: { cpu: "1" } } }],
    ...(spread && { topologySpreadConstraints: [{ maxSkew: 1, labelSelector: selector, ...spread }] }),
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "web", labels },
    spec: { replicas, selector, template: { metadata: { labels }, spec } },
  };
}

async function startKarpenter({ kubeconfig, port }: LocalApiServer, home: string): Promise<void> {
  const start = (...command: string[]): void => {
    const output = process.env["FIREDRILL_TEST_SHOW"] ? "inherit" : "ignore";
    const child = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
      env: { PATH: `${process.env.PATH}:/usr/sbin:/sbin`, HOME: home, KUBECONFIG: kubeconfig },
      stdio: ["ignore", output, output],
    });
    afterTest(() => child.kill("SIGKILL"));
  };
  // Without an address or a port, kwok doesn't listen.
  start(given("kwok"), `--kubeconfig=${kubeconfig}`, `--config=${given("stage-fast.yaml")}`, "--manage-all-nodes");
  const socket = join(home, "api.sock");
  const relay = relayTo({ host: "127.0.0.1", port, noDelay: true }).listen(socket);
  await once(relay, "listening");
  afterTest(() => relay.close());
  const isolated = ["unshare", "--net", process.execPath, join(import.meta.dirname, "isolated.ts"), `${port}`, socket];
  const types = put(home, "types.json", JSON.stringify([instanceType]));
  start(...isolated, given("karpenter"), "--disable-leader-election", `--instance-types-file-path=${types}`);
}

/** A cluster for one test, whose Deployment `web` is ready on nodes of the pool `default`. */
export async function startCluster(moto: Moto, replicas: number, spread?: Record<string, string>) {
  const [crds, home] = [given("crds"), tempFolder()];
  // kwok's watches need the progress notifications of a newer etcd.
  const api = await startLocalApiServer(etcds.at(-1)!.program);
  afterTest(() => api.close());
  const access = ["--kubeconfig", api.kubeconfig, "--cache-dir", home];
  const kubectl = (...args: string[]) => api.kubectl(args);
  const create = (...items: object[]) =>
    api.kubectl(["create", "--validate=false", "-f", "-"], { apiVersion: "v1", kind: "List", items });
  const get = (path: string): Promise<Raw> => api.call("GET", path);
  const readyPods = async (): Promise<number> =>
    (await get("/apis/apps/v1/namespaces/default/deployments/web")).status.readyReplicas ?? 0;

  await kubectl("create", "--validate=false", "-f", `${crds}/`);
  await kubectl("wait", "--for=condition=Established", "crd", "--all");
  const cloud = await startCloud(api, moto);
  await create(nodeClass, nodePool, web(replicas, spread));
  if (spread?.["topologyKey"] === zoneIdKey) {
    // Unlike those of AWS, kwok's instance types don't list their zones' ids, so the pool has to.
    const requirements = [{ key: zoneIdKey, operator: "In", values: zoneIds }];
    await api.call("PATCH", poolPath, { spec: { template: { spec: { requirements } } } });
  }
  api.startControllers({
    controllerManager: {
      controllers: "deployment,replicaset,podgc,horizontalpodautoscaling",
      "horizontal-pod-autoscaler-sync-period": "5s",
    },
  });
  await startKarpenter(api, home);
  await settlesAt(replicas, readyPods, 120_000);
  const clusterUid = (await get("/api/v1/namespaces/kube-system")).metadata.uid;
  const user = moto.newUser({
    kubernetes: { kubeconfig: api.kubeconfig, context: "local", clusterUid },
    optIn: { tags: optIn, labels: { ...optIn } },
  });
  return { ...cloud, api, access, user, kubectl, create, get, readyPods };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;
