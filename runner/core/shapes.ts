import { z } from "zod";

export const text = z.string();
export const number = z.number();
/** Present and true, or left out. */
export const flag = z.literal(true).optional();
export const counts = z.record(text, number);

export function list<T extends z.ZodType>(item: T): z.ZodType<readonly z.output<T>[]> {
  return z.array(item);
}

/** Something that is declared elsewhere and only passed on: just the given keys are checked. */
export function passedOn<T>(keys: z.ZodRawShape): z.ZodType<T> {
  return z.looseObject(keys) as z.ZodType as z.ZodType<T>;
}

/** One kind of fact: a code, what it means, and its figures. */
export function fact<Code extends string>(code: Code, means: string): z.ZodObject<{ code: z.ZodLiteral<Code> }>;
export function fact<Code extends string, Figures extends z.ZodRawShape>(
  code: Code,
  means: string,
  figures: Figures,
): z.ZodObject<{ code: z.ZodLiteral<Code> } & Figures>;
export function fact(code: string, means: string, figures: z.ZodRawShape = {}): z.ZodObject {
  return z.object({ code: z.literal(code), ...figures }).describe(means);
}

/** @param id what the JSON Schema and the docs call them */
export function oneOf<Facts extends readonly [z.ZodObject, ...z.ZodObject[]]>(
  id: string,
  description: string,
  facts: Facts,
): z.ZodType<z.output<Facts[number]>> {
  return z.discriminatedUnion("code", facts).meta({ id, description }) as z.ZodType as z.ZodType<
    z.output<Facts[number]>
  >;
}

export const ecsServiceSchema = z.object({
  cluster: text,
  name: text,
  desired: number,
  serving: number.describe("How many of its tasks were running, and healthy if they have a health check"),
  hasHealthCheck: flag,
});

export const targetSchema = z
  .object({
    kind: z.enum([
      "instance",
      "process",
      "member",
      "pod",
      "node",
      "workload",
      "load-balancer",
      "group",
      "eks-cluster",
      "interface",
      "database",
      "cache",
      "task",
      "external",
    ]),
    name: text.describe(
      "For an instance, the first label of its Name tag, such as peer-3; otherwise its name in Kubernetes",
    ),
    host: text
      .optional()
      .describe("The full host name, if the Name tag of the instance is one; many may share the first label"),
    id: text.describe(
      "The id of an instance, the name of a machine that the environment lists, a uid in Kubernetes or an etcd member's id; for a process, its machine's id and what identifies it there",
    ),
    machine: text.optional().describe("The id of a process's machine"),
    port: number.optional().describe("The port by which a process was found"),
    address: text.optional().describe("The address of an instance, or of a process's machine"),
    addsVoter: flag.describe("This etcd member stays up, and its cluster gets one more voter"),
    unit: text.optional().describe("The systemd unit, if all of its processes are hit"),
    processes: number.optional().describe("How many processes are hit, if there are several"),
    zone: text.describe("Empty if it is in no zone, or in several"),
    roles: list(text),
    holds: text.optional().describe("The role that was looked up to select it, such as primary"),
    group: text.optional().describe("Its Auto Scaling Group"),
    pool: text.optional().describe("Without a group, the tag of what replaces it: karpenter.sh/nodepool=default"),
    etcdMember: text.optional().describe("The id of the etcd member it hosts"),
    etcdName: text.optional().describe("For a process, the short host name by which probes know that member"),
    etcdHost: text.optional().describe("The host at which probes reach that member, if it isn't the machine's name"),
    namespace: text.optional().describe("The namespace of a pod or a workload"),
    workload: text.optional().describe("The owner of a pod, such as deployment/web; for a workload, itself"),
    owners: z
      .array(text)
      .readonly()
      .optional()
      .describe("Its other owners, such as the custom resource behind a StatefulSet"),
    node: text.optional().describe("The Kubernetes node that a pod runs on, or that an instance hosts"),
    container: text.optional().describe("The container that is hit, if it isn't the whole pod"),
    addresses: list(text).optional().describe("The addresses of a pod or a task that has its own"),
    ports: list(number).optional().describe("The ports of a machine whose traffic is hit, if it isn't all of them"),
    takes: number.optional().describe("How many of a workload's pods are removed"),
    tags: z.record(text, text).optional().describe("The tags of an AWS resource, except for an ordinary instance"),
    managed: z
      .object({
        arn: text,
        related: list(z.object({ name: text, tags: z.record(text, text).optional() })).describe(
          "Its members and owners",
        ),
        available: number.describe("How many of its members were available"),
        service: ecsServiceSchema.optional().describe("The ECS service of a task"),
      })
      .optional()
      .describe("What AWS reported about a database, a cache or a task before the fault"),
    external: z
      .object({
        noun: text.describe("What it is, such as container"),
        id: text.describe("The plugin's own id for it"),
        labels: z.record(text, text).optional(),
        inZone: number.describe("How many targets the plugin listed in its zone"),
        isDeclared: flag.describe("The environment file names it under `hits`. Nothing says what depends on it"),
      })
      .optional()
      .describe("What a plugin reported about a target of its own, or what a command says it hits"),
    survives: flag.describe("It survives the fault (it is cut off, or loses its disk), so nothing replaces it"),
    silenced: flag.describe("It does not answer while the fault lasts: it is stopped, frozen or cut off"),
    isCutOff: flag.describe("It keeps running, but cannot be reached"),
  })
  .meta({ id: "target" });

export type Target = Readonly<z.output<typeof targetSchema>>;

const expectedTime = z.object({
  of: text.describe("longest outage, recovery, or a percentile such as p99"),
  minMs: number,
  maxMs: number,
});

export const expectationSchema = z
  .object({
    slo: text,
    verdict: z.enum(["held", "broken"]).optional().describe("Left out if either is possible"),
    times: list(expectedTime)
      .optional()
      .describe("The times that it is expected to measure: 19 of 20 runs fall within these"),
    runs: number.describe("How many earlier runs on this platform it is based on; 0 if it follows from the plan"),
    held: number.optional().describe("In how many of those it held"),
    says: text.describe("Why, such as: held in all 6 runs here"),
  })
  .describe("The expected result of an SLO, as far as it is known before the first fault");

export type Expectation = Readonly<z.output<typeof expectationSchema>>;
export type ExpectedTime = Readonly<z.output<typeof expectedTime>>;

export const wellAgainSchema = z
  .object({
    probe: text,
    minMs: number,
    maxMs: number.optional().describe("Left out if it hadn't recovered by the end of the run"),
    onceUndone: flag.describe(
      "It only recovered after the drill had undone the fault; otherwise the outage would have continued",
    ),
  })
  .describe("When a probe recovered for good, in milliseconds after the first fault");

export const counterpartSchema = z.object({ run: text, well: list(wellAgainSchema) });

export type WellAgain = Readonly<z.output<typeof wellAgainSchema>>;
/** An earlier run of the same drill on the same platform, without responses if this one has them, and vice versa. */
export type Counterpart = Readonly<z.output<typeof counterpartSchema>>;

export const dependencyUseSchema = z
  .object({
    id: text.describe("The id of the target"),
    name: text,
    attempts: number
      .optional()
      .describe(
        "Packets that would have opened a connection or carried data, or else the lookups of a name that didn't resolve. firedrill's own checks don't count. Left out with a NetworkPolicy, which counts nothing",
      ),
    start: z
      .enum(["ready", "not-ready", "crashed", "not-restarted"])
      .optional()
      .describe("How far the application got, if it was restarted without the dependency"),
    keptState: flag.describe(
      "A new pod might fare worse: its init containers, sidecars or emptyDir volumes did not start afresh",
    ),
    kept: z.enum(["containers", "volumes"]).optional().describe("With `keptState`: `volumes` if nothing else was kept"),
  })
  .meta({ id: "dependencyUse" });
export type DependencyUse = z.output<typeof dependencyUseSchema>;

export const portNumber = z.int().min(1).max(65_535);
