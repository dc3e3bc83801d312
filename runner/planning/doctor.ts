import type { Scenario } from "../../scenarios/schema.ts";
import { advice, messageOf, type Grantor, type Inventory, type Plan } from "../core/index.ts";
import { allowsLoss, lockLeases } from "../environment/index.ts";
import { conditionalFor, type EtcdFaultRight, type Kinds, type EtcdProbeRight } from "../kinds/index.ts";
import {
  compactionDamage,
  isLook,
  mayWe,
  noAlarmId,
  visibleNamespaces,
  type EtcdMemberClient,
  type KubernetesClient,
  type Launch,
  type World,
} from "../platform/index.ts";
import { watchdogNeedsLease } from "../recovery/index.ts";
import type { Span } from "./calendar.ts";
import { dryRuns, findExamples, simulate } from "./iam/checks.ts";
import { absentFrom, haveUndo, rightsOf, type Rights } from "./permissions.ts";

/** Calls that only add detail to a plan; a plan that does need them reports that itself. */
const worksWithout: readonly string[] = ["ec2:DescribeInstanceAttribute", "ec2:DescribeNetworkInterfaces"];

export interface Diagnosis {
  /** Platforms that are needed and that the environment file does not name. */
  readonly absent: readonly string[];
  readonly missing: readonly string[];
  readonly deniedBy: readonly Grantor[];
  /** What can't be checked without doing it, with the reason. */
  readonly unknown: readonly string[];
  /** The actions among these that change something. */
  readonly untried?: readonly string[];
  readonly checked: number;
}

/**
 * The ids of the instances that a plan would hit with an action, and the launches of its groups that have no instances;
 * if empty, any running instance is used.
 */
export type InstancesFor = (action: string) => readonly (string | Launch)[];

/** Drills without a plan: an example of what they might hit is looked up. */
export interface Unplanned {
  readonly scenarios: readonly Scenario[];
  readonly kinds: Kinds;
}

/**
 * Asks Kubernetes and AWS whether the harness has these rights. Touches nothing.
 *
 * @param about the resources to ask AWS about, since permissions may depend on tags. For drills without a plan the
 * policy simulator is asked too; it can be wrong, so it only gives advice and never refuses a run.
 * @throws ExpectedError when an API can't be asked, or the credentials are for another account or cluster
 */
export async function examine(
  rights: Rights,
  world: World,
  about: InstancesFor | Unplanned = () => [],
): Promise<Diagnosis> {
  const { aws, kubernetes } = world.environment;
  const cluster = kubernetes && (await world.kubernetes());
  const parts = await Promise.all([
    cluster ? examineKubernetes(rights, cluster) : undefined,
    aws && rights.iam.length > 0 ? examineAws(rights, world, about) : undefined,
  ]);
  const found = parts.filter((part) => part !== undefined);
  return {
    absent: absentFrom(world.environment, rights),
    missing: found.flatMap(({ missing }) => missing),
    deniedBy: (["kubernetes", "aws"] as const).filter((_one, index) => (parts[index]?.missing.length ?? 0) > 0),
    unknown: found.flatMap(({ unknown }) => unknown),
    ...(parts[1]?.untried && { untried: parts[1].untried }),
    checked: found.reduce((total, { checked }) => total + checked, 0),
  };
}

/** The permissions that only some targets need. */
export async function examineConditional(scenarios: readonly Scenario[], kinds: Kinds, world: World) {
  const rights = rightsOf(scenarios, kinds, {
    looks: true,
    environment: world.environment,
    limitedTo: await visibleNamespaces(world),
  });
  const optional = new Set(
    scenarios.flatMap(({ faults }) => faults.flatMap(({ kind }) => kinds.faults[kind]!.permissions.optionalRbac ?? [])),
  );
  const conditional = new Set(
    scenarios.flatMap(({ faults }) => faults.flatMap((spec) => conditionalFor(kinds.faults[spec.kind], spec))),
  );
  const found = { missing: new Set<string>(), unknown: new Set<string>() };
  for (const { iam, rbac: rules = [], neededFor } of [
    ...[...optional].map((rule) => ({ iam: [], rbac: [rule], neededFor: rule.neededFor })),
    ...[...conditional].filter((one) => one.whenPlanned !== undefined),
  ]) {
    if (neededFor === undefined) continue;
    const rbac = rights.rbac.filter(({ resource }) => rules.some(({ resources }) => resources.includes(resource)));
    const { missing, unknown } = await examine({ ...rights, iam, rbac }, world, { scenarios, kinds });
    for (const line of missing) found.missing.add(`${line}, which is needed for ${neededFor}`);
    for (const line of unknown) found.unknown.add(`${line} (needed for ${neededFor})`);
  }
  return found;
}

/** Why a drill may not start, each with a remedy; empty if it may. {@link prepare} reports absent platforms itself. */
export function shortcomings({ missing }: Omit<Diagnosis, "deniedBy">): string[] {
  return missing.map((line) => `a permission is missing: ${line}; grant it, see ${advice("permissions")}`);
}

export interface Lacks extends Pick<Diagnosis, "deniedBy" | "untried"> {
  readonly says: readonly string[];
}

interface ToRun {
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly hasWatchdog: boolean;
  readonly plan?: Plan;
}

/**
 * Checks that a run has every permission needed to break and undo, and for its lock and watchdog.
 *
 * @throws as {@link examine}
 */
export async function notGranted(
  { scenario, kinds, hasWatchdog, plan }: ToRun,
  world: World,
  instancesFor: InstancesFor,
): Promise<Lacks> {
  const { watchdog, ...others } = world.environment;
  const environment = { ...others, ...(hasWatchdog && haveUndo([scenario], kinds) && { watchdog }) };
  const needed = rightsOf([scenario], kinds, { start: true, environment, plan });
  // A drill that needs nothing from Kubernetes must start while its API is down.
  const limitedTo = needed.rbac.length > 0 ? await visibleNamespaces(world) : undefined;
  const rights = limitedTo ? rightsOf([scenario], kinds, { start: true, environment, plan, limitedTo }) : needed;
  const diagnosis = await examine(rights, world, instancesFor);
  const isDeaf = environment.watchdog?.job && !(environment.kubernetes && lockLeases(environment).length > 0);
  return {
    says: [...shortcomings(diagnosis), ...(isDeaf ? [watchdogNeedsLease] : [])],
    deniedBy: diagnosis.deniedBy,
    untried: diagnosis.untried ?? [],
  };
}

type Found = Omit<Diagnosis, "absent" | "deniedBy">;

async function examineKubernetes({ rbac }: Rights, client: KubernetesClient): Promise<Found> {
  const accesses = rbac.flatMap(({ apiGroup, resource, verbs, namespace }) =>
    verbs.map((verb) => ({ apiGroup, resource, verb, namespace })),
  );
  const answers = await Promise.all(
    accesses.map(async (access) => ({ access, allowed: await mayWe(access, client.connection) })),
  );
  const missing = answers
    .filter(({ allowed }) => !allowed)
    .map(
      ({ access: { verb, resource, apiGroup, namespace } }) =>
        `Kubernetes: may not ${verb} ${resource}${apiGroup === "" ? "" : ` (${apiGroup})`} ${namespace === undefined ? "in the whole cluster" : `in namespace ${namespace}`}`,
    );
  return { missing, unknown: [], checked: accesses.length };
}

async function examineAws({ iam }: Rights, world: World, about: InstancesFor | Unplanned): Promise<Found> {
  const examples = typeof about === "function" ? undefined : await findExamples(about.scenarios, about.kinds, world);
  const answers = await dryRuns(iam, world, typeof about === "function" ? about : examples!.instancesFor);
  const open = iam.filter((action) => answers.get(action) === "unknown");
  const simulated =
    examples && open.length > 0
      ? await simulate(open, examples, world)
      : new Map(open.map((action) => [action, { answer: "unknown", says: "there is no dry run for these" } as const]));
  const denied = iam.filter((action) => answers.get(action) === "denied" && !worksWithout.includes(action));
  const parts = [...answers].flatMap(([action, answer]) => (typeof answer === "object" ? [{ action, ...answer }] : []));
  const unknown = [...simulated].filter(([, { answer }]) => answer === "unknown");
  return {
    missing: [
      ...denied.map((action) => `AWS: may not ${action}`),
      ...[...Map.groupBy(parts, ({ lacks, role }) => (role === undefined ? lacks : `${lacks} on ${role}`))].map(
        ([lacks, some]) => {
          const whole = some.filter((one) => one.lacks !== one.action).map(({ action }) => action);
          return `AWS: may not ${lacks}${whole.length === 0 ? "" : ` as part of ${whole.join(", ")}`}`;
        },
      ),
      ...[...simulated].flatMap(([action, { answer, says }]) =>
        answer === "denied" ? [`AWS: may not ${action}${says}`] : [],
      ),
    ].sort(),
    unknown: [...Map.groupBy(unknown, ([, { says }]) => says)].map(
      ([says, some]) => `${some.map(([action]) => action).join(", ")}: ${says}`,
    ),
    untried: unknown.map(([action]) => action).filter((action) => !isLook(action.slice(action.indexOf(":") + 1))),
    checked: iam.length - unknown.length,
  };
}

interface Findings {
  readonly shortcomings: string[];
  readonly warnings: string[];
}

/**
 * Whether all credentials outlast the drill: once they expire, its faults can't be undone. Credentials for platforms
 * that the drill doesn't use are ignored.
 */
export async function endOfCredentials(
  world: World,
  span: Span,
  seen: Pick<Inventory, "kubernetes" | "etcd">,
): Promise<Findings> {
  const all = await Promise.all([endOfSession(world, span), endOfWritten(world, span, seen)]);
  return {
    shortcomings: all.flatMap(({ shortcomings }) => shortcomings),
    warnings: all.flatMap(({ warnings }) => warnings),
  };
}

export async function endOfSession(world: World, { wallMs, takesMs }: Span): Promise<Findings> {
  const { aws } = world.environment;
  const endsMs = aws && (await (await world.sts()).endsBefore(wallMs + takesMs));
  if (endsMs === undefined) return { shortcomings: [], warnings: [] };
  const whose = aws?.profile === undefined ? "" : ` of profile ${aws.profile}`;
  const until = `this may take until ${timeOf(wallMs + takesMs)}`;
  if (endsMs !== "unknown")
    return {
      shortcomings: [
        `the AWS credentials${whose} expire at ${timeOf(endsMs)}, and ${until}: log in again, or shorten recovery.timeout`,
      ],
      warnings: [],
    };
  const warning = `the AWS credentials${whose} are a session with no known expiry, and ${until}: if it expires earlier, the faults can't be undone; for credentials in variables, set AWS_CREDENTIAL_EXPIRATION`;
  return { shortcomings: [], warnings: [warning] };
}

async function endOfWritten(
  { environment: { kubernetes, etcd }, written: credentials }: World,
  { wallMs, takesMs }: Span,
  seen: Pick<Inventory, "kubernetes" | "etcd">,
): Promise<Findings> {
  const written = await Promise.all([
    kubernetes && seen.kubernetes ? credentials.kubernetes() : undefined,
    etcd && seen.etcd ? credentials.etcd() : undefined,
  ]);
  const findings: Findings = { shortcomings: [], warnings: [] };
  const ending = written.filter((one) => one !== undefined).filter(({ endsMs }) => endsMs < wallMs + takesMs);
  for (const { says, endsMs, renewedByMs = 0 } of ending) {
    const expiry = `${says} expires at ${timeOf(endsMs)}, and this may take until ${timeOf(wallMs + takesMs)}`;
    if (wallMs < renewedByMs)
      findings.warnings.push(`${expiry}: unless the file is renewed by then, the faults can't be undone`);
    else findings.shortcomings.push(`${expiry}: renew it, or shorten recovery.timeout`);
  }
  return findings;
}

function timeOf(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
}

/**
 * No store has reached this revision: an authorized caller gets an error at once, and no member has to read all its
 * data.
 */
const futureRevision = 2 ** 52;
const timeoutMs = 3000;

/**
 * The permissions that drills need and the etcd user lacks: members only hash (HashKV) or defragment their data for
 * root, and newer versions also let only root compact, and raise and clear alarms.
 *
 * @returns reasons to refuse, and warnings, without duplicates
 */
export async function lacksAtEtcd(
  drills: readonly Pick<Scenario, "faults" | "probes">[],
  world: World,
  kinds: Kinds,
): Promise<Findings> {
  const needing = (right: EtcdProbeRight): string[] => [
    ...new Set(
      drills.flatMap(({ probes }) =>
        Object.entries(probes).flatMap(([name, spec]) => {
          const { etcd } = kinds.probes[spec.kind] ?? {};
          return etcd?.rights.includes(right) || etcd?.rightsFor?.(spec).includes(right) ? [name] : [];
        }),
      ),
    ),
  ];
  const [comparing, recording] = [needing("hash"), needing("optional-hash")];
  const faultsNeeding = (right: EtcdFaultRight): string[] => [
    ...new Set(
      drills.flatMap(({ faults }) =>
        faults.flatMap((spec) => {
          const { etcd } = kinds.faults[spec.kind] ?? {};
          return etcd?.rights.includes(right) || etcd?.rightsFor?.(spec).includes(right) ? [spec.id] : [];
        }),
      ),
    ),
  ];
  const [raising, defragmenting] = [faultsNeeding("alarms"), faultsNeeding("defragment")];
  const { etcd } = world.environment;
  const isAsked = (some: readonly string[]): boolean => etcd !== undefined && some.length > 0;
  const deniesHash =
    isAsked([...comparing, ...recording, ...defragmenting]) &&
    (await isDenied(world, (member) => member.hash(futureRevision, timeoutMs)));
  // That alarm was never raised, so clearing it changes nothing.
  const deniesAlarms =
    isAsked(raising) && (await isDenied(world, (member) => member.setNoSpace(noAlarmId, false, timeoutMs)));
  const writing = [
    ...needing("keys").map((name) => `probe ${name}`),
    ...faultsNeeding("keys").map((id) => `fault ${id}`),
  ];
  const deniesKeys =
    isAsked(writing) && (await isDenied(world, async (member) => member.keys(`${etcd!.prefix}alarms/`, timeoutMs)));
  const compacting = [
    ...needing("compact").map((name) => `probe ${name}`),
    ...faultsNeeding("compact").map((id) => `fault ${id}`),
  ];
  // etcd refuses to compact a future revision, so this changes nothing.
  const deniesCompaction =
    isAsked(compacting) &&
    allowsLoss(world.environment, compactionDamage) &&
    (await isDenied(world, (member) => member.compact(futureRevision, timeoutMs)));
  const login = etcd?.username === undefined ? "set etcd.username and etcd.password" : `grant it to ${etcd.username}`;
  const only = "only to users with the root role: set etcd.username to such a user";
  const why = `etcd gives the hash of its data (HashKV) ${only}`;
  return {
    shortcomings: [
      ...(deniesKeys
        ? writing.map((who) => `${who}: etcd denies access to the keys under ${etcd!.prefix}; ${login}`)
        : []),
      ...(deniesHash ? comparing.map((name) => `probe ${name}: ${why}, or leave the probe out`) : []),
      ...(deniesHash ? defragmenting.map((id) => `fault ${id}: etcd gives the right to defragment ${only}`) : []),
      ...(deniesCompaction ? compacting.map((who) => `${who}: etcd gives the right to compact ${only}`) : []),
      ...(deniesAlarms
        ? raising.map((id) => `fault ${id}: etcd gives the right to raise and clear alarms ${only}`)
        : []),
    ],
    warnings: deniesHash
      ? recording.map(
          (name) =>
            `probe ${name}: cannot check that the members hold the same data, because ${why}; until then, an SLO on its consistency can be broken or inconclusive, but never held`,
        )
      : [],
  };
}

/** Decided by the first member that answers. */
async function isDenied(world: World, ask: (member: EtcdMemberClient) => Promise<unknown>): Promise<boolean> {
  const { members } = await world.etcd();
  for (const member of members) {
    const [asked] = await Promise.allSettled([ask(member)]);
    if (asked.status === "fulfilled") return false;
    const why = messageOf(asked.reason);
    if (/permission denied|user name is empty/.test(why)) return true;
    if (/future revision/.test(why)) return false;
  }
  return false;
}
