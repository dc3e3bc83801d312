import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import type { Outage } from "../../runner/judging/index.ts";
import { afterTest } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { isGood, type Seen } from "./cluster/client.ts";
import { clusterSections, createNamespace, from, newUser, run, until, useCluster, workload } from "./cluster/index.ts";
import type { Namespace, WorkloadOptions } from "./cluster/index.ts";
import { clusterAdmin, dnsAddress, nodes, podRange } from "./cluster/layout.ts";
import { namespaceNamed } from "./cluster/namespace.ts";
import { fromNode } from "./cluster/processes.ts";
import { installMesh } from "./mesh/index.ts";

const perSecond = 10;

async function teamOf(shop: Namespace, place: "laptop" | "inside", { observers = {}, isAdmin = false } = {}) {
  const kubeconfig = isAdmin ? clusterAdmin : await shop.admin();
  const user = newUser({ kubeconfig, place });
  user.write("env.yaml", {
    name: "staging",
    ...(await clusterSections(kubeconfig, shop.name)),
    traffic: { hosts: [`*.${shop.name}.svc`], maxRate: "100/s", maxRequests: 1_000_000 },
    observers,
    dns: { server: dnsAddress },
  });
  return {
    report: () => user.report(),
    during: (code: number, ...command: string[]) =>
      user.expectExit(code, "during", "--env", "env.yaml", "--objective", "longestOutage: 3s", "--", ...command),
    async run(code: number, probe: object, ...faults: object[]): Promise<string> {
      const drill = user.write("drill.yaml", {
        name: "ways",
        title: "Lose one pod",
        why: "To see who notices.",
        probes: { requests: { kind: "http", service: `${shop.name}/web`, timeout: "1s", ...probe } },
        baseline: { for: "2s", within: "1m" },
        faults: faults.map((fault) => ({ id: "hit", at: "0s", ...fault })),
        ...(faults.length === 0 && { observe: "2s" }),
        slos: [{ name: "nobody waits long", probe: "requests", longestOutage: "3s" }],
        limits: { zones: Number(isAdmin), instances: 0, nodes: Number(isAdmin), pods: 2, podsOfWorkload: "100%" },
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

async function daemon(shop: Namespace, options: WorkloadOptions, settings = {}): Promise<void> {
  const [{ metadata, spec }, service] = workload("web", options);
  await shop.apply(
    {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata,
      spec: { selector: spec!.selector, template: spec!.template },
    },
    { ...service, spec: { ...service.spec, ...settings } },
  );
  await shop.kubectl("rollout", "status", "daemonset/web");
}

async function killOn(shop: Namespace, node: string) {
  const pod = (await shop.pods("app=web")).find(({ spec }) => spec!.nodeName === node)!;
  return { kind: "pod-kill", select: { namespace: shop.name, names: [pod.metadata!.name] } };
}

const clientsOnNodes = (shop: Namespace) =>
  Promise.all(nodes.map(({ name }) => shop.client("web", { node: name, perSecond, timeoutMs: 1_000 })));

describe("the ways in which users reach a Service", function () {
  this.timeout("5m");
  useCluster();
  const namespace = () => createNamespace("ways", { labels: { drills: "allowed" } });

  it("finds that the clients of one node lose every request with externalTrafficPolicy: Local", async () => {
    const shop = await namespace();
    const nodePort = randomInt(30_100, 32_700);
    const ports = [{ name: "http", port: 80, targetPort: 8080, nodePort }];
    await daemon(shop, slowToReady, { type: "NodePort", externalTrafficPolicy: "Local", ports });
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
    assert.match(said, new RegExp(`mainly affected ${lost[0]}`));
    assert.deepEqual(
      verdict.unchecked?.filter(({ code }) => code === "ways"),
      [],
    );
  });

  it("finds from an observer that a Local node port is down, if the network masquerades pods", async () => {
    const shop = await namespace();
    const nodePort = randomInt(30_100, 32_700);
    const [first, second, last] = nodes;
    const matchFields = [{ key: "metadata.name", operator: "NotIn", values: [last!.name] }];
    const affinity = {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } },
    };
    const ports = [{ name: "http", port: 80, targetPort: 8080, nodePort }];
    await daemon(
      shop,
      { ...slowToReady, pod: { affinity } },
      { type: "NodePort", externalTrafficPolicy: "Local", ports },
    );
    // As flannel and Calico do with what leaves the pods' range. Otherwise kube-proxy exempts the observer.
    const rule = `type nat hook postrouting priority 90; ip saddr ${podRange} tcp dport ${nodePort} masquerade;`;
    await run(fromNode(last!.name, "nft", `table ip ways { chain out { ${rule} }; }`));
    afterTest(() => run(fromNode(last!.name, "nft", "delete table ip ways")));
    const clients = await Promise.all(
      [first!, second!].map(({ address }) =>
        shop.client("web", { address, port: nodePort, perSecond, timeoutMs: 1_000 }),
      ),
    );

    const team = await teamOf(shop, "laptop", {
      observers: { nodeSelector: { "topology.kubernetes.io/zone": last!.zone } },
    });
    await team.run(1, {}, await killOn(shop, second!.name));
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { partial } = assertAgrees(team.report().probes[0]!.streams[0]!.outages, seen);
    assert.deepEqual(partial?.clients, [`${second!.name}:${nodePort}`]);
    assert.match(verdictText(team.report().verdict), /Not tested: .* via its node ports from outside the cluster/);
  });

  it("finds that the clients of one node lose every request with internalTrafficPolicy: Local", async () => {
    const shop = await namespace();
    await daemon(shop, slowToReady, { internalTrafficPolicy: "Local" });
    const clients = await clientsOnNodes(shop);

    const team = await teamOf(shop, "laptop");
    const said = await team.run(1, {}, await killOn(shop, "node-b"));
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { observers, verdict } = team.report();
    assert.deepEqual(
      seen.map(({ failed }) => failed > 20),
      [false, true, false],
    );
    assert.deepEqual(
      observers!.all
        .toSorted((a, b) => a.name.localeCompare(b.name))
        .map(({ name, node, saw }) => [name, node, saw[0]!.outages.length > 0]),
      [
        ["clients of node-a", "node-a", false],
        ["clients of node-b", "node-b", true],
        ["clients of node-c", "node-c", false],
      ],
    );
    assertAgrees(observers!.outages, [seen[1]!]);
    assert.match(said, /Impact .*seen (only )?from clients of node-b/);
    assert.deepEqual(
      verdict.unchecked?.filter(({ code }) => code === "ways"),
      [],
    );
  });

  it("holds when the drill drains a node, and asks for the clients of the others", async () => {
    const shop = await namespace();
    const spread = {
      topologyKey: "kubernetes.io/hostname",
      maxSkew: 1,
      whenUnsatisfiable: "DoNotSchedule",
      nodeTaintsPolicy: "Honor",
      labelSelector: { matchLabels: { app: "web" } },
    };
    const [deployment, service] = workload("web", { replicas: 3, pod: { topologySpreadConstraints: [spread] } });
    await shop.apply(deployment, { ...service, spec: { ...service.spec, internalTrafficPolicy: "Local" } });
    await shop.rolledOut("web");
    const clients = await clientsOnNodes(shop);
    const system = await namespaceNamed("kube-system").pods();
    const names = nodes.map(({ name }) => name);
    const drained = names.find((name) => system.every(({ spec }) => spec!.nodeName !== name))!;
    afterTest(() => shop.kubectl("uncordon", drained));

    const team = await teamOf(shop, "laptop", { isAdmin: true });
    await team.run(0, {}, { kind: "node-drain", select: { node: drained }, for: "10s" });
    const seen = await Promise.all(clients.map((client) => client.stop()));
    // Only a client that a drain can't remove is left without a pod.
    assert.deepEqual(
      seen.map(({ failed }) => failed > 0),
      names.map((name) => name === drained),
    );
    assert.deepEqual(
      team.report().observers!.all.map(({ node }) => node),
      names.filter((name) => name !== drained),
    );
    assert.match(
      verdictText(team.report().verdict),
      new RegExp(`Not tested: .* via clients of ${drained} .the drill hits that node itself`),
    );
  });

  it("holds when a command drains a node, and its clients leave with their observer", async () => {
    const shop = await namespace();
    await daemon(shop, {}, { internalTrafficPolicy: "Local" });
    const clients = await clientsOnNodes(shop);
    afterTest(() => shop.kubectl("uncordon", "node-b"));

    const team = await teamOf(shop, "inside");
    const drain = "drain node-b --ignore-daemonsets --pod-selector=app.kubernetes.io/component=observer";
    await team.during(0, "sh", "-c", `kubectl --kubeconfig=${clusterAdmin} ${drain}`);
    const seen = await Promise.all(clients.map((client) => client.stop()));
    assert.deepEqual(
      seen.map(({ failed }) => failed),
      [0, 0, 0],
    );
    assert.deepEqual(
      team.report().verdict.unchecked?.flatMap(({ code, names }) => (code === "ways" ? names : [])),
      ["clients of node-b"],
    );
  });

  it("finds from an observer that one node's hostPort is down", async () => {
    const shop = await namespace();
    await daemon(shop, { args: ["--start-ms=7000"], pod: { hostNetwork: true } });
    const clients = await Promise.all(
      nodes.map(({ address }) => shop.client("web", { address, port: 8080, perSecond, timeoutMs: 1_000 })),
    );

    const team = await teamOf(shop, "laptop");
    await team.run(1, {}, await killOn(shop, "node-b"));
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { probes, verdict } = team.report();
    assert.deepEqual(assertAgrees(probes[0]!.streams[0]!.outages, seen).partial?.clients, ["node-b:8080"]);
    assert.deepEqual(
      verdict.unchecked?.filter(({ code }) => code === "ways"),
      [],
    );
  });

  it("finds during a command that one node's hostPort is down", async () => {
    const shop = await namespace();
    await daemon(shop, { args: ["--start-ms=7000"], pod: { hostNetwork: true } });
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
    // kube-proxy draws a pod for each source, so only freezing both in turn is sure to meet one.
    const freezes = (await shop.pods("app=web")).map(({ metadata }, index) => ({
      id: `freeze-${index}`,
      at: `${14 * index}s`,
      kind: "container-signal",
      signal: "STOP",
      for: "8s",
      select: { namespace: shop.name, names: [metadata!.name] },
    }));
    await team.run(1, { rate: "20/s", path: "/" }, ...freezes);
    const seen = await Promise.all(clients.map((client) => client.stop()));
    const { streams } = team.report().probes[0]!;
    // Each of the eight sources stays with one pod, and so has one of the two outages.
    assert.deepEqual(
      streams.map(({ outages }) => outages.filter(({ length }) => length.min > 3_000).length),
      Array.from({ length: 8 }, () => 1),
    );
    assertAgrees(
      streams.flatMap(({ outages }) => outages),
      seen,
    );
    assert.match(verdictText(team.report().verdict), /Not tested: .*8 sources miss a given pod in about 1% of runs/);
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
