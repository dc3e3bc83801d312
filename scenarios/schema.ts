import { duration, identifier, parameterValue, positiveDuration, watched } from "./values.ts";
import type { Path, Report } from "./yaml-tree.ts";
import { z } from "zod";
import { faultBase, probeBase, responseBase } from "./base-keys.ts";
import { runsOnce } from "./once.ts";
import { parameterSchema } from "./parameters.ts";
import { selectSchema, share, type Select } from "./select.ts";
import { formDefinitions, formKeys, sloForms, toleranceOf } from "./slo-forms.ts";
import { loadSchema } from "./traffic.ts";

export { faultBase, probeBase, responseBase };
export { duration, identifier, percentage } from "./values.ts";

/** Gives an example if a mapping is missing, or is something else. */
const mappingLike = (example: string) => ({
  error: ({ code }: z.core.$ZodRawIssue) =>
    code === "invalid_type" ? `give a mapping, such as ${example}` : undefined,
});

const sloWindows = ["fault", "recovery", "all"] as const;

const fromFault = sloForms.filter((form) => formDefinitions[form].countsFromFault);

// The JSON Schema and report.json list an SLO's keys in the order below, so it must not change.
const { always, never, availability, longestOutage, recoversWithin, firesWithin, latency, consistent, ...otherForms } =
  formKeys;

export const sloSchema = z
  .strictObject({
    name: z.string().min(1).describe("What must stay true, in words"),
    formerly: z
      .string()
      .min(1)
      .optional()
      .describe(
        "Its original name, if it was renamed: baselines, histories, metrics and JUnit files keep using that one",
      ),
    probe: identifier.describe("The probe that measures it"),
    always,
    never,
    availability,
    longestOutage,
    recoversWithin,
    firesWithin,
    from: identifier.optional().describe(`With ${fromFault.join(" or ")}: counts from this fault alone`),
    outageUntilUndo: z
      .literal("expected")
      .optional()
      .describe(
        "`expected` for an SLO about the return after a fault is undone. Otherwise an outage that lasts until the undo proves no failover, and is inconclusive",
      ),
    exercises: identifier
      .optional()
      .describe(
        "The id of a fault on a dependency. The SLO only holds if the probe's requests were seen to use that dependency: they failed, or waited for it",
      ),
    latency,
    during: z
      .enum(sloWindows)
      .optional()
      .describe(
        "fault: from the first injection until everything is undone or, for a kill, its targets have recovered; recovery: from then on; all: both (the default)",
      ),
    observers: z
      .union([z.enum(["all", "any"]), share], { error: "give all, any, or a percentage such as 90%" })
      .optional()
      .describe(
        "Judges each observer of the probe separately, and says for how many it has to hold; by default their answers are judged together. For `longestOutage`, the observer that saw the longest outage then decides",
      ),
    ...otherForms,
    consistent,
  })
  .refine((slo) => sloForms.filter((form) => slo[form] !== undefined).length === 1, {
    error: `give exactly one of ${sloForms.join(", ")}`,
  })
  .refine((slo) => slo.from === undefined || fromFault.some((form) => slo[form] !== undefined), {
    path: ["from"],
    error: `it only works with ${fromFault.join(" or ")}`,
  })
  .superRefine((slo, context) => {
    for (const form of fromFault)
      if (slo.during !== undefined && slo[form] !== undefined)
        context.addIssue({ code: "custom", path: ["during"], message: `it does not apply to ${form}: leave it out` });
  });

const replicaLimit = z
  .union([z.int().min(1), share, z.literal("all")], { error: "give a number, a percentage such as 50%, or all" })
  .optional();

export const limitsSchema = z.strictObject({
  zones: z
    .int()
    .min(0)
    .optional()
    .describe("How many zones may lose all machines of the selected roles, or have them cut off"),
  instances: z.int().min(0).optional().describe("How many instances may be hit"),
  groupPercent: share
    .optional()
    .describe(
      "How much of any one Auto Scaling Group may be missing at once, including what was missing before the drill; a group of one is `100%`",
    ),
  etcdMembersDown: z
    .int()
    .min(0)
    .optional()
    .describe("How many etcd members may be down at once, including those that were down before the drill"),
  bystanders: z
    .array(z.string().min(1))
    .optional()
    .describe(
      "Roles that may be hit although no fault selects them, such as machines in a subnet that is cut off; use `pods` for pods in that subnet whose nodes are elsewhere, and `databases`, `caches`, `nat-gateways`, `aws-services`, `managed-instances` or `unknown-owners` for what else is there",
    ),
  pods: z.int().min(0).optional().describe("How many pods may be hit, including those that go down with a machine"),
  podsOfWorkload: replicaLimit.describe(
    "How many pods of any one workload may be missing at once, including those that were not ready before the drill; by default all but one",
  ),
  podsOfOtherWorkloads: z
    .literal("all")
    .optional()
    .describe(
      "Lifts the drill's `podsOfWorkload` for Jobs, and for workloads that no fault or probe selects by `owner` or `labels`, such as the others on a drained node. The environment's limit still applies, and only the environment can let such a workload lose its last pod",
    ),
  nodes: z.int().min(0).optional().describe("How many nodes may be hit, including the machines that are nodes"),
  databases: z.int().min(0).optional().describe("How many RDS instances and clusters may be hit"),
  caches: z.int().min(0).optional().describe("How many ElastiCache shards may be hit"),
  tasks: z
    .int()
    .min(0)
    .optional()
    .describe("How many ECS tasks may be hit, including those that go down with a machine"),
  tasksOfService: replicaLimit.describe(
    "How many tasks of any one ECS service may be missing at once, including those that were missing before the drill; by default all but one",
  ),
  external: z
    .int()
    .min(0)
    .optional()
    .describe(
      "How many targets that plugins list, or that commands name under `hits.external`, may be hit; none unless the environment sets this",
    ),
  namespaces: z
    .array(z.string().min(1))
    .optional()
    .describe(
      "Extra namespaces whose pods may be hit, such as those on a lost node. The environment file has to permit each in `kubernetes.extraNamespaces`",
    ),
  quorumLoss: z
    .enum(["refuse", "expected"])
    .default("refuse")
    .describe("`expected` permits an injection that costs etcd its quorum or its writes"),
});

const oneOrMore = z.union([z.string().min(1), z.array(z.string().min(1)).min(1)], {
  error: "give a string, or a list of strings",
});

/** A defect of the platform that must make the drill fail. A drill that can't fail proves nothing. */
const failureSchema = z
  .strictObject({
    sabotage: oneOrMore.describe(
      "What is wrong with the lab, as for firedrill lab sabotage; a list for several at once",
    ),
    slo: oneOrMore.optional().describe("The name of the SLO that must break; with a list, any one of them"),
    undo: identifier.optional().describe("The fault whose undo must fail"),
    because: oneOrMore
      .optional()
      .describe("Part of the reason that the report must give; with a list, any one of them"),
    recoveryTimeout: positiveDuration
      .optional()
      .describe("How long the test waits for recovery, if the failure takes longer than usual to show"),
  })
  .refine((failure) => (failure.slo === undefined) !== (failure.undo === undefined), {
    error: "give either slo or undo",
  });

/** A drill without the keys that individual kinds add; `loadScenario` checks those too. */
export const scenarioSchema = z.strictObject({
  name: identifier.describe("In the catalogue, the name of its file"),
  title: z.string().min(1).describe("What is lost, in one line"),
  why: z.string().min(1).describe("Which requirement this drill proves"),
  tags: z.array(identifier).default([]),
  lab: z
    .enum(["specimen", "autoscaling", "none"])
    .optional()
    .describe(
      "specimen: a lab created for this drill includes linkerd and the services that use it. autoscaling: it includes a metrics server and an autoscaled service. none: no lab can run it. Has no effect elsewhere",
    ),
  inLab: z
    .strictObject({
      set: z
        .record(identifier, parameterValue)
        .default({})
        .describe("Values of parameters, in place of their defaults; `--set` overrides them"),
      baseline: positiveDuration.optional().describe("In place of `baseline.for`"),
    })
    .optional()
    .describe("What differs in a lab, whose controllers react sooner than real ones. Has no effect elsewhere"),
  parameters: z
    .record(identifier, parameterSchema)
    .default({})
    .describe("Used as $name in place of a value; given with --set name=value"),
  probes: z.record(identifier, probeBase.loose()).describe("What is watched"),
  load: z
    .record(identifier, loadSchema)
    .optional()
    .describe("Requests that are sent in the background for the whole drill, and not judged"),
  baseline: z
    .strictObject(
      {
        for: positiveDuration.describe("Every probe must be good for this long before any fault is injected"),
        within: positiveDuration
          .default(60_000)
          .describe(
            "How long to wait for that before giving up; by default 60s, or 6m for faults that act through AWS, which may report changes minutes late",
          ),
      },
      mappingLike("{ for: 3s }"),
    )
    .describe("What must hold before the first fault"),
  faults: z
    .array(faultBase.loose())
    .describe("The faults to inject; `[]` to measure what others change, for as long as `observe` says"),
  respond: z
    .array(responseBase.loose())
    .optional()
    .describe(
      "How people or automation would respond to the faults. A response breaks nothing, and doesn't count towards `limits`. It is undone like a fault",
    ),
  observe: positiveDuration
    .optional()
    .describe("With `faults: []`: how long to measure while others work, such as `2h`"),
  slos: z.array(sloSchema).min(1).describe("What must stay true"),
  abort: z
    .array(
      z.strictObject({
        probe: watched.describe("A probe of the drill, or `wall <name>` for a wall of the environment"),
        badFor: positiveDuration,
      }),
    )
    .default([])
    .describe("Stop conditions: when one holds, everything is undone at once, and the run only watches the recovery"),
  undoEarly: z
    .boolean()
    .optional()
    .describe(
      "Undo the faults, and inject no more, as soon as an `always`, `longestOutage`, `availability` or `errorBudget` SLO is certain to be broken",
    ),
  limits: limitsSchema.prefault({}).describe("The blast radius that this drill may reach"),
  recovery: z.strictObject(
    {
      timeout: positiveDuration.describe("How long to wait for recovery; the lag of monitoring probes is added"),
      stableFor: duration.describe("How long everything must be good to count as recovered"),
      undoTimeout: positiveDuration
        .optional()
        .describe("How long to retry the undo of a fault before calling for a human; by default 60s, or 6m on AWS"),
    },
    mappingLike("{ timeout: 2m, stableFor: 5s }"),
  ),
  margin: z
    .strictObject({
      probes: z.record(identifier, probeBase.loose()).default({}).describe("Added to the drill's probes"),
      slos: z.array(sloSchema).min(1).describe("Added to the drill's SLOs"),
    })
    .optional()
    .describe("What marks the edge in a drill that is meant to go beyond it. Only `firedrill margin` uses this"),
  failsWhen: z
    .array(failureSchema)
    .optional()
    .describe("The lab sabotages under which this drill must fail. Only its tests use this; runs ignore it"),
});

export interface Parameter {
  readonly formerly?: string;
  readonly description: string;
  readonly value: string | number | boolean;
  /** Where it is used, such as `faults[0].select.zone`. */
  readonly usedAt: readonly string[];
}

type Checked = z.output<typeof scenarioSchema>;
export type Scenario = Omit<Checked, "parameters" | "margin" | "inLab"> & {
  parameters: Readonly<Record<string, Parameter>>;
};
export type FaultSpec = Scenario["faults"][number];
export type ProbeSpec = Scenario["probes"][string];
export type Slo = z.output<typeof sloSchema>;
export type Limits = z.output<typeof limitsSchema>;
export type Failure = z.output<typeof failureSchema>;

/** What the drill language needs to know about a kind of fault or probe. */
export interface Kind {
  readonly schema: z.ZodObject;
  /** For checks that the keys of `schema` can't make, such as a plugin's. Gets the entry as it is written. */
  validate?(entry: object, path: Path): readonly Parameters<Report>[];
  readonly selects: readonly string[];
  /** Marks a response: it breaks nothing, and belongs under `respond`. */
  readonly responds?: true;
  /** It may be listed under `respond` as well as under `faults`. */
  readonly mayRespond?: true;
  /** Whether a probe does what a client of the service does. */
  readonly isClient?: true;
  /** Whether a fault raises the rate of the probe that it names, and whether a probe allows that. */
  readonly raisesLoad?: true;
  readonly canSurge?: true;
  /** Whether a probe records a history, for an SLO `consistent`. */
  readonly recordsHistory?: true;
  /** Whether it publishes events and reads them back, for the SLOs about those. */
  readonly followsEvents?: true;
  readonly recordsWrites?: true;
  /** It only records if the drill sets this key. */
  readonly recordsOnlyWith?: string;
  /** The key with which a probe names an alert, for an SLO `firesWithin`. */
  readonly alertKey?: string;
  /** One sentence, for lists of kinds. */
  readonly summary?: string;
}

export interface Vocabulary {
  readonly faults: Readonly<Record<string, Kind>>;
  readonly probes: Readonly<Record<string, Kind>>;
}

const made = new WeakMap<Kind, z.ZodObject>();

export function belongsUnder(part: "faults" | "respond", { responds, mayRespond }: Kind): boolean {
  return mayRespond === true || (responds === true) === (part === "respond");
}

export function kindsUnder(
  part: "faults" | "respond",
  { faults }: Pick<Vocabulary, "faults">,
): Readonly<Record<string, Kind>> {
  return Object.fromEntries(Object.entries(faults).filter(([, kind]) => belongsUnder(part, kind)));
}

/** The common keys of a fault or response, plus its kind's. */
export function faultSchema(kind: Kind): z.ZodObject {
  return remember(kind, () =>
    kind.responds ? responseSchema(kind) : faultBase.extend({ ...kind.schema.shape, select: selectOf(kind) }),
  );
}

export function responseSchema(kind: Kind): z.ZodObject {
  return responseBase.extend({ ...kind.schema.shape, select: selectOf(kind) });
}

/** The common keys of a probe, plus its kind's. */
export function probeSchema(kind: Kind): z.ZodObject {
  return remember(kind, () =>
    probeBase
      .extend({ ...kind.schema.shape, select: selectOf(kind) })
      .check(...((kind.schema.def.checks ?? []) as z.core.$ZodCheck<object>[])),
  );
}

/** How a fault repeats; undefined if it doesn't, or if `repeat` is a setting of its plugin. */
export function repeatOf<T>({ repeat }: { readonly repeat?: T }, kind: Kind | undefined): T | undefined {
  return kind && "repeat" in kind.schema.shape ? undefined : repeat;
}

export function kindNamed(kinds: Readonly<Record<string, Kind>>, name: unknown): Kind | undefined {
  return typeof name === "string" && Object.hasOwn(kinds, name) ? kinds[name] : undefined;
}

function selectOf(kind: Kind): z.ZodOptional<z.ZodObject> {
  const taken = Object.fromEntries(kind.selects.map((key) => [key, true])) as Partial<Record<keyof Select, true>>;
  return selectSchema.pick(taken).optional();
}

/** Building a schema takes longer than using it, and a catalogue uses each many times. */
function remember(kind: Kind, make: () => z.ZodObject): z.ZodObject {
  const schema = made.get(kind) ?? make();
  made.set(kind, schema);
  return schema;
}

/** The SLOs that have to hold while the faults are in force, and that an outage breaks for good. */
export function uptimeSlos({ slos, probes, limits }: Pick<Scenario, "slos" | "probes" | "limits">): Slo[] {
  if (limits.quorumLoss === "expected") return [];
  return slos.filter((slo) => {
    const { failedShare, outageMs, totalOutageMs } = toleranceOf(slo);
    const isAboutReturn = slo.during === "recovery" || slo.outageUntilUndo === "expected";
    return (failedShare ?? outageMs ?? totalOutageMs) !== undefined && !isAboutReturn && !runsOnce(probes[slo.probe]);
  });
}

/** A drill's faults, then its responses. */
export function actsOf({ faults, respond = [] }: Pick<Scenario, "faults" | "respond">): readonly FaultSpec[] {
  return [...faults, ...respond];
}

export function isResponse({ id }: Pick<FaultSpec, "id">, { respond = [] }: Pick<Scenario, "respond">): boolean {
  return respond.some((response) => response.id === id);
}

/** Kept outside the limits, because those go into plans, hashes and journals, where a local path doesn't belong. */
const files = new WeakMap<object, string>();

/** Records which file these limits came from, for messages. */
export function rememberFile(limits: object, file: string): void {
  files.set(limits, file);
}

/** The file that these limits came from; undefined if a program built them. */
export function writtenIn(limits: object): string | undefined {
  return files.get(limits);
}
