import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { causeWords } from "../../../../reports/words/survey-causes.ts";
import type { Cause } from "../../../../runner/campaigns/index.ts";
import { zoneLabel, type Configuration } from "../../../../runner/campaigns/survey/causes/configuration.ts";
import type { FailedWindow } from "../../../../runner/campaigns/survey/causes/timeline.ts";
import { failing, find, httpGet, probed } from "./configured.ts";

/** At 2 s a new pod is ready, and an old one is told to stop. */
const handover = (exitsAfterMs: number, failures: FailedWindow[]) => ({
  failures,
  readyMs: [2000],
  stops: [{ pod: "web-1", atMs: 2000, downMs: 2000 + exitsAfterMs }],
});
const dropped = handover(500, failing(2000, 3000));
const hung = { failures: failing(0, 20_000, "silent") };

function event(reason: string, message: string, atMs = 5000): Configuration["events"] {
  return [
    {
      reason,
      message,
      lastTimestamp: new Date(atMs).toISOString(),
      involvedObject: { name: "web-1", fieldPath: "spec.containers{app}" },
    },
  ];
}
const restarted = (atMs?: number) => ({
  app: { livenessProbe: { httpGet } },
  events: event("Killing", "Container app failed liveness probe, will be restarted", atMs),
});
const hooked = { ...probed, lifecycle: { preStop: { exec: { command: ["sleep", "5"] } } } };
const budget = (spec: object, currentHealthy = 2, expectedPods = 2) => ({
  budgets: [
    {
      metadata: { name: "web" },
      spec,
      status: { expectedPods, desiredHealthy: 2, currentHealthy, disruptionsAllowed: 0 },
    },
  ],
});

describe("the cause of a broken cell", () => {
  const rows: [string, Cause["code"] | undefined, ...Parameters<typeof find>][] = [
    ["a pod exits at once", "no-prestop", "rollout", {}, dropped],
    ["a pod closes its port and lives on", "no-prestop", "rollout", {}, handover(9000, failing(2000, 3000))],
    ["the hook can't run", "no-prestop", "rollout", { app: hooked, events: event("FailedPreStopHook", "") }, dropped],
    ["requests fail despite a hook", undefined, "rollout", { app: hooked }, dropped],
    ["a pod is killed, which no hook softens", undefined, "pod-killed", {}, dropped],
    ["a pod drains well without a hook", undefined, "rollout", {}, handover(5000, [])],
    ["a request times out while a pod drains", undefined, "rollout", {}, handover(5000, failing(2000, 2250, "silent"))],
    ["requests fail all the time", undefined, "rollout", {}, handover(500, failing(0, 20_000))],
    [
      "a pod without a probe starts slowly",
      "ready-before-listening",
      "rollout",
      { app: {} },
      handover(5000, failing(2000, 5000)),
    ],
    [
      "the probe passes during the warm-up",
      "ready-before-listening",
      "rollout",
      {},
      handover(5000, failing(2000, 5000, "error")),
    ],
    ["nothing ran, whatever the pods lack", undefined, "rollout", { app: {} }],
    ["a frozen pod has no probe", "no-readiness", "pod-frozen", { app: {} }, hung],
    [
      "a frozen pod has a TCP probe",
      "no-readiness",
      "pod-frozen",
      { app: { readinessProbe: { tcpSocket: { port: 8080 } } } },
      hung,
    ],
    [
      "a frozen pod has a probe with the defaults",
      "slow-readiness",
      "pod-frozen",
      { app: { readinessProbe: { httpGet } } },
      hung,
    ],
    [
      "requests fail long after the frozen pod is unready",
      undefined,
      "pod-frozen",
      { app: { readinessProbe: { httpGet } } },
      { ...hung, unreadyMs: 5000 },
    ],
    [
      "the freeze takes a while",
      "no-readiness",
      "pod-frozen",
      { app: {} },
      { injectedMs: 4000, failures: failing(4000, 24_000) },
    ],
    ["a quick probe should have noticed", undefined, "pod-frozen", {}, hung],
    ["the only pod is evicted", "one-replica", "evicted", { on: ["a"] }, dropped],
    ["the only pod hands over badly", "no-prestop", "rollout", { on: ["a"] }, dropped],
    ["all pods share a zone", "one-zone", "zone-lost", { on: ["a", "a"] }],
    ["the pods only share a zone since the run", undefined, "zone-lost", { on: ["a", "a"] }, dropped],
    ["the nodes can't be read", undefined, "zone-lost", { on: ["a", "a"], nodes: [] }],
    ["a budget wants all pods", "budget-blocks", "evicted", budget({ minAvailable: "100%" })],
    ["a budget waits for a sick pod", undefined, "evicted", budget({ maxUnavailable: 1 }, 1)],
    ["the strategy is Recreate", "rollout-stops-all", "rollout", { spec: { strategy: { type: "Recreate" } } }],
    ["the kubelet restarts it without its dependency", "liveness-needs-dependency", "db", restarted(), {}],
    ["the kubelet restarted it in an earlier run", undefined, "db", restarted(-9000), {}],
    ["it crashes without its dependency", undefined, "db", { ...restarted(), events: event("BackOff", "") }, hung],
  ];
  for (const [when, code, ...input] of rows) {
    it(`is ${code ?? "not found"} if ${when}`, () => {
      assert.deepEqual(
        find(...input).map((cause) => cause.code),
        code ? [code] : [],
      );
    });
  }
});

describe("a frozen pod that only the entry URLs notice", () => {
  const failures = [...failing(4000, 6000), ...failing(12_000, 19_000)].map((one): FailedWindow => ({
    ...one,
    how: "silent",
    via: "entry",
  }));
  const tcpProbed = { readinessProbe: { tcpSocket: { port: 8080 } } };

  it("gets advice for a TCP server's probe and its callers, and no command", () => {
    const [cause] = find("pod-frozen", { app: tcpProbed, protocol: "tcp" }, { failures });
    assert.partialDeepStrictEqual(cause, { code: "no-readiness", probe: "tcp", forMs: 19_000 });
    assert.deepEqual(cause!.fix, { commands: [] });
    assert.match(causeWords(cause!).fix, /in its own protocol.*callers also need their own timeout/);
  });

  it("gets no command for a TCP server's slow probe either", () => {
    const app = { readinessProbe: { exec: { command: ["pg_isready"] } } };
    const [cause] = find("pod-frozen", { app, protocol: "tcp" }, { failures, unreadyMs: 19_000 });
    assert.deepEqual([cause!.code, cause!.fix], ["slow-readiness", { commands: [] }]);
  });

  it("isn't blamed on the probe of a web server whose own requests succeed", () => {
    assert.deepEqual(find("pod-frozen", { app: tcpProbed }, { failures }), []);
  });
});

describe("the fix of a broken cell", () => {
  const script = (...input: Parameters<typeof find>): string => find(...input)[0]!.fix.commands.join("\n");

  it("reaches kubectl with the context, the namespace, the serving container and a longer grace period", () => {
    const [patch] = find("rollout", {}, dropped)[0]!.fix.commands;
    const words = execFileSync("sh", ["-c", `kubectl() { printf '%s\\n' "$@"; }; ${patch}`], { encoding: "utf8" })
      .trim()
      .split("\n");
    const spec = {
      terminationGracePeriodSeconds: 35,
      containers: [{ name: "app", lifecycle: { preStop: { sleep: { seconds: 5 } } } }],
    };
    assert.deepEqual(JSON.parse(words.pop()!), { spec: { template: { spec } } });
    assert.equal(words.join("|"), "--kubeconfig|/my files/config|--context|staging|-n|shop|patch|deployment/web|-p");
  });

  it("warns that an old cluster needs a sleep program, and that Helm will overwrite it", () => {
    const metadata = { annotations: { "meta.helm.sh/release-name": "shop" } };
    const [cause] = find("rollout", { minorVersion: 29, metadata }, dropped);
    assert.match(cause!.fix.commands[0]!, /"command":\["sleep","5"\]/);
    assert.match(causeWords(cause!).fix, /needs the program sleep.*the Helm release shop will overwrite/);
  });

  it("removes only the zone from a node affinity", () => {
    const matchExpressions = [
      { key: zoneLabel, operator: "In", values: ["a"] },
      { key: "os", operator: "Exists" },
    ];
    const affinity = {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    assert.match(
      script("zone-lost", { on: ["a", "a"], pod: { affinity } }),
      /"matchExpressions":\[\{"key":"os","operator":"Exists"\}\]/,
    );
  });

  it("adds a replica before it lets a budget give up the only one", () => {
    assert.match(script("evicted", { on: ["a"], ...budget({ maxUnavailable: 0 }, 1, 1) }), /"replicas":2.*pdb\/web/s);
  });

  const unsafe: [string, ...Parameters<typeof find>][] = [
    ["a node pool in one zone", "zone-lost", { on: ["a", "a"], pod: { nodeSelector: { pool: "a" } } }],
    ["zonal volumes", "zone-lost", { on: ["a", "a"], volumes: [{ spec: { nodeAffinity: {} } }] }],
    [
      "a volume that only one node can mount",
      "evicted",
      {
        on: ["a"],
        pod: { volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] },
        volumes: [{ spec: { accessModes: ["ReadWriteOnce"] } }],
      },
    ],
    ["a budget that also covers another workload", "evicted", budget({ minAvailable: 3 }, 3, 3)],
    ["a liveness probe that needs a dependency", "db", restarted(), {}],
    ["a custom workload", "rollout", { ref: "rollout/web", object: undefined }, dropped],
    [
      "a path that a kubelet wouldn't accept",
      "pod-frozen",
      { app: {}, server: { container: { name: "app" }, port: 8080, path: "/" } },
      hung,
    ],
  ];
  for (const [what, ...input] of unsafe) it(`has no command for ${what}`, () => assert.equal(script(...input), ""));
});
