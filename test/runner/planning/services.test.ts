import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import type { Inventory, Plan } from "../../../runner/core/index.ts";
import { routeOf } from "../../../runner/kinds/index.ts";
import { drillFingerprint } from "../../../runner/planning/index.ts";
import { placeObservers } from "../../../runner/planning/observers.ts";
import { resolveProbes } from "../../../runner/planning/resolve-probes.ts";
import { resourcesWithin } from "../../../runner/platform/observers/admission.ts";
import { noClusterDns } from "../../../runner/platform/observers/cluster-dns.ts";
import { observersJob } from "../../../runner/platform/observers/job.ts";
import { blockedRequests } from "../../../runner/platform/observers/policies.ts";
import { afterTest } from "../../scratch.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { bareWorld, kinds, prepared } from "./prepared.ts";
import {
  app,
  backendsOf,
  drillWith,
  inMesh,
  meshed,
  type platform,
  resolved,
  traffic,
  web,
  worldWith,
} from "./sample-services.ts";

describe("a probe that names a Service", () => {
  it("asks for the readiness path on a new connection each time, from an observer beside the Service", async () => {
    assert.partialDeepStrictEqual((await resolved()).spec, {
      url: "http://web.shop.svc:80/ready",
      connection: "close",
      observers: { pods: 1 },
      serviceRoute: { service: "shop/web", namespace: "shop" },
    });
  });

  it("keeps connections to each pod with perPod, where a failing readiness check is no lost request", async () => {
    const { spec } = await resolved({ perPod: true });
    const pods = web.map((name) => ({ name, address: name, port: 3000 }));
    assert.partialDeepStrictEqual(spec, { connection: "keep-alive", observers: { pods: 1 }, serviceRoute: { pods } });
    assert.deepEqual(spec["expect"], { status: ["2xx", "3xx", "4xx", "5xx"] });
    assert.deepEqual((await resolved({ perPod: true, path: "/cart" })).spec["expect"], { status: "2xx" });

    const grpc = { containers: [{ ...app, readinessProbe: { grpc: { port: 3000 } } }] };
    assert.partialDeepStrictEqual((await resolved({ perPod: true }, grpc)).spec, {
      url: "http://web.shop.svc:80/grpc.health.v1.Health/Check",
      http2: true,
      serviceRoute: { pods },
    });
    const inMesh = (await resolved({ perPod: true }, { containers: meshed })).spec;
    assert.deepEqual([inMesh["connection"], routeOf(inMesh)!.pods], ["keep-alive", undefined]);
    assert.throws(() => resolved({ perPod: true, observers: "each-zone" }), /remove one of the two/);
  });

  it("keeps its approval with perPod when the pods change", async () => {
    const printWith = async (pods: string[]) => {
      const { spec } = await resolved({ perPod: true }, { services: { web: pods } });
      const drill = { ...drillWith({ p: { kind: "http", service: "shop/web" } }), probes: { p: spec } };
      return drillFingerprint(drill, bareWorld({}, {}).environment);
    };
    assert.equal(await printWith(web), await printWith(["web-2"]));
  });

  it("is refused if Linkerd would deny its path, unless it expects that", async () => {
    const denying = { containers: meshed, defaultPolicy: "deny" };
    await assert.rejects(
      async () => resolved({ path: "/cart" }, denying),
      /doesn't allow GET \/cart.*\n\tprintf .* \| kubectl --kubeconfig k --context c apply -f -\n/,
    );
    await assert.rejects(async () => resolved({ path: "/cart", mesh: false }, denying), /from outside the mesh/);
    await resolved({}, denying);
    await resolved({ path: "/cart", expect: { status: 403 } }, denying);
  });

  it("makes gRPC calls to a gRPC port in a mesh, or says that it doesn't", async () => {
    const port = { name: "grpc", port: 9000 };
    const only = { containers: meshed, service: { ports: [port] } };
    assert.equal((await resolved({ mesh: true }, only)).spec.kind, "grpc");
    await assert.rejects(async () => resolved({ mesh: true, path: "/" }, only), /leave out path/);
    const both = { containers: meshed, service: { ports: [port, { port: 3000 }] } };
    assert.match((await resolved({}, both)).caveats!.join(), /makes no gRPC call to port 9000/);
  });

  it("asks the cluster IP rather than being left out, if the cluster has no DNS Service", async () => {
    for (const [clusterIP, host] of [
      ["10.96.0.7", "10.96.0.7"],
      ["fd00::7", "[fd00::7]"],
    ])
      for (const kind of ["http", "tcp"]) {
        const { spec, warnings } = await resolved(
          { kind, optional: true },
          { obstacle: noClusterDns, service: { clusterIP } },
        );
        assert.equal(spec["url"] ?? spec["address"], kind === "http" ? `http://${host}:80/ready` : `${host}:80`);
        assert.deepEqual([kinds.probes[kind]!.traffic!(spec).hosts, warnings], [["web.shop.svc:80"], []]);
      }
    assert.equal((await resolved({}, { obstacle: noClusterDns })).spec["url"], "http://web.shop.svc:80/ready");
    for (const needsName of [
      { service: { clusterIP: "None" } },
      { service: { ports: [{ name: "https", port: 443 }] } },
      { environment: { credentials: { "http://web.shop.svc": { token: "a-long-enough-token" } } } },
    ])
      await assert.rejects(
        async () => resolved({ optional: true }, { obstacle: noClusterDns, ...needsName }),
        /no DNS Service/,
      );
    assert.throws(() => drillWith({ p: { kind: "http", url: "http://pay", serviceRoute: {} } }), /serviceRoute/);
  });

  const rewritten = "/app-health/app/readyz";
  const istio = [
    { ...app, readinessProbe: { httpGet: { port: 15020, path: rewritten } } },
    {
      name: "istio-proxy",
      env: [{ name: "ISTIO_KUBE_APP_PROBERS", value: JSON.stringify({ [rewritten]: app.readinessProbe }) }],
    },
  ];
  const twoPorts = {
    service: {
      ports: [
        { name: "metrics", port: 3000 },
        { name: "http", port: 81 },
      ],
    },
  };
  const database = { service: { ports: [{ port: 5432 }] } };
  const grpc = { containers: [{ ...app, readinessProbe: { grpc: { port: 3000, service: "shop.Cart" } } }] };
  const byWorkload = { service: { namespace: "shop", workload: "deployment/web" } };
  const several = {
    "a-metrics": web,
    "b-headless": web,
    "c-primary": ["web-1"],
    "d-all": [...web, "cart-1"],
    front: web,
  };
  const cases: [string, object, Partial<typeof platform>, RegExp][] = [
    ["a readiness probe that Istio has rewritten", {}, { containers: istio }, /:80\/ready /],
    ["a proxy before the application", {}, { containers: meshed }, /:80\/ready .* through Linkerd/],
    ["readiness on a port for monitoring", {}, twoPorts, /:81\/ \(no readiness probe .* not asked: web:3000/],
    ["a port and a path that are given", { service: "shop/web:metrics", path: "/a?b" }, twoPorts, /:3000\/a\?b,/],
    ["a headless Service", {}, { service: { clusterIP: "None" } }, /:3000\/ready .* to its pods' addresses/],
    ["a database, if it is optional", { optional: true }, database, /^TCP connections to web.shop.svc:5432/],
    ["Redis in a mesh", { mesh: true }, inMesh({ port: 6379 }), /:6379, on which Redis has to answer QUIT/],
    ["NATS in a mesh", { mesh: true }, inMesh({ port: 1, name: "tcp-nats" }), /NATS has to send its greeting/],
    ["a gRPC server", {}, grpc, /^gRPC health checks of web.shop.svc:80 for shop.Cart/],
    ["kind grpc", { kind: "grpc", ...byWorkload }, grpc, /^gRPC health checks of web.shop.svc:80/],
    ["several Services of one workload", byWorkload, { services: several }, /^GET http:\/\/front\./],
    ["a mesh that injects no observer", {}, { containers: meshed, injects: false }, /cluster IP, as Linkerd gives/],
    ["mesh: false", { mesh: false }, { containers: meshed }, /through its cluster IP/],
    [
      "the endpoints of a workload",
      { kind: "endpoints", select: { namespace: "shop", owner: "deployment/web" } },
      { services: several },
      /of Service front,/,
    ],
  ];
  for (const [what, probe, changes, says] of cases)
    it(`handles ${what}`, async () => assert.match((await resolved(probe, changes)).says!, says));

  const mistakes: [object, Partial<typeof platform>, RegExp][] = [
    [{ service: "web" }, {}, /give namespace\/name/],
    [{ service: { namespace: "shop" } }, {}, /give namespace\/name/],
    [{ kind: "grpc", service: "shop.Cart" }, {}, /add address, or/],
    [{ url: "http://pay/" }, {}, /either service or url/],
    [{ method: "POST" }, {}, /give path as well/],
    [{ service: "shop/wbe" }, {}, /has no Service wbe;.*web/],
    [{ service: "shop/web:82" }, twoPorts, /no TCP port 82; it has 81 \(http\), 3000/],
    [byWorkload, { services: {} }, /no Service in namespace shop selects the pods of deployment\/web/],
    [byWorkload, { services: { web: [] } }, /check the selector of Service web/],
    [
      { service: { namespace: "shop", workload: "deployment/idle" } },
      { services: { idle: [] } },
      /it has none; if it is scaled to zero/,
    ],
    [{}, database, /use kind: tcp/],
    [{}, { service: { type: "ExternalName", externalName: "pay" } }, /only another name for pay/],
    [{ kind: "tcp" }, { containers: meshed }, /the mesh accepts connections/],
    [{}, inMesh({ port: 5432 }), /write a drill with a tcp probe that has expect/],
    [{}, inMesh({ port: 6379, name: "redis-tls" }), /write a drill with a tcp probe that has expect/],
    [{ mesh: true }, {}, /in no mesh/],
    [{ mesh: true }, { containers: meshed, injects: false }, /no observer can join the mesh/],
    [{ optional: true }, { obstacle: "a policy is in the way" }, /a policy is in the way/],
    [{}, { environment: { observers: undefined } }, /add observers: \{\}/],
    [{}, { environment: { traffic: { ...traffic, hosts: ["*.bank.svc"] } } }, /Add "\*.shop.svc" to its traffic.hosts/],
  ];
  for (const [probe, changes, says] of mistakes)
    it(`rejects ${JSON.stringify(probe)} with “${says.source}”`, () =>
      assert.rejects(async () => resolved(probe, changes), says));

  it("is left out of a mesh drill if the port's protocol is unknown, and the verdict says so", async () => {
    const world = {
      ...worldWith(inMesh({ port: 5432 })),
      once: (question: unknown[], ask: () => unknown) => (question[0] === "backends" ? backendsOf({ web }) : ask()),
    } as never;
    const probes = {
      requests: { kind: "http", service: "shop/web", mesh: true },
      pay: { kind: "tcp", address: "pay:1" },
    };
    const inventory = { instances: [], groups: [], volumes: [], etcd: undefined };
    const input = { scenario: drillWith(probes), world, kinds, inventory, seed: 1, clock: simulatedClock() };
    const { scenario, caveats } = await resolveProbes(input, { faults: [], zones: {} } as never);
    assert.deepEqual(
      scenario.slos.map(({ probe }) => probe),
      ["pay"],
    );
    assert.match(
      caveats.join(),
      /"requests" can't run here, so its SLOs are not tested: port 5432 of Service web doesn't speak HTTP/,
    );
  });

  it("doesn't take a mesh's own 403 for an answer of the application", async () => {
    const { spec } = await resolved({}, { ...twoPorts, containers: meshed });
    assert.deepEqual(spec["expect"], { status: ["2xx", "3xx"], orSteady: [400, 401, 404, 405, 406, 415, 422] });
  });

  it("still checks the body if any status is good", async () => {
    const { spec } = await resolved({ path: "/health", anyStatus: true, expect: { json: { status: "UP" } } }, {});
    assert.partialDeepStrictEqual(spec["expect"], { status: ["2xx", "3xx"], json: { status: "UP" } });
  });

  it("asks directly only if its name resolves to its cluster IP", async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    afterTest(() => server.close());
    await once(server, "listening");
    const ports = [{ port: (server.address() as AddressInfo).port }];
    const isDirect = async (clusterIP: string, resolvesTo: string[]): Promise<boolean> =>
      routeOf((await resolved({}, { service: { ports, clusterIP }, resolvesTo })).spec)!.namespace === undefined;
    assert.equal(await isDirect("127.0.0.1", ["127.0.0.1"]), true);
    assert.equal(await isDirect("127.0.0.1", []), false, "another network has that address");
    assert.equal(await isDirect("127.0.0.2", ["127.0.0.1"]), false, "another cluster has that name");
  });

  it("says so if a sidecar is hit instead of the container that answers, unless it is a mesh's proxy", async () => {
    for (const container of ["logs", "app", "linkerd-proxy", undefined]) {
      const { caveats } = await resolved(
        {},
        { containers: [{ name: "logs" }, app], target: { name: "web-1", container } },
      );
      assert.deepEqual(caveats, container === "logs" ? ["asks container app, which is not hit"] : []);
    }
  });

  it("warns of a targetPort that the pods don't declare", async () => {
    const { warnings } = await resolved({}, { service: { ports: [{ port: 80, targetPort: 3001 }] } });
    assert.deepEqual(warnings, ["may get no answer: Service web has targetPort 3001, but its pods declare 3000"]);
  });

  it("warns if the Service isn't that of the workload that is hit", async () => {
    for (const probe of [
      { service: "shop/cart" },
      { kind: "endpoints", select: { namespace: "shop", names: ["cart"] } },
    ])
      assert.deepEqual((await resolved(probe)).warnings, [
        "watches Service cart, which doesn't select the pods of deployment/web (web does)",
      ]);
  });
});

describe("the probes of a plan", () => {
  const pay = { kind: "http", url: "http://pay/" };
  const planned = (probes: object) => prepared(bareWorld({ traffic }), { scenario: drillWith(probes), kinds });

  it("leave out optional ones that can't run, with their SLOs, and say so", async () => {
    const { scenario, caveats, warnings, refusals } = await planned({
      fast: { ...pay, rate: "25/s", optional: true },
      slow: { ...pay, optional: true },
      pods: { kind: "pods-ready", optional: true },
      pay,
    });
    assert.deepEqual(
      [Object.keys(scenario.probes), scenario.slos.map(({ probe }) => probe), refusals],
      [["slow", "pay"], ["slow", "pay"], []],
    );
    assert.match(caveats!.join("\n"), /^probe "fast" can't run here, .* 35\/s together.*$/);
    assert.match(warnings!.join(), /probe pods is left out: .* no section kubernetes/);
    await assert.rejects(
      planned({ web: { kind: "http", service: "shop/web", optional: true } }),
      /no SLO is left to judge, as no requests are measured/,
    );
  });

  it("keep the approval of the drill as it is written", async () => {
    const scenario = drillWith({ pay: { ...pay, method: "POST" }, pods: { kind: "pods-ready", optional: true } });
    const world = bareWorld({ traffic });
    const approval = { by: "ann", at: "2000-01-01T00:00:00Z", hash: drillFingerprint(scenario, world.environment) };
    assert.deepEqual((await prepared(world, { scenario, kinds, approval: approval as never })).refusals, []);
  });

  it("get an interval that fits their rate, unless they give one", async () => {
    const everyOf = async (probe: object) => (await planned({ p: { ...pay, ...probe } })).scenario.probes["p"]!.every;
    assert.deepEqual(
      [await everyOf({}), await everyOf({ rate: "5/s" }), await everyOf({ rate: "7/m" })],
      [100, 200, 8_572],
    );
    assert.equal(await everyOf({ observers: { pods: 3 } }), 300);
    await assert.rejects(everyOf({ rate: "5/s", every: "100ms" }), /set every to 200ms or more/);
  });
});

describe("the observers of Services", () => {
  it("are shared, stay off nodes that are hit, and only join a mesh for a Service in it", async () => {
    const [plain, inMesh] = [(await resolved()).spec, (await resolved({}, { containers: meshed })).spec];
    const inventory = {
      kubernetes: { nodes: ["a", "b"].map((name) => ({ name, ready: true })) },
    } as unknown as Inventory;
    const faults = [{ targets: [{ kind: "node", name: "a" }] }] as unknown as Plan["faults"];
    const groups = placeObservers({ probes: { a: plain, b: plain, c: inMesh } } as never, inventory, 1, faults);
    assert.partialDeepStrictEqual(groups, [{ probes: ["a", "b"], avoidNodes: ["a"] }, { probes: ["c"] }]);
    const delivery = { run: "r", environment: "e", lastsMs: 1 };
    assert.partialDeepStrictEqual(
      groups.map((group) => observersJob(group as never, delivery, {}, 0).spec.template.metadata),
      [
        {
          labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
          annotations: { "linkerd.io/inject": "disabled" },
        },
        { annotations: { "linkerd.io/inject": "enabled", "config.linkerd.io/skip-inbound-ports": "10250" } },
      ],
    );
  });

  it("ask for resources that the namespace admits", () => {
    const limits = [
      { min: { cpu: "0.1" }, max: { cpu: "250m" }, default: { memory: "64Mi" }, maxLimitRequestRatio: { memory: "1" } },
    ];
    assert.deepEqual(resourcesWithin([], []), { requests: { cpu: "50m", memory: "128Mi" } });
    assert.deepEqual(resourcesWithin([], [{ spec: { hard: { "limits.cpu": "4" } } }]).limits, { cpu: "500m" });
    assert.deepEqual(resourcesWithin([{ spec: { limits } }], []), {
      requests: { cpu: "0.1", memory: "256Mi" },
      limits: { cpu: "250m", memory: "256Mi" },
    });
  });

  it("name a NetworkPolicy that blocks them, unless another lets them through", () => {
    const to = { namespace: "shop", name: "web", podLabels: { app: "web" }, targetPort: 3000, targetName: "api" };
    const blocked = (...specs: object[]): string =>
      blockedRequests(
        specs.map((spec) => ({
          metadata: { name: "p", namespace: "shop" },
          spec: { podSelector: {}, policyTypes: ["Ingress"], ...spec },
        })),
        "shop",
        to,
      ) ?? "";
    const from = (matchLabels: object, port: unknown) => ({
      ingress: [{ from: [{ podSelector: { matchLabels } }], ports: [{ port }] }],
    });
    assert.match(blocked({}), /NetworkPolicy p keeps observers from Service web; allow ingress on port 3000/);
    assert.match(blocked(from({ app: "front" }, 3000), from({}, 80)), /allow ingress/);
    assert.match(blocked({ policyTypes: ["Egress"] }), /egress to DNS/);
    assert.equal(blocked({}, from({ "app.kubernetes.io/component": "observer" }, "api")), "");
    assert.equal(blocked({ podSelector: { matchLabels: { app: "db" } } }), "");
  });
});
