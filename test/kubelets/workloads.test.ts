import assert from "node:assert/strict";
import type { V1Lease } from "@kubernetes/client-node";
import { afterTest } from "../scratch.ts";
import {
  addImages,
  api,
  clusterAdmin,
  createNamespace,
  images,
  kubectl,
  newUser,
  until,
  useCluster,
  type Namespace,
  type User,
} from "./cluster/index.ts";
import { verdictText } from "../verdict-text.ts";
import { inPrograms } from "./cluster/layout.ts";

const labels = { drills: "allowed" };
const settings = (...all: string[]): string[] => all.flatMap((one) => ["--set", one]);

async function teamIn(prefix: string): Promise<[Namespace, User]> {
  const team = await createNamespace(prefix, { labels });
  const user = newUser({ kubeconfig: await team.admin() });
  await user.expectExit(0, "init", "--namespace", team.name);
  return [team, user];
}

describe("a controller that elects its leader through a Lease", function () {
  this.timeout("4m");
  useCluster();
  const image = "docker.io/test/controller-manager:1";
  let team: Namespace;
  let user: User;

  const lease = async () =>
    (await api<{ items: V1Lease[] }>(`/apis/coordination.k8s.io/v1/namespaces/${team.name}/leases`)).items.find(
      ({ metadata }) => metadata?.name === "controller",
    )?.spec;

  before(async () => {
    // It needs the dynamic loader, which ldd only reports for Node.
    const programs = [process.execPath, inPrograms("conda/bin/kube-controller-manager")];
    await addImages({ name: image, programs, entrypoint: ["kube-controller-manager"] });
    [team, user] = await teamIn("leader");
    await team.kubectl("create", "role", "elect", "--verb=get,create,update", "--resource=leases");
    await team.kubectl("create", "rolebinding", "elect", "--role=elect", `--serviceaccount=${team.name}:default`);
    // To kill PID 1 of a container without a shell.
    await team.kubectl("create", "role", "signals", "--verb=patch", "--resource=pods/ephemeralcontainers");
    await team.kubectl("create", "rolebinding", "signals", "--role=signals", `--serviceaccount=${team.name}:team`);
    const args = [
      "--secure-port=0",
      "--controllers=ttl",
      "--leader-elect-lease-duration=20s",
      "--leader-elect-resource-name=controller",
      `--leader-elect-resource-namespace=${team.name}`,
    ];
    await team.deploy("controller", { args, readinessProbe: false, container: { image, ports: [] } });
    await team.kubectl("delete", "service/controller");
    await until("a leader", async () => (await lease())?.holderIdentity !== undefined);
  });

  for (const [drill, limit, code] of [
    ["pod-kill", "10s", 1],
    ["pod-kill", "1m", 0],
    ["pod-crash", "10s", 1],
  ] as const)
    it(`loses its leader to ${drill}, which exits with ${code} if the limit is ${limit}`, async () => {
      const leader = (await lease())!.holderIdentity!;
      let last = (await lease())!;
      const run = user.start("run", drill, ...settings("workload=controller", `recovers-within=${limit}`), "--yes");
      await until("another leader", async () => {
        const now = (await lease())!;
        if (now.holderIdentity === leader) last = now;
        return now.holderIdentity !== leader || run.child.exitCode !== null;
      });
      const { code: exitCode, stdout, stderr } = await run.ended;
      assert.equal(exitCode, code, stdout + stderr);

      const { faults, elections, verdict, waterfall } = user.report();
      assert.equal(faults[0]!.targets[0]!.name, leader.split("_")[0]);
      assert.match(
        verdictText(verdict),
        /Recovery: deployment\/controller had no leader for .* \(Lease \S+controller\)/,
      );
      // By the electors' own stamps. The fault came up to one period after the last renewal.
      const gapMs = Date.parse(String((await lease())!.acquireTime)) - Date.parse(String(last.renewTime));
      const { min, max } = elections![0]!.leaderless!;
      assert.ok(waterfall[0]!.whole!.max >= min, "the pod is only back when there is a leader");
      assert.ok(gapMs > 19_000 && min <= gapMs && gapMs - 3_000 <= max, `${gapMs} ms, measured as ${min} to ${max}`);
    });
});

describe("pod-kill on a running Job", function () {
  this.timeout("4m");
  useCluster();

  for (const [what, backoffLimit, seconds, code, state] of [
    ["holds once a replacement runs", 3, 600, 0, "1//"],
    ["holds if the Job completes during the run", 3, 2, 0, "//Complete"],
    ["is broken if the Job gives up", 0, 600, 1, "//Failed"],
  ] as const)
    it(what, async () => {
      const [team, user] = await teamIn("job");
      // The first pod works until it is killed. Each pod reads the setting when it starts.
      await team.kubectl("create", "configmap", "work", "--from-literal=SECONDS_LEFT=600");
      const container = {
        name: "work",
        image: images.busybox,
        command: ["sleep", "$(SECONDS_LEFT)"],
        envFrom: [{ configMapRef: { name: "work" } }],
      };
      const template = { spec: { restartPolicy: "Never", terminationGracePeriodSeconds: 1, containers: [container] } };
      await team.apply({
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name: "batch" },
        spec: { backoffLimit, template },
      });
      await until("its pod", async () => (await team.pods()).some(({ status }) => status?.phase === "Running"));
      await team.kubectl("patch", "configmap", "work", `--patch={"data":{"SECONDS_LEFT":"${seconds}"}}`);

      const drill = ["pod-kill", ...settings("workload=job/batch", "recovers-within=30s"), "--recovery-timeout=35s"];
      await user.expectExit(code, "run", ...drill, "--yes");
      const fields = "{.status.active}//{.status.conditions[-1:].type}";
      assert.equal((await team.kubectl("get", "job/batch", `--output=jsonpath=${fields}`)).trim(), state);
    });
});

describe("node-drain on a node that others share", function () {
  this.timeout("5m");
  useCluster();
  const node = "node-b";
  let shop: Namespace;
  let other: Namespace;
  let user: User;

  const prefers = (name: string) => ({
    affinity: {
      nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, preference: { matchFields: [{ key: "metadata.name", operator: "In", values: [name] }] } },
        ],
      },
    },
  });
  const podsOnNode = async (): Promise<string[]> =>
    [...(await shop.pods()), ...(await other.pods())]
      .filter(({ spec, status }) => spec?.nodeName === node && status?.phase === "Running")
      .map(({ metadata }) => metadata!.name!.split("-")[0]!)
      .sort();
  const drill = () => [
    "node-drain",
    ...settings(`workload=${shop.name}/web`, `node=${node}`, "evicts-within=8s"),
    "--env",
    "env.yaml",
  ];
  /** Whether kubectl can drain the node, and what it says. */
  async function kubectlDrain(): Promise<[isDrained: boolean, said: string]> {
    const flags = ["--ignore-daemonsets", "--delete-emptydir-data", "--timeout=25s"];
    const result = await kubectl("drain", node, ...flags).then(
      (said): [boolean, string] => [true, said],
      (error: Error): [boolean, string] => [false, error.message],
    );
    await kubectl("uncordon", node);
    return result;
  }

  beforeEach(async () => {
    [shop, other] = [await createNamespace("shop", { labels }), await createNamespace("other", { labels })];
    afterTest(() => kubectl("uncordon", node));
    // Only this test's pods are on the node.
    await kubectl("drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--force");
    await kubectl("uncordon", node);
    await kubectl("label", "node", node, "drills=allowed", "--overwrite");
    afterTest(() => kubectl("label", "node", node, "drills-"));
    const spread = {
      maxSkew: 1,
      topologyKey: "topology.kubernetes.io/zone",
      whenUnsatisfiable: "DoNotSchedule",
      nodeTaintsPolicy: "Honor",
      labelSelector: { matchLabels: { app: "web" } },
    };
    const idle = { image: images.pause, ports: [] };
    const agent = { metadata: { labels: { app: "agent" } }, spec: { containers: [{ name: "agent", ...idle }] } };
    await other.apply(
      {
        apiVersion: "apps/v1",
        kind: "DaemonSet",
        metadata: { name: "agent" },
        spec: { selector: { matchLabels: agent.metadata.labels }, template: agent },
      },
      {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "finished" },
        spec: {
          nodeName: node,
          restartPolicy: "Never",
          containers: [{ name: "work", image: images.busybox, command: ["true"] }],
        },
      },
    );
    const single = { replicas: 1, readinessProbe: false, container: idle };
    await Promise.all([
      shop.deploy("web", { replicas: 3, pod: { topologySpreadConstraints: [spread] } }),
      shop.deploy("redis", { ...single, pod: { ...prefers(node), volumes: [{ name: "data", emptyDir: {} }] } }),
      other.deploy("ledger", { ...single, pod: prefers(node) }),
    ]);
    await until("the pods on the node", async () => (await podsOnNode()).join() === "agent,ledger,redis,web");
    user = newUser();
    user.write("env.yaml", {
      name: "staging",
      kubernetes: {
        kubeconfig: clusterAdmin,
        context: "kubelets",
        clusterUid: await kubectl("get", "namespace", "kube-system", "--output=jsonpath={.metadata.uid}"),
        namespaces: [shop.name, other.name],
      },
      optIn: { labels },
      limits: { nodes: 1, pods: 10, exemptWorkloads: ["*/deployment/redis", "*/deployment/ledger"] },
    });
  });

  it("holds without edits, and leaves what kubectl leaves", async () => {
    const { stdout, stderr } = await user.expectExit(0, "run", ...drill(), "--yes");
    assert.doesNotMatch(stdout + stderr, /second replica/);
    assert.deepEqual(await podsOnNode(), ["agent"]);
    const [isDrained, said] = await kubectlDrain();
    assert.ok(isDrained, said);
    assert.deepEqual(said.match(/evicting pod \S+/g), [`evicting pod ${other.name}/finished`]);
  });

  for (const [whose, app] of [
    ["another team's", "ledger"],
    ["the workload's own", "web"],
  ] as const)
    it(`is broken if ${whose} budget blocks it, as it does kubectl`, async () => {
      const owner = app === "web" ? shop : other;
      await owner.kubectl("create", "poddisruptionbudget", "strict", `--selector=app=${app}`, "--max-unavailable=0");
      await until(
        "the budget's status",
        async () => (await owner.kubectl("get", "pdb/strict", "--output=jsonpath={.status.currentHealthy}")) > "0",
      );
      await user.expectExit(1, "run", ...drill(), "--yes");
      assert.match(
        verdictText(user.report().verdict),
        new RegExp(
          `^Broken: Node ${node} could not be drained[^]*Cause: disruption budget strict refused the eviction of pod ${app}-\\S+ in ${owner.name} for 8 s`,
        ),
      );
      assert.deepEqual(await podsOnNode(), ["agent", app]);
      assert.equal(await kubectl("get", "node", node, "--output=jsonpath={.spec.unschedulable}"), "");
      const [isDrained, said] = await kubectlDrain();
      assert.ok(!isDrained, said);
      assert.match(said, new RegExp(`${app}-.*disruption budget`));
    });

  it("is refused for a pod without a controller, as kubectl drain is", async () => {
    await other.apply({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "manual" },
      spec: { nodeName: node, containers: [{ name: "idle", image: images.pause }] },
    });
    const { stderr } = await user.expectExit(3, "run", ...drill(), "--yes");
    assert.match(stderr, /no controller would recreate manual in/);
    const [isDrained, said] = await kubectlDrain();
    assert.ok(!isDrained, said);
    assert.match(said, /no controller.*manual/);
  });
});
