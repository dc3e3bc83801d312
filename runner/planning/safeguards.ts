// What an environment file must say before anything on its platform is hit: which platform it is, what has opted in,
// and how much may be hit.
import { writtenIn, type Scenario } from "../../scenarios/schema.ts";
import {
  asRefusals,
  breaksNothing,
  commandLines,
  type Inventory,
  type Plan,
  type PlannedFault,
  type Reason,
  type Refusal,
  type Target,
} from "../core/index.ts";
import { hasLimitsKey, hasLocalLock, sharedLockLine, type Environment } from "../environment/index.ts";
import { kubectl } from "../platform/index.ts";
import { missingBounds } from "./limits.ts";

type Limit = keyof Environment["limits"];

interface SafeguardsInput {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly inventory: Inventory;
  readonly plan: Pick<Plan, "faults" | "responses" | "blastRadius">;
  /** The YAML of the `limits` and `optIn` that the file lacks altogether. It is only called if one is missing. */
  readonly propose: () => Promise<string> | string;
}

/** Why the environment file says too little to allow this plan, each with the lines to add. A lab needs nothing. */
export async function safeguardRefusals(input: SafeguardsInput): Promise<Refusal[]> {
  const { scenario, environment, plan } = input;
  const changes = [...(breaksNothing(scenario) ? [] : plan.faults), ...(plan.responses ?? [])];
  const unlocked = changes.length === 0 ? [] : asRefusals("environment", withoutSharedLock(environment));
  // Nobody knows what is behind a URL, so `traffic` is both the opt-in and the limit of a load that is sent there.
  if (environment.enter || changes.every(({ surge, loadedPods }) => surge && !loadedPods)) return unlocked;
  // What a command's `hits` declares has opted in by being named in the file.
  const isDeclared = changes.every(
    ({ targets }) => targets.length > 0 && targets.every((one) => one.external?.isDeclared),
  );
  const isBounded = missingBounds(environment).every((bound) => bound === "optIn" && isDeclared);
  const unbounded = isBounded ? [] : [withoutBounds(environment, await input.propose())];
  return [
    ...unlocked,
    ...asRefusals("environment", [...unnamedCluster(input), ...unbounded]),
    ...unlimitedKinds(environment, plan),
  ];
}

/** The refusal for an environment without `limits` or `optIn`, which ends with the YAML to copy into its file. */
export function withoutBounds(environment: Environment, proposal: string): Reason {
  const missing = missingBounds(environment);
  const open = { limits: "how much", optIn: "what" };
  const summary = `environment ${environment.name} has no ${missing.join(" and no ")}, so it doesn't say ${missing.map((bound) => open[bound]).join(" or ")} may be hit`;
  const replaces = missing.includes("limits") && hasLimitsKey(environment) ? ", in place of its limits" : "";
  const isOnlyComments = proposal.split("\n").every((line) => line === "" || line.startsWith("#"));
  if (isOnlyComments) return { summary, message: `${summary}; ${proposal.replace(/^# /, "").trimEnd()}` };
  return { summary, message: `${summary}; add this to ${fileOf(environment)}${replaces}:\n${proposal}` };
}

/** With a lock on one machine, no colleague could stop a drill in production, or hold it during an incident. */
function withoutSharedLock(environment: Environment): Reason[] {
  if (!environment.protected || environment.enter || !hasLocalLock(environment)) return [];
  const summary = `environment ${environment.name} is protected, but its lock is on this machine alone`;
  return [
    {
      summary,
      message: `${summary}, so nobody else could stop this drill; add this to ${fileOf(environment)}, with a place that your team shares:\n${sharedLockLine(environment)}\n`,
    },
  ];
}

/** AWS's account and etcd's cluster id are required by the file's schema. */
function unnamedCluster({ environment, inventory: { kubernetes: cluster } }: SafeguardsInput): Reason[] {
  const { kubernetes, name } = environment;
  if (!kubernetes || (kubernetes.clusterUid ?? kubernetes.namespaceUid) !== undefined) return [];
  const summary = `environment ${name} doesn't identify its Kubernetes cluster`;
  const ask = kubectl(environment, "get", "namespace", "kube-system", "-o", "jsonpath={.metadata.uid}");
  const line = cluster
    ? `:\n  ${cluster.namespaced ? "namespaceUid" : "clusterUid"}: ${cluster.uid}\n`
    : ` the key clusterUid, with the output of:${commandLines(ask)}`;
  return [
    {
      summary,
      message: `${summary}, and context ${kubernetes.context} could lead to any; check that it leads to the right one, then add under kubernetes in ${fileOf(environment)}${line}`,
    },
  ];
}

/** A limit on pods says nothing about machines, so each kind of target needs a limit that counts it. */
export function unlimitedKinds(environment: Environment, { faults, blastRadius }: SafeguardsInput["plan"]): Refusal[] {
  if (environment.enter || missingBounds(environment).includes("limits")) return [];
  const isSet = (key: Limit): boolean => ![undefined, "all"].includes(environment.limits[key] as string | undefined);
  const open = faults
    .flatMap(selectedBy)
    .map(limitsOn)
    .flatMap((keys) => (keys.some(isSet) ? [] : keys.slice(0, 1)));
  return [...new Set(open)].map((key) => {
    const summary = `environment ${environment.name} doesn't limit how many ${key} may be hit`;
    const needed = (blastRadius as Partial<Record<Limit, unknown>>)[key];
    return {
      code: "environment",
      summary,
      message: `${summary}; to allow this drill, add under limits in ${fileOf(environment)}:\n  ${key}: ${Number(needed ?? 1)}\n`,
    };
  });
}

/** The limit on machines or nodes also bounds the pods that go down with them. */
function selectedBy({ targets }: PlannedFault): readonly Target[] {
  const hitsHosts = targets.some(({ kind }) => kind === "instance" || kind === "node");
  return hitsHosts ? targets.filter(({ kind }) => kind !== "pod") : targets;
}

/** The limits that count a target, with the most general one first. `tooManyExternal` covers a plugin's targets. */
function limitsOn({ kind, etcdMember, node, group, survives, takes }: Target): Limit[] {
  const asMember: Limit[] = etcdMember !== undefined && !survives ? ["etcdMembersDown"] : [];
  switch (kind) {
    case "instance":
      return [
        "instances",
        ...asMember,
        ...(node === undefined ? [] : ["nodes" as const]),
        ...(group === undefined || survives ? [] : ["groupPercent" as const]),
      ];
    case "process":
      return ["instances", ...asMember];
    case "pod":
      return ["pods", ...asMember, ...(survives ? [] : ["podsOfWorkload" as const])];
    case "workload":
      return takes ? ["pods", "podsOfWorkload"] : [];
    case "task":
      return ["tasks", "tasksOfService"];
    case "node":
    case "database":
    case "cache":
      return [`${kind}s`];
    default:
      return [];
  }
}

function fileOf({ limits }: Environment): string {
  return writtenIn(limits) ?? "its file";
}
