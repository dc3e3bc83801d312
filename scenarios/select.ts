import { z } from "zod";

/**
 * A zone's name, or `any` for one that the plan picks. Equal labels get the same zone: `any` from the parameter `zone`
 * is `{ any: 'zone' }`, a literal one is `{ any: 'fault <id>' }`.
 */
export type ZoneChoice = string | { readonly any: string };

const zone = z.codec(z.string().min(1), z.custom<ZoneChoice>(), {
  // Only the loader knows which `any` this is, and it fills in the label.
  decode: (text) => (text === "any" ? { any: "" } : text),
  encode: (choice) => (typeof choice === "string" ? choice : "any"),
});

const pickWords = ["all", "minority", "majority", "one-per-zone"] as const;
type PickWord = (typeof pickWords)[number];
export type Pick = number | `${number}%` | PickWord;

const sharePattern = /^(?:100|[1-9]\d?(?:\.\d{1,3})?|0\.\d{0,2}[1-9])%$/;

export const share = z
  .string()
  // With `regex`, a union would take every string for a percentage, and its error would not name its other forms.
  .check(({ value, issues }) => {
    if (!sharePattern.test(value))
      issues.push({ code: "custom", input: value, message: "give a percentage such as 50%" });
  })
  .meta({
    id: "share",
    pattern: sharePattern.source,
    description: "A percentage, more than zero: 50%",
  }) as unknown as z.ZodType<`${number}%`, `${number}%`>;

const pick = z.union([z.int().min(1), share, z.enum(pickWords)], {
  error: "give a number, a percentage such as 50%, or one of all, minority, majority, one-per-zone",
});

const matchers = z.record(z.string(), z.string().min(1));

/** How every fault and probe selects its targets. Each kind accepts some of the keys and refuses the rest. */
export const selectSchema = z.strictObject({
  role: z
    .string()
    .min(1)
    .optional()
    .describe(
      "A role, which is a set of machines that the environment file names, such as `etcd`. A fault may also name a role under `roleLookups` in that file, such as `primary`, to hit whichever server has it at that moment",
    ),
  notRole: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The servers of a cluster that don't currently have this role. For example, `notRole: primary` selects the replicas",
    ),
  zone: zone
    .optional()
    .describe("A zone such as `eu-west-1a`, or its id such as `euw1-az1`; with `any` the plan picks one"),
  notZone: zone.optional().describe("All zones but this one"),
  tags: matchers.optional().describe("By tag values; `*` matches any text"),
  names: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("Names or ids. In the names of Auto Scaling Groups, databases, caches and tasks, `*` matches any text"),
  leader: z
    .boolean()
    .optional()
    .describe("The etcd member that leads at the moment of injection (`true`), or all others (`false`)"),
  follower: z
    .boolean()
    .optional()
    .describe("The etcd members that follow at the moment of injection (`true`), or all others (`false`)"),
  etcdMember: z.literal(true).optional().describe("Only the pods in which members of the environment's etcd run"),
  namespace: z.string().min(1).optional().describe("A Kubernetes namespace"),
  labels: matchers.optional().describe("By Kubernetes label values; `*` matches any text"),
  node: z
    .string()
    .min(1)
    .optional()
    .describe(
      "The name of a Kubernetes node, or `*` for any. A fault on machines hits the machine that the node runs on",
    ),
  owner: z
    .string()
    .regex(/^[a-z][a-z0-9]*\/(?:[a-z0-9.-]+|\*)$/, {
      error: "give the kind and the name of a workload, such as deployment/web, or deployment/* for any",
    })
    .optional()
    .describe(
      "The Kubernetes workload that the pods belong to, such as `deployment/web`; `deployment/*` for any of that kind",
    ),
  mesh: z
    .enum(["proxy", "discovery", "identity", "injector", "control-plane"])
    .optional()
    .describe(
      "Hits this part of the service mesh (Linkerd 2 or Istio) that the selected pods use, instead of the pods themselves",
    ),
  optedIn: z
    .literal(true)
    .optional()
    .describe(
      "Skips the targets that haven't opted in, or that the environment's `deny` forbids. Without this key, the drill may be refused if it selects one of them",
    ),
  pick: pick
    .optional()
    .describe(
      "How many of the matches: a number, `50%`, `all`, `minority`, `majority` or `one-per-zone`. The default is `all`, unless the kind says otherwise",
    ),
});

export type Select = z.output<typeof selectSchema>;

const zoneName = z
  .string()
  .min(1)
  .refine((zone) => zone !== "any", { error: "give the name of a zone: any is only allowed in select" });

/** The zone keys for the other end of a connection, where `any` would mean nothing. */
export const zoneKeys = {
  zone: zoneName.optional().describe("A zone such as `eu-west-1a`"),
  notZone: zoneName.optional().describe("All zones but this one"),
};
