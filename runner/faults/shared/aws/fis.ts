import { time, type Draw } from "../../../core/index.ts";
import type { FaultContext, InjectContext } from "../../../kinds/index.ts";
import type { Chosen, Ec2Instance, FisExperiment, FisTemplate } from "../../../platform/index.ts";
import { lookUntilFound, onceVisible, waitUntil } from "../../../undoing/index.ts";

/** The FIS actions whose effect can be counted, verified and undone. */
const verbs: ReadonlyMap<string, "stop" | "reboot"> = new Map([
  ["aws:ec2:stop-instances", "stop"],
  ["aws:ec2:reboot-instances", "reboot"],
]);
const harmless = "aws:fis:wait";
const instances = "aws:ec2:instance";

const ends = "terminates instances, which cannot be undone; use the fault instance-terminate";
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

/** How long FIS may take to choose targets and start, and to stop what it has started. */
export const beginsWithinMs = 2 * 60_000;
export const endsWithinMs = 5 * 60_000;
const lookAgainMs = 1_000;

const notBegun: readonly string[] = ["pending", "initiating"];
const over: readonly string[] = ["completed", "stopped", "failed", "cancelled"];

type State = FisExperiment["state"];

function said({ status, reason }: State): string {
  return `${status}${reason ? ` (${reason})` : ""}`;
}

/**
 * Waits until an experiment has started.
 *
 * @returns the instances that it has chosen
 * @throws Error when it ended early, or hits instances that the plan did not count
 */
export async function whenChosen(
  id: string,
  draws: readonly Draw[],
  context: InjectContext,
): Promise<readonly Chosen[]> {
  const { world, clock, signal } = context;
  const fis = await world.fis();
  const begun: FisExperiment[] = [];
  await waitUntil(
    context,
    beginsWithinMs,
    `AWS FIS did not start experiment ${id} within ${time(beginsWithinMs)}`,
    async () => {
      const experiment = await onceVisible(clock, signal, () => fis.experiment(id, signal));
      return !notBegun.includes(experiment.state.status) && begun.push(experiment) > 0;
    },
  );
  const [experiment] = begun as [FisExperiment];
  if (!["running", "completed"].includes(experiment.state.status))
    throw new Error(`AWS FIS has ended experiment ${id}: ${said(experiment.state)}`);
  // The template may have been changed since it was planned.
  const [why] = whyRefused(experiment);
  if (why !== undefined) throw new Error(`experiment ${id} is not what was planned: ${why}`);
  const chosen = await lookUntilFound(clock, signal, () => fis.chosen(id, signal));
  if (chosen.length === 0) throw new Error(`AWS FIS does not report which instances experiment ${id} chose`);
  const stranger = chosen.find(
    ({ target, instance }) => !draws.some(({ by, of }) => by === target && of.includes(instance)),
  );
  if (stranger) throw new Error(`experiment ${id} chose ${stranger.instance}, which the plan did not count`);
  const more = draws.find(({ by, most }) => chosen.filter(({ target }) => target === by).length > most);
  if (more)
    throw new Error(`experiment ${id} chose more than the ${more.most} instances that the plan counted for ${more.by}`);
  return chosen;
}

/**
 * Stops an experiment, if it is not over, and waits until all its actions have ended.
 *
 * @returns what was done, and the ids of the instances that it may have changed
 */
export async function endExperiment(
  id: string,
  marked: readonly string[],
  context: FaultContext,
): Promise<{ readonly says: string; readonly hit: readonly string[] }> {
  const { world, clock, signal } = context;
  const fis = await world.fis();
  const look = (): Promise<FisExperiment> => onceVisible(clock, signal, () => fis.experiment(id, signal));
  let last = await look();
  const endedBefore = over.includes(last.state.status);
  if (!endedBefore && last.state.status !== "stopping") {
    try {
      await fis.stop(id, signal);
    } catch (error) {
      // It may have ended by itself in the meantime, in which case it can't be stopped.
      if (!over.includes((await look()).state.status)) throw error;
    }
  }
  await waitUntil(
    context,
    endsWithinMs,
    `experiment ${id} is being stopped, but AWS FIS has not ended its actions`,
    async () => {
      last = await look();
      return over.includes(last.state.status);
    },
  );
  const chosen = (await fis.chosen(id, signal)).map(({ instance }) => instance);
  const hasActed = Object.values(last.actions).some(({ startTime }) => startTime != null);
  return {
    says: endedBefore ? `experiment ${id} had already ended: ${said(last.state)}` : `stopped experiment ${id}`,
    hit: chosen.length > 0 || !hasActed ? [...new Set(chosen)] : marked,
  };
}

/** Logs every state change of an experiment and its actions, with the times from FIS, until it ends. */
export async function tellOf(
  id: string,
  { world, clock, signal, note }: Pick<FaultContext, "world" | "clock" | "signal" | "note">,
): Promise<void> {
  const fis = await world.fis();
  const told = new Map<string, string>();
  const tell = (what: string, state: State, seconds?: number | null): void => {
    const text = `AWS FIS: ${what} is ${said(state)}${seconds == null ? "" : ` since ${new Date(seconds * 1_000).toISOString()}`}`;
    if (told.get(what) !== text) note(text);
    told.set(what, text);
  };
  for (;;) {
    const { state, actions } = await fis.experiment(id, signal);
    for (const [name, { actionId, state: own, startTime, endTime }] of Object.entries(actions)) {
      if (own && own.status !== "pending") tell(`action ${name} (${actionId})`, own, endTime ?? startTime);
    }
    tell(`experiment ${id}`, state);
    if (over.includes(state.status)) return;
    await clock.sleep(lookAgainMs, signal);
  }
}
