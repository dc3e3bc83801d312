import { environmentSchema, type Environment } from "../../runner/environment/environment.ts";
import type { EtcdMember, Instance, Inventory, Pod, Target } from "../../runner/core/index.ts";

export const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"] as const;

export const sampleAws = { region: "eu-west-1", accountId: "123456789012" };

/** The environment file of the sample platform. */
export function sampleEnvironment(overrides: Record<string, unknown> = {}): Environment {
  return environmentSchema.parse({
    name: "staging",
    aws: sampleAws,
    etcd: { endpoints: ["http://peer-1.example.com:2379"], clusterId: "cafe" },
    roles: { etcd: { role: "*.etcd3" } },
    ...overrides,
  });
}

/** Nine healthy etcd members in three zones, led by peer-1; `change` edits each by its number. */
export function samplePlatform(
  change: { member?: (n: number) => Partial<EtcdMember>; instance?: (n: number) => Partial<Instance> } = {},
): Inventory {
  const numbers = Array.from({ length: 9 }, (_, index) => index + 1);
  return {
    instances: numbers.map((n) => ({ ...instance(n), ...change.instance?.(n) })),
    groups: [],
    volumes: [],
    etcd: { clusterId: "cafe", members: numbers.map((n) => ({ ...member(n), ...change.member?.(n) })) },
  };
}

function instance(n: number): Instance {
  return {
    id: `i-${n}`,
    name: `peer-${n}.etcd3.eu-west-1.i.staging.example.com`,
    zone: zones[Math.floor((n - 1) / 3)]!,
    state: "running",
    address: `10.200.1.${n + 10}`,
    tags: { role: `peer-${n}.etcd3`, "aws:autoscaling:groupName": `peer-${n}` },
    roles: ["etcd"],
    group: `peer-${n}`,
    volumes: [{ id: `vol-${n}`, device: "/dev/xvdf", deleteOnTermination: false }],
  };
}

function member(n: number): EtcdMember {
  return {
    id: `${n}${n}${n}`,
    name: `peer-${n}`,
    learner: false,
    clientUrls: [],
    status: { leader: "111", term: 4, raftIndex: 100, dbSizeBytes: 1_000, version: "3.4.23" },
    silence: undefined,
    instanceId: `i-${n}`,
  };
}

/** Credentials without a known expiry. */
export const nothingWritten = { kubernetes: async () => undefined, etcd: async () => undefined };

/** A running, ready pod in namespace shop, whose uid is its name. */
export function samplePod(name: string, more: Partial<Pod> = {}): Pod {
  const place = { namespace: "shop", node: "node-1", zone: "", address: undefined, hostNetwork: false };
  const state = { phase: "Running", ready: true, terminating: false, mirror: false };
  return { name, uid: name, labels: {}, workload: undefined, containers: ["app"], ...place, ...state, ...more };
}

/** A target without a zone, role, group or etcd member, whose id is its name. */
export function sampleTarget(kind: Target["kind"], name: string, more: Partial<Target> = {}): Target {
  return { kind, name, id: name, zone: "", roles: [], group: undefined, etcdMember: undefined, ...more };
}
