import assert from "node:assert/strict";
import { chooseDrill, declaredIn } from "../../../cli/drills/drill.ts";
import { environmentSchema, type Environment } from "../../../runner/environment/environment.ts";
import type { Inventory } from "../../../runner/core/inventory.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { fitsOf } from "../../../runner/planning/fits.ts";
import type { World } from "../../../runner/platform/world.ts";
import { catalogue } from "../../../scenarios/find.ts";
import { missingParameters } from "../../../scenarios/parameters.ts";
import { FakeKubernetesApi } from "../fake-kubernetes-api.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { FakeMachines } from "../faults/machines/fake-machines.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { identity } from "./sample-plan.ts";
import { sampleAws } from "../sample-platform.ts";

const kinds = await loadKinds();

async function scenariosFor(variantFor: Environment, only?: readonly string[]) {
  const all = await Promise.all((only ?? (await catalogue())).map((name) => chooseDrill(name, kinds, { variantFor })));
  return all.filter(({ read }) => missingParameters(declaredIn(read), {}).length === 0).map(({ scenario }) => scenario);
}

interface Layout {
  readonly file: object;
  readonly inventory: Inventory;
  /** In place of the whole catalogue. */
  readonly only?: readonly string[];
  /** The expected order of those that are named. */
  readonly fitting: readonly string[];
  readonly reasons: Readonly<Record<string, string>>;
}

const given = { name: "here", roles: { etcd: { role: "*.etcd3" } } };
const aws = sampleAws;
const etcd = { endpoints: ["http://peer-1.example.com:2379"], clusterId: "cafe" };
const allThree = "etcd would lose quorum: 0 of 3 voters would be left, and quorum needs 2";
const fake = (): Inventory => new FakeAws().inventory();

/** Three members on machines that only the environment file lists. */
function listed(hostOf: (n: number) => { readonly name: string; readonly zone: string }): Inventory {
  const { machines, etcd } = fake();
  const three = [1, 2, 3].map((n) => ({
    ...machines![n - 1]!,
    id: hostOf(n).name,
    ...hostOf(n),
    tags: {},
    group: undefined,
    volumes: [],
  }));
  const members = etcd!.members.slice(0, 3).map((member, index) => ({
    ...member,
    clientUrls: [`http://127.0.0.1:${index + 1}2379`],
    instanceId: three[index]!.id,
  }));
  return {
    instances: [],
    groups: [],
    volumes: [],
    machines: [...new Map(three.map((one) => [one.id, one])).values()],
    etcd: { ...etcd!, members },
  };
}

/** One member in each zone. */
function everyThird({ instances, groups, etcd, ...inventory }: Inventory): Inventory {
  const some = instances.filter((_one, index) => index % 3 === 0);
  const isThere = (id: string | undefined): boolean => some.some((instance) => instance.id === id);
  return {
    ...inventory,
    kubernetes: undefined,
    instances: some,
    machines: some,
    groups: groups.filter(({ members }) => members.some(({ instanceId }) => isThere(instanceId))),
    etcd: { ...etcd!, members: etcd!.members.filter(({ instanceId }) => isThere(instanceId)) },
  };
}

/** Three members that go by the names of pods. */
function inPods({ etcd, kubernetes }: Inventory): Inventory {
  const pods = kubernetes!.pods.filter(({ workload }) => workload === "deployment/web").slice(0, 3);
  const members = pods.map(({ name }, index) => ({
    ...etcd!.members[index]!,
    clientUrls: [`http://${name}.web.shop.svc:2379`],
    instanceId: undefined,
  }));
  return { instances: [], groups: [], volumes: [], kubernetes, etcd: { ...etcd!, members } };
}

/** The nodes' machines and three for etcd, which only the environment file lists. */
function kubeadm({ kubernetes }: Inventory): Inventory {
  const { machines, ...ofEtcd } = listed((n) => ({ name: `m${n}`, zone: `rack-${n}` }));
  const nodes = kubernetes!.nodes.map((node) => ({ ...node, instanceId: undefined }));
  const workers = nodes.map(({ name, address, zone }) => ({
    ...machines![0]!,
    id: name,
    name,
    address,
    zone,
    roles: [],
  }));
  const namespaces = [...kubernetes!.namespaces, { ...kubernetes!.namespaces[0]!, name: "default" }];
  return { ...ofEtcd, machines: [...machines!, ...workers], kubernetes: { ...kubernetes!, nodes, namespaces } };
}
const onKubeadm = {
  name: "here",
  etcd,
  kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" },
  machines: kubeadm(fake()).machines!.map(({ name }) => ({ name })),
};

/** Each layout has only what it names. */
const layouts: Readonly<Record<string, Layout>> = {
  "nine members on AWS in three zones": {
    file: { ...given, aws, etcd, reach: { ssm: {} } },
    inventory: { ...fake(), kubernetes: undefined },
    fitting: ["etcd-leader-paused", "zone-partition", "etcd-member-loss", "etcd-zone-plus-one", "etcd-quorum-loss"],
    reasons: {
      "pod-kill": "no Kubernetes",
      "poison-event": "no event log (events), no Kubernetes",
      "etcd-power-cut": "no commands in the environment file (commands)",
    },
  },
  "three members on AWS in three zones": {
    file: { ...given, aws, etcd, reach: { ssm: {} } },
    inventory: everyThird(fake()),
    fitting: ["etcd-leader-paused", "etcd-member-isolated", "etcd-leader-loss", "etcd-quorum-loss"],
    reasons: {
      "etcd-zone-plus-one": "etcd would lose quorum: 1 of 3 voters would be left, and quorum needs 2",
    },
  },
  "three members on machines in three zones": {
    file: { ...given, etcd, reach: { ssh: {} } },
    inventory: listed((n) => ({ name: `m${n}`, zone: `rack-${n}` })),
    fitting: [
      "etcd-leader-paused",
      "etcd-leader-slow-disk",
      "etcd-disk-full",
      "etcd-one-way-partition",
      "etcd-lossy-zone",
      "etcd-leader-loss",
      "etcd-member-loss",
      "etcd-quorum-loss",
    ],
    reasons: { "etcd-total-loss": "no AWS" },
  },
  "an Auto Scaling Group, and nothing that is named a role": {
    file: { name: "here", aws },
    inventory: {
      ...fake(),
      instances: fake().instances.map((instance) => ({ ...instance, roles: [] })),
      groups: fake().groups.map((group) => ({ ...group, roles: [] })),
      machines: undefined,
      etcd: undefined,
      kubernetes: undefined,
    },
    fitting: ["instance-loss"],
    reasons: { "etcd-member-loss": "no etcd", "walled-machine-loss": "no access to machines (reach)" },
  },
  "Kubernetes with ordinary Deployments, and no AWS": {
    file: { name: "here", kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" } },
    inventory: { ...fake(), instances: [], groups: [], volumes: [], machines: undefined, etcd: undefined },
    fitting: ["daemon-kill-one-node", "pod-kill"],
    reasons: { "node-loss": "no AWS" },
  },
  "Kubernetes and its etcd on machines that are reached by ssh": {
    file: { ...onKubeadm, reach: { ssh: {} } },
    inventory: kubeadm(fake()),
    only: ["node-loss", "control-plane-quorum-loss"],
    fitting: ["node-loss", "control-plane-quorum-loss"],
    reasons: {},
  },
  "the same, reached through Kubernetes": {
    file: { ...onKubeadm, reach: { kubernetes: {} } },
    inventory: kubeadm(fake()),
    only: ["node-loss", "control-plane-quorum-loss"],
    fitting: ["control-plane-quorum-loss"],
    reasons: { "node-loss": "fault node: a machine that is cut off from everything can only be reached by SSH" },
  },
  "the same, where no node may be lost": {
    file: { ...onKubeadm, reach: { ssh: {} }, limits: { nodes: 0, instances: 9 } },
    inventory: kubeadm(fake()),
    only: ["node-loss", "control-plane-quorum-loss"],
    fitting: ["control-plane-quorum-loss"],
    reasons: { "node-loss": "1 node would be hit, limits.nodes is 0 in environment here" },
  },
  "three members in pods": {
    file: { name: "here", etcd, kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" } },
    inventory: inPods(fake()),
    fitting: ["etcd-defrag", "etcd-leader-loss", "etcd-member-loss", "etcd-quorum-loss"],
    reasons: { "etcd-total-loss": "no AWS" },
  },
  "three members on one machine": {
    file: { ...given, etcd, reach: { local: {} } },
    inventory: listed(() => ({ name: "here", zone: "" })),
    fitting: ["etcd-leader-paused", "etcd-leader-slow-disk"],
    reasons: {
      "etcd-disk-full": allThree,
    },
  },
  "three members on one machine that has three names": {
    file: { ...given, etcd, reach: { local: {} } },
    inventory: listed((n) => ({ name: `m${n}`, zone: `rack-${n}` })),
    fitting: ["etcd-leader-paused", "etcd-leader-slow-disk"],
    reasons: {
      "etcd-clock-skew": allThree,
      "etcd-disk-full": allThree,
      "etcd-one-way-partition":
        "fault deaf: m1 is the same computer as m2, m3, so traffic between them never reaches a network",
    },
  },
};

describe("which drills of the catalogue a platform can run", () => {
  for (const [name, { file, inventory, only, fitting, reasons }] of Object.entries(layouts)) {
    it(`is found by planning them: ${name}`, async () => {
      const environment = environmentSchema.parse(file);
      const scenarios = await scenariosFor(environment, only);
      const machines = {
        ...new FakeMachines(
          () => true,
          async () => {},
        ).client(),
        ...(environment.reach?.local && { isOneMachine: true }),
      };
      const [fakes, clock] = [new FakeAws(), simulatedClock()];
      const api = new FakeKubernetesApi(clock);
      for (const [key, object] of fakes.kubernetes.objects) api.put(key.split(" ")[0]!, object);
      api.put("endpointslices", {
        metadata: { name: "web-1", labels: { "kubernetes.io/service-name": "web" } },
        endpoints: [],
      });
      const kubernetes = { ...(await fakes.world().kubernetes()), connection: api };
      const world = {
        ...fakes.world(),
        machines: async () => machines,
        kubernetes: async () => kubernetes,
        environment,
      } as unknown as World;
      const all = await clock.until(fitsOf(scenarios, { world, kinds, inventory, identity, seed: 1, clock }));
      assert.equal(all.length, scenarios.length);
      const fits = all.flatMap(({ scenario, reason }) => (reason === undefined ? [scenario.name] : []));
      const why = new Map(all.map(({ scenario, reason }) => [scenario.name, reason?.split("; ")[0]]));
      assert.equal(fits[0], fitting[0], `the one to begin with: ${why.get(fitting[0]!)}`);
      assert.deepEqual(
        fits.filter((one) => fitting.includes(one)),
        fitting,
        fitting.map((one) => `${one}: ${why.get(one) ?? "fits"}`).join("\n"),
      );
      assert.deepEqual(Object.fromEntries(Object.keys(reasons).map((one) => [one, why.get(one)])), reasons);
    });
  }
});
