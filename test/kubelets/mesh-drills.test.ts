// Each mesh drill of the catalogue on a sound platform and on a flawed one.
import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { until, useCluster } from "./cluster/index.ts";
import { isRealLinkerd, type Kind } from "./mesh/index.ts";
import { argsOf, replacePods, runDrill, setUp, type Drill, type Platform, type PlatformOptions } from "./mesh/trial.ts";
import {
  degradedMs,
  failingMs,
  isAmbient,
  isReady,
  longestOutageMs,
  unmeshed,
  type Witnessed,
} from "./mesh/witness.ts";

interface Row extends Drill, PlatformOptions {
  /** Runs beside the drill. */
  readonly meanwhile?: (platform: Platform) => Promise<void>;
  /** The drill is refused for its limit on pods, and a copy with a higher one is run, as the refusal advises. */
  readonly exceedsPodLimit?: boolean;
  readonly exitCode: number;
  readonly check: (witnessed: Witnessed, report: JudgedRun) => void;
  /** The setting that the verdict has to name. It is then set, by default with the printed command, and the drill has to hold. */
  readonly remedy?: { readonly names: RegExp; readonly apply?: (platform: Platform) => Promise<unknown> };
  readonly when: string;
  /** Default: all. */
  readonly kinds?: readonly Kind[];
}

const kinds = ["linkerd", "istio", "istio-ambient"] as const;
const istio = ["istio", "istio-ambient"] as const;
const replicas = 2;
const sidecars = ["linkerd", "istio"] as const;

const availability = ({ requests }: Witnessed) => 1 - requests.failed / requests.sent;

function replaced({ history }: Witnessed): number {
  const original = history[0]!.pods.map(({ metadata }) => metadata!.uid);
  return history.at(-1)!.pods.filter(({ metadata }) => !original.includes(metadata!.uid)).length;
}

function restarted({ history }: Witnessed): string[] {
  const statuses = history
    .at(-1)!
    .pods.flatMap(({ status }) => [...status!.containerStatuses!, ...(status!.initContainerStatuses ?? [])]);
  return statuses.filter(({ restartCount }) => restartCount > 0).map(({ name }) => name);
}

function assertBroken({ slos }: JudgedRun, probe: string): void {
  assert.ok(
    slos.some((slo) => slo.probe === probe && slo.verdict === "broken"),
    `no SLO of the probe ${probe} is broken`,
  );
}

const keptServing = (share: number, newPods: number) => (seen: Witnessed) => {
  assert.ok(availability(seen) >= share);
  assert.equal(replaced(seen), newPods);
};

function lostRequests(seen: Witnessed, report: JudgedRun): void {
  assert.ok(availability(seen) < 0.99);
  assertBroken(report, "requests");
}

/** The issuer expires once the observer has its certificate, and is renewed only after the drill's limit has passed. */
const expiredIssuer = (limitSeconds: number) => ({
  when: "the issuer has expired",
  exitCode: 1,
  async meanwhile({ shop, mesh }: Platform) {
    await until("the observer", async () =>
      (await shop.pods("app notin (web,client)")).some(({ status }) => status?.phase === "Running"),
    );
    await mesh.configure({ issuerTtlSeconds: -1 });
    await until("a missing pod", async () => (await shop.pods("app=web")).filter(isReady).length < replicas);
    await wait((limitSeconds + 5) * 1000);
    await mesh.configure();
  },
  check(seen: Witnessed, report: JudgedRun) {
    assert.ok(degradedMs(seen) > limitSeconds * 1000);
    assertBroken(report, "pods");
  },
});

function foreseen(seen: Witnessed, report: JudgedRun): void {
  lostRequests(seen, report);
  assert.ok(report.notes.some(({ text }) => text.includes("expect an outage")));
}

const stopsOldPodsFirst = {
  when: "the old pods go first",
  recreate: true,
  exitCode: 1,
  check: foreseen,
  remedy: { names: /maxUnavailable: 0/ },
} as const satisfies Partial<Row>;

const onlyPod = {
  when: "there is only one pod",
  kinds: ["linkerd"],
  workload: { replicas: 1 },
  exitCode: 1,
  check: foreseen,
  remedy: { names: /replicas: 2/, apply: ({ shop }) => shop.kubectl("scale", "deployment/web", "--replicas=2") },
} as const satisfies Partial<Row>;

const kill = { drill: "mesh-proxy-kill", set: { "recovers-within": "30s" } };
const frozen = { drill: "mesh-proxy-frozen", set: { "frozen-for": "18s", "served-again-within": "10s" } };
const discovery = { drill: "mesh-discovery-down", set: { "down-for": "30s" } };
const identity = { drill: "mesh-identity-down", set: { "down-for": "12s", "recovers-within": "50s" } };
const injector = { drill: "mesh-injector-down", set: { "down-for": "12s" }, kinds: sidecars };
const restart = { drill: "mesh-control-plane-restart" };

const rows: Row[] = [
  {
    ...kill,
    when: "callers turn to the other pod, and the proxy restarts",
    exitCode: 0,
    check(seen) {
      keptServing(0.95, 0)(seen);
      assert.match(restarted(seen).join(), isAmbient(seen) ? /^$/ : /^\w+-proxy$/);
    },
  },
  { ...kill, ...expiredIssuer(30), kinds: ["istio"] },
  {
    ...kill,
    when: "requests in flight aren't retried",
    kinds: ["linkerd"],
    set: { ...kill.set, path: "/", "at-least": "99.9%" },
    workload: { args: ["--answer-ms=500"] },
    exitCode: 1,
    check: (_, report) => assertBroken(report, "requests"),
    remedy: { names: /retries/ },
  },
  {
    ...kill,
    when: "callers don't retry",
    kinds: ["istio-ambient"],
    set: { "at-least": "99.9%" },
    mesh: { retries: false },
    exitCode: 1,
    check(seen, report) {
      assert.ok(availability(seen) < 0.999);
      assertBroken(report, "requests");
    },
  },
  {
    ...frozen,
    when: "callers avoid an endpoint that hangs",
    kinds: istio,
    mesh: { placement: "first", outlierDetection: true },
    exitCode: 0,
    check: (seen) => assert.ok(seen.requests.failed > 0 && failingMs(seen) < 10_000),
  },
  {
    ...frozen,
    when: "only the proxy's own probe would notice",
    kinds: istio,
    workload: { readinessProbe: false },
    exitCode: 1,
    check(seen, report) {
      assert.ok(failingMs(seen) > 10_000);
      assertBroken(report, "requests");
    },
  },
  {
    ...frozen,
    when: "the application has no readiness probe",
    kinds: ["linkerd"],
    set: { "frozen-for": "15s", "served-again-within": "7s", path: "/" },
    // Its balancer weighs latency by open requests. It avoids a pod that hangs, unless the other one costs more than a
    // timeout of 5 s, also at the witness's 10 requests a second.
    workload: { readinessProbe: false, args: ["--answer-ms=1000"] },
    exitCode: 1,
    check: lostRequests,
    remedy: {
      names: /readiness probe .* periodSeconds: 1/,
      apply({ shop }) {
        const containers = [
          { name: "app", readinessProbe: { httpGet: { path: "/healthz", port: 8080 }, periodSeconds: 1 } },
        ];
        return shop.kubectl(
          "patch",
          "deployment/web",
          "-p",
          JSON.stringify({ spec: { template: { spec: { containers } } } }),
        );
      },
    },
  },
  {
    drill: frozen.drill,
    when: "the kubelet restarts the proxy",
    kinds: ["linkerd"],
    exitCode: 0,
    check(seen, { verdict }) {
      assert.deepEqual(restarted(seen), ["linkerd-proxy"]);
      assert.match(verdictText(verdict), /Fault: .*; the platform reversed that by itself within/);
      assert.ok(verdict.basis?.code === "held" && verdict.basis.withinMs! < 90_000);
    },
  },
  {
    ...discovery,
    when: "callers keep the addresses of old pods",
    kinds: ["linkerd"],
    set: { "down-for": "45s" },
    exitCode: 1,
    check(seen, report) {
      foreseen(seen, report);
      assert.ok(longestOutageMs(seen) > 5000);
      assert.match(verdictText(report.verdict), /Not tested: the rest of the drill/);
    },
    remedy: { names: /default inbound policy/ },
  },
  {
    ...discovery,
    when: "the rollout waits for the mesh",
    kinds: istio,
    exitCode: 0,
    check: keptServing(0.99, replicas),
  },
  {
    ...discovery,
    when: "new pods get ready without the mesh",
    kinds: ["istio-ambient"],
    workload: { readinessProbe: false, pod: { initContainers: [] } },
    exitCode: 1,
    check: lostRequests,
  },
  { ...discovery, ...stopsOldPodsFirst, kinds: ["istio"] },
  {
    ...identity,
    when: "the new pod gets its certificate afterwards",
    kinds: istio,
    exitCode: 0,
    check: keptServing(0.95, 1),
  },
  { ...identity, ...expiredIssuer(50), kinds: ["istio"] },
  { ...identity, ...onlyPod },
  { ...identity, ...onlyPod, when: "there is only one pod of Redis", protocol: "redis" },
  {
    ...identity,
    when: "the new pod gets ready without the mesh, and callers don't retry",
    kinds: ["istio-ambient"],
    mesh: { retries: false },
    workload: { pod: { initContainers: [] } },
    exitCode: 1,
    check: lostRequests,
  },
  {
    ...injector,
    when: "the webhook can't be skipped",
    kinds: ["istio"],
    mesh: { failurePolicy: "Fail", strict: true },
    exitCode: 0,
    check(seen) {
      keptServing(0.95, 1)(seen);
      assert.equal(unmeshed(seen), undefined);
    },
  },
  {
    ...injector,
    when: "a pod comes back without its proxy, although requests succeed",
    mesh: { failurePolicy: "Ignore", placement: "first" },
    exitCode: 1,
    check: (seen, { verdict }) =>
      assert.match(verdictText(verdict), new RegExp(`${unmeshed(seen)!.metadata!.name}.* without its proxy`)),
    remedy: { names: /failurePolicy: Fail/i, apply: ({ mesh }) => mesh.configure({ failurePolicy: "Fail" }) },
  },
  { ...restart, ...stopsOldPodsFirst, kinds: ["linkerd"], exceedsPodLimit: true },
  {
    ...restart,
    when: "proxies reconnect",
    kinds: istio,
    mesh: { failurePolicy: "Fail" },
    exitCode: 0,
    check: keptServing(0.99, replicas),
  },
  {
    ...restart,
    when: "proxies keep stale endpoints",
    kinds: istio,
    flags: ["--no-undo-early", "--recovery-timeout=2m"],
    mesh: { failurePolicy: "Fail", reconnects: false },
    // In ambient, a new pod that waited for its stale ztunnel would never replace an old one.
    workload: { pod: { initContainers: [] } },
    exitCode: 5,
    check: lostRequests,
  },
];

async function withoutPodLimit({ user }: Platform, drill: Drill): Promise<Drill> {
  const { stderr } = await user.expectExit(3, "plan", ...argsOf(drill));
  const [, file] = /limits.podsOfWorkload is 50% in drill \S+ \((.+?)\)/.exec(stderr) ?? [];
  assert.ok(file, stderr);
  user.write("copy.yaml", textAt(file).replace("podsOfWorkload: 50%", "podsOfWorkload: all"));
  return { ...drill, drill: "copy.yaml" };
}

async function test(kind: Kind, row: Row): Promise<void> {
  const platform = await setUp(kind, row);
  const drill = row.exceedsPodLimit ? await withoutPodLimit(platform, row) : row;
  const [[seen, report]] = await Promise.all([runDrill(platform, drill, row.exitCode), row.meanwhile?.(platform)]);
  row.check(seen, report);
  if (!row.remedy) return;
  const [remedy] = report.verdict.remedies ?? [];
  assert.match(remedy?.change ?? "", row.remedy.names);
  await (row.remedy.apply?.(platform) ?? platform.user.shell(remedy!.command!));
  if (restarted(seen).length > 0) await replacePods(platform);
  await platform.shop.rolledOut("web");
  await platform.client.served();
  await runDrill(platform, row, 0);
}

// The stand-ins' definitions would replace those of a real Linkerd.
for (const kind of isRealLinkerd ? (["linkerd"] as const) : kinds) {
  describe(`on ${kind},`, function () {
    this.timeout("10m");
    useCluster();
    for (const row of rows.filter((one) => (one.kinds ?? kinds).includes(kind))) {
      it(`${row.drill} ${row.exitCode === 0 ? "holds" : "breaks"} when ${row.when}${row.remedy ? ", and holds with the setting that it names" : ""}`, () =>
        test(kind, row));
    }
  });
}
