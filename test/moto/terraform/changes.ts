/** One call of a module in `modules/`, with its arguments before and after. What it creates has its name. */
export interface Change {
  readonly name: string;
  readonly module: string;
  readonly before?: object;
  readonly after: object;
  /** It is given a target group behind a load balancer. */
  readonly balanced?: true;
  /** The platform is worse off afterwards. */
  readonly harmful?: true;
}

const harmful = true;
const group = { module: "group" } as const;
const servers = { module: "servers", balanced: true } as const;

export const quickChanges: readonly Change[] = [
  { name: "one-zone", ...group, after: { zones: ["b"] }, harmful },
  { name: "two-zones", ...group, before: { size: 6 }, after: { zones: ["a", "c"] }, harmful },
  { name: "shrunk", ...group, before: { zones: ["c"] }, after: { size: 1 }, harmful },
  { name: "cut", ...group, before: { size: 9 }, after: { size: 3 }, harmful },
  { name: "emptied", ...group, after: { size: 0 }, harmful },
  { name: "suspended", ...group, after: { suspended: ["ReplaceUnhealthy"] }, harmful },
  { name: "unattached", ...group, balanced: true, after: { attached: false }, harmful },
  { name: "same-zone-subnet", module: "subnet", before: { cidr: "127.1.10.0/24" }, after: { zone: "a" }, harmful },
  { name: "server-moved", ...servers, after: { zones: { one: "a", two: "a" } }, harmful },
  { name: "server-removed", ...servers, after: { zones: { one: "a" } }, harmful },
  { name: "deregistered", ...servers, after: { detached: ["one"] }, harmful },
  { name: "peer-removed", module: "network", after: { peers: ["127.1.0.0/24"] }, harmful },

  { name: "peer-added", module: "network", after: { peers: ["127.1.0.0/24", "127.1.1.0/24", "127.1.2.0/24"] } },
  { name: "unused-acl", module: "network", after: { acls: 1 } },
  { name: "grown", ...group, balanced: true, after: { size: 6 } },
  { name: "halved", ...group, before: { size: 6 }, after: { size: 3 } },
  { name: "spread", ...group, before: { zones: ["a"] }, after: { zones: ["a", "b", "c"] } },
  { name: "resumed", ...group, before: { suspended: ["HealthCheck"] }, after: { suspended: [] } },
  { name: "new-image", ...group, after: { image: "ami-22222222" } },
  { name: "retagged", ...group, after: { owner: "payments", max: 12 } },
  { name: "other-zone-subnet", module: "subnet", before: { cidr: "127.1.11.0/24" }, after: { zone: "c" } },
  { name: "server-added", ...servers, after: { zones: { one: "a", two: "b", three: "c" } } },
  { name: "rebuilt", ...servers, after: { image: "ami-22222222" } },
  { name: "new-token", ...servers, after: { token: "CANARY-rotated" } },
  { name: "larger-disk", ...servers, before: { disk_gib: 10 }, after: { disk_gib: 20 } },
];

/** The provider waits for up to a few minutes for each of these. */
export const slowChanges: readonly Change[] = [
  { name: "single-az", module: "database", after: { multi_az: false }, harmful },
  { name: "reader-removed", module: "aurora", after: { zones: ["a"] }, harmful },
  { name: "zonal", module: "balancer", after: { cross_zone: false }, harmful },
  { name: "narrowed", ...group, balanced: true, after: { zones: ["c"] }, harmful },

  { name: "multi-az", module: "database", before: { multi_az: false }, after: { multi_az: true } },
  { name: "reader-added", module: "aurora", before: { zones: ["a"] }, after: { zones: ["a", "c"] } },
  { name: "third-zone", module: "balancer", after: { zones: ["a", "b", "c"] } },
  { name: "resized", ...servers, after: { type: "m5.xlarge" } },
];

/** Only planned, for the unit tests: moto has no machines for a node group, and a forecast keeps a replaced group's name. */
export const unappliedChanges: readonly Change[] = [
  { name: "upgraded", module: "nodes", after: { release: "1.31.0-20250202", max_unavailable: 2 } },
  { name: "renamed", ...group, balanced: true, after: { suffix: "-v2" } },
  { name: "new-cache", module: "cache", before: { nodes: 0 }, after: { nodes: 1 } },
];
