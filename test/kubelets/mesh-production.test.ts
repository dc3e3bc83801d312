// Linkerd as production runs it: highly available, failing closed, denying by default, retrying and breaking circuits.
import assert from "node:assert/strict";
import { findProgram } from "../../lab/programs.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { afterTest, textAt } from "../scratch.ts";
import { commandsIn } from "../printed-commands.ts";
import { addImages, kubectl, useCluster } from "./cluster/index.ts";
import { nodes } from "./cluster/layout.ts";
import { isRealLinkerd } from "./mesh/index.ts";
import { argsOf, restoring, runDrill, setUp, type Drill, type Platform, type PlatformOptions } from "./mesh/trial.ts";

const targetRef = { group: "policy.linkerd.io", kind: "Server", name: "web" };
const policies = [
  {
    apiVersion: "policy.linkerd.io/v1beta3",
    kind: "Server",
    metadata: { name: "web" },
    spec: { podSelector: { matchLabels: { app: "web" } }, port: 8080 },
  },
  {
    apiVersion: "policy.linkerd.io/v1alpha1",
    kind: "AuthorizationPolicy",
    metadata: { name: "callers" },
    spec: {
      targetRef,
      requiredAuthenticationRefs: [{ kind: "ServiceAccount", name: "caller" }],
    },
  },
];
const resilience = {
  "retry.linkerd.io/limit": "3",
  "balancer.linkerd.io/failure-accrual": "consecutive",
};
const http = { policies, serviceAnnotations: { ...resilience, "retry.linkerd.io/http": "5xx" } };

/** Each pod is an etcd of its own, which serves gRPC's health check. */
const etcd = {
  image: "docker.io/test/etcd:1",
  args: [
    "--data-dir=/tmp/etcd",
    "--listen-client-urls=http://0.0.0.0:8080",
    "--advertise-client-urls=http://127.0.0.1:8080",
    "--listen-metrics-urls=http://0.0.0.0:8081",
  ],
  ports: [
    { name: "grpc", containerPort: 8080 },
    { name: "metrics", containerPort: 8081 },
  ],
  readinessProbe: { httpGet: { path: "/health", port: 8081 }, periodSeconds: 1, timeoutSeconds: 2 },
  lifecycle: { preStop: { sleep: { seconds: 4 } } },
};

const services: Record<string, PlatformOptions> = {
  "native sidecars": { ...http, mesh: { production: true, placement: "native" } },
  "classic sidecars": {
    ...http,
    mesh: { production: true, placement: "first" },
    // A classic sidecar gets SIGTERM with its pod, and would fail a request that was already on its way.
    workload: { annotations: { "config.alpha.linkerd.io/proxy-wait-before-exit-seconds": "3" } },
  },
  // The stand-in only routes HTTP/1.
  ...(isRealLinkerd && {
    "a gRPC service": {
      policies,
      protocol: "grpc",
      mesh: { production: true },
      workload: { container: etcd },
      serviceAnnotations: { ...resilience, "retry.linkerd.io/grpc": "unavailable" },
    },
  }),
};

const drills: Drill[] = [
  { drill: "mesh-proxy-kill" },
  // Before both pods have been unready: its plan would take that for a slow start, and refuse.
  { drill: "mesh-discovery-down", set: { "down-for": "20s" } },
  { drill: "mesh-proxy-frozen", set: { "frozen-for": "20s", "served-again-within": "15s" } },
  { drill: "mesh-identity-down", set: { "down-for": "15s" } },
  { drill: "mesh-injector-down", set: { "down-for": "15s" } },
  { drill: "mesh-control-plane-restart" },
];
// The policy that the first prints must not get in the way of the second.
const routeDrills = ["mesh-slow-requests", "mesh-request-errors"].map((drill) => ({ drill, set: { for: "15s" } }));

/** If `plan` refuses, pastes what it prints. */
async function authorize({ user }: Platform, drill: Drill): Promise<void> {
  const { code, stdout, stderr } = await user.firedrill("plan", ...argsOf(drill));
  if (code === 0) return;
  const command = commandsIn(stderr).join(" && ");
  assert.ok(code === 3 && command, stdout + stderr);
  await user.shell(command);
}

const setMinReady = ({ shop }: Platform, minReadySeconds: number) =>
  shop.kubectl("patch", "deployment/web", `--patch=${JSON.stringify({ spec: { minReadySeconds } })}`);

/** Without one, a survey only counts replicas. Linkerd admits the kubelets' HTTP probes by itself, but not these. */
async function addGrpcProbe({ shop }: Platform): Promise<void> {
  const apiVersion = "policy.linkerd.io/v1alpha1";
  const metadata = { name: "kubelets" };
  const networks = nodes.map(({ podRange }) => ({ cidr: podRange.replace(".0/24", ".1/32") }));
  const requiredAuthenticationRefs = [{ group: "policy.linkerd.io", kind: "NetworkAuthentication", ...metadata }];
  await shop.apply(
    { apiVersion, kind: "NetworkAuthentication", metadata, spec: { networks } },
    { apiVersion, kind: "AuthorizationPolicy", metadata, spec: { targetRef, requiredAuthenticationRefs } },
  );
  const containers = [{ name: "app", readinessProbe: { httpGet: null, grpc: { port: 8080 } } }];
  await shop.kubectl("patch", "deployment/web", "-p", JSON.stringify({ spec: { template: { spec: { containers } } } }));
  await shop.rolledOut("web");
}

for (const [name, options] of Object.entries(services)) {
  const isGrpc = options.protocol === "grpc";
  describe(`on linkerd in production, with ${name},`, function () {
    this.timeout("12m");
    useCluster();
    let platform: Platform;
    before(async () => {
      if (isGrpc) await addImages({ name: etcd.image, programs: [findProgram("etcd")!], entrypoint: ["etcd"] });
      platform = await setUp("linkerd", options);
    });
    // The nodes have no room for these pods beside those of the next suite. Real Linkerd is shared.
    after(() => {
      const namespaces = [platform.shop.name, ...(isRealLinkerd ? [] : [platform.mesh.controlPlane.name])];
      return kubectl("delete", "namespace", ...namespaces, "--wait=false");
    });

    for (const { drill, set } of isGrpc ? drills : [...drills, ...routeDrills])
      it(`${drill} gives the witness's verdict, once it is allowed`, async () => {
        // Everybody may ask for the readiness path.
        const asCallers = { drill, set: { ...set, ...(!isGrpc && { path: "/" }) } };
        await authorize(platform, asCallers);
        if (drill === "mesh-discovery-down") {
          // Without it, each proxy's luck in reconnecting decides, so the witness and the observer may differ.
          await setMinReady(platform, 70);
          afterTest(() => setMinReady(platform, 0));
        }
        await runDrill(platform, asCallers, 0);
      });

    for (const drill of isGrpc ? routeDrills : [])
      it(`${drill.drill} is refused, with what to do instead`, async () => {
        assert.match(
          (await platform.user.expectExit(3, "plan", ...argsOf(drill))).stderr,
          /speaks grpc.*dependency-loss/,
        );
      });

    it("the survey holds, and the witness only loses requests to the frozen pod", async () => {
      const { user, client } = platform;
      if (isGrpc) await addGrpcProbe(platform);
      await authorize(platform, drills[0]!);
      const sinceMs = Date.now();
      // Two cores don't carry the default rate through these proxies during a rollout.
      const { stdout, stderr } = await restoring(platform, () =>
        user.firedrill("survey", "--set=web.rate=10/s", "--yes", "--json"),
      );
      const { cells, services, survey } = JSON.parse(stdout) as SurveyResult;
      const { outcomes, answers } = await client.seen(sinceMs);
      const states = cells.map(({ id, state }) => `${id} ${state}`);
      console.log(`      ${states.join(", ")}\n      The witness: ${JSON.stringify(outcomes)}`);
      assert.ok(
        cells.length > 0 && cells.every(({ state, requests }) => state === "held" && (isGrpc || requests!.sent > 0)),
        stderr,
      );
      assert.equal(services[0]!.measures, "requests");
      const frozen = cells.find(({ id }) => id === "web/pod-frozen")!;
      const { run } = JSON.parse(textAt(user.folder, "runs", survey, frozen.run!, "report.json")) as JudgedRun;
      const others = answers.filter(
        ({ atMs }) => atMs < Date.parse(run.firstFaultAt!) || atMs > Date.parse(run.endedAt),
      );
      assert.deepEqual(
        others.filter(({ outcome }) => outcome !== "200"),
        [],
      );
    });
  });
}
