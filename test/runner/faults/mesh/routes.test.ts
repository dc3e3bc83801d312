import assert from "node:assert/strict";
import type { MeshKind, Plan } from "../../../../runner/core/index.ts";
import chaosMesh from "../../../../runner/faults/kubernetes/chaos-mesh/chaos-mesh.ts";
import routeDelay from "../../../../runner/faults/mesh/route-delay/route-delay.ts";
import routeError from "../../../../runner/faults/mesh/route-error/route-error.ts";
import { readHistory } from "../../../../runner/judging/history.ts";
import { partOf } from "../../../../runner/judging/slo/judge-slo.ts";
import { meshedPortCaveats } from "../../../../runner/planning/meshed-ports.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import type { Raw } from "../../../raw.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import type { FakeKubernetes } from "../kubernetes/fake-kubernetes.ts";
import { FakeMesh } from "./fake-mesh.ts";
import { addRoutedService } from "./fake-routes.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { platformFor, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const spec = { select: { namespace: "shop", owner: "deployment/web" } };
const parent = { kind: "Service", name: "web", port: 80 };
const canary = () => [
  {
    backendRefs: [
      { name: "web", port: 80, weight: 9 },
      { name: "next", port: 80 },
    ],
    timeouts: { request: "3s" },
  },
  { filters: [{ type: "RequestRedirect" }] },
  { matches: [{ path: { value: "/cart" } }] },
];

function onMesh(kind: MeshKind, fault: Fault = routeError) {
  const one = underTest(fault, platformFor(routeError));
  return { ...one, mesh: new FakeMesh(one.kubernetes, kind) };
}

function httpRoute(cluster: FakeKubernetes, own = {}, metadata = {}, apiVersion = "gateway.networking.k8s.io/v1"): Raw {
  return cluster.put("httproutes", {
    apiVersion,
    kind: "HTTPRoute",
    metadata: { name: "web", namespace: "shop", ...metadata },
    spec: { parentRefs: [parent], rules: canary(), ...own },
  });
}

function virtualService(cluster: FakeKubernetes, own = {}): Raw {
  const http = [{ route: [{ destination: { host: "web" } }], retries: { attempts: 2 } }, { redirect: { uri: "/" } }];
  return cluster.put("virtualservices", {
    metadata: { name: "web", namespace: "shop" },
    spec: { hosts: ["web"], http, ...own },
  });
}

describe("route-error and route-delay", () => {
  const existing: readonly [string, MeshKind, (cluster: FakeKubernetes) => unknown][] = [
    ["no route on Linkerd", "linkerd", () => undefined],
    ["no route on Istio", "istio", () => undefined],
    ["a Gateway API route", "linkerd", httpRoute],
    ["a route of Linkerd's own group", "linkerd", (cluster) => httpRoute(cluster, {}, {}, "policy.linkerd.io/v1beta3")],
    ["a waypoint's route", "istio-ambient", httpRoute],
    ["a VirtualService", "istio", virtualService],
  ];
  for (const [name, kind, add] of existing)
    it(`hit their share with ${name}, and restore it exactly, with or without the journal`, async () => {
      for (const fault of [routeError, routeDelay])
        for (const way of ["undo", "sweep"] as const) {
          const one = onMesh(kind, fault);
          add(one.kubernetes);
          const before = one.kubernetes.state();
          const plan = await one.plan(spec);
          assert.deepEqual(plan.objections, []);
          await one.inject(plan);
          assert.match((await one.seen(plan)).join(), /^true,4 of 20 requests to Service web from inside the mesh/);
          await one[way](plan);
          assert.deepEqual(one.kubernetes.state(), before);
          assert.deepEqual(one.missed, []);
        }
    });

  it("keep a canary's part of both the delayed and the other requests", async () => {
    const one = onMesh("linkerd", routeDelay);
    httpRoute(one.kubernetes);
    await one.inject(await one.plan(spec));
    const { rules } = one.kubernetes.get("httproutes", "web").spec;
    const weights = rules.map(({ backendRefs }: Raw) =>
      backendRefs?.map(({ port, weight }: Raw) => `${port}:${weight}`).join(" "),
    );
    assert.deepEqual(weights, ["80:36 80:4 8000:9 8001:1", undefined, "80:4 8000:1"]);
    assert.equal(one.kubernetes.all("jobs")[0].spec.activeDeadlineSeconds, undefined, "the route needs its backend");
  });

  it("keep what others have changed meanwhile, and say that the route is not as before", async () => {
    const one = onMesh("linkerd");
    httpRoute(one.kubernetes);
    const plan = await one.plan(spec);
    await one.inject(plan);
    const rules = (): Raw[] => one.kubernetes.get("httproutes", "web").spec.rules;
    rules()[0].timeouts.request = "9s";
    rules()[2].backendRefs[0].name = "cart";
    rules().unshift({ backendRefs: [{ name: "new" }] });
    await one.undo(plan);
    assert.deepEqual(rules().slice(0, 2), [
      { backendRefs: [{ name: "new" }] },
      { ...canary()[0], timeouts: { request: "9s" } },
    ]);
    assert.deepEqual(
      rules()[3].backendRefs.map(({ name }: Raw) => name),
      ["cart"],
    );
    assert.deepEqual(one.missed, ["HTTPRoute web was changed by someone else"]);
  });

  const service = (cluster: FakeKubernetes): Raw => cluster.get("services", "web");
  const profile = { name: "web.shop.svc.cluster.local", namespace: "front" };
  const owned = { ownerReferences: [{ kind: "Canary", name: "web", controller: true }] };
  const refusals: readonly [RegExp, MeshKind, (cluster: FakeKubernetes) => unknown][] = [
    [
      /ServiceProfile .* takes precedence/,
      "linkerd",
      (cluster) => cluster.put("serviceprofiles", { metadata: profile }),
    ],
    [/has no waypoint/, "istio-ambient", (cluster) => delete service(cluster).metadata.labels],
    [/is headless/, "linkerd", (cluster) => (service(cluster).spec.clusterIP = "None")],
    [/speaks grpc/, "linkerd", (cluster) => (service(cluster).spec.ports[0].name = "grpc")],
    [/controlled by Canary web/, "linkerd", (cluster) => httpRoute(cluster, {}, owned)],
    [
      /also routes Gateway edge/,
      "linkerd",
      (cluster) => httpRoute(cluster, { parentRefs: [parent, { kind: "Gateway", name: "edge" }] }),
    ],
    [
      /from another namespace/,
      "linkerd",
      (cluster) => httpRoute(cluster, { parentRefs: [{ ...parent, namespace: "shop" }] }, { namespace: "front" }),
    ],
    [/also routes \*/, "istio", (cluster) => virtualService(cluster, { hosts: ["*.shop.svc.cluster.local"] })],
    [/also routes Gateway public/, "istio", (cluster) => virtualService(cluster, { gateways: ["mesh", "public"] })],
    [/already injects a fault/, "istio", (cluster) => virtualService(cluster, { http: [{ fault: {} }] })],
    [/need a VirtualService for a delay/, "istio", httpRoute],
    [/may not delete virtualservices/, "istio", (cluster) => cluster.routes.denied.add("delete virtualservices")],
  ];
  for (const [objection, kind, change] of refusals)
    it(`are refused: ${objection.source}`, async () => {
      const one = onMesh(kind, routeDelay);
      change(one.kubernetes);
      assert.match((await one.plan(spec)).objections.join(), objection);
    });

  const obstacles: readonly [RegExp, (cluster: FakeKubernetes) => unknown][] = [
    [/did not join Linkerd/, ({ routes }) => (routes.injects = false)],
    [/fail even without the fault/, ({ routes }) => (routes.status["service"] = 500)],
    [/through the slow backend fail/, ({ routes }) => (routes.status["detour"] = 403)],
    [/has changed since the plan/, (cluster) => cluster.get("httproutes", "web").spec.rules.pop()],
    [/undo would be rejected/, (cluster) => (cluster.admits = () => false)],
  ];
  for (const [error, change] of obstacles)
    it(`touch no route: ${error.source}`, async () => {
      const one = onMesh("linkerd", routeDelay);
      httpRoute(one.kubernetes);
      const plan = await one.plan(spec);
      change(one.kubernetes);
      await assert.rejects(
        one.preflight(plan).then(() => one.inject(plan)),
        error,
      );
      assert.doesNotMatch(one.aws.changes.join(), /httproutes/);
    });

  const doubts: Record<string, [RegExp, Partial<Parameters<typeof liveThrough>[0]>]> = {
    "the proxies ignore the route": [
      /0 of 20 requests/,
      { before: ({ kubernetes }) => (kubernetes.routes.stale = []) },
    ],
    "the proxies keep the route": [
      /4 of 20 were still affected/,
      { meanwhile: ({ kubernetes }) => (kubernetes.routes.stale = kubernetes.all("httproutes")) },
    ],
    "GitOps reverts the route": [
      /ended before firedrill undid it/,
      {
        before: ({ kubernetes }) => httpRoute(kubernetes),
        meanwhile: ({ kubernetes }) => (kubernetes.get("httproutes", "web").spec.rules = canary()),
      },
    ],
  };
  for (const [name, [headline, life]] of Object.entries(doubts))
    it(`are inconclusive if ${name}`, async () => {
      const { run, aws } = await liveThrough({ fault: routeError, spec, ...life });
      assert.equal(run.verdict.value, "inconclusive");
      assert.match(verdictText(run.verdict), headline);
      assert.doesNotMatch(JSON.stringify(aws.kubernetes.state()), /firedrill-|firedrill.dev\/run/);
    });

  it("leave the wait for their helper out of during: fault", async () => {
    const { entries } = await liveThrough({
      fault: routeDelay,
      spec,
      atLast({ kubernetes: { routes } }, clock) {
        routes.status["service"] = 503;
        clock.schedule(clock.now() + 15_000, () => (routes.status["service"] = 200));
      },
    });
    const { fromMs, toMs } = partOf(readHistory(entries), [], { during: "fault", availability: 0.9 })!;
    assert.ok(fromMs >= 15_000);
    assert.equal(Math.round((toMs - fromMs) / 1_000), 300);
  });
});

describe("other faults in a mesh", () => {
  it("HTTPChaos is not held on its status alone", async () => {
    const life = { fault: chaosMesh, spec: { ...spec, chaos: "HTTPChaos", spec: { abort: true } } };
    assert.equal((await liveThrough(life)).run.verdict.value, "held");
    const { run } = await liveThrough({ ...life, before: ({ kubernetes }) => addRoutedService(kubernetes) });
    assert.match(verdictText(run.verdict), /^Inconclusive: .*requests through Istio ambient may bypass it/s);
  });

  it("a fault on some ports says that it misses the mesh's tunnel", async () => {
    const caveats = async ({ aws }: { aws: FakeAws }, ports: number[], id = "i-1") => {
      const plan = { faults: [{ id: "cut", targets: [{ kind: "instance", id, ports }] }] };
      return (await meshedPortCaveats(plan as unknown as Plan, aws.world())).join();
    };
    assert.match(
      await caveats(onMesh("linkerd"), [8080]),
      /misses traffic between pods in Linkerd, which uses port 4143/,
    );
    assert.match(await caveats(onMesh("istio-ambient"), [8080]), /port 15008/);
    assert.equal(await caveats(onMesh("linkerd"), [8080, 4143]), "");
    assert.equal(await caveats(onMesh("linkerd"), [8080], "i-9"), "");
    assert.equal(await caveats(onMesh("istio"), [8080]), "");
    assert.equal(await caveats({ aws: new FakeAws() }, [8080]), "");
  });
});
