import type { Scenario } from "../../../scenarios/schema.ts";
import {
  exitCodes,
  forEachConcurrently,
  managedOptIn,
  matchesPatterns,
  messageOf,
  type Group,
  type Instance,
} from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Kinds } from "../../kinds/index.ts";
import {
  codeOf,
  DryRunIgnored,
  isDenied,
  turnOf,
  type DryRun,
  type Launch,
  type SimulatedCalls,
  type SimulatedRight,
  type World,
} from "../../platform/index.ts";
import { ownershipTagKeys } from "../../undoing/index.ts";
import {
  actions,
  arnsOf,
  changesManaged,
  namedArns,
  narrowedArns,
  partitionOf,
  taggingActions,
  targetPatterns,
  viaEc2,
  type ResourceType,
  type Whose,
} from "./actions.ts";
import { isShiftAction, shiftedArns, shiftedResourceKey } from "./shifts.ts";

/** Sample targets to ask about: what AWS allows may depend on their tags. */
export interface Examples {
  /** One instance's id; empty for any running instance; undefined if none may be hit. */
  instancesFor(action: string): readonly string[] | undefined;
  instanceFor(action: string): Pick<Instance, "id" | "name" | "tags"> | undefined;
  groupFor(action: string): Pick<Group, "name" | "arn" | "tags"> | undefined;
  /** The ARNs of the keys that volumes of such instances are encrypted with. */
  keysFor(action: string): readonly string[];
  /** The ARN of one that the drills name; it may end in `*`. */
  named(type: ResourceType): string;
  /** The tags of a database, cache or task that has opted in. */
  readonly managedTags: Readonly<Record<string, string>>;
  /** The ARN of a group or cluster that the drills shift away from a zone. */
  readonly shifted?: string | undefined;
}

/** Finds them by the tags that the environment and its roles require. What can't be read is left out. */
export async function findExamples(scenarios: readonly Scenario[], kinds: Kinds, world: World): Promise<Examples> {
  const [ec2, autoScaling] = await Promise.all([world.ec2(), world.autoScaling()]);
  const [instances, groups, volumes] = await Promise.all([
    seen(ec2.instances()),
    seen(autoScaling.groups()),
    seen(ec2.volumes()),
  ]);
  // Prefer one with a volume: more can be asked about it.
  const running = instances
    .filter(({ state }) => state === "running")
    .sort((a, b) => Number(b.volumes.length > 0) - Number(a.volumes.length > 0));
  const mayHit = (action: string) => {
    const patterns = targetPatterns(action, scenarios, kinds, world.environment);
    return ({ tags }: { readonly tags: Readonly<Record<string, string>> }): boolean =>
      patterns.some((one) => matchesPatterns(tags, one));
  };
  return {
    instancesFor(action) {
      const one = running.find(mayHit(action));
      return one ? [one.id] : running.length === 0 ? [] : undefined;
    },
    managedTags: managedOptIn(world.environment),
    named: (type) =>
      namedArns(type, scenarios, kinds, world.environment.aws!)[0] ?? arnsOf(type, world.environment.aws!),
    shifted: shiftedArns(scenarios, kinds, world.environment.aws!)[0],
    instanceFor: (action) => running.find(mayHit(action)),
    groupFor(action) {
      const target = running.find(mayHit(action));
      return (
        groups.find(mayHit(action)) ??
        groups.find(({ members }) => members.some(({ instanceId }) => instanceId === target?.id))
      );
    },
    keysFor(action) {
      const targets = new Set(running.filter(mayHit(action)).map(({ id }) => id));
      return [
        ...new Set(
          volumes.flatMap(({ kmsKey, attachment }) =>
            kmsKey !== undefined && attachment && targets.has(attachment.instanceId) ? [kmsKey] : [],
          ),
        ),
      ];
    },
  };
}

async function seen<T>(looking: Promise<readonly T[]>): Promise<readonly T[]> {
  try {
    return await looking;
  } catch (error) {
    if (isDenied(error)) return [];
    throw error;
  }
}

/** The resources that are created with our ownership tags. */
const makesMarked: readonly string[] = ["ec2:CreateLaunchTemplate", "ec2:CreateNetworkAcl", "ec2:CreateSecurityGroup"];

const atOnce = 4;

/**
 * Asks EC2 which of these actions are allowed; other services have no dry run.
 *
 * @param instancesFor as for {@link Ec2DryRun.examples}; undefined means no instance
 * @throws DryRunIgnored if EC2 carried out a dry run for real
 */
export async function dryRuns(
  iam: readonly string[],
  world: World,
  instancesFor: (action: string) => readonly (string | Launch)[] | undefined,
): Promise<ReadonlyMap<string, DryRun>> {
  const ec2 = await world.ec2();
  const answers = new Map<string, DryRun>(iam.map((action) => [action, "unknown"]));
  // Drills that remove no tags only tag what they create, which the dry run of the creation covers.
  const marksOnlyNew = !iam.includes("ec2:DeleteTags") && iam.some((action) => makesMarked.includes(action));
  if (marksOnlyNew) answers.set("ec2:CreateTags", "allowed");
  const asked = iam
    .filter((action) => /^(ec2:|iam:PassRole$)/.test(action) && !(marksOnlyNew && action === "ec2:CreateTags"))
    .map((action) => ({ action, call: action.slice(action.indexOf(":") + 1), instances: instancesFor(action) }));
  const alike = Map.groupBy(asked, ({ instances }) => JSON.stringify(instances));
  const examples = new Map(
    await Promise.all(
      [...alike].map(
        async ([key, some]) =>
          [
            key,
            some[0]!.instances
              ? await ec2.examples(
                  some.map(({ call }) => call),
                  some[0]!.instances,
                )
              : { instances: [] },
          ] as const,
      ),
    ),
  );
  const turns = Map.groupBy(asked, ({ call }) => turnOf(call));
  for (const [, turn] of [...turns].sort(([a], [b]) => a - b)) {
    if ([...answers.values()].includes("ignored")) break;
    const failures = await forEachConcurrently(
      turn,
      atOnce,
      async ({ action, call, instances }) =>
        void answers.set(action, await ec2.mayWe(call, examples.get(JSON.stringify(instances))!)),
    );
    if (failures.length > 0) throw together(failures);
  }
  return answers;
}

/** Each failure reports a different action that was carried out. */
function together(failures: readonly unknown[]): unknown {
  const ignored = failures.filter((error) => error instanceof DryRunIgnored);
  return ignored.length > 1
    ? new DryRunIgnored(ignored.map(messageOf).join("\n"), exitCodes.refused)
    : (ignored[0] ?? failures[0]);
}

export interface Simulated {
  readonly answer: "allowed" | "denied" | "unknown";
  /** For a denial: on what, and what may allow it anyway. Otherwise why it isn't known. */
  readonly says: string;
}

/**
 * For actions without a dry run. The simulator's answer isn't final: it knows neither session nor resource policies.
 * Never rejects because of a missing permission or answer.
 */
export async function simulate(
  asked: readonly string[],
  examples: Examples,
  world: World,
): Promise<ReadonlyMap<string, Simulated>> {
  const answers = new Map<string, Simulated>(
    asked.map((action) => [action, { answer: "unknown", says: "nothing was found to ask about" }]),
  );
  const questions = asked.flatMap((action) => questionOn(action, examples, world.environment.aws!) ?? []);
  const unknown = (says: string) =>
    new Map(
      asked.map((action) => [action, { answer: "unknown", says: `there is no dry run for these${says}` } as const]),
    );
  if (questions.length === 0) return answers;
  let role = "";
  try {
    const principal = await principalOf(world);
    if (principal === undefined) return unknown(", and AWS's policy simulator knows only users and roles");
    role = principal;
    const iam = await world.iam();
    const alike = Map.groupBy(questions, ({ calls }) => JSON.stringify(calls));
    await Promise.all(
      [...alike.values()].map(async (some) => {
        const { calls, on } = some[0]!;
        for (const right of await iam.simulate(principal, { ...calls, actions: some.map(({ action }) => action) }))
          answers.set(right.action, verdictOn(right, on));
      }),
    );
    return answers;
  } catch (error) {
    const wanted = isDenied(error)
      ? "iam:SimulatePrincipalPolicy"
      : codeOf(error) === "NoSuchEntityException"
        ? "iam:GetRole"
        : undefined;
    return unknown(
      wanted === undefined
        ? `, and AWS's policy simulator can't be asked: ${messageOf(error)}`
        : `; the optional right ${wanted} on ${role} would let doctor ask AWS's policy simulator`,
    );
  }
}

/**
 * The user or role whose policies count for these credentials; undefined for an account's root and for federated users.
 */
async function principalOf(world: World): Promise<string | undefined> {
  const sts = await world.sts();
  await sts.accountId();
  const arn = sts.callerArn() ?? "";
  if (arn.includes(":user/")) return arn;
  const [, account, name] = /:(\d+):assumed-role\/([^/]+)/.exec(arn) ?? [];
  if (name === undefined) return undefined;
  try {
    return await (await world.iam()).roleArn(name);
  } catch (error) {
    if (!isDenied(error)) throw error;
    // A session's ARN doesn't include its role's path, and most roles have none.
    return `arn:${partitionOf(world.environment.aws!.region)}:iam::${account}:role/${name}`;
  }
}

interface Question {
  readonly action: string;
  readonly calls: Omit<SimulatedCalls, "actions">;
  /** The rest of a denial's message. */
  readonly on: string;
}

/** The simulator needs the call's resource and its tags. Undefined if there is no such resource. */
function questionOn(
  action: string,
  { instanceFor, groupFor, keysFor, named, managedTags, shifted }: Examples,
  aws: NonNullable<Environment["aws"]>,
): Question | undefined {
  const { region, accountId } = aws;
  const about = Object.entries(actions[action] ?? {}) as [ResourceType, Whose][];
  const vpc: Record<string, string> =
    aws.policy?.vpcs && action.startsWith("ec2:") ? { "ec2:Vpc": narrowedArns("vpc", aws)[0]! } : {};
  const context = {
    "aws:RequestedRegion": region,
    ...vpc,
    ...(taggingActions.includes(action) || about.some(([, whose]) => whose === "new") ? requestTags : {}),
  };
  if (about.length === 0)
    return action === "ec2:RunInstances" ? undefined : { action, calls: { resources: ["*"], context }, on: "" };
  if (shifted !== undefined && isShiftAction(action))
    return { action, calls: { resources: ["*"], context: { ...context, [shiftedResourceKey]: shifted } }, on: "" };
  // A fault later changes and deletes what it created and tagged. The same goes for FIS experiments and web ACLs.
  if (about.every(([, whose]) => whose === "ours") || /^(fis|wafv2|arc-zonal-shift):/.test(action)) {
    return {
      action,
      calls: {
        resources: about.map(([type, whose]) =>
          (whose === "named" ? named(type) : arnsOf(type, aws)).replace(/\*$/, "firedrill"),
        ),
        context: { ...context, ...resourceTags("ec2", ownTags) },
      },
      on: "",
    };
  }
  if (changesManaged(action)) {
    const resources = about.map(([type]) =>
      arnsOf(type, aws).replace(/\*$/, type === "task" ? "firedrill/0" : "firedrill"),
    );
    const tags = resourceTags(action.split(":")[0]!, managedTags);
    return { action, calls: { resources, context: { ...context, ...tags } }, on: " on everything that has opted in" };
  }
  const [[type] = []] = about;
  const instance = action === "ssm:SendCommand" ? instanceFor(action) : undefined;
  if (instance) {
    const resources = about.map(([one]) =>
      one === "instance" ? arnsOf(one, aws).replace(/\*$/, instance.id) : arnsOf(one, aws),
    );
    return {
      action,
      calls: { resources, context: { ...context, ...resourceTags("ssm", instance.tags) } },
      on: ` on ${instance.name}`,
    };
  }
  const group = type === "autoScalingGroup" ? groupFor(action) : undefined;
  if (group?.arn !== undefined)
    return {
      action,
      calls: { resources: [group.arn], context: { ...context, ...resourceTags("autoscaling", group.tags) } },
      on: ` on group ${group.name}`,
    };
  const keys = type === "key" ? keysFor(action) : [];
  if (keys.length === 0) return undefined;
  const byEc2 = { "kms:ViaService": viaEc2(region), "kms:CallerAccount": accountId, "kms:GrantIsForAWSResource": true };
  return {
    action,
    calls: { resources: keys, context: { ...context, ...byEc2 } },
    on: ` on ${keys.join(", ")}, unless the key's own policy allows it, as that of AWS's own key does`,
  };
}

const ownTags = Object.fromEntries(Object.values(ownershipTagKeys).map((key) => [key, "doctor"]));
const requestTags = {
  "aws:TagKeys": Object.keys(ownTags),
  ...Object.fromEntries(Object.entries(ownTags).map(([key, value]) => [`aws:RequestTag/${key}`, value])),
};

/** Services have their own condition keys for resource tags. */
function resourceTags(service: string, tags: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(tags).flatMap(([key, value]) => [
      [`aws:ResourceTag/${key}`, value],
      [`${service}:ResourceTag/${key}`, value],
    ]),
  );
}

function verdictOn({ action, isAllowed, deniedBy, missing }: SimulatedRight, on: string): Simulated {
  if (isAllowed) return { answer: "allowed", says: "" };
  const open = missing.filter((key) => isOnlyInCalls(key, action));
  if (open.length > 0)
    return { answer: "unknown", says: `policies ask for ${open.join(", ")}, which only a real call has` };
  // The simulator doesn't reveal the conditions of an organization's policies.
  if (deniedBy === "organization")
    return {
      answer: "unknown",
      says: "AWS's policy simulator says that the organization denies these, without knowing all that its policies ask for",
    };
  return {
    answer: "denied",
    says: `${on}${deniedBy === "boundary" ? ", as the permissions boundary does not allow it" : ""}`,
  };
}

/** Tags that weren't passed don't exist. Keys that policies need for other services' calls are listed as well. */
function isOnlyInCalls(key: string, action: string): boolean {
  if (/^(\w+:(Resource|Request)Tag\/|aws:TagKeys$|ec2:(Attribute|CreateAction|LaunchTemplate)$)/.test(key))
    return false;
  return ["aws", action.split(":")[0]].includes(key.split(":")[0]);
}
