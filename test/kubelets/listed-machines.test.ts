// Outside AWS, nodes name no machine, and an environment file may call their machines anything.
import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { clusterAdmin, nodes } from "./cluster/layout.ts";
import {
  clusterSections,
  optInNodes,
  createNamespace,
  newUser,
  onNode,
  run,
  until,
  useCluster,
} from "./cluster/index.ts";
import { optedIn } from "../open-policy.ts";

const machineOf = (node: string): string => node.replace("node", "rack");

async function setUp() {
  const shop = await createNamespace("listed", { labels: { "pod-security.kubernetes.io/enforce": "privileged" } });
  await shop.deploy("db", { replicas: 1 });
  const node = (await shop.pods("app=db"))[0]!.spec!.nodeName!;
  const among = { namespace: shop.name, owner: "deployment/db" };
  const user = newUser({ kubeconfig: clusterAdmin });
  const sections = { ...(await clusterSections(clusterAdmin)), optIn: await optInNodes() };
  const files = (fault: object, rules: object): string[] => [
    user.write("drill.yaml", {
      name: "listed",
      title: "Hit a machine or its node",
      why: "They are one computer.",
      limits: { zones: 1, instances: 1, nodes: 1, podsOfWorkload: "all" },
      probes: { pods: { kind: "workload-available", select: among } },
      baseline: { for: "1s" },
      faults: [{ id: "hit", for: "5s", ...fault }],
      slos: [{ name: "it is available", probe: "pods", recoversWithin: "15s" }],
      recovery: { timeout: "15s", stableFor: "1s" },
    }),
    "--env",
    user.write("env.yaml", {
      name: shop.name,
      ...sections,
      reach: { kubernetes: { namespace: shop.name } },
      machines: nodes.map(({ name, address, zone }) => ({ name: machineOf(name), address, zone, tags: optedIn })),
      ...rules,
    }),
  ];
  const throttle = { kind: "network-slow", bandwidth: "50mbit", select: { names: [machineOf(node)] } };
  return { shop, node, among, user, files, throttle };
}

describe("a machine that the environment file calls something else than its node", () => {
  useCluster();

  it("shares the protection of deny with that node, and with no other", async () => {
    const { node, user, files, throttle } = await setUp();
    const other = nodes.find(({ name }) => name !== node)!.name;
    const drain = { kind: "node-drain", select: { node } };
    const pause = { kind: "process-pause", process: { name: "kubelet" }, select: throttle.select };
    const plan = async (exitCode: number, fault: object, denied: string): Promise<string> =>
      (await user.expectExit(exitCode, "plan", ...files(fault, { deny: { names: [denied] } }))).stderr.replace(
        /\s+/g,
        " ",
      );

    assert.match(
      await plan(3, drain, machineOf(node)),
      new RegExp(`would hit machine ${machineOf(node)} of node ${node}`),
    );
    await plan(0, drain, machineOf(other));
    for (const fault of [pause, throttle]) {
      assert.match(await plan(3, fault, node), new RegExp(`would hit node ${node}, which environment \\S+ denies`));
      await plan(0, fault, other);
    }
  });

  it("is not back while a pod on it fails its health check", async () => {
    const { shop, node, among, user, files, throttle } = await setUp();
    await shop.kubectl("label", "pods", "--selector=app=db", "synced=yes");
    const healthChecks = { synced: { among: { ...among }, label: { synced: "yes" } } };

    const running = user.expectExit(4, "run", ...files(throttle, { healthChecks }), "--yes");
    const isThrottled = async (): Promise<boolean> => /tbf|htb/.test(await run(onNode(node, "tc", "qdisc")));
    await Promise.race([running, until("the node to be throttled", isThrottled)]);
    await shop.kubectl("label", "pods", "--selector=app=db", "synced-");
    // The pod that reached the node is deleted after the journal is closed.
    assert.doesNotMatch((await running).stderr, /undo records have no copy/);
    assert.match(verdictText(user.report().verdict), /Recovery: .*fails health check synced/);
    assert.ok(!(await isThrottled()));
  });
});
