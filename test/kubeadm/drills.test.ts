// The drills on nodes and on the control plane, where machines are listed and reached by ssh, and etcd is stacked.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { setTimeout as wait } from "node:timers/promises";
import type { V1NodeList } from "@kubernetes/client-node";
import { letsIn, makeSshKeys, sshServer } from "../e2e/ssh-keys.ts";
import {
  clusterSections,
  optInNodes,
  api,
  clusterAdmin,
  createNamespace,
  from,
  kubectl,
  newUser,
  nodes,
} from "../kubelets/cluster/index.ts";
import { onNode, run, until, useCluster, type Namespace } from "../kubelets/cluster/index.ts";
import { stackedEtcd } from "../kubelets/cluster/layout.ts";
import { afterTest, tempFolder } from "../scratch.ts";
import { optedIn } from "../open-policy.ts";

const [controlNode, ...workers] = nodes.map(({ name }) => name);
const etcdctl = (...args: string[]): Promise<string> =>
  run(from("inside", "env", "ETCDCTL_API=3", "etcdctl", `--endpoints=${stackedEtcd.join()}`, ...args));
const succeeds = (call: Promise<unknown>): Promise<boolean> =>
  call.then(
    () => true,
    () => false,
  );

/** @returns the client's configuration */
async function startSshServers(): Promise<string> {
  const keys = tempFolder();
  const config = makeSshKeys(keys, ["KexAlgorithms curve25519-sha256"]);
  const script = `${letsIn("root", "/run")}\nexec ${sshServer(keys).join(" ")} -D`;
  for (const { name, address } of nodes) {
    const [program, ...args] = onNode(name, "setpriv", "--pdeathsig=KILL", "unshare", "--mount", "sh", "-ec", script);
    const server = spawn(program, args, { stdio: "ignore" });
    afterTest(() => server.kill("SIGKILL"));
    await until(`sshd on ${name}`, () => succeeds(run(from("inside", "ssh", "-F", config, address, "true"))));
  }
  return config;
}

/** @param tolerationSeconds how long its pods stay on a node that is gone */
async function setUp(tolerationSeconds: number) {
  const shop = await createNamespace("shop");
  const onWorkers = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: workers }] };
  const labelSelector = { matchLabels: { app: "web" } };
  await shop.deploy("web", {
    pod: {
      affinity: {
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [onWorkers] } },
      },
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: "kubernetes.io/hostname",
          whenUnsatisfiable: "DoNotSchedule",
          nodeTaintsPolicy: "Honor",
          labelSelector,
        },
      ],
      tolerations: [{ key: "node.kubernetes.io/unreachable", effect: "NoExecute", tolerationSeconds }],
    },
  });
  const [, clusterId] = /"cluster_id":(\d+)/.exec(await etcdctl("member", "list", "--write-out=json"))!;
  const user = newUser({ place: "inside" });
  user.write("environments/default.yaml", {
    name: shop.name,
    ...(await clusterSections(clusterAdmin)),
    optIn: await optInNodes(),
    etcd: { endpoints: stackedEtcd, clusterId: BigInt(clusterId!).toString(16) },
    reach: { ssh: { config: await startSshServers() } },
    machines: nodes.map(({ name, address }) => ({ name: name.replace("node", "rack"), address, tags: optedIn })),
    limits: { zones: 1, instances: 2, etcdMembersDown: 2, exemptWorkloads: ["kube-system/*"] },
  });
  const drill = (name: string, ...set: string[]): string[] => [
    "run",
    name,
    ...[`namespace=${shop.name}`, ...set].flatMap((one) => ["--set", one]),
    "--yes",
  ];
  return { shop, user, drill };
}

/** Asks once a second until the run has ended. @returns the answers */
async function witness<T>(running: Promise<{ stdout: string }>, ask: () => Promise<T>): Promise<T[]> {
  const seen: T[] = [];
  const ended = running.then(({ stdout }) => {
    if (process.env.FIREDRILL_TEST_SHOW) console.log(stdout);
    return true;
  });
  while (!(await Promise.race([ended, wait(1000, false)]))) seen.push(await ask());
  return [...seen, await ask()];
}

async function lookAt(shop: Namespace): Promise<{ lost: string[]; readyOn: string[] }> {
  const isReady = ({ status }: { status?: { conditions?: { type: string; status: string }[] } }): boolean =>
    status?.conditions?.some((one) => one.type === "Ready" && one.status === "True") ?? false;
  const { items } = await api<V1NodeList>("/api/v1/nodes");
  return {
    lost: items.filter((node) => !isReady(node)).map(({ metadata }) => metadata!.name!),
    readyOn: (await shop.pods("app=web")).filter(isReady).map(({ spec }) => spec!.nodeName!),
  };
}

const isCutOff = async (node: string): Promise<boolean> =>
  (await run(onNode(node, "nft", "list", "tables"))).includes("firedrill");

describe("on a kubeadm cluster whose machines are reached by ssh", () => {
  useCluster({ isStacked: true });
  before(() => kubectl("label", "--overwrite", "node", controlNode!, "node-role.kubernetes.io/control-plane="));

  it("node-loss holds if the pods are ready elsewhere while their node is gone", async () => {
    const { shop, user, drill } = await setUp(5);

    const seen = await witness(user.expectExit(0, ...drill("node-loss", "recovers-within=100s")), () => lookAt(shop));

    const moved = seen.find(
      ({ lost, readyOn }) => lost.length === 1 && readyOn.length === 2 && !readyOn.includes(lost[0]!),
    );
    assert.ok(moved, JSON.stringify(seen));
    assert.ok(workers.includes(moved.lost[0]!));
    assert.deepEqual(seen.at(-1)!.lost, []);
    assert.equal(await isCutOff(moved.lost[0]!), false);
  });

  it("node-loss is broken if the pods only come back with their node", async () => {
    const { shop, user, drill } = await setUp(3600);

    const seen = await witness(user.expectExit(1, ...drill("node-loss", "recovers-within=70s")), () => lookAt(shop));

    assert.ok(seen.some(({ lost, readyOn }) => lost.length === 1 && readyOn.length === 1));
    assert.ok(seen.every(({ readyOn }) => new Set(readyOn).size === readyOn.length));
    assert.equal(user.report().slos.find(({ name }) => name === "every pod is ready again")?.verdict, "broken");
    await until("the node to be ready", async () => (await lookAt(shop)).lost.length === 0);
  });

  it("a node is reconnected although the run was killed", async () => {
    const { user, drill } = await setUp(3600);
    const running = user.start(...drill("node-loss", `node=${workers[0]}`));
    await Promise.race([running.ended, until("the node to be cut off", () => isCutOff(workers[0]!))]);
    assert.ok(await isCutOff(workers[0]!));

    running.child.kill("SIGKILL");

    await until("the node to be reconnected", async () => !(await isCutOff(workers[0]!)));
    await until("etcd to be healthy", () => succeeds(etcdctl("endpoint", "health")));
  });

  it("control-plane-quorum-loss holds if the API is back after the freeze, and the pods have kept serving", async () => {
    const { shop, user, drill } = await setUp(300);
    const client = await shop.client("web", { perSecond: 2 });

    const seen = await witness(user.expectExit(0, ...drill("control-plane-quorum-loss")), () =>
      Promise.all([
        succeeds(etcdctl("--command-timeout=3s", "put", "witness", "here")),
        succeeds(
          kubectl("--request-timeout=3s", "annotate", "--overwrite", "namespace", shop.name, `at=${Date.now()}`),
        ),
      ]),
    );

    assert.ok(seen.filter(([etcd, kubernetes]) => !etcd && !kubernetes).length >= 3, JSON.stringify(seen));
    assert.deepEqual(seen.at(-1), [true, true]);
    await etcdctl("endpoint", "health");
    assert.equal((await client.stop()).failed, 0);
  });
});
