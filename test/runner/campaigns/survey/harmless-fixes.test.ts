// Applies every fix of generated workloads as the API server would, and compares the workload before and after.
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { parse } from "yaml";
import type { Cause } from "../../../../runner/campaigns/index.ts";
import type { Timeline } from "../../../../runner/campaigns/survey/causes/timeline.ts";
import type { V1Container, V1Probe } from "../../../../runner/platform/index.ts";
import { configured, failing, find, type Setup } from "./configured.ts";

const mounted = (source: object, mountPath = "/data"): Setup => ({
  pod: { volumes: [{ name: "data", ...source }] },
  app: { volumeMounts: [{ name: "data", mountPath }] },
});

/** What the author of each knows, and firedrill has to tell from the manifest. */
const withState: Record<string, Setup> = {
  "a StatefulSet with claims": {
    ref: "statefulset/web",
    spec: { volumeClaimTemplates: [{ metadata: { name: "data" } }] },
  },
  "a Deployment with a claim": mounted({ persistentVolumeClaim: { claimName: "data" } }),
  "a Deployment with a shared claim": {
    ...mounted({ persistentVolumeClaim: { claimName: "data" } }),
    volumes: [{ spec: { accessModes: ["ReadWriteMany"] } }],
  },
  "a folder of its node": mounted({ hostPath: { path: "/srv" } }),
  "data in an emptyDir": mounted({ emptyDir: {} }, "/var/lib/app"),
  "Redis without a volume": { app: { image: "registry.example.com/library/redis:7@sha256:ab" } },
  "memcached in a team's own image": {
    app: { image: "acme/base", command: ["sh", "-c", "exec /usr/bin/memcached -m 64"] },
  },
  "Elasticsearch, which speaks HTTP": { app: { image: "elasticsearch:8" } },
  "an application on SQLite": { app: { env: [{ name: "DATABASE_URL", value: "sqlite:///tmp/app" }] } },
  "an operator's Deployment": {
    metadata: { ownerReferences: [{ controller: true, apiVersion: "acme.io/v1", kind: "Store", name: "a" }] },
  },
  "an operator's pods": { ref: "store/web", object: undefined },
};
const runOnce: Record<string, Setup> = {
  "a StatefulSet without volumes": { ref: "statefulset/web" },
  "the strategy Recreate": { spec: { strategy: { type: "Recreate" } } },
  "a rollout without a surge": { spec: { strategy: { rollingUpdate: { maxSurge: "0%", maxUnavailable: 1 } } } },
  "a scheduler with a status page": { app: { args: ["airflow", "scheduler"] } },
  "a worker without a Service": { server: undefined },
  "an unknown TCP server": { protocol: "tcp" },
};
const stateless: Record<string, Setup> = {
  "a web service": { app: { image: "registry.example.com/shop/feedback:1" } },
  "a web service with a read-only root": mounted({ emptyDir: {} }, "/tmp"),
  "a client of Redis": {
    app: { args: ["--cache=redis://redis:6379"], env: [{ name: "HOST", value: "shop.db.example.com" }] },
  },
};
const kinds = { ...withState, ...runOnce, ...stateless };

const port = fc.constantFrom(8080, 9000);
const setting = fc.integer({ min: 1, max: 12 });
const probe = fc
  .tuple(
    fc.oneof(
      fc.record({ httpGet: fc.record({ path: fc.constantFrom("/", "/healthz"), port }) }),
      fc.record({ tcpSocket: fc.record({ port }) }),
      fc.record({ grpc: fc.record({ port }) }),
      fc.constant<V1Probe>({ exec: { command: ["check"] } }),
    ),
    fc.record({ periodSeconds: setting, timeoutSeconds: setting, failureThreshold: setting }, { requiredKeys: [] }),
  )
  .map(([handler, timing]): V1Probe => structuredClone({ ...handler, ...timing }));
const probeKeys = ["readinessProbe", "livenessProbe", "startupProbe"] as const;

const stops = [{ pod: "web-1", atMs: 0, downMs: 500 }];
const losses = fc.record({
  failures: fc
    .constantFrom("closed", "silent", "error")
    .chain((how) => fc.constantFrom(failing(0, 1000, how), failing(0, 20_000, how), failing(5000, 9000, how))),
  readyMs: fc.constantFrom([0], [5000]),
  stops: fc.constantFrom(stops, []),
  unreadyMs: fc.constantFrom(Infinity, 19_000),
});
const restart = {
  reason: "Killing",
  message: "failed liveness probe",
  lastTimestamp: new Date(5000).toISOString(),
  involvedObject: { name: "web-1", fieldPath: "spec.containers{app}" },
};

const cells = fc
  .record({
    kind: fc.constantFrom(...Object.keys(kinds)),
    on: fc.constantFrom(["a"], ["a", "a"], ["a", "b"]),
    probes: fc.record({ readinessProbe: probe, livenessProbe: probe, startupProbe: probe }, { requiredKeys: [] }),
    stopsAll: fc.boolean(),
    hasBudget: fc.boolean(),
    hasAutoscaler: fc.boolean(),
    failure: fc.constantFrom("evicted", "rollout", "pod-killed", "pod-frozen", "zone-lost", "db"),
    seen: fc.option<Partial<Timeline>, undefined>(losses, { nil: undefined, freq: 3 }),
  })
  .map(({ kind, on, probes, stopsAll, hasBudget, hasAutoscaler, failure, seen }) => {
    const status = {
      expectedPods: on.length,
      currentHealthy: on.length,
      desiredHealthy: on.length,
      disruptionsAllowed: 0,
    };
    const scaleTargetRef = { kind: "Deployment", name: "web" };
    const setup: Setup = {
      ...kinds[kind],
      on,
      app: { ...kinds[kind]!.app, ...probes },
      spec: { ...(stopsAll && { strategy: { rollingUpdate: { maxUnavailable: "100%" } } }), ...kinds[kind]!.spec },
      budgets: hasBudget ? [{ metadata: { name: "web" }, spec: { minAvailable: on.length }, status }] : [],
      autoscaler: hasAutoscaler ? { metadata: { name: "web" }, spec: { scaleTargetRef, maxReplicas: 1 } } : undefined,
      events: [restart],
    };
    return { kind, setup, causes: find(failure, setup, seen) };
  });

type Json = Record<string, unknown>;

function patchesOf({ fix }: Cause): { object: string; patch: Json }[] {
  return fix.commands.flatMap((command) => {
    const [, object, json] = / patch (\S+) .*-p '(.*)'$/.exec(command) ?? [];
    return object ? [{ object, patch: JSON.parse(json!) as Json }] : [];
  });
}

/** RFC 7386. */
function merged(old: unknown, patch: unknown): unknown {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const changed = Object.entries(patch).map(([key, value]) => [key, merged((old as Json | undefined)?.[key], value)]);
  return Object.fromEntries(
    Object.entries({ ...(old as Json), ...Object.fromEntries(changed) }).filter(([, value]) => value !== null),
  );
}

function assertNoWeaker(before: V1Probe | undefined, after: V1Probe | undefined): void {
  if (!before) return;
  const split = ({ periodSeconds = 10, timeoutSeconds = 1, failureThreshold = 3, ...handler }: V1Probe) => {
    const checkSeconds = Math.max(periodSeconds, timeoutSeconds);
    return {
      handler,
      timeoutSeconds,
      noticesSeconds: periodSeconds + (failureThreshold - 1) * checkSeconds + timeoutSeconds,
    };
  };
  const [old, now] = [split(before), split(after!)];
  assert.ok(now.noticesSeconds <= old.noticesSeconds && now.timeoutSeconds >= old.timeoutSeconds);
  assert.equal(Object.keys(now.handler).length, 1);
  if (before.tcpSocket)
    assert.equal(Object.values(now.handler as Record<string, Json>)[0]!["port"], before.tcpSocket.port);
  else assert.deepEqual(JSON.stringify(now.handler), JSON.stringify(old.handler));
}

describe("the fixes of generated workloads", () => {
  /** @returns the codes of the causes for which `check` returned true */
  async function forAll(check: (cause: Cause, kind: string, setup: Setup) => boolean): Promise<string[]> {
    const codes = new Set<string>();
    await fc.assert(
      fc.property(cells, ({ kind, setup, causes }) => {
        for (const cause of causes) if (check(cause, kind, setup)) codes.add(cause.code);
      }),
      { numRuns: 1500, seed: 1 },
    );
    return [...codes].sort();
  }

  it("never add a pod to, move, or unguard something that holds state", async () => {
    const checked = await forAll((cause, kind, { on }) => {
      if (!(kind in withState) && !(kind in runOnce && on!.length === 1)) return false;
      assert.doesNotMatch(JSON.stringify(cause.fix), /replicas|scale|maxSurge|pdb\//i);
      if (kind in withState) assert.doesNotMatch(JSON.stringify(cause.fix), /topologySpread|rollout restart/);
      return cause.fix.state !== undefined;
    });
    assert.deepEqual(checked, ["budget-blocks", "one-replica", "one-zone", "rollout-stops-all"]);
  });

  it("still scale a plain web service", () => {
    for (const [kind, setup] of Object.entries(stateless))
      assert.match(find("evicted", { ...setup, on: ["a"] })[0]!.fix.commands.join(), /"replicas":2/, kind);
  });

  it("never weaken a probe", async () => {
    const checked = await forAll((cause, _kind, setup) => {
      const before = configured(setup).template.containers[1]!;
      const changes = patchesOf(cause).flatMap(
        ({ patch }) =>
          (patch as { spec: { template?: { spec: { containers?: V1Container[] } } } }).spec.template?.spec.containers ??
          [],
      );
      const after = changes.reduce<unknown>(merged, before) as V1Container;
      for (const key of probeKeys) assertNoWeaker(before[key], after[key]);
      return changes.some((change) => probeKeys.some((key) => key in change));
    });
    assert.deepEqual(checked, [
      "no-prestop",
      "no-readiness",
      "ready-before-listening",
      "slow-readiness",
      "slow-start-tcp-probe",
    ]);
  });

  it("show in the manifest's lines exactly what their commands change", async () => {
    const checked = await forAll((cause) => {
      const { commands, manifest = [] } = cause.fix;
      if (commands.length > 0)
        assert.deepEqual(
          manifest.map(({ object, yaml }) => ({ object, patch: parse(yaml) as Json })),
          patchesOf(cause),
        );
      return manifest.length > 0;
    });
    assert.equal(checked.length, 9);
  });
});
