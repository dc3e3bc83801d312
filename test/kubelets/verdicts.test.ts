// Verdicts that depend on how real pods are owned, probed and rolled out.
import assert from "node:assert/strict";
import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";
import { afterTest } from "../scratch.ts";
import {
  clusterSections,
  api,
  apply,
  clusterAdmin,
  createNamespace,
  images,
  kubectl,
  newUser,
  until,
  useCluster,
  workload,
  type Namespace,
  type User,
} from "./cluster/index.ts";
import { verdictText } from "../verdict-text.ts";

const isReady = (pod: V1Pod): boolean =>
  (pod.status?.conditions ?? []).some(({ type, status }) => type === "Ready" && status === "True");

function verdicts(): void {
  useCluster();
  let shop: Namespace;
  let user: User;
  beforeEach(async () => {
    shop = await createNamespace("kubelets-verdicts", { labels: { drills: "allowed" } });
    user = newUser();
    user.write("environments/default.yaml", { name: shop.name, ...(await clusterSections(clusterAdmin, shop.name)) });
  });

  /** A drill with one fault, in which the Service must always have an address that answers. */
  const drill = (service: string, fault: object, podsOfWorkload: string, timeout = "60s"): string =>
    user.write("drill.yaml", {
      name: "one-fault",
      title: "One fault",
      why: "To compare the verdict with what happened.",
      probes: { served: { kind: "endpoints", select: { namespace: shop.name, names: [service] } } },
      baseline: { for: "3s" },
      faults: [{ id: "fault", at: "0s", ...fault }],
      slos: [{ name: "it serves", probe: "served", always: true }],
      limits: { podsOfWorkload },
      recovery: { timeout, stableFor: "2s" },
    });

  describe("pods that a custom resource owns", () => {
    const readyPods = async (): Promise<string[]> =>
      (await shop.pods("app=pg")).filter(isReady).map((pod) => pod.metadata!.name!);
    const kill = (select: object = {}) => ({
      kind: "pod-kill",
      graceSeconds: 0,
      select: { namespace: shop.name, owner: "database/pg", ...select },
    });
    /** Does the operator's work once: creates the pods that are missing. */
    let reconcile: () => Promise<void>;

    beforeEach(async () => {
      const owner = await createDatabase(shop);
      const [deployment, service] = workload("pg");
      const { metadata, spec } = deployment.spec!.template;
      const pods = ["pg-1", "pg-2", "pg-3"].map((name) => ({
        apiVersion: "v1",
        kind: "Pod",
        metadata: { ...metadata, name, ownerReferences: [owner] },
        spec,
      }));
      reconcile = () => shop.apply(service, ...pods);
      await reconcile();
      await until("three ready pods", async () => (await readyPods()).length === 3);
    });

    it("is not held when a killed pod is never replaced", async () => {
      await user.expectExit(4, "run", drill("pg", kill({ pick: 1 }), "50%", "10s"), "--yes");
      assert.match(verdictText(user.report().verdict), /Recovery: not recovered .*(database\/pg|pg-\d)/);
      assert.equal((await readyPods()).length, 2);
    });

    it("is held once the replacement is ready", async () => {
      const running = user.expectExit(0, "run", drill("pg", kill({ pick: 1 }), "50%"), "--yes");
      await Promise.all([
        running,
        until("the kill", async () => (await shop.pods("app=pg")).length === 2).then(reconcile),
      ]);
      assert.equal((await readyPods()).length, 3);
    });

    it("stops a rolling kill at the first pod that is not replaced", async () => {
      await user.expectExit(4, "run", drill("pg", { ...kill(), rolling: true }, "50%", "10s"), "--yes");
      assert.equal((await readyPods()).length, 2);
    });
  });

  it("is broken when the second container is frozen, though the first one answers and the pod stays ready", async () => {
    const probe = (port: number) => ({ httpGet: { path: "/healthz", port }, periodSeconds: 1, failureThreshold: 60 });
    const proxy = {
      name: "proxy",
      image: images.app,
      args: ["--upstream=http://127.0.0.1:9000/"],
      readinessProbe: probe(8080),
    };
    const command = ["sh", "-c", "touch /tmp/healthz /tmp/index.html; httpd -f -p 9000 -h /tmp & wait"];
    await shop.deploy("web", {
      replicas: 1,
      pod: { containers: [proxy, { name: "app", image: images.busybox, command, readinessProbe: probe(9000) }] },
    });
    const client = await shop.client("web");
    const select = { namespace: shop.name, owner: "deployment/web" };
    await user.expectExit(
      1,
      "run",
      drill("web", { kind: "container-signal", signal: "STOP", container: "app", for: "8s", select }, "all"),
      "--yes",
    );
    const { failed, answers } = await client.stop();
    assert.ok(failed > 0);
    assert.equal(answers.at(-1)!.outcome, "200");
  });

  it("is held during the installation of another workload, and waits for its pods", async () => {
    await shop.deploy("web");
    const manifest = user.write("added.yaml", workload("added")[0]);
    await user.expectExit(
      0,
      "during",
      "--objective",
      "always: true",
      "--",
      "kubectl",
      "-n",
      shop.name,
      "apply",
      "-f",
      manifest,
    );
    const pods = await shop.pods("app=added");
    assert.ok(pods.length > 0 && pods.every(isReady));
  });

  for (const [type, verdict, exitCode] of [
    ["RollingUpdate", "held", 0],
    ["Recreate", "broken", 1],
  ] as const) {
    it(`is ${verdict} during a restart with the strategy ${type}`, async () => {
      const [deployment, service] = workload("web");
      await shop.apply({ ...deployment, spec: { ...deployment.spec, strategy: { type } } }, service);
      await shop.rolledOut("web");
      const client = await shop.client("web");
      const restart = ["restart", "status"]
        .map((verb) => `kubectl -n ${shop.name} rollout ${verb} deploy/web`)
        .join(" && ");
      await user.expectExit(exitCode, "during", "--objective", "always: true", "--", "sh", "-c", restart);
      const { failed, outcomes } = await client.stop();
      assert.equal(failed > 0, verdict === "broken", JSON.stringify(outcomes));
    });
  }
}

/** @returns an owner reference to a new custom resource, `database/pg` */
async function createDatabase(namespace: Namespace): Promise<object> {
  const group = `${namespace.name}.test`;
  const name = `databases.${group}`;
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  const spec = { group, scope: "Namespaced", names: { kind: "Database", plural: "databases" }, versions };
  afterTest(() => kubectl("delete", "crd", name, "--wait=false", "--ignore-not-found"));
  await apply([{ apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata: { name }, spec }]);
  const path = `/apis/${group}/v1/namespaces/${namespace.name}/databases`;
  await until("the new kind", () => api(path).catch(() => false));
  const type = { apiVersion: `${group}/v1`, kind: "Database" };
  const { metadata } = await api<KubernetesObject>(path, "POST", { ...type, metadata: { name: "pg" } });
  return { ...type, name: "pg", uid: metadata!.uid, controller: true };
}

describe("a drill on real kubelets", verdicts);
