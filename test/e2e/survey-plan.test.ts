import assert from "node:assert/strict";
import { stringify } from "yaml";
import { chooseDrill } from "../../cli/drills/drill.ts";
import { runChecks } from "../../cli/survey/obstacles.ts";
import {
  cellCheck,
  planSurvey,
  suiteOfSurvey,
  type SurveyOptions,
  type SurveyPlan,
} from "../../runner/campaigns/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadSuite } from "../../scenarios/suite.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { worldFor } from "../world.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { quick, optIn, exemptAll, operator, type Shape, all, shop } from "./survey-workloads.ts";

/** A label of all nodes and namespaces. */
const everywhere = { cluster: "local" };

describe("the plan of a survey, on a real API server", function () {
  this.timeout(180_000);
  let server: LocalApiServer;
  let whole: SurveyPlan;

  async function put(path: string, apiVersion: string, kind: string, rest: Record<string, unknown> = {}) {
    const [name, namespace] = path.split("/").slice(1).reverse();
    const metadata = { name, namespace, uid: path, ...(rest["metadata"] as object) };
    await server.store.put(`/registry/${path}`).value(JSON.stringify({ apiVersion, kind, ...rest, metadata }));
  }

  async function deploy(namespace: string, name: string, shape: Shape = {}) {
    const { kind = "Deployment", nodes = ["a1", "b1"], service = {} } = shape;
    const at = `${namespace}/${name}`;
    const labels = { app: name, "pod-template-hash": "h", ...(shape.labels ?? optIn) };
    const containers = [...(shape.sidecars ?? []), { name: "app", readinessProbe: quick, ...shape.container }];
    if (kind !== "Cluster")
      await put(`${kind.toLowerCase()}s/${at}`, "apps/v1", kind, {
        metadata: { labels, ...shape.metadata },
        spec: { replicas: nodes.length, template: { spec: { containers } }, ...shape.spec },
        status: { desiredNumberScheduled: nodes.length },
      });
    const owner = {
      ...operator(name),
      ...(kind !== "Cluster" && { apiVersion: "apps/v1", kind }),
      ...(kind === "Deployment" && { kind: "ReplicaSet", name: `${name}-h` }),
    };
    for (const [index, nodeName] of nodes.entries())
      await put(`pods/${at}-${index}`, "v1", "Pod", {
        metadata: { labels, ownerReferences: [owner] },
        spec: { containers, nodeName },
        status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      });
    if (!service) return;
    await put(`services/specs/${at}`, "v1", "Service", {
      metadata: { namespace, annotations: shape.serviceAnnotations },
      spec: { ports: [{ port: 80, targetPort: 8080 }], ...service },
    });
    await put(`endpointslices/${at}`, "discovery.k8s.io/v1", "EndpointSlice", {
      metadata: { labels: { "kubernetes.io/service-name": name } },
      endpoints: nodes.map((_, index) => ({ addresses: ["127.0.0.1"], targetRef: { uid: `pods/${at}-${index}` } })),
    });
  }

  async function plan(
    options: SurveyOptions & { forAll?: string[] } = {},
    keys: object = {},
    access: object = {},
  ): Promise<SurveyPlan> {
    const world = worldFor({
      kubernetes: { kubeconfig: server.kubeconfig, context: "local", ...access },
      optIn: { labels: optIn },
      deny: { names: ["vault"] },
      limits: { podsOfWorkload: "50%" },
      traffic: { hosts: ["*.shop.svc"], maxRate: "200/s", maxRequests: 1_000_000 },
      // Checks look up the names of Services, which must not go to this machine's name server.
      dns: { server: "127.0.0.1:9" },
      ...keys,
    });
    try {
      const { forAll } = options;
      const check = forAll && cellCheck(world, { ...(await runChecks(world.environment)), forAll });
      return await planSurvey(world, { namespaces: ["shop"], ...options, check });
    } finally {
      await world.close();
    }
  }

  const cell = (id: string, { cells } = whole) => cells.find((one) => one.id === id)!;
  const outcomes = (name: string, { cells } = whole): string =>
    cells
      .filter(({ service }) => service === name)
      .map(({ skipped, forecast }) => (skipped?.code === "forecast-down" ? forecast : skipped)?.code ?? "runs")
      .join(" ");

  before(async () => {
    server = await sharedApiServer();
    for (const name of ["shop", "bank"])
      await put(`namespaces/${name}`, "v1", "Namespace", { metadata: { labels: everywhere } });
    for (const name of ["a1", "a2", "b1"])
      await put(`minions/${name}`, "v1", "Node", {
        metadata: { labels: { "topology.kubernetes.io/zone": name[0], ...everywhere } },
        status: { conditions: [{ type: "Ready", status: "True" }] },
      });
    await Promise.all(Object.entries(shop).map(([name, [shape]]) => deploy("shop", name, shape)));
    await Promise.all([deploy("bank", "web"), deploy("kube-system", "coredns")]);
    await put("poddisruptionbudgets/shop/strict", "policy/v1", "PodDisruptionBudget", {
      spec: { minAvailable: 2, selector: { matchLabels: { app: "budgeted" } } },
      status: { expectedPods: 2, desiredHealthy: 2, currentHealthy: 2, disruptionsAllowed: 0 },
    });
    whole = await plan();
  });

  for (const [name, [, measures, expected]] of Object.entries(shop))
    it(`measures the ${measures} of ${name}: ${expected}`, () =>
      assert.deepEqual([whole.services.find(({ id }) => id === name)?.measures, outcomes(name)], [measures, expected]));

  it("is a valid suite, mildest first, whose drills send requests exactly where its rows say so", async () => {
    const kinds = await loadKinds();
    const { drills } = loadSuite(stringify(suiteOfSurvey(whole)), "survey.yaml");
    assert.deepEqual(
      drills.map(({ drill }) => drill).filter((drill, index, names) => drill !== names[index - 1]),
      ["evicted", "rollout", "pod-killed", "pod-frozen", "zone-lost"].map((failure) => `survey-${failure}`),
    );
    for (const { entry, service } of whole.cells.filter(
      (one) => one.entry && /^(2fa|db|web|worker)$/.test(one.service),
    )) {
      const set = Object.entries(entry!.set).map((pair) => pair.join("="));
      const { requests } = (await chooseDrill(entry!.drill, kinds, { set })).scenario.probes;
      assert.equal(requests !== undefined && !requests.optional, shop[service]![1] !== "replicas", entry!.id);
    }
  });

  it("fixes the length of a freeze only if a probe will notice it in time, and outlasts a restart", () => {
    const lengths = ["web", "restarted", "grpc", "unprobed", "tcp-probed"].map(
      (name) => cell(`${name}/pod-frozen`).entry!.set["frozen-for"],
    );
    assert.deepEqual(lengths, ["11s", "41s", undefined, undefined, undefined]);
  });

  it("lowers the rate of a surge so that its peak fits traffic.maxRate", async () => {
    const spec = { scaleTargetRef: { kind: "Deployment", name: "web" }, maxReplicas: 4 };
    await put("horizontalpodautoscalers/shop/web", "autoscaling/v2", "HorizontalPodAutoscaler", { spec });
    const seen = await plan({ only: ["surge"], set: { surge: "5x" } });
    assert.equal(cell("web/surge", seen).entry?.set["rate"], "2400/m");
    assert.deepEqual([outcomes("grpc", seen), outcomes("unlabelled", seen)], ["not-applicable", "not-opted-in"]);
  });

  it("lists an autoscaler whose target is missing", async () => {
    const spec = { scaleTargetRef: { kind: "Deployment", name: "wbe" }, maxReplicas: 4 };
    const status = { conditions: [{ type: "AbleToScale", status: "False", reason: "FailedGetScale" }] };
    await put("horizontalpodautoscalers/shop/typo", "autoscaling/v2", "HorizontalPodAutoscaler", { spec, status });
    assert.deepEqual((await plan({})).orphanedAutoscalers, [{ ref: "hpa/typo", target: "shop/deployment/wbe" }]);
  });

  it("freezes the container behind the Service, although a sidecar comes first", () =>
    assert.equal(cell("logged/pod-frozen").entry!.set["container"], "app"));

  it("takes a service down only on request, and within the environment's limits", async () => {
    const options = { only: ["single/pod-killed"], includeOutages: true };
    const skipped = { code: "forecast-down", obstacle: { code: "over-limits" } };
    assert.partialDeepStrictEqual((await plan(options)).cells, [{ skipped }]);
    const [{ entry, forecast } = assert.fail()] = (await plan(options, { limits: { podsOfWorkload: "all" } })).cells;
    assert.deepEqual([entry?.set["max-down"], forecast?.code], ["all", "one-replica"]);
    assert.deepEqual(
      whole.cells.filter((one) => one.entry?.set["max-down"]),
      [],
    );
  });

  it("does without nodes where only the namespace is visible", async () => {
    const seen = await plan({}, {}, { namespaces: ["shop"], namespaceUid: "namespaces/shop" });
    assert.equal(outcomes("web", seen), "runs runs runs runs nodes-unreadable");
    assert.equal(outcomes("stacked", seen), "runs runs runs runs one-node");
    assert.match(
      JSON.stringify(cell("unlabelled/evicted", seen).skipped),
      /-n shop label deployment\/unlabelled chaos=allowed/,
    );
  });

  it("tells namesakes apart, leaves kube-system alone, and sends no requests that aren't allowed", async () => {
    const { services } = await plan({ namespaces: [] });
    assert.deepEqual(
      services.filter(({ name }) => name === "web" || name === "coredns").map(({ id, noRequests }) => [id, noRequests]),
      [
        ["web.bank", "not-allowed"],
        ["web.shop", undefined],
      ],
    );
  });

  it("prefers a service's --set to its annotation, and that to a --set for all", async () => {
    const pathsWith = async (set: Record<string, string>) =>
      (await plan({ only: ["agent/rollout", "web/rollout"], set })).cells.map(({ entry }) => entry!.set["path"]);
    assert.deepEqual(await pathsWith({ path: "/all" }), ["/all", "/cart"]);
    assert.deepEqual(await pathsWith({ "web.path": "/own" }), [undefined, "/own"]);
    assert.equal(outcomes("spared", await plan({ set: { exempt: "evicted" } })), "exempt exempt runs runs exempt");
  });

  it("keeps to traffic.maxRate, and freezes no pod that so few requests could miss", async () => {
    const seen = await plan({}, { traffic: { hosts: ["*.svc"], maxRate: "5/s", maxRequests: 100_000 } });
    assert.partialDeepStrictEqual(cell("web/rollout", seen).entry!.set, { rate: "200/m", "kept-rate": "100/m" });
    assert.equal(outcomes("web", seen), "runs runs runs over-limits runs");
  });

  it("leaves a whole namespace alone that has an exempt, and says where that belongs", async () => {
    await put("namespaces/spared", "v1", "Namespace", { metadata: { annotations: exemptAll } });
    await deploy("spared", "web");
    for (const access of [{}, { namespaces: ["spared"], namespaceUid: "namespaces/spared" }]) {
      const seen = await plan({ namespaces: ["spared"] }, {}, access);
      assert.equal(outcomes("web", seen), all("refused"));
      assert.match(
        JSON.stringify(seen.cells[0]),
        /annotation of namespace spared, exempts nothing; .* on the workload/,
      );
    }
  });

  it("lists all that a run would be refused for, and each once", async () => {
    const { metadata } = await server.call("GET", "/api/v1/namespaces/kube-system");
    const obstacles = async (id: string, keys: object, forAll: string[] = []) => {
      const { skipped, moreObstacles = [] } = cell(
        id,
        await plan({ only: [id], forAll }, keys, { clusterUid: metadata.uid }),
      );
      return [skipped ?? [], moreObstacles].flat().map((one) => ("detail" in one ? one.detail : one.code));
    };
    assert.deepEqual(await obstacles("worker/pod-killed", {}), []);
    const found = await obstacles("lopsided/zone-lost", { protected: true }, ["on hold"]);
    assert.match(found.join("\n"), /^it would take 2 of 3 pods.*\non hold\n.*allows no observers.*\n.*is protected.*$/);
  });

  it("takes zones away only where that is allowed, and otherwise says why once", async () => {
    const options = { only: ["worker", "agent", "spared"], includeOutages: true };
    const whyNot = async (...given: Parameters<typeof plan>) => {
      const { zoneOutage, failures } = await plan(...given);
      assert.ok(!failures.includes("zone-outage"));
      return JSON.stringify(zoneOutage!.leftOut);
    };
    const { metadata } = await server.call("GET", "/api/v1/namespaces/kube-system");
    const kubernetes = { kubeconfig: server.kubeconfig, context: "local", clusterUid: metadata.uid };
    const open = { kubernetes, optIn: { labels: everywhere } };
    assert.match(await whyNot({ only: ["worker"] }, open), /only two zones/);
    assert.match(await whyNot(options), /node a1.*without the opt-in/);
    assert.match(await whyNot(options, { ...open, limits: { nodes: 0 } }), /limits.nodes is 0/);
    assert.match(await whyNot(options, { ...open, limits: { zones: 0 } }), /limits.zones is 0/);
    assert.match(await whyNot(options, { ...open, requireApproval: true }), /requires approvals/);

    const allowed = await plan(options, { ...open, limits: { nodes: 1, pods: 99 } });
    assert.partialDeepStrictEqual(allowed.zoneOutage, { zones: ["b"], leftOut: [{ zone: "a" }] });
    assert.deepEqual(
      ["worker", "agent", "spared"].map((name) => outcomes(name, allowed).split(" ").at(-1)),
      ["runs", "not-applicable", "exempt"],
    );
  });

  it("asks for the host and path of an Ingress, unless the settings name others", async () => {
    const backend = { service: { name: "agent", port: { number: 80 } } };
    const rules = [{ host: "shop.example.com", http: { paths: [{ path: "/api", pathType: "Prefix", backend }] } }];
    await put("ingress/shop/front", "networking.k8s.io/v1", "Ingress", { spec: { rules } });
    const requestWith = async (set = {}, keys = {}) => {
      const { entry } = cell("agent/rollout", await plan({ only: ["agent/rollout"], set }, keys));
      const options = { set: settingTexts(entry!.set) };
      const { requests } = (await chooseDrill(entry!.drill, await loadKinds(), options)).scenario.probes;
      return ["method", "path", "headers", "anyStatus"].map((key) => requests![key]);
    };
    assert.deepEqual(await requestWith(), ["GET", "/api", { host: "shop.example.com" }, true]);
    assert.deepEqual(await requestWith({ "agent.path": "/pay", "agent.method": "PUT", "agent.headers": "X-A: 1, 2" }), [
      "PUT",
      "/pay",
      { host: "shop.example.com", "x-a": "1, 2" },
      undefined,
    ]);
    assert.deepEqual((await requestWith({ "agent.host": "own.test" }))[2], { host: "own.test" });
    const credentials = { "http://agent.shop.svc": { token: "canary-of-agent" } };
    assert.deepEqual(await requestWith({}, { credentials }), ["GET", undefined, {}, undefined]);
    assert.equal(outcomes("agent", await plan({ set: { "agent.method": "POST" } })), all("refused"));
    await assert.rejects(plan({ set: { headers: "cookie: canary" } }), /^(?!.*canary).*under credentials/);
  });

  it("follows an HTTPRoute of another namespace, where the cluster has that kind", async () => {
    const group = "gateway.networking.k8s.io";
    const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    await server.call("POST", definitions, {
      metadata: { name: `httproutes.${group}`, annotations: { "api-approved.kubernetes.io": "unapproved, a test" } },
      spec: {
        group,
        scope: "Namespaced",
        names: { kind: "HTTPRoute", plural: "httproutes" },
        versions: [{ name: "v1beta1", served: true, storage: true, schema }],
      },
    });
    try {
      const rule = {
        matches: [{ path: { value: "/a" } }],
        backendRefs: [{ name: "logged", namespace: "shop", port: 80 }],
      };
      await put(`${group}/httproutes/bank/public`, `${group}/v1beta1`, "HTTPRoute", {
        spec: { parentRefs: [{ name: "gateway" }], hostnames: ["*.example.com"], rules: [rule] },
      });
      await settlesAt(["/a", "host: www.example.com"], async () => {
        const { set } = cell("logged/rollout", await plan({ only: ["logged"] })).entry!;
        return [set["path"], set["http-headers"]];
      });
    } finally {
      await server.call("DELETE", `${definitions}/httproutes.${group}`);
    }
  });

  it("requests entry URLs in every cell, within the total rate, and freezes a database for them", async () => {
    const seen = await plan(
      {},
      {
        survey: { entryUrls: { pay: { url: "http://web.shop.svc/pay" } } },
        traffic: { hosts: ["*.svc"], maxRate: "60/s", maxRequests: 1_000_000 },
      },
    );
    const { drills } = loadSuite(stringify(suiteOfSurvey(seen)), "survey.yaml");
    assert.deepEqual(new Set(drills.map(({ set }) => set["entry-urls"])), new Set(["pay"]));
    assert.partialDeepStrictEqual(cell("web/rollout", seen).entry!.set, { rate: "1600/m", "kept-rate": "800/m" });
    assert.deepEqual([outcomes("db", seen), outcomes("worker", seen)], [all("runs"), all("runs")]);
  });

  it("finds the one workload among its like that an admission policy protects", async () => {
    const { metadata } = await server.call("GET", "/api/v1/namespaces/kube-system");
    const only = ["db", "headless", "scraped", "worker"].map((name) => `${name}/pod-killed`);
    const rule = { apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["DELETE"] };
    const base = "/apis/admissionregistration.k8s.io/v1";
    const admission = (kind: string, plural: string, spec: object) =>
      server.call("POST", `${base}/${plural}`, { kind, metadata: { name: "keep" }, spec });
    await admission("ValidatingAdmissionPolicy", "validatingadmissionpolicies", {
      matchConstraints: { resourceRules: [rule], objectSelector: { matchLabels: { app: "scraped" } } },
      validations: [{ expression: "false", message: "hands off" }],
    });
    await admission("ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings", {
      policyName: "keep",
      validationActions: ["Deny"],
    });
    const refusedCells = async () => {
      const { cells } = await plan({ only, forAll: [] }, { observers: {} }, { clusterUid: metadata.uid });
      return cells.some(({ skipped }) => skipped) && cells.filter(({ skipped }) => skipped);
    };
    const refused = await eventually("the policy", refusedCells, 60_000);
    assert.equal(refused.map(({ id }) => id).join(), "scraped/pod-killed");
    assert.match(JSON.stringify(refused), /would be rejected.*hands off/);
  });

  it("says what was mistyped", async () => {
    await assert.rejects(plan({ namespaces: ["shpo"] }), /no namespace shpo.*shop/);
    await assert.rejects(plan({ namespaces: ["bank"] }, {}, { namespaces: ["shop"] }), /not in kubernetes.namespaces/);
    await assert.rejects(plan({ only: ["web/rolout"] }), /did you mean rollout/);
    await assert.rejects(plan({ set: { "workr.path": "/" } }), /did you mean worker/);
    await assert.rejects(plan({ set: { "web.pth": "/" } }), /did you mean path/);
    await assert.rejects(plan({ set: { "web.path": "cart" } }), /give a path such as/);
  });

  it("leaves a workload that tolerates cordons out of a zone's outage", async () => {
    const template = { spec: { containers: [{ name: "app" }], tolerations: [{ operator: "Exists" }] } };
    await put("namespaces/tools", "v1", "Namespace");
    await deploy("tools", "tolerant", { spec: { template }, service: false });
    await settlesAt(
      { code: "not-applicable", detail: "its pods also start on cordoned nodes" },
      async () => (await plan({ namespaces: ["tools"], only: ["zone-outage"] })).cells[0]?.skipped,
    );
  });
});
