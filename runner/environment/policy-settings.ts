import { z } from "zod";
import type { ProbeSpec, Scenario, Slo } from "../../scenarios/schema.ts";
import { selectSchema, zoneKeys } from "../../scenarios/select.ts";
import { typographicQuotes } from "../../scenarios/syntax.ts";
import { identifier, rate } from "../../scenarios/values.ts";
import { keys, optionalText } from "./keys.ts";

const pattern = z.string().min(1);
const notEmpty = <T extends object>(value: T): boolean => Object.keys(value).length > 0;
const wanted = z.record(z.string(), pattern).refine(notEmpty, { error: "give at least one, or leave it out" });
const denied = z
  .record(
    z.string(),
    z.union([pattern, z.array(pattern).min(1)], { error: "give a string or a list of strings, * allowed" }),
  )
  .refine(notEmpty, { error: "give at least one, or leave it out" });
const patterns = z.array(pattern).min(1);

const typographicQuote = new RegExp(`[${typographicQuotes}]`);

/** A label with a typographic quote matches nothing, so nothing could ever opt in. */
function checkLabels(labels: Readonly<Record<string, string>>, context: z.RefinementCtx): void {
  for (const [key, value] of Object.entries(labels)) {
    const [quote] = typographicQuote.exec(`${key}${value}`) ?? [];
    if (quote !== undefined)
      context.addIssue({
        code: "custom",
        path: [key],
        message: `no label can have ${quote} in it; remove it, or type " or '`,
      });
  }
}

export const targetPolicyShape = {
  optIn: z
    .strictObject({
      tags: wanted
        .optional()
        .describe("Tags that everything on AWS must have to be hit")
        .register(keys, { is: "plain" }),
      labels: wanted
        .superRefine(checkLabels)
        .optional()
        .describe("Labels that everything in Kubernetes, and a plugin's targets, must have to be hit")
        .register(keys, { is: "plain" }),
    })
    .refine(notEmpty, { error: "give tags, labels or both" })
    .optional()
    .describe(
      "Tags and labels that a target must have, all of them, to be hit; `*` matches any text. Without this key, no drill may hit anything",
    ),
  deny: z
    .strictObject({
      namespaces: patterns
        .optional()
        .describe("Protects the pods and workloads in them")
        .register(keys, { is: "plain" }),
      tags: denied.optional().describe("Protects instances and groups").register(keys, { is: "plain" }),
      labels: denied
        .optional()
        .describe("Protects pods, workloads, nodes and a plugin's targets")
        .register(keys, { is: "plain" }),
      names: patterns
        .optional()
        .describe(
          "Protects instances, groups, nodes, workloads, pods, etcd members and a plugin's targets; pods also by workload, such as `deployment/web`",
        )
        .register(keys, { is: "plain" }),
    })
    .refine(notEmpty, { error: "give at least one of namespaces, tags, labels, names" })
    .optional()
    .describe("What is never hit: anything that matches at least one entry; `*` matches any text")
    .register(keys, { undo: true }),
};

const hourMs = 3_600_000;
const usualHours = 24;
const mostDrillDays = 366;

export const approvalSchema = z.union(
  [
    z.boolean(),
    z
      .strictObject({
        signers: optionalText
          .describe(
            "Who may approve: an allowed signers file, in the format of git and `ssh-keygen`. Required, unless `signatures` is 0",
          )
          .register(keys, { is: "path", literal: true }),
        signatures: z
          .number()
          .int()
          .min(0)
          .max(2)
          .optional()
          .describe(
            "How many different people in `signers` must sign. With 2, whoever runs the drill may be one of them. With 0, approvals are unsigned, and anybody who can write one can forge it. Default: 2 in a protected environment, otherwise 1",
          )
          .register(keys, { is: "plain" }),
        validHours: z
          .number()
          .positive()
          .max(168)
          .default(usualHours)
          .describe("How long a plan's approval is valid")
          .register(keys, { is: "plain" }),
        drillDays: z
          .number()
          .positive()
          .max(mostDrillDays)
          .optional()
          .describe(
            "Also accept approvals of a whole drill, whatever it selects, for this many days. Gates and schedules need them; by default only plans can be approved",
          )
          .register(keys, { is: "plain" }),
        folder: optionalText
          .describe("Where approvals are stored; by default next to the runs")
          .register(keys, { is: "path", literal: true }),
      })
      .refine(({ signers, signatures }) => !signatures || signers !== undefined, {
        path: ["signatures"],
        error: "needs requireApproval.signers, the file that lists who may sign",
      })
      .refine(({ signers, signatures }) => signatures !== 0 || signers === undefined, {
        path: ["signatures"],
        error: "0 accepts unsigned approvals: remove it, or remove requireApproval.signers",
      }),
  ],
  { error: "give true, or a map with signers, signatures, validHours, drillDays and folder, all of them optional" },
);

interface ApprovalRule {
  /** The file of allowed signers; undefined: no signature is required. */
  readonly signers: string | undefined;
  /** The file names no signers, and doesn't accept unsigned approvals either, so none counts. */
  readonly lacksSigners: boolean;
  /**
   * Whether two different signers are needed. Who starts a run is only a claim, so one signature doesn't prove that two
   * people were involved.
   */
  readonly needsTwo: boolean;
  readonly validMs: number;
  /** How long a drill's approval is valid, whatever it selects; undefined: such approvals aren't accepted. */
  readonly drillValidMs: number | undefined;
  /** Where approvals are kept; undefined: beside the runs. */
  readonly folder: string | undefined;
}

/** The requirements for an approval in this environment; undefined if none is needed. */
export function approvalRule({
  requireApproval = false,
  protected: isProtected,
}: {
  readonly requireApproval?: z.output<typeof approvalSchema> | undefined;
  readonly protected?: boolean | undefined;
}): ApprovalRule | undefined {
  if (requireApproval === false) return undefined;
  const {
    signers,
    signatures = isProtected ? 2 : 1,
    validHours,
    drillDays,
    folder,
  } = requireApproval === true ? { validHours: usualHours } : requireApproval;
  return {
    signers,
    lacksSigners: signers === undefined && signatures !== 0,
    needsTwo: signers !== undefined && signatures === 2,
    folder,
    validMs: validHours * hourMs,
    drillValidMs: drillDays === undefined ? undefined : drillDays * 24 * hourMs,
  };
}

/** Which requests an environment allows: without it, none is sent. */
export const trafficSchema = z.strictObject({
  hosts: z
    .array(z.string().min(1))
    .min(1)
    .describe(
      "Where requests may go: `payments`, `*.example.com`, the Services of a namespace as `*.shop.svc`, or limited to one port: `10.200.1.20:4140`. For a request through a `proxy`, list both. Nodes of `via: node-local` need not be listed",
    )
    .register(keys, { is: "plain" }),
  maxRate: rate
    .describe("The limit for all probes and loads of a drill together, such as `500/s`")
    .register(keys, { is: "plain" }),
  maxRequests: z
    .int()
    .min(1)
    .describe("The limit for the whole drill, assuming that every wait runs to its timeout")
    .register(keys, { is: "plain" }),
  urls: z
    .array(z.url({ protocol: /^https?$/ }))
    .optional()
    .describe("The URLs that `firedrill during` requests by default, such as `https://shop.staging.example.com/health`")
    .register(keys, { is: "plain" }),
  ca: optionalText
    .describe("A PEM file with the CAs to trust for https; by default Node's own")
    .register(keys, { is: "path" }),
});

const { role, tags, names, namespace, labels, owner } = selectSchema.shape;

/** Machines or pods on one side of a wall, written like `select`. */
const sideSchema = z.strictObject({
  role,
  ...zoneKeys,
  tags,
  names,
  namespace,
  labels,
  owner,
});
export type WallSide = z.output<typeof sideSchema>;

const port = z.int().min(1).max(65_535);

export const outOfReachSchema = z.strictObject({
  to: sideSchema.optional().describe("The machines or pods that must be out of reach, with the same keys as `select`"),
  hosts: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe("More names and addresses that must be out of reach, such as those of a database or a load balancer"),
  ports: z
    .union([port, z.array(port).min(1)], { error: "give a port such as 5432, or a list of them" })
    .describe(
      "The ports that must not be reached. The check also passes if nothing listens on these ports, so add a probe that reaches them from an allowed place. If a drill replaces a machine, make `recovery.stableFor` long enough for the new one to open these ports",
    ),
});

/** Walls that hold whatever a drill does, by name. */
export const wallsSchema = z.record(
  identifier,
  z
    .strictObject({
      from: sideSchema.describe("Who must not get through: machines or pods, written like `select` in a drill"),
      ...outOfReachSchema.shape,
    })
    .refine(({ to, hosts }) => to !== undefined || hosts !== undefined, {
      error: "say what must be out of reach: give to, such as { role: vault }, or hosts",
    }),
);

/** The timeout allows for a busy machine; the next check waits for the previous one. */
const pace = { every: 5_000, timeout: 30_000 };

/** No probe of a drill has a space in its name, so this can't collide with one. */
export const wallProbeName = (wall: string): string => `wall ${wall}`;

/** What every run watches besides its drill: a probe and an SLO for each wall. */
export function wallsOf({
  walls = {},
}: {
  readonly walls?: z.output<typeof wallsSchema> | undefined;
}): Pick<Scenario, "probes" | "slos"> {
  const named = Object.entries(walls).map(([name, wall]) => ({ probe: wallProbeName(name), wall }));
  return {
    probes: Object.fromEntries(
      named.map(({ probe, wall: { from: select, ...outOfReach } }): [string, ProbeSpec] => [
        probe,
        { kind: "separated", ...pace, select, ...outOfReach },
      ]),
    ),
    slos: named.map(({ probe }): Slo => ({ name: `${probe} holds`, probe, always: true })),
  };
}
