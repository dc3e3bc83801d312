import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import type { Outage } from "../../runner/judging/index.ts";
import { afterTest } from "../scratch.ts";
import { isGood, type Seen } from "./cluster/client.ts";
import { createNamespace, from, newUser, run, until, useCluster, workload } from "./cluster/index.ts";
import type { Namespace, WorkloadOptions } from "./cluster/index.ts";
import { dnsAddress, nodes } from "./cluster/layout.ts";
import { installMesh } from "./mesh/index.ts";

const perSecond = 10;

async function teamOf(shop: Namespace, place: "laptop" | "inside") {
  const kubeconfig = await shop.admin();
  const user = newUser({ kubeconfig, place });
  user.write("env.yaml", {
    name: "staging",
    kubernetes: { kubeconfig, context: "kubelets", namespaces: [shop.name] },
    traffic: { hosts: [`*.${shop.name}.svc`], maxRate: "100/s", maxRequests: 1_000_000 },
    observers: {},
    dns: { server: dnsAddress },
  });
  return {
    report: () => user.report(),
    during: (code: number, ...command: string[]) =>
      user.expectExit(code, "during", "--env", "env.yaml", "--objective", "longestOutage: 3s", "--", ...command),
    async run(code: number, probe: object, fault?: object): Promise<string> {
      const drill = user.write("drill.yaml", {
        name: "ways",
        title: "Lose one pod",
        why: "To see who notices.",
        probes: { requests: { kind: "http", service: `${shop.name}/web`, timeout: "1s", ...probe } },
        baseline: { for: "2s", within: "1m" },
        ...(fault ? { faults: [{ id: "hit", at: "0s", ...fault }] } : { faults: [], observe: "2s" }),
        slos: [{ name: "nobody waits long", probe: "requests", longestOutage: "3s" }],
        limits: { zones: 0, instances: 0, pods: 1, podsOfWorkload: "50%" },
        recovery: { timeout: "90s", stableFor: "3s" },
      });
      const { stdout, stderr } = await user.expectExit(code, "run", "--yes", "--env", "env.yaml", drill);
      return `${stdout} ${stderr}`.replaceAll(/\s+/g, " ");
    },
  };
}

/** Checks that a witness's longest run of failures is within the error bar of the longest reported outage. */
function assertAgrees(outages: readonly Outage[], witnesses: readonly Seen[]): Outage {
  const bars = witnesses.flatMap(({ answers }) => {
    const good = answers.flatMap((answer, index) => (isGood(answer) ? index : []));
    return good.slice(1).flatMap((to, at) => {
      const [before, ...failed] = answers.slice(good[at], to);
      if (failed.length === 0) return [];
      // It began between a good request and the next failure, and ended between the last failed request and an answer.
      const [first, after] = [failed[0]!, answers[to]!];
      return { min: failed.at(-1)!.atMs - first.atMs - first.tookMs, max: after.atMs + after.tookMs - before!.atMs };
    });
  });
  const [leastMs, mostMs] = [Math.max(...bars.map(({ min }) => min)), Math.max(...bars.map(({ max }) => max))];
  const outage = outages.toSorted((a, b) => b.lengthMs - a.lengthMs)[0]!;
  const said = `the witness saw ${leastMs} to ${mostMs} ms, and firedrill ${JSON.stringify(outage.length)}`;
  assert.ok(leastMs > 3_000 && outage.length.min <= mostMs && leastMs <= outage.length.max, said);
  return outage;
}

const slowToReady: WorkloadOptions = {
  container: {
    readinessProbe: { httpGet: { path: "/healthz", port: 8080 }, initialDelaySeconds: 8, periodSeconds: 1 },
  },
};

describe("the ways in which users reach a Service", function () {
  this.timeout("5m");
  useCluster();
  const namespace = () => createNamespace("ways", { labels: { drills: "allowed" } });

  it("finds that the clients of one node lose every request with externalTrafficPolicy: Local", async () => {
    const shop = await namespace();
    const [{ metadata, spec }, service] = workload("web", slowToReady);
    const nodePort = randomInt(30_100, 32_700);
    const ports = [{ name: "http", port: 80, targetPort: 8080, nodePort }];
    await shop.apply(
      {
        apiVersion: "apps/v1",
        kind: "DaemonSet",
        metadata,
        spec: { selector: spec!.selector, template: spec!.template },
      },
      { ...service, spec: { ...service.spec, type: "NodePort", externalTrafficPolicy: "Local", ports } },
    );
    await shop.kubectl("rollout", "status", "daemonset/web");
    const clients = await Promise.all(
      nodes.map(({ address }) => shop.client("web", { address, port: nodePort, perSecond, timeoutMs: 1_000 })),
    );

    const near = await teamOf(shop, "inside");
    const said = await near.run(
      1,
      {},
      { kind: "pod-kill", select: { namespace: shop.name, labels: { app: "web" }, pick: 1 } },
    );
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { probes, verdict } = near.report();
    const lost = nodes.flatMap(({ name }, index) => (seen[index]!.failed > 20 ? `${name}:${nodePort}` : []));
    assert.deepEqual(assertAgrees(probes[0]!.streams[0]!.outages, seen).partial?.clients, lost);
    assert.match(said, new RegExp(`Only ${lost[0]} was affected`));
    assert.deepEqual(
      verdict.unchecked?.filter(({ code }) => code === "ways"),
      [],
    );

    const far = await teamOf(shop, "laptop");
    assert.match(
      await far.run(0, {}),
      /Not checked: Service ways-\w+\/web via node-a:\d+, .* \(a node's port is only asked from/,
    );
    assert.deepEqual(
      far.report().verdict.unchecked![0]!.names.toSorted(),
      nodes.map(({ name }) => `${name}:${nodePort}`),
    );
  });

  it("finds during a command that one node's hostPort is down", async () => {
    const shop = await namespace();
    const [{ metadata, spec }, service] = workload("web", { args: ["--start-ms=7000"], pod: { hostNetwork: true } });
    const daemonSet = { selector: spec!.selector, template: spec!.template };
    await shop.apply({ apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec: daemonSet }, service);
    await shop.kubectl("rollout", "status", "daemonset/web");
    const clients = await Promise.all(
      nodes.map(({ address }) => shop.client("web", { address, port: 8080, perSecond, timeoutMs: 1_000 })),
    );

    const team = await teamOf(shop, "inside");
    const replace = "kubectl delete pod --field-selector=spec.nodeName=node-b && kubectl rollout status daemonset/web";
    await team.during(1, "sh", "-c", replace);
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { streams } = team.report().probes.find((probe) => probe.service === `${shop.name}/web`)!;
    assert.deepEqual(assertAgrees(streams[0]!.outages, seen).partial?.clients, ["node-b:8080"]);
  });

  it("finds that sessionAffinity keeps some clients with a frozen pod", async () => {
    const shop = await namespace();
    await shop.kubectl("create", "role", "signals", "--verb=patch", "--resource=pods/ephemeralcontainers");
    await shop.kubectl("create", "rolebinding", "signals", "--role=signals", `--serviceaccount=${shop.name}:team`);
    const [deployment, service] = workload("web", { readinessProbe: false });
    await shop.apply(deployment, { ...service, spec: { ...service.spec, sessionAffinity: "ClientIP" } });
    await shop.rolledOut("web");
    const sources = Array.from({ length: 8 }, (_, index) => `10.88.0.${200 + index}`);
    const addresses = (verb: string) =>
      run(from("inside", "sh", "-c", sources.map((one) => `ip address ${verb} ${one}/32 dev lo`).join(" && ")));
    await addresses("replace");
    afterTest(() => addresses("delete"));
    const clients = await Promise.all(
      sources.map((localAddress) => shop.client("web", { localAddress, perSecond, timeoutMs: 1_000 })),
    );

    const team = await teamOf(shop, "laptop");
    const freeze = { kind: "container-signal", signal: "STOP", for: "12s" };
    const said = await team.run(
      1,
      { rate: "20/s", path: "/" },
      { ...freeze, select: { namespace: shop.name, owner: "deployment/web", pick: 1 } },
    );
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { streams } = team.report().probes[0]!;
    assert.equal(streams.length, 8);
    assertAgrees(
      streams.flatMap(({ outages }) => outages),
      seen,
    );
    assert.match(said, /Not checked: .*8 sources miss a given pod in about 1% of runs/);
  });

  for (const [how, probe] of [
    ["with requests", { kind: "http" }],
    ["with TCP checks", { kind: "tcp", every: "100ms" }],
    ["through a mesh", { kind: "http", mesh: true }],
  ] as const)
    it(`finds ${how} that the name of one pod of a StatefulSet is down while its Service answers`, async () => {
      const shop = await namespace();
      if ("mesh" in probe) await installMesh("linkerd", { namespaces: [shop.name] });
      const [{ metadata, spec }, service] = workload("web", slowToReady);
      await shop.apply(
        {
          apiVersion: "apps/v1",
          kind: "StatefulSet",
          metadata,
          spec: { ...spec, serviceName: "web", podManagementPolicy: "Parallel" },
        },
        { ...service, spec: { ...service.spec, clusterIP: "None" } },
      );
      await until(
        "both pods",
        async () =>
          (await shop.pods()).filter(({ status }) => status?.containerStatuses?.every(({ ready }) => ready)).length ===
          2,
      );
      const clients = await Promise.all(
        [0, 1].map((n) =>
          shop.client("web", {
            address: `web-${n}.web.${shop.name}.svc.cluster.local`,
            port: 8080,
            dnsServer: dnsAddress,
            perSecond,
            timeoutMs: 1_000,
          }),
        ),
      );

      const team = await teamOf(shop, "laptop");
      await team.run(1, probe, { kind: "pod-kill", select: { namespace: shop.name, names: ["web-0"] } });
      const seen = await Promise.all(clients.map((client) => client.stop()));
      const { partial } = assertAgrees(team.report().probes[0]!.streams[0]!.outages, seen);
      assert.ok(
        partial?.clients?.includes("web-0.web") && !partial.clients.includes("web-1.web"),
        JSON.stringify(partial),
      );
    });
});
