// Each mesh drill of the catalogue on a sound platform and on a flawed one.
import assert from "node:assert/strict";
import { setTimeout as wait } from "node:timers/promises";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { all } from "../e2e/sample.ts";
import { until, useCluster } from "./cluster/index.ts";
import { hasProxy, type Kind } from "./mesh/index.ts";
import { isReady, replicas, runTrial, type Platform, type Trial, type Witnessed } from "./mesh/trial.ts";

interface Row extends Trial {
  readonly when: string;
  /** Default: all. */
  readonly kinds?: readonly Kind[];
  /** Where it runs even without FIREDRILL_TEST_ALL. */
  readonly always?: Kind;
}

const kinds = ["linkerd", "istio", "istio-ambient"] as const;
const sidecars = ["linkerd", "istio"] as const;

const availability = ({ requests }: Witnessed) => 1 - requests.failed / requests.sent;
const spanMs = (times: readonly { atMs: number }[]) => (times.at(-1)?.atMs ?? 0) - (times[0]?.atMs ?? 0);
const failingMs = ({ requests }: Witnessed) => spanMs(requests.answers.filter(({ outcome }) => outcome !== "200"));
const degradedMs = ({ history }: Witnessed) =>
  spanMs(history.filter(({ pods }) => pods.filter(isReady).length < replicas));
const unmeshed = ({ history }: Witnessed) => history.flatMap(({ pods }) => pods).find((pod) => !hasProxy(pod));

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

const kill = { drill: "mesh-proxy-kill", set: { "recovers-within": "30s" } };
const frozen = { drill: "mesh-proxy-frozen", set: { "frozen-for": "18s", "served-again-within": "10s" } };
const discovery = { drill: "mesh-discovery-down", set: { "down-for": "30s" } };
const identity = { drill: "mesh-identity-down", set: { "down-for": "12s", "recovers-within": "50s" } };
const injector = { drill: "mesh-injector-down", set: { "down-for": "12s" }, kinds: sidecars };
const restart = { drill: "mesh-control-plane-restart" };

const rows: Row[] = [
  {
    ...kill,
    when: "callers retry and the proxy restarts",
    exitCode: 0,
    check(seen) {
      keptServing(0.95, 0)(seen);
      const ambient = seen.history[0]!.pods[0]!.metadata!.annotations!["ambient.istio.io/redirection"];
      assert.match(restarted(seen).join(), ambient ? /^$/ : /^\w+-proxy$/);
    },
  },
  { ...kill, ...expiredIssuer(30), kinds: sidecars },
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
    mesh: { placement: "first", outlierDetection: true },
    exitCode: 0,
    check: (seen) => assert.ok(seen.requests.failed > 0 && failingMs(seen) < 10_000),
  },
  {
    ...frozen,
    when: "only the proxy's own probe would notice",
    always: "istio-ambient",
    workload: { readinessProbe: false },
    exitCode: 1,
    check(seen, report) {
      assert.ok(failingMs(seen) > 10_000);
      assertBroken(report, "requests");
    },
  },
  { ...discovery, when: "the rollout waits for the mesh", exitCode: 0, check: keptServing(0.99, replicas) },
  {
    ...discovery,
    when: "new pods get ready without the mesh",
    kinds: ["linkerd", "istio-ambient"],
    always: "linkerd",
    workload: { readinessProbe: false, pod: { initContainers: [] } },
    exitCode: 1,
    check: lostRequests,
  },
  { ...discovery, when: "the old pods go first", kinds: ["istio"], recreate: true, exitCode: 1, check: lostRequests },
  {
    ...identity,
    when: "the new pod gets its certificate afterwards",
    always: "istio",
    exitCode: 0,
    check: keptServing(0.95, 1),
  },
  { ...identity, ...expiredIssuer(50), kinds: sidecars },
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
    always: "linkerd",
    mesh: { failurePolicy: "Ignore", placement: "first" },
    exitCode: 1,
    check: (seen, { verdict }) =>
      assert.match(verdict.headline, new RegExp(`${unmeshed(seen)!.metadata!.name}.* without its proxy`)),
  },
  {
    ...restart,
    when: "proxies reconnect",
    mesh: { failurePolicy: "Fail" },
    exitCode: 0,
    check: keptServing(0.99, replicas),
  },
  {
    ...restart,
    when: "proxies keep stale endpoints",
    mesh: { failurePolicy: "Fail", reconnects: false },
    // In ambient, a new pod that waited for its stale ztunnel would never replace an old one.
    workload: { pod: { initContainers: [] } },
    exitCode: 5,
    check: lostRequests,
  },
];

for (const kind of kinds) {
  describe(`on ${kind},`, function () {
    this.timeout("10m");
    useCluster();
    for (const row of rows.filter((one) => (all ? (one.kinds ?? kinds).includes(kind) : one.always === kind))) {
      it(`${row.drill} ${row.exitCode === 0 ? "holds" : "breaks"} when ${row.when}`, () => runTrial(kind, row));
    }
  });
}
