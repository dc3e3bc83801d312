import type { FakeInstance } from "../runner/faults/aws/fake-account.ts";
import type { SimulatedPlatform } from "./platform.ts";
import { somebodys } from "./policy.ts";
import type { Settings } from "./settings.ts";

/** A change that somebody else makes during a drill, and that must survive it. */
export interface Edit {
  readonly ofCluster?: true;
  /** The fault kind that changes the same thing: while AWS lags, nobody can tell whose change it is. */
  readonly contests?: string;
  /** @param n the number of a machine, and of its group */
  make(platform: SimulatedPlatform, n: number): void;
  /** Turns the initial settings into those expected at the end. */
  expect(settings: Settings, n: number): void;
}

interface GroupSettings {
  suspended: string[];
  launchTemplate: unknown;
  tags: [string, string][];
}

const mostMembers = 9;
/** More than any fault asks for. */
const manyPods = 9;

const groupIn = (settings: Settings, n: number): GroupSettings => settings["groups"]![`peer-${n}`] as GroupSettings;
const byKey = ([a]: [string, string], [b]: [string, string]): number => (a < b ? -1 : 1);

/** etcd's machines first, then the workers. */
const nameOf = (n: number): string => (n > mostMembers ? `worker-${n - mostMembers}.k8s` : `peer-${n}.etcd3`);
const machineIn = ({ aws }: SimulatedPlatform, n: number): FakeInstance =>
  [...aws.instances.values()].findLast(({ name }) => name.startsWith(`${nameOf(n)}.`))!;

function setTags(
  settings: Settings,
  n: number,
  change: (tags: Record<string, string>) => Record<string, string>,
): void {
  const [, machine] = Object.entries(settings["machines"]!).find(([name]) => name.startsWith(`${nameOf(n)}.`))! as [
    string,
    [string, string, [string, string][]],
  ];
  machine[2] = Object.entries(change(Object.fromEntries(machine[2]))).sort(byKey);
}

export const edits: Readonly<Record<string, Edit>> = {
  "tags a group": {
    make: ({ aws }, n) => void Object.assign(aws.groups.get(`peer-${n}`)!.tags, somebodys),
    expect: (settings, n) =>
      void (groupIn(settings, n).tags = Object.entries({
        ...Object.fromEntries(groupIn(settings, n).tags),
        ...somebodys,
      }).sort(byKey)),
  },
  "suspends a process of a group": {
    make: ({ aws }, n) =>
      void (aws.groups.get(`peer-${n}`)!.suspended = [...aws.groups.get(`peer-${n}`)!.suspended, "AZRebalance"]),
    expect: (settings, n) =>
      void (groupIn(settings, n).suspended = [...groupIn(settings, n).suspended, "AZRebalance"].sort()),
  },
  "gives a group another launch template": {
    contests: "asg-launch-failure",
    make: ({ aws }, n) => void (aws.groups.get(`peer-${n}`)!.launchTemplate = { id: "lt-theirs", version: "1" }),
    expect: (settings, n) => void (groupIn(settings, n).launchTemplate = { id: "lt-theirs", version: "1" }),
  },
  "scales a Deployment": {
    ofCluster: true,
    contests: "deployment-scale",
    make: ({ aws: { kubernetes } }) => {
      const { metadata, spec, ...rest } = kubernetes.get("deployments", "web");
      const managedFields = [{ manager: "kubectl", fieldsV1: { "f:spec": { "f:replicas": {} } } }];
      kubernetes.put("deployments", {
        ...rest,
        metadata: { ...metadata, managedFields },
        spec: { ...spec, replicas: manyPods },
      });
    },
    expect: (settings) => void Object.assign(settings["deployments"]!["web"] as object, { replicas: manyPods }),
  },
  "tags a machine": {
    make: (platform, n) => void Object.assign(machineIn(platform, n).tags, somebodys),
    expect: (settings, n) => setTags(settings, n, (tags) => ({ ...tags, ...somebodys })),
  },
  "takes a machine away from drills": {
    make: (platform, n) => void delete (machineIn(platform, n).tags as Record<string, string>)["drills"],
    expect: (settings, n) => setTags(settings, n, ({ drills: _drills, ...tags }) => tags),
  },
  "labels a namespace": {
    ofCluster: true,
    make: ({ aws: { kubernetes } }) =>
      void Object.assign(kubernetes.get("namespaces", "shop", "").metadata.labels, somebodys),
    expect: () => {},
  },
  "labels a node": {
    ofCluster: true,
    make: ({ aws: { kubernetes } }, n) => {
      const node = kubernetes.get("nodes", `node-${n}`);
      if (node)
        kubernetes.put("nodes", {
          ...node,
          metadata: { ...node.metadata, labels: { ...node.metadata.labels, ...somebodys } },
        });
    },
    // A replaced node is a different node.
    expect: () => {},
  },
};
