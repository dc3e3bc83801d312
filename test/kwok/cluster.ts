// A real control plane on loopback, for real node autoscalers with their kwok providers. kwok plays the kubelets.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { etcds } from "../e2e/etcds.ts";
import { startLocalApiServer } from "../e2e/local-api-server.ts";
import { optIn } from "../moto/account.ts";
import type { Moto } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { afterTest, tempFolder } from "../scratch.ts";
import { startCloud, type Reconcile } from "./cloud.ts";
import { relayTo } from "./isolated.ts";
import { wideLimits } from "../open-policy.ts";

/** A Deployment whose pods each fill a node. @param pod replaces keys of the pods' spec */
export function deployment(name: string, replicas: number, pod: object = {}) {
  const labels = { app: name, ...optIn };
  const spec = {
    terminationGracePeriodSeconds: 1,
    containers: [{ name, image: name, resources: { requests: { cpu: "1" } } }],
    ...pod,
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, labels },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

/**
 * A cluster for one test, without nodes or controllers until `startAutoscaler` is called.
 *
 * @param given the paths of `kwok` and `stage-fast.yaml`
 */
export async function startKwokCluster(moto: Moto, given: (file: string) => string, reconcile: Reconcile) {
  const home = tempFolder();
  // As in real clusters, every kind is cached. A test can listen on a Service's cluster IP.
  const flags = { "watch-cache-sizes": "", "service-cluster-ip-range": "127.96.0.0/16" };
  // kwok's watches need the progress notifications of a newer etcd.
  const api = await startLocalApiServer(etcds.at(-1)!.program, flags);
  afterTest(() => api.close());
  const { kubeconfig, port } = api;
  const access = ["--kubeconfig", kubeconfig, "--cache-dir", home];
  const kubectl = (...args: string[]) => api.kubectl(args);
  const create = (...items: object[]) =>
    api.kubectl(["create", "--validate=false", "-f", "-"], { apiVersion: "v1", kind: "List", items });
  const get = (path: string): Promise<Raw> => api.call("GET", path);
  const readyPods = async (): Promise<number> =>
    (await get("/apis/apps/v1/namespaces/default/deployments/web")).status.readyReplicas ?? 0;

  function start(...command: string[]): void {
    const output = process.env["FIREDRILL_TEST_SHOW"] ? "inherit" : "ignore";
    const child = spawn("setpriv", ["--pdeathsig", "KILL", ...command], {
      env: { PATH: `${process.env.PATH}:/usr/sbin:/sbin`, HOME: home, KUBECONFIG: kubeconfig },
      stdio: ["ignore", output, output],
    });
    afterTest(() => child.kill("SIGKILL"));
  }

  /** Also starts kwok and Kubernetes' controllers. */
  async function startAutoscaler(...command: string[]): Promise<void> {
    api.startControllers({
      controllerManager: {
        controllers: "deployment,replicaset,podgc,horizontalpodautoscaling,endpointslice",
        "horizontal-pod-autoscaler-sync-period": "5s",
      },
    });
    // Without an address or a port, kwok doesn't listen.
    const stages = `--config=${given("stage-fast.yaml")}`;
    start(given("kwok"), `--kubeconfig=${kubeconfig}`, stages, "--manage-all-nodes");
    const socket = join(home, "api.sock");
    const relay = relayTo({ host: "127.0.0.1", port, noDelay: true }).listen(socket);
    await once(relay, "listening");
    afterTest(() => relay.close());
    start(
      "unshare",
      "--net",
      process.execPath,
      join(import.meta.dirname, "isolated.ts"),
      `${port}`,
      socket,
      ...command,
    );
  }

  const cloud = await startCloud(api, moto, reconcile);
  const clusterUid = (await get("/api/v1/namespaces/kube-system")).metadata.uid;
  const environment = {
    kubernetes: { kubeconfig, context: "local", clusterUid },
    optIn: { tags: optIn, labels: { ...optIn } },
    limits: wideLimits,
  };
  return { ...cloud, api, home, access, environment, kubectl, create, get, readyPods, startAutoscaler };
}

export type KwokCluster = Awaited<ReturnType<typeof startKwokCluster>>;
