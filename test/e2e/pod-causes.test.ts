import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments, stringify } from "yaml";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { autoscalerStateOf } from "../../runner/platform/index.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { autoscale, ratePerPod } from "../kwok/pod-autoscaler.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";
import { expectExit } from "./firedrill.ts";
import { startLocalCluster } from "./local-cluster.ts";

const controllerManager = {
  controllers: "deployment,replicaset,statefulset,endpointslice,resourcequota,horizontalpodautoscaling",
  "horizontal-pod-autoscaler-sync-period": "1s",
};

/** A cluster with two ready pods of the workload `web`. */
async function start(kind: "Deployment" | "StatefulSet", namespace = "shop") {
  const cluster = await startLocalCluster({ a: "eu-west-1a" }, { controllerManager });
  afterTest(() => cluster.close());
  const kubectl = (...args: string[]) => cluster.kubectl(["-n", namespace, ...args]);
  const create = (...items: object[]) =>
    cluster.kubectl(["apply", "-f", "-"], { apiVersion: "v1", kind: "List", items });
  const labels = { app: "web", drills: "allowed" };
  const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: "app" }] } };
  await create(
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
    {
      apiVersion: "apps/v1",
      kind,
      metadata: { name: "web", namespace, labels },
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    },
  );
  await kubectl("rollout", "status", `${kind}/web`, "--timeout=120s");
  const untilRefused = () =>
    eventually("new pods are refused", () =>
      kubectl("run", "trial", "--image=app", "--dry-run=server").then(
        () => false,
        () => true,
      ),
    );

  /** Kills a pod, with the administrator's rights or only with those that `permissions` prints. */
  async function killPod(rights: "all" | "least") {
    const folder = tempFolder();
    const select = { namespace, owner: `${kind.toLowerCase()}/web` };
    const drill = {
      name: "kill",
      title: "A pod is killed",
      why: "to see why it isn't replaced",
      probes: { pods: { kind: "pods-ready", select } },
      baseline: { for: "1s" },
      faults: [{ id: "kill", kind: "pod-kill", select: { ...select, pick: 1 } }],
      slos: [{ name: "the pods are back", probe: "pods", recoversWithin: "3s" }],
      limits: { pods: 1, zones: 1 },
      recovery: { timeout: "8s", stableFor: "1s" },
    };
    const clusterUid = await kubectl("get", "namespace", "kube-system", "-o", "jsonpath={.metadata.uid}");
    const argsWith = (kubeconfig: string): string[] => {
      const environment = {
        name: "staging",
        kubernetes: { kubeconfig, context: "local", clusterUid, namespaces: [namespace] },
        optIn: { labels: { drills: "allowed" } },
        limits: { pods: 1, zones: 1, podsOfWorkload: "50%" },
      };
      return [put(folder, "drill.yaml", stringify(drill)), "--env", put(folder, "env.yaml", stringify(environment))];
    };
    let { kubeconfig } = cluster.api;
    if (rights === "least") {
      const { stdout } = await expectExit(0, "permissions", ...argsWith(kubeconfig));
      const roles = parseAllDocuments(stdout)
        .map((one) => one.toJS() as { kind: string; metadata: { name: string; namespace?: string } })
        .filter((one) => one.kind.endsWith("Role"));
      const bindings = roles.map(({ kind: role, metadata }) => ({
        apiVersion: "rbac.authorization.k8s.io/v1",
        kind: `${role}Binding`,
        metadata,
        roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: role, name: metadata.name },
        subjects: [{ kind: "User", name: "nobody" }],
      }));
      await create(...roles, ...bindings);
      await eventually("the rights apply", () =>
        kubectl("get", "pods", "--as=nobody").then(
          () => true,
          () => false,
        ),
      );
      await assert.rejects(kubectl("get", "events", "--as=nobody"), /forbidden/);
      kubeconfig = cluster.api.kubeconfigWith({ user: { token: "token-of-nobody" } });
    }
    const out = join(folder, "runs");
    await expectExit(1, "run", ...argsWith(kubeconfig), "--out", out, "--yes", "--no-watchdog");
    const report = readdirSync(out, { recursive: true, encoding: "utf8" }).find((one) => one.endsWith("report.json"));
    return JSON.parse(readFileSync(join(out, report!), "utf8")) as JudgedRun;
  }
  return { cluster, kubectl, create, untilRefused, killPod };
}

describe("the cause of a broken SLO, from a real control plane", () => {
  it("is the admission webhook that is down, even without the right to read events", async () => {
    const { kubectl, create, untilRefused, killPod } = await start("Deployment");
    await create({
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: "ValidatingWebhookConfiguration",
      metadata: { name: "policy" },
      webhooks: [
        {
          name: "policy.example.com",
          admissionReviewVersions: ["v1"],
          sideEffects: "None",
          clientConfig: { service: { namespace: "shop", name: "policy" } },
          rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] }],
        },
      ],
    });
    await untilRefused();
    const { slos, notes } = await killPod("least");
    const owner = await kubectl("get", "replicasets", "-o", "jsonpath={.items[0].metadata.name}");
    assert.equal(
      slos[0]!.cause,
      `Kubernetes (FailedCreate on replicaset/${owner}): “failed calling webhook "policy.example.com": … service "policy" not found”`,
    );
    assert.doesNotMatch(notes.map(({ text }) => text).join("\n"), /events/);
  });

  it("is the quota that refuses a StatefulSet's pod, which only an event names", async () => {
    const { kubectl, untilRefused, killPod } = await start("StatefulSet");
    await kubectl("create", "quota", "team", "--hard=pods=1");
    await kubectl("wait", "quota/team", "--for=jsonpath={.status.used.pods}=2");
    await untilRefused();
    assert.match(
      String((await killPod("all")).slos[0]!.cause),
      /^Kubernetes \(FailedCreate on statefulset\/web\): “exceeded quota: team, requested: pods=1, used: pods=\d, limited: pods=1”$/,
    );
  });

  it("is the Pod Security level that refuses the replacement", async () => {
    const { kubectl, untilRefused, killPod } = await start("Deployment");
    await kubectl("label", "namespace", "shop", "pod-security.kubernetes.io/enforce=restricted");
    await untilRefused();
    assert.match(
      String((await killPod("all")).slos[0]!.cause),
      /^Kubernetes \(FailedCreate on replicaset\/web-\w+\): “violates PodSecurity "restricted:latest": allowPrivilegeEscalation != false/,
    );
  });

  it("is the condition by which an autoscaler holds back", async () => {
    const { cluster, kubectl, create } = await start("Deployment", "default");
    const get = (path: string) => cluster.api.call("GET", path);
    let pods = 2;
    await autoscale({ api: cluster.api, create, get } as never, () => pods * ratePerPod);
    const scaleUp = (rules: object) =>
      kubectl("patch", "hpa/web", "--type=merge", "-p", JSON.stringify({ spec: { behavior: { scaleUp: rules } } }));
    const heldBack = async () =>
      autoscalerStateOf(JSON.parse(await kubectl("get", "hpa/web", "-o", "json")) as never).heldBack;
    await scaleUp({ stabilizationWindowSeconds: 300 });
    assert.equal(await heldBack(), undefined);
    pods = 4;
    await settlesAt(
      "ScaleUpStabilized: recent recommendations were lower than current one, applying the lowest recent recommendation",
      heldBack,
      60_000,
    );
    await scaleUp({ stabilizationWindowSeconds: 0, policies: [{ type: "Pods", value: 1, periodSeconds: 300 }] });
    await settlesAt(
      "ScaleUpLimit: the desired replica count is increasing faster than the maximum scale rate",
      heldBack,
      60_000,
    );
  });
});
