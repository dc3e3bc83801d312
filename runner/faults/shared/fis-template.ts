import type { Draw } from "../../core/index.ts";
import type { Ec2Instance, FisTemplate } from "../../platform/index.ts";

/** The FIS actions whose effect can be counted, verified and undone. */
const verbs: ReadonlyMap<string, "stop" | "reboot"> = new Map([
  ["aws:ec2:stop-instances", "stop"],
  ["aws:ec2:reboot-instances", "reboot"],
]);
const harmless = "aws:fis:wait";
const instances = "aws:ec2:instance";

const ends = "terminates instances, which cannot be undone; use the fault instance-terminate";
/** Why other actions are refused, by id prefix. */
const refused: readonly (readonly [start: string, why: string])[] = [
  ["aws:ec2:terminate-instances", ends],
  ["aws:ec2:send-spot-instance-interruptions", ends],
  [
    "aws:ssm:",
    "runs a command, and firedrill cannot see what that hits or leaves behind; use a machine fault such as cpu-pressure or network-slow",
  ],
  [
    "aws:network:",
    "changes a network, and firedrill cannot count what that cuts off; use zone-partition or network-cut",
  ],
  ["aws:eks:", "does not target EC2 instances, so its targets cannot be counted; use a pod or node fault"],
  ["", "is not supported: firedrill cannot tell what it hits or whether it is undone; remove it from the template"],
];

/** An action that breaks something, and one of its targets. */
export interface Step {
  readonly verb: "stop" | "reboot";
  /** The target's name in the template. */
  readonly by: string;
}

export function stepsOf({ actions }: Pick<FisTemplate, "actions">): Step[] {
  return Object.values(actions).flatMap(({ actionId, targets }) => {
    const verb = verbs.get(actionId);
    return verb ? Object.values(targets).map((by) => ({ verb, by })) : [];
  });
}

/** Every reason to refuse a template, or an experiment started from it. */
export function whyRefused(template: FisTemplate): string[] {
  const { actions, targets, experimentOptions } = template;
  const steps = stepsOf(template);
  const kinds = Object.entries(actions).flatMap(([name, { actionId }]) =>
    verbs.has(actionId) || actionId === harmless
      ? []
      : [`action ${name} of the template (${actionId}) ${refused.find(([start]) => actionId.startsWith(start))![1]}`],
  );
  const uncounted = [...new Set(steps.map(({ by }) => by))].flatMap((by) => {
    const { resourceType = "unknown", selectionMode = "ALL" } = targets[by] ?? {};
    if (resourceType !== instances)
      return [
        `target ${by} of the template is of type ${resourceType}, but only ${instances} can be counted; remove it from the template`,
      ];
    return mostOf(selectionMode, 1) === undefined
      ? [
          `target ${by} of the template has the selection mode ${selectionMode}, which is not supported; use ALL, COUNT or PERCENT`,
        ]
      : [];
  });
  return [
    ...(experimentOptions?.accountTargeting === "multi-account"
      ? [
          "the template targets other accounts, where firedrill cannot count what it hits; use a single-account template",
        ]
      : []),
    ...kinds,
    ...uncounted,
    ...(steps.length + kinds.length === 0 ? ["no action of the template breaks anything; use another template"] : []),
  ];
}

/** For each target of a breaking action: the instances that FIS may choose, and how many. */
export function drawsOf(template: FisTemplate, there: readonly Ec2Instance[]): Draw[] {
  return [...new Set(stepsOf(template).map(({ by }) => by))].flatMap((by) => {
    const target = template.targets[by];
    if (target?.resourceType !== instances) return [];
    const of = there.filter((instance) => mayBeChosen(instance, target)).map(({ id }) => id);
    return [{ by, of, most: mostOf(target.selectionMode, of.length) ?? of.length }];
  });
}

function mayBeChosen(
  { id, tags, state, zone, subnet, address }: Ec2Instance,
  { resourceArns, resourceTags, filters }: FisTemplate["targets"][string],
): boolean {
  const told: Readonly<Record<string, string | undefined>> = {
    InstanceId: id,
    PrivateIpAddress: address,
    SubnetId: subnet,
    "Placement.AvailabilityZone": zone,
    "State.Name": state,
  };
  if (resourceArns.length > 0 && !resourceArns.some((arn) => arn.endsWith(`/${id}`))) return false;
  if (!Object.entries(resourceTags).every(([key, value]) => tags[key] === value)) return false;
  // A filter that we can't evaluate excludes nothing: it is safer to count too many than too few.
  return filters.every(({ path, values }) => told[path] === undefined || values.includes(told[path]));
}

/** FIS rounds percentages down. */
function mostOf(mode: string, total: number): number | undefined {
  if (mode === "ALL") return total;
  const [, word, amount] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(mode) ?? [];
  if (word === undefined) return undefined;
  return Math.min(total, word === "COUNT" ? Number(amount) : Math.floor((total * Number(amount)) / 100));
}
