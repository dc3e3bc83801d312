import assert from "node:assert/strict";
import { Readable } from "node:stream";
import type { Clock } from "../../../runner/core/index.ts";
import type { World } from "../../../runner/platform/index.ts";
import type { Scenario, Slo } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { planning, runDrill, Service, serviceKinds } from "../engine.ts";
import { verdictText } from "../../verdict-text.ts";

/** What becomes of a call that is sent so long after the fault began: its status, and how long that takes. */
type Faulted = (atMs: number) => readonly [status: number, takesMs: number];

const everyMs = 100;

/** A pod that calls Service web ten times a second, and the counters of its Linkerd proxy. */
function callerOf(service: Service, clock: Clock, faulted: Faulted) {
  const calls: { status: number; answeredMs: number }[] = [];
  const brokenMs: number[] = [];
  const call = (): void => {
    const nowMs = clock.now();
    if (service.broken.size > 0) brokenMs.push(nowMs);
    const [status, takesMs] = service.broken.size > 0 ? faulted(nowMs - brokenMs[0]!) : [200, 0];
    calls.push({ status, answeredMs: nowMs + takesMs });
    clock.schedule(nowMs + everyMs, call);
  };
  call();
  const metrics = (): string[] => {
    const labels = 'parent_kind="Service",parent_namespace="shop",parent_name="web"';
    const answered = calls.filter(({ answeredMs }) => answeredMs <= clock.now());
    const byStatus = [...Map.groupBy(answered, ({ status }) => status)];
    return [
      `outbound_http_route_backend_requests_total{${labels}} ${calls.length}\n`,
      ...["request", "backend_response"].flatMap((name) =>
        byStatus.map(
          ([status, { length }]) =>
            `outbound_http_route_${name}_statuses_total{${labels},http_status="${status}",error=""} ${length}\n`,
        ),
      ),
    ];
  };
  const pod = {
    metadata: { namespace: "shop", name: "front-1", uid: "1" },
    spec: { containers: [{ name: "linkerd-proxy" }] },
    status: { phase: "Running" },
  };
  const client = {
    connection: { request: async () => ({ status: { allowed: true } }), stream: async () => Readable.from(metrics()) },
    all: async ({ name }: { name: string }, _scope: object, keep: (pod: object) => unknown) =>
      name === "pods" ? [keep(pod)] : [],
  };
  return { client, brokenMs };
}

/** A fault of a minute on a mesh's control plane, which the probe doesn't notice. */
async function ran(form: Partial<Slo>, faulted: Faulted, drill: Partial<Scenario> = {}) {
  const service = new Service();
  service.answer = () => ({ value: "good" });
  const inMesh = planning(serviceKinds(service).faults["stop"]!, { meshNamespaces: ["shop"] });
  let brokenMs: number[] = [];
  const { entries } = await runDrill(
    service,
    {
      probes: { p: { kind: "ping", serviceRoute: { service: "shop/web" } } },
      faults: [{ id: "f", kind: "stop", at: 0, for: 60_000 }],
      slos: [{ name: "it stays up", probe: "p", ...form }],
      recovery: { timeout: 40_000, stableFor: 10_000, undoTimeout: 10_000 },
      undoEarly: true,
      ...drill,
    },
    {
      faults: { stop: inMesh },
      environment: { kubernetes: { kubeconfig: "config", context: "test" } },
      world(clock) {
        const caller = callerOf(service, clock, faulted);
        brokenMs = caller.brokenMs;
        return { kubernetes: async () => caller.client, onChange: () => {} } as unknown as Partial<World>;
      },
    },
  );
  return { ...judge(entries), lastedMs: brokenMs.length * everyMs };
}

const fails: Faulted = () => [503, 0];

describe("a drill with undoEarly whose probes see nothing", () => {
  const certain: Record<string, [Partial<Slo>, Faulted, afterMs: number]> = {
    "fails under always": [{ always: true }, fails, 0],
    "has too long an outage": [{ longestOutage: 5_000 }, fails, 5_000],
    // A tenth of the fault, the longest undo and the longest recovery.
    "can't make up for its failures": [{ availability: 0.9 }, fails, 12_000],
    "has waited in vain for half a minute": [{ always: true }, () => [200, Infinity], 30_000],
  };
  for (const [what, [form, faulted, afterMs]] of Object.entries(certain))
    it(`ends the fault once a real caller ${what}, with exit code 1`, async () => {
      const { verdict, run, lastedMs } = await ran(form, faulted);
      assert.ok(lastedMs >= afterMs && lastedMs <= afterMs + 8_000, `the fault lasted ${lastedMs} ms`);
      assert.deepEqual([verdict.exitCode, verdict.basis?.code], [1, "callers"], verdictText(verdict));
      assert.partialDeepStrictEqual(run.undoneEarly, {
        slo: "it stays up",
        caller: { pod: "shop/front-1", service: "shop/web" },
      });
      assert.match(
        verdictText(verdict),
        /from pod shop\/front-1 failed.*the rest of the drill, which was ended after/s,
      );
    });

  it("ends the fault once a real caller has failures that no SLO allows for", async () => {
    const { verdict, run, lastedMs } = await ran({ always: true }, fails, { probes: { p: { kind: "ping" } } });
    assert.deepEqual([verdict.exitCode, run.undoneEarly?.slo, lastedMs < 8_000], [1, "", true]);
  });

  const expected = [
    { name: "it fails over", probe: "p", longestOutage: 5_000, outageUntilUndo: "expected" as const },
    { name: "it stays up", probe: "p", availability: 0.1 },
  ];
  const goesOn: Record<string, [Partial<Slo>, Faulted, verdict: string, Partial<Scenario>?]> = {
    "a caller only breaks an SLO that expects the outage": [{}, fails, "broken", { slos: expected }],
    "it is told to go on": [{ always: true }, fails, "broken", { undoEarly: false }],
    "later calls can outweigh a caller's failures": [
      { availability: 0.85 },
      (ms) => [ms < 8_000 ? 503 : 200, 0],
      "held",
    ],
    "a caller's requests are slow, and so many are in flight": [{ always: true }, () => [200, 4_000], "held"],
    "a caller's requests wait for 20 s, and are then answered": [
      { always: true },
      (ms) => [200, Math.max(0, 20_000 - ms)],
      "held",
    ],
  };
  for (const [when, [form, faulted, value, drill]] of Object.entries(goesOn))
    it(`keeps its fault if ${when}`, async () => {
      const { run, verdict, lastedMs } = await ran(form, faulted, drill);
      assert.deepEqual([run.undoneEarly, verdict.value], [undefined, value], verdictText(verdict));
      assert.ok(lastedMs >= 59_900);
    });
});
