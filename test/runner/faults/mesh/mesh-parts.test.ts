import assert from "node:assert/strict";
import { lostProxiesInWords } from "../../../../reports/words/lost-proxies.ts";
import { reachOf as reachInWords } from "../../../../reports/words/verdicts.ts";
import type { FaultPlan, MeshKind } from "../../../../runner/core/index.ts";
import containerSignal from "../../../../runner/faults/kubernetes/container-signal/container-signal.ts";
import deploymentScale from "../../../../runner/faults/kubernetes/deployment-scale/deployment-scale.ts";
import rolloutRestart from "../../../../runner/faults/kubernetes/rollout-restart/rollout-restart.ts";
import { undoFromRecord, type Fault } from "../../../../runner/kinds/index.ts";
import { refusalsFor } from "../../../../runner/planning/index.ts";
import { blastRadiusOf } from "../../../../runner/planning/blast-radius.ts";
import { harmOf } from "../../../../runner/planning/harm.ts";
import { undoFault } from "../../../../runner/undoing/index.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { FakeMesh } from "./fake-mesh.ts";
import { names, underTest } from "../fault-under-test.ts";

const ofWeb = (mesh: string, more = {}) => ({ select: { namespace: "shop", owner: "deployment/web", mesh, ...more } });

function inMesh(kind: MeshKind, fault: Fault, settings: object = {}) {
  const aws = new FakeAws();
  const mesh = new FakeMesh(aws.kubernetes, kind);
  const plain = aws.world();
  const world = { ...plain, environment: { ...plain.environment, ...settings } };
  const one = underTest(fault, aws, world);
  const { clock } = one;
  return {
    ...one,
    mesh,
    evictions: () => aws.changes.flatMap((change) => /^create pods\/eviction (.*)/.exec(change)?.[1] ?? []),
    undoWithRetries: ({ undo }: FaultPlan) =>
      clock.until(
        undoFault({
          id: "f",
          undo: undoFromRecord(fault, undo!),
          world,
          clock,
          run: { id: "run-1", drill: "d" },
          timeoutMs: undefined,
          cutShortMs: undefined,
          note: () => {},
        }),
      ),
    async refusals(spec: Record<string, unknown>, limits: object): Promise<string> {
      const inventory = aws.inventory();
      return refusalsFor({
        scenario: {
          name: "d",
          parameters: {},
          probes: {},
          faults: [{ id: "f", ...spec }],
          limits,
        } as unknown as Scenario,
        environment: { ...world.environment, aws: undefined, etcd: undefined },
        inventory,
        before: inventory,
        faults: [{ ...(await one.plan(spec)), id: "f", kind: "k", when: "0s" }],
        hit: [],
        identity: { accountId: undefined, etcdClusterId: undefined, clusterUid: "cluster-1" },
      }).join("\n");
    },
  };
}

describe("select.mesh", () => {
  for (const [kind, fault, part, expected] of [
    ["linkerd", deploymentScale, "discovery", ["destination"]],
    ["linkerd", deploymentScale, "identity", ["identity"]],
    ["linkerd", deploymentScale, "injector", ["proxy-injector"]],
    ["linkerd", rolloutRestart, "control-plane", ["destination", "identity", "proxy-injector"]],
    ["istio", deploymentScale, "injector", ["istiod"]],
    ["istio", rolloutRestart, "control-plane", ["istiod"]],
    ["istio-ambient", deploymentScale, "discovery", ["istiod"]],
  ] as const)
    it(`finds ${part} of ${kind}, and says that the whole mesh is affected`, async () => {
      const one = inMesh(kind, fault);
      const plan = await one.plan(ofWeb(part));
      assert.deepEqual([names(plan), plan.objections], [expected, []]);
      assert.match(plan.says, /affects the whole mesh \(.*: 7 pods in shop\)/);
      const inventory = one.aws.inventory();
      const harm = harmOf({ ...plan, id: "f", kind: "k", when: "0s" }, inventory);
      const radius = { ...blastRadiusOf([harm], inventory), etcdMembersDown: 0 };
      assert.match(reachInWords(radius), /^(1 pod, and )?indirectly the whole mesh \(7 pods\)$/);
    });

  for (const kind of ["linkerd", "istio"] as const)
    it(`hits the sidecar of ${kind}`, async () => {
      const { targets } = await inMesh(kind, containerSignal).plan(ofWeb("proxy", { node: "node-2" }));
      assert.deepEqual(
        targets.map(({ name, container }) => [name, container]),
        [["web-2", `${kind}-proxy`]],
      );
    });

  it("lets no other fault begin while a restarted control plane has an old pod", async () => {
    const one = inMesh("istio", rolloutRestart);
    const plan = await one.plan(ofWeb("control-plane"));
    await assert.rejects(one.inject(plan), /still has pods from before its restart/);
    const { metadata } = one.kubernetes.get("pods", "istiod", "system");
    one.kubernetes.onChange = (_, { spec }) => (metadata.annotations = spec.template.metadata.annotations);
    await one.inject(plan);
  });

  it("says why there is nothing to hit", async () => {
    await assert.rejects(
      underTest(deploymentScale).plan(ofWeb("identity")),
      /no pod of deployment\/web in shop is in a mesh/,
    );
    await assert.rejects(
      inMesh("istio-ambient", deploymentScale).plan(ofWeb("injector")),
      /Istio ambient, which has no injector/,
    );
    await assert.rejects(inMesh("istio", containerSignal).plan(ofWeb("identity")), /only takes proxy/);
    await assert.rejects(inMesh("istio", rolloutRestart).plan(ofWeb("proxy")), /use container-signal/);
  });

  it("takes the pods' own revision of istiod, and never guesses", async () => {
    const one = inMesh("istio", deploymentScale);
    const labels = { app: "istiod", "istio.io/rev": "canary" };
    one.kubernetes.put("deployments", {
      metadata: { name: "other", namespace: "kube-system", labels },
      spec: {},
      status: {},
    });
    assert.deepEqual(names(await one.plan(ofWeb("discovery"))), ["istiod"]);
    labels["istio.io/rev"] = "default";
    await assert.rejects(one.plan(ofWeb("discovery")), /more than one control plane may serve it/);
  });

  it("counts the pods that are cut off with ztunnel towards every limit", async () => {
    const one = inMesh("istio-ambient", containerSignal, { deny: { names: ["db"] } });
    one.kubernetes.get("pods", "db-0").spec.nodeName = "node-2";
    const spec = ofWeb("proxy", { node: "node-2" });
    assert.match((await one.plan(spec)).says, /ztunnel-2 .* cuts off 2 pods on the same node: db-0, web-2 in shop/);
    const refusals = await one.refusals(spec, { pods: 2, bystanders: ["pods"] });
    for (const reason of [/3 pods would be hit/, /1 of 1 pods of statefulset\/db/, /pod db-0 in shop, which .* denies/])
      assert.match(refusals, reason);
    assert.ok(!names(await one.plan(ofWeb("proxy", { pick: 5 }))).includes("ztunnel-2"), "other nodes are preferred");
  });

  it("needs the environment to allow the control plane, and to deny none of its pods", async () => {
    const refusals = (extraNamespaces: string[], more = {}) =>
      inMesh("istio", deploymentScale, {
        kubernetes: { kubeconfig: "k", context: "c", clusterUid: "cluster-1", namespaces: ["shop"], extraNamespaces },
        ...more,
      }).refusals(ofWeb("discovery"), { podsOfWorkload: "all" });
    assert.equal(await refusals(["system"]), "");
    assert.match(await refusals([]), /add kubernetes.extraNamespaces: \[system\] to the environment file$/);
    assert.match(
      await refusals(["system"], { optIn: { labels: { chaos: "yes" } } }),
      /label namespace system chaos=yes/,
    );
    assert.match(await refusals(["system"], { deny: { names: ["db"] } }), /also serves db-0 in shop, which/);
  });

  it("is refused if the control plane serves a workload that is denied by its own label", async () => {
    const one = inMesh("istio", deploymentScale, { deny: { labels: { critical: "yes" } } });
    one.aws.kubernetes.get("statefulsets", "db").metadata.labels = { critical: "yes" };
    assert.match(await one.refusals(ofWeb("discovery"), { podsOfWorkload: "all" }), /also serves db-0 in shop, which/);
  });
});

describe("a control plane that is scaled to zero", () => {
  async function down(settings = {}, failurePolicy = "Ignore") {
    const one = inMesh("linkerd", deploymentScale, settings);
    one.mesh.webhook.failurePolicy = failurePolicy;
    const plan = await one.plan(ofWeb("injector"));
    await one.inject(plan);
    return [one, plan] as const;
  }

  it("is refused if its own webhook would block its return, also when it is selected by name", async () => {
    const one = inMesh("istio", deploymentScale);
    Object.assign(one.mesh.webhook, { failurePolicy: "Fail", namespaceSelector: {} });
    for (const spec of [ofWeb("discovery"), { select: { owner: "deployment/istiod" } }])
      assert.match((await one.plan(spec)).objections.join(), /could not be scaled up again: .* its own new pods/);
  });

  it("lets no other fault begin while it still has a pod", async () => {
    const one = inMesh("istio", deploymentScale);
    one.mesh.scales = false;
    await assert.rejects(one.inject(await one.plan(ofWeb("discovery"))), /deployment\/istiod still has pods/);
  });

  it("is refused if it would be back before a rollout could replace a pod", async () => {
    const one = inMesh("linkerd", deploymentScale);
    const { metadata, status } = one.kubernetes.get("pods", "web-2");
    Object.assign(metadata, { creationTimestamp: "2026-01-01T00:00:00Z" });
    status.conditions = [{ type: "Ready", status: "True", lastTransitionTime: "2026-01-01T00:03:00Z" }];
    const objections = async (ms: number) =>
      (await one.plan({ ...ofWeb("discovery", { node: "node-2" }), for: ms })).objections.join();
    assert.match(await objections(120_000), /took 3 min to get ready.*down for at least 6 min$/);
    assert.equal(await objections(360_000), "");
  });

  it("proves nothing until a pod of the workload is created", async () => {
    const [one, plan] = await down();
    one.mesh.kill("db-0");
    assert.deepEqual(await one.seen(plan), [
      [
        false,
        "deployment/proxy-injector has 0 pods, but nothing tried to start a new pod of deployment/web in shop meanwhile",
      ],
    ]);
    one.mesh.kill("web-1");
    assert.deepEqual(await one.took(plan), [true]);
  });

  it("counts a pod that the webhook kept from being created, but not one over its quota", async () => {
    const [one, plan] = await down({}, "Fail");
    const metadata = {
      name: "web-abc",
      namespace: "shop",
      ownerReferences: [{ kind: "Deployment", name: "web", controller: true }],
    };
    for (const [message, took] of [
      ["exceeded quota", false],
      ["Internal error occurred: failed calling webhook", true],
    ]) {
      one.kubernetes.put("replicasets", { metadata, status: { conditions: [{ type: "ReplicaFailure", message }] } });
      assert.deepEqual(await one.took(plan), [took]);
    }
  });

  it("replaces the pods that got no proxy, and leaves those that never had one", async () => {
    const [one, plan] = await down();
    assert.match(plan.says, /the undo evicts them one at a time/);
    for (const name of ["web-1", "web-2"]) one.mesh.kill(name);
    one.kubernetes.budgetRefusals.set("web-2-next", 3);
    const { verified, lostProxy } = await one.undoWithRetries(plan);
    assert.ok(verified);
    assert.deepEqual(one.evictions(), ["web-1-next", "web-2-next"]);
    assert.deepEqual(
      lostProxy,
      one.evictions().map((name) => ({ namespace: "shop", name, isEvicted: true })),
    );
  });

  it("names a Job's pod that ran without a proxy and has ended, but not one from before", async () => {
    const one = inMesh("linkerd", deploymentScale);
    const finishJob = (name: string, minute: number) =>
      one.kubernetes.pod(
        name,
        {},
        1,
        { kind: "Job", name },
        {
          metadata: { creationTimestamp: new Date(minute * 60_000).toISOString() },
          status: { phase: "Succeeded" },
        },
      );
    finishJob("report-1", 30);
    const plan = await one.plan(ofWeb("injector"));
    await one.inject(plan);
    finishJob("report-2", 31);
    const { verified, lostProxy } = await one.undoWithRetries(plan);
    assert.deepEqual([verified, one.evictions()], [true, []]);
    assert.match(
      lostProxiesInWords({ code: "no-proxy", pods: lostProxy! }),
      /^pod report-2 in shop ran without its proxy while the injector was down/,
    );
  });

  it("replaces them from the ownership tags alone, after an undo that was cut short", async () => {
    const [one] = await down();
    one.mesh.kill("web-1");
    one.kubernetes.get("deployments", "proxy-injector", "system").spec.replicas = 1;
    assert.deepEqual((await one.sweep()).forHuman, []);
    assert.deepEqual(one.evictions(), ["web-1-next"]);
    assert.deepEqual((await one.sweep()).undone, []);
  });

  for (const [what, settings, pod, reason] of [
    ["is the only one of another workload", {}, "db-0", "statefulset/db has no pod to spare"],
    [
      "has not opted in",
      { optIn: { labels: { chaos: "yes" } } },
      "web-1",
      "environment staging doesn't let firedrill evict it",
    ],
    ["is over the limit", { limits: { pods: 0 } }, "web-1", "limits.pods is 0"],
  ] as const)
    it(`names a pod that ${what}, with the command, and is undone once that was run`, async () => {
      const [one, plan] = await down(settings);
      one.mesh.kill(pod);
      const { verified, said } = await one.undoWithRetries(plan);
      assert.deepEqual([verified, one.evictions()], [false, []]);
      assert.match(
        said,
        new RegExp(`without its proxy \\(${reason}\\); by hand:\n\tkubectl .*-n shop delete pod ${pod}-next\n$`),
      );
      one.mesh.kill(`${pod}-next`);
      assert.ok((await one.undoWithRetries(plan)).verified);
    });

  it("stops evicting when a replacement has no proxy either, however often it is undone", async () => {
    const [one, plan] = await down();
    for (const name of ["web-1", "web-2"]) one.mesh.kill(name);
    one.mesh.injects = false;
    await one.undoWithRetries(plan);
    assert.match((await one.undoWithRetries(plan)).said, /the injector is back, but new pods still get none/);
    assert.deepEqual(one.evictions(), ["web-1-next"]);
  });

  it("evicts nothing, and needs a human, if it doesn't start again", async () => {
    const [one, plan] = await down();
    one.mesh.kill("web-1");
    one.mesh.scales = false;
    assert.match((await one.undoWithRetries(plan)).said, /has no ready pod, so new pods still get no proxy/);
    assert.deepEqual(one.evictions(), []);
  });
});

describe("the plan of a fault on a mesh", () => {
  const policy = (value: string) => [{ name: "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY", value }];
  const outages = ({ warnings = [] }: FaultPlan) => warnings.filter((one) => one.startsWith("expect an outage"));

  for (const [kind, defaultPolicy, minReadySeconds, foreseen] of [
    ["linkerd", "all-unauthenticated", 70, 1],
    ["linkerd", "audit", 70, 1],
    ["linkerd", "all-authenticated", 70, 0],
    ["linkerd", "deny", 70, 0],
    ["linkerd", "deny", 0, 1],
    ["istio", "all-unauthenticated", 0, 0],
  ] as const)
    it(`foresees ${foreseen ? "an" : "no"} outage without discovery on ${kind} with ${defaultPolicy} and minReadySeconds ${minReadySeconds}`, async () => {
      const { aws, plan } = inMesh(kind, deploymentScale);
      for (const pod of aws.kubernetes.all("pods")) pod.spec.containers[0].env = policy(defaultPolicy);
      aws.kubernetes.get("deployments", "web").spec.minReadySeconds = minReadySeconds;
      const planned = await plan(ofWeb("discovery"));
      const remedies = planned.remedies!.filter(({ symptom }) => symptom === "failed-requests");
      assert.deepEqual([outages(planned).length, remedies.length], [foreseen, foreseen]);
    });

  it("foresees the outage of a rollout that stops all pods first", async () => {
    const { aws, plan } = inMesh("istio", rolloutRestart);
    aws.kubernetes.get("deployments", "web").spec.strategy = { type: "Recreate" };
    assert.deepEqual(outages(await plan(ofWeb("control-plane"))), [
      "expect an outage during a rollout: deployment/web stops all its pods before a new one is ready",
    ]);
  });

  async function retryAdvice(annotations: Record<string, string>, port: object = {}) {
    const { aws, plan } = inMesh("linkerd", deploymentScale);
    aws.kubernetes.put("services", {
      metadata: { name: "web", namespace: "shop", annotations },
      spec: { selector: { app: "web" }, ports: [{ port: 80, ...port }] },
    });
    const { remedies = [] } = await plan(ofWeb("identity"));
    return remedies.map(({ command }) => command!.split("service/web ")[1]!.replaceAll("'", ""));
  }

  it("advises only the retry settings that a Service lacks", async () => {
    assert.deepEqual(await retryAdvice({ "retry.linkerd.io/http": "5xx" }), ["retry.linkerd.io/limit=3"]);
    assert.deepEqual(await retryAdvice({ "retry.linkerd.io/http": "429", "retry.linkerd.io/limit": "3" }), [
      "retry.linkerd.io/http=429,5xx",
    ]);
  });

  it("advises no HTTP retries for gRPC, whose failures have status 200", async () => {
    assert.deepEqual(await retryAdvice({}, { name: "grpc" }), []);
  });
});
