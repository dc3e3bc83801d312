/** The actions of AWS FIS whose targets can be resolved and guarded, as its actions reference describes them. */
import { parseIsoDuration } from "../../../../scenarios/duration.ts";
import type { FisTemplate } from "../../../platform/index.ts";

/** What a drill has to list under `allow` before its template may hit it. */
export const resourceClasses = [
  "spot-instances",
  "groups",
  "roles",
  "volumes",
  "subnets",
  "databases",
  "caches",
  "load-balancers",
] as const;
export type ResourceClass = (typeof resourceClasses)[number] | "instances";

const resourceTypes: Readonly<Record<ResourceClass, string>> = {
  instances: "aws:ec2:instance",
  "spot-instances": "aws:ec2:spot-instance",
  groups: "aws:ec2:autoscaling-group",
  roles: "aws:iam:role",
  volumes: "aws:ec2:ebs-volume",
  subnets: "aws:ec2:subnet",
  databases: "aws:rds:cluster",
  caches: "aws:elasticache:replicationgroup",
  "load-balancers": "aws:arc:zonal-shift-managed-resource",
};

const capacity = ["duration", "availabilityZoneIdentifiers", "percentage"];
const actions = {
  "aws:ec2:stop-instances": {
    verb: "stop",
    hits: "instances",
    parameters: ["startInstancesAfterDuration", "completeIfInstancesTerminated"],
  },
  "aws:ec2:reboot-instances": { verb: "reboot", hits: "instances", parameters: [] },
  "aws:ec2:send-spot-instance-interruptions": {
    verb: "interrupt",
    hits: "spot-instances",
    parameters: ["durationBeforeInterruption"],
  },
  "aws:ec2:asg-insufficient-instance-capacity-error": {
    verb: "deny capacity to group",
    hits: "groups",
    parameters: capacity,
  },
  "aws:ec2:api-insufficient-instance-capacity-error": {
    verb: "deny capacity to role",
    hits: "roles",
    parameters: capacity,
  },
  "aws:ebs:pause-volume-io": { verb: "pause", hits: "volumes", parameters: ["duration"] },
  "aws:ebs:volume-io-latency": {
    verb: "slow down",
    hits: "volumes",
    parameters: [
      "duration",
      "readIOPercentage",
      "readIOLatencyMilliseconds",
      "writeIOPercentage",
      "writeIOLatencyMilliseconds",
    ],
  },
  "aws:network:disrupt-connectivity": {
    verb: "cut off",
    hits: "subnets",
    parameters: ["duration", "scope", "prefixListIdentifier"],
  },
  "aws:rds:failover-db-cluster": { verb: "fail over", hits: "databases", parameters: [] },
  "aws:elasticache:replicationgroup-interrupt-az-power": {
    verb: "cut the power of",
    hits: "caches",
    parameters: ["duration"],
  },
  "aws:arc:start-zonal-autoshift": {
    verb: "shift traffic of",
    hits: "load-balancers",
    parameters: ["duration", "availabilityZoneIdentifier", "managedResourceTypes", "zonalAutoshiftStatus"],
  },
} as const satisfies Record<string, { verb: string; hits: ResourceClass; parameters: readonly string[] }>;
const supported = new Map(Object.entries(actions));
const wait = "aws:fis:wait";

/** By the `scope` of a network disruption: what the subnets are cut off from. */
export const scopes: ReadonlyMap<string | undefined, string> = new Map([
  ["all", "everything"],
  ["availability-zone", "the other zones"],
  ["vpc", "all outside the VPC"],
  ["s3", "S3"],
  ["s3express", "S3 Express One Zone"],
  ["dynamodb", "DynamoDB"],
  ["prefix-list", "a prefix list"],
]);

const refused: readonly (readonly [start: string, why: string])[] = [
  ["aws:ec2:terminate-instances", "terminates instances, which cannot be undone; use the fault instance-terminate"],
  [
    "aws:ssm:",
    "runs a command, and firedrill cannot see what that hits or leaves behind; use a machine fault such as cpu-pressure or network-slow",
  ],
  [
    "aws:network:",
    "changes a network, and firedrill cannot count what that cuts off; use zone-partition or network-cut",
  ],
  ["aws:eks:", "does not target EC2 instances, so its targets cannot be counted; use a pod or node fault"],
  ["aws:rds:reboot-db-instances", "is not supported; use the fault rds-failover"],
  ["aws:ecs:stop-task", "is not supported; use the fault ecs-task-stop"],
  [
    "aws:elasticache:interrupt-cluster-az-power",
    "is not supported; use aws:elasticache:replicationgroup-interrupt-az-power",
  ],
  ["", "is not supported: firedrill cannot tell what it hits or whether it is undone; remove it from the template"],
];

/** One supported action on one target of a template. */
export interface Step {
  /** The names of the action and of its target in the template. */
  readonly action: string;
  readonly by: string;
  readonly verb: (typeof actions)[keyof typeof actions]["verb"];
  readonly hits: ResourceClass;
  readonly parameters: Readonly<Record<string, string>>;
  /** At the earliest, from the start of the experiment. */
  readonly startMs: number;
  /** Zero if the template gives none. */
  readonly durationMs: number;
}

const durationKeys = ["duration", "startInstancesAfterDuration", "durationBeforeInterruption"];

/**
 * In the order in which they start.
 *
 * @param empty the targets that match nothing: their actions are skipped, and take no time
 */
export function stepsOf({ actions: all }: Pick<FisTemplate, "actions">, empty: readonly string[] = []): Step[] {
  const durationOf = (name: string): number => {
    const { parameters = {}, targets = {} } = all[name] ?? {};
    if (Object.values(targets).some((by) => empty.includes(by))) return 0;
    return Math.max(...durationKeys.map((key) => parseIsoDuration(parameters[key] ?? "") ?? 0));
  };
  // FIS rejects a template whose actions wait for each other.
  const startOf = (name: string): number =>
    Math.max(0, ...(all[name]?.startAfter ?? []).map((one) => startOf(one) + durationOf(one)));
  return Object.entries(all)
    .flatMap(([action, { actionId, targets, parameters }]) => {
      const kind = supported.get(actionId);
      if (!kind) return [];
      const step = {
        action,
        verb: kind.verb,
        hits: kind.hits,
        parameters,
        startMs: startOf(action),
        durationMs: durationOf(action),
      };
      return Object.values(targets).flatMap((by) => (empty.includes(by) ? [] : [{ ...step, by }]));
    })
    .sort((a, b) => a.startMs - b.startMs);
}

export function onlyStopsAndReboots(steps: readonly Step[]): boolean {
  return steps.every(({ hits }) => hits === "instances");
}

/** It holds its targets down until it ends, unlike a reboot, an interruption or a failover. */
export function lasts({ verb }: Step): boolean {
  return verb !== "reboot" && verb !== "interrupt" && verb !== "fail over";
}

/** What is wrong with a template, whatever its targets match. */
export function whyRefused(template: FisTemplate): string[] {
  const { accountTargeting, emptyTargetResolutionMode: mode } = template.experimentOptions ?? {};
  const steps = stepsOf(template);
  const ofActions = Object.entries(template.actions).flatMap(([name, action]) =>
    flawsOf(action).map((flaw) => `action ${name} of the template (${action.actionId}) ${flaw}`),
  );
  const ofTargets = steps.flatMap(({ by, hits }) => {
    const { resourceType = "unknown", selectionMode = "ALL" } = template.targets[by] ?? {};
    if (resourceType !== resourceTypes[hits])
      return `target ${by} of the template is of type ${resourceType}, but only ${resourceTypes[hits]} can be counted; remove it from the template`;
    return selectedCount(selectionMode, 1) === undefined
      ? `target ${by} of the template has the selection mode ${selectionMode}, which is not supported; use ALL, COUNT or PERCENT`
      : [];
  });
  return [
    ...((accountTargeting ?? "single-account") === "single-account"
      ? []
      : [
          "the template targets other accounts, where firedrill cannot count what it hits; use a single-account template",
        ]),
    ...(["fail", "skip"].includes(mode ?? "fail")
      ? []
      : [`the template's emptyTargetResolutionMode is ${mode}; use fail or skip`]),
    ...ofActions,
    ...new Set(ofTargets),
    ...(ofActions.length === 0 && !steps.some(breaks)
      ? ["no action of the template breaks anything; use another template"]
      : []),
  ];
}

export function breaks({ hits }: Step): boolean {
  return hits !== "load-balancers";
}

function flawsOf({ actionId, parameters }: FisTemplate["actions"][string]): string[] {
  const known: readonly string[] | undefined = actionId === wait ? ["duration"] : supported.get(actionId)?.parameters;
  if (!known) return [refused.find(([start]) => actionId.startsWith(start))![1]];
  return Object.entries(parameters).flatMap(([key, value]) => {
    if (!known.includes(key)) return `has the parameter ${key}, whose effect firedrill does not know; remove it`;
    if (key === "scope" && !scopes.has(value))
      return `has the scope ${value}; use one of ${[...scopes.keys()].join(", ")}`;
    return durationKeys.includes(key) && parseIsoDuration(value) === undefined
      ? `has the ${key} ${value}; write it like PT5M`
      : [];
  });
}

/** FIS rounds percentages down. Undefined for an unknown mode. */
export function selectedCount(mode: string, total: number): number | undefined {
  if (mode === "ALL") return total;
  const [, word, amount] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(mode) ?? [];
  if (word === undefined) return undefined;
  return Math.min(total, word === "COUNT" ? Number(amount) : Math.floor((total * Number(amount)) / 100));
}
