import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { scopeOf } from "../../../runner/execution/callers/scope.ts";
import { CallerWatch } from "../../../runner/execution/callers/watch.ts";
import type { EntryBodies } from "../../../runner/journal/index.ts";
import type { KubernetesRequest } from "../../../runner/platform/index.ts";
import { refusal } from "../../../runner/platform/kubernetes/failure.ts";
import { drill } from "../journal-builder.ts";
import { simulatedClock } from "../simulated-clock.ts";

const never = new AbortController().signal;

/** Pods whose proxies count ten more calls with their current status each time they are read. */
function meshOf(names: readonly string[], lacks: readonly string[] = [], scenario = drill(), planned = {}) {
  const clock = simulatedClock(1_000);
  const statuses = new Map<string, number | "frozen" | "denies">(names.map((name) => [name, 200]));
  const counters: Record<string, Record<string, number>> = {};
  const entries: [string, unknown][] = [];
  const connection = {
    async request({ body }: { body: { spec: { resourceAttributes: { resource: string; subresource?: string } } } }) {
      const { resource, subresource = resource } = body.spec.resourceAttributes;
      return { status: { allowed: !lacks.includes(subresource) } };
    },
    async stream(request: KubernetesRequest) {
      const name = request.name!.split(":")[0]!;
      assert.match(request.name!, /:4291$/, "the proxy's admin port has been moved");
      const status = statuses.get(name)!;
      if (status === "frozen") return new Promise(() => {});
      if (status === "denies") throw refusal(403, "", request, "test");
      const own = (counters[name] ??= {});
      own[status] = (own[status] ?? 0) + 10;
      const series = 'istio_requests_total{reporter="source",destination_service="web.shop.svc"';
      return Readable.from(Object.entries(own).map(([code, n]) => `${series},response_code="${code}"} ${n}\n`));
    },
  };
  const podOf = (name: string) => ({
    metadata: { namespace: "shop", name, uid: name, ownerReferences: [{ uid: name.split("-")[0] }] },
    spec: { containers: [{ name: "linkerd-proxy", ports: [{ name: "linkerd-admin", containerPort: 4291 }] }] },
    status: { phase: "Running" },
  });
  const all = async ({ name }: { name: string }, _scope: object, keep: (pod: object) => unknown) =>
    name === "pods" ? [...statuses.keys()].map(podOf).map(keep) : [];
  const watch = new CallerWatch({
    scenario,
    plan: { faults: [{ targets: [], meshNamespaces: ["shop"], ...planned }] },
    inventory: {},
    world: { environment: { kubernetes: {} }, kubernetes: async () => ({ connection, all }) },
    journal: {
      runTime: (ms: number) => ms - 1_000,
      append: (type: string, body: unknown) => entries.push([type, body]),
    },
    clock,
  } as unknown as ConstructorParameters<typeof CallerWatch>[0]);
  return {
    clock,
    statuses,
    watch,
    async begin() {
      await clock.until(watch.start(never).then(() => watch.awaitBaseline(never)));
      watch.begin();
    },
    async end() {
      await clock.until(watch.end(never));
      const calls = entries.flatMap(([type, body]) =>
        type === "callers" ? (body as EntryBodies["callers"]).calls : [],
      );
      return { calls, ...(entries.at(-1)![1] as EntryBodies["callers.ended"]) };
    },
  };
}

describe("watching real callers", () => {
  it("looks at the pods on a machine whose node has another name", async () => {
    const kubernetes = {
      nodes: [{ name: "ip-10-0-0-1", uid: "n", instanceId: "i-1" }],
      pods: [{ namespace: "shop", uid: "a", node: "ip-10-0-0-1", labels: {}, mesh: {} }],
    };
    const connection = { request: () => Promise.reject(refusal(403, "", { verb: "list" } as never, "test")) };
    const scope = await scopeOf({
      scenario: drill(),
      plan: { faults: [{ targets: [{ kind: "instance", id: "i-1", name: "workers" }] }] },
      inventory: { kubernetes },
      world: { environment: { kubernetes: {} }, kubernetes: async () => ({ connection }) },
      clock: simulatedClock(1_000),
    } as unknown as Parameters<typeof scopeOf>[0]);
    assert.partialDeepStrictEqual(scope, { namespaces: ["shop"], nodes: { "i-1": "ip-10-0-0-1" } });
  });

  it("names the missing right to list Services", async () => {
    const { begin, end } = meshOf(["a", "b"], ["services"]);
    await begin();
    assert.deepEqual((await end()).unread, [{ reason: "forbidden", names: ["shop"], detail: "list services" }]);
  });

  it("finds no recovery while one of them fails", async () => {
    const { clock, statuses, watch, begin, end } = meshOf(["a", "b"]);
    await begin();
    for (const status of [503, 200]) {
      statuses.set("b", status);
      await clock.advance(10_000);
      assert.equal(watch.areGoodSince(0), status === 200);
    }
    await end();
  });

  it("counts all calls of a new pod, and names a frozen proxy but not a pod that is gone", async () => {
    const { statuses, begin, end } = meshOf(["old", "stuck"]);
    await begin();
    statuses.set("new", 503).set("stuck", "frozen").delete("old");
    const { calls, unread } = await end();
    const { from, failed } = calls.find(({ pod }) => pod === "shop/new")!;
    assert.deepEqual([from, failed], [0, { 503: 10 }]);
    assert.deepEqual(
      unread.map(({ reason, names }) => [reason, names]),
      [["no-answer", ["shop/stuck"]]],
    );
  });

  it("dates a reading by its own proxy, and finds no recovery while it waits for a frozen one", async () => {
    const { clock, statuses, watch, begin, end } = meshOf(["a", "stuck"]);
    await begin();
    statuses.set("a", 503).set("stuck", "frozen");
    const frozenMs = clock.now();
    for (let second = 0; second < 30; second += 1) {
      await clock.advance(1_000);
      assert.ok(!watch.areGoodSince(frozenMs + 1));
    }
    const { from, to } = (await end()).calls.find(({ failed }) => failed[503])!;
    assert.equal(to! - from!, 2_000);
  });

  for (const lacks of [["proxy", "portforward"], ["portforward"]])
    it(`asks for pods/${lacks[0]} without ${lacks.join(" and ")}, if a policy shuts the API server out`, async () => {
      const { statuses, watch, begin, end } = meshOf([], lacks);
      statuses.set("a", "denies");
      await begin();
      assert.ok(watch.areGoodSince(Infinity));
      assert.deepEqual((await end()).unread, [
        { reason: "forbidden", names: ["shop"], detail: `get pods/${lacks[0]}` },
      ]);
    });

  it("says that connections which wait for Linkerd's discovery go uncounted", async () => {
    const faults = [{ id: "down", kind: "deployment-scale", at: "0s", select: { mesh: "discovery" } }];
    const { begin, end } = meshOf(["a"], [], drill({ faults }));
    await begin();
    assert.deepEqual((await end()).unread, [{ reason: "discovery", names: ["shop"] }]);
  });

  it("says so too if a pod may be cut off from discovery", async () => {
    const { begin, end } = meshOf(["a"], [], drill(), { undo: {}, targets: [{ kind: "pod", id: "a" }] });
    await begin();
    assert.deepEqual((await end()).unread, [{ reason: "discovery", names: ["shop"] }]);
  });

  it("reads 100 proxies of a large mesh, of every workload, and says how many it left out", async () => {
    const { begin, end } = meshOf([...Array.from({ length: 120 }, (_, n) => `big-${n}`), "small-1"]);
    await begin();
    const { proxies, unread, calls } = await end();
    assert.deepEqual([proxies, unread[0]!.reason, unread[0]!.names.length], [100, "too-many", 21]);
    assert.ok(calls.some(({ pod }) => pod === "shop/small-1"));
  });
});
