import { z } from "zod";
import { commandLines, ExpectedError, outputOf } from "../../../core/index.ts";
import { definePlatformFault, type FaultContext } from "../../../kinds/index.ts";
import { awsCommand, codeOf, managedReadActions, type FisTemplate, type World } from "../../../platform/index.ts";
import {
  experimentType,
  inTags,
  notBegun,
  ownershipTagKeys,
  ownershipTagsFor,
  ownIds,
  readLeft,
  undoWithinMs,
} from "../../../undoing/index.ts";
import { hasNotBegun, keyPermission, objectName } from "../../undo-records.ts";
import { resourceClasses, type ResourceClass } from "./actions.ts";
import { observeExperiment, requireRestored } from "./effects.ts";
import { endExperiment, endsWithinMs, expectedBy, ownExperiments, tellOf, whenChosen } from "./experiment.ts";
import { planExperiment, type FisSettings } from "./plan.ts";
import { restoreByHand } from "../subnets/network-acls.ts";
import { seenToRestart } from "../evidence/sightings.ts";
import { startAgain, startByHand, stoppedRecord } from "../instances/stopped-instances.ts";
import { observeStates } from "../instances/termination.ts";

/** Stored on the experiment, and on each instance that it may hit. */
const left = z.strictObject({ template: z.string() });
const record = stoppedRecord.extend({
  ...left.shape,
  /** The experiment's id; none before it is started, absent from journals that don't record it. */
  own: z.array(z.string()).optional(),
  /** With their network ACLs, in case FIS doesn't restore those. */
  subnets: z.array(z.strictObject({ id: z.string(), original: z.string() })).optional(),
});
const settings = z.object({ stops: z.array(z.string()) });

/** FIS acts with the template's role, so these only resolve targets and verify effects. */
const readActions: Readonly<Partial<Record<ResourceClass, readonly string[]>>> = {
  groups: ["autoscaling:DescribeAutoScalingGroups", "autoscaling:DescribeScalingActivities"],
  volumes: ["ec2:DescribeVolumes", "ec2:DescribeVolumeStatus"],
  subnets: ["ec2:DescribeNetworkAcls", "ec2:DescribeNetworkInterfaces", "ec2:DescribeSubnets"],
  databases: managedReadActions.rds,
  caches: managedReadActions.elasticache,
  "load-balancers": [
    "arc-zonal-shift:GetManagedResource",
    "elasticloadbalancing:DescribeLoadBalancers",
    "elasticloadbalancing:DescribeTags",
  ],
};

export default definePlatformFault<FisSettings>({
  summary: "starts an AWS FIS experiment from a template",
  description:
    "The template may stop and reboot instances, and wait. With `allow`, it may also interrupt Spot Instances, deny capacity to groups and roles, pause or slow down volumes, cut off subnets, fail over databases and caches, and shift load balancers. Any other action is refused.",
  undoneBy: "stopping the experiment, and starting the instances that it leaves stopped",
  notes: [
    "FIS chooses the targets, with the rights of the template's role. Everything that it could choose is counted, a volume or subnet with its machines. An experiment that chooses anything else is stopped at once.",
    "A Spot interruption can't be withdrawn, and databases and caches are not failed back.",
    "A parameter or filter that firedrill can't evaluate is refused. In a template that only stops and reboots, such a filter excludes nothing.",
    "With `COUNT` and `PERCENT`, etcd's quorum is checked for the worst choice, and `limits.instances` for the largest. `limits.zones`, `limits.groupPercent` and `deny` apply to every candidate, and `optIn` to all but roles, volumes and subnets.",
  ],
  example: { template: "EXT1a2b3c4d5e6f7", for: "5m" },
  schema: z.strictObject({
    template: z
      .string()
      .regex(/^EXT\w+$/, { error: "is not the id of an experiment template, such as EXT123abc" })
      .describe(
        "The id of the experiment template. `select` does not choose targets here: it limits the machines that the template may hit, and the zones that its parameters may name",
      ),
    allow: z
      .array(z.enum(resourceClasses))
      .min(1)
      .optional()
      .describe(
        "What the template may hit besides stopping and rebooting instances. The printed permissions follow from it",
      ),
  }),
  selects: ["role", "zone", "notZone", "tags", "names"],
  aws: {
    namedResources: { types: ["experiment-template"], names: ({ template }) => template },
    async follow(undoRecord, context) {
      for (const id of record.parse(undoRecord).own ?? []) await tellOf(id, context);
    },
  },
  traits: { wording: { clause: "AWS FIS disrupted {targets}" } },
  observesFromNodes: true,
  permissions: {
    iam: [
      "ec2:DescribeInstances",
      "ec2:DescribeInstanceAttribute",
      "ec2:StartInstances",
      "ec2:CreateTags",
      "ec2:DeleteTags",
      keyPermission,
      "fis:GetExperimentTemplate",
      "fis:StartExperiment",
      "fis:TagResource",
      "fis:GetExperiment",
      "fis:ListExperiments",
      "fis:ListExperimentResolvedTargets",
      "fis:StopExperiment",
    ],
  },
  conditionalPermissions: Object.entries(readActions).map(([hits, iam]) => ({
    neededFor: `allow: [${hits}]`,
    iam,
    whenSet: ({ allow = [] }) => allow.some((one) => one === hits),
  })),

  plan: async (spec, context) => planExperiment(spec, await templateOf(spec, context.world), context),

  claims: (undoRecord) => record.parse(undoRecord).instances.map(({ id }) => id),

  async inject(plan, context) {
    const planned = record.parse(plan.undo);
    const { fault, lastsMs, template, instances } = planned;
    const { world, signal } = context;
    const [ec2, fis] = [await world.ec2(), await world.fis()];
    const ids = instances.map(({ id }) => id);
    const tags = inTags(ownershipTagsFor(fault, lastsMs, { template }, context));
    // Without any marks, the undo would take it that nothing had begun.
    const marked = {
      ...planned,
      marks: Object.fromEntries((ids.length > 0 ? ids : [template]).map((id) => [id, tags])),
    };
    await context.amend(marked);
    if (ids.length > 0) await ec2.tag(ids, tags, signal);
    const candidates = plan.targets.map((target) => target.id);
    const id = await context.strike(candidates, () =>
      fis.start({ template, token: objectName(fault, context), tags }, signal),
    );
    await context.amend({ ...marked, own: [id] });
    context.allMarked?.();
    const steps = await whenChosen(id, expectedBy(plan), context);
    const chosen = new Set(steps.flatMap(({ resources }) => resources.flatMap(({ targets }) => targets)));
    context.spare(
      candidates.filter((one) => !chosen.has(one)),
      "AWS FIS chose other targets",
    );
  },

  async observe(plan, context) {
    if (expectedBy(plan).isExact) return observeExperiment(plan, record.parse(plan.undo), context);
    const { stops } = settings.parse(plan.settings);
    const rebooted = plan.targets.filter(({ id }) => !stops.includes(id));
    const stopped = await observeStates(
      plan.targets.filter(({ id }) => stops.includes(id)),
      context,
    );
    const all =
      rebooted.length === 0 ? stopped : [...stopped, ...(await seenToRestart({ ...plan, targets: rebooted }, context))];
    // The template itself may start them again.
    return all.map((one) => ({ ...one, inForce: true }));
  },

  undoWithinMs: undoWithinMs + endsWithinMs,
  async undo(undoRecord, context) {
    const known = record.parse(undoRecord);
    const { instances, marks, own } = known;
    if (hasNotBegun({ marks })) return notBegun;
    const experiments = await ownIds(own, () => ownExperiments(known, context), context);
    const ended = await Promise.all(
      experiments.map((id) =>
        endExperiment(
          id,
          instances.map((one) => one.id),
          context,
        ),
      ),
    );
    const hit = (hits: ResourceClass): string[] => [...new Set(ended.flatMap((one) => one.hit(hits)))];
    const stopped = new Set([...hit("instances"), ...(await stoppedByInterruption(hit("spot-instances"), context))]);
    context.progress?.done("experiment", ...instances.flatMap(({ id }) => (stopped.has(id) ? [] : id)));
    const started = await startAgain(
      known,
      context,
      [...stopped].map((id) => instances.find((one) => one.id === id) ?? { id, name: id }),
    );
    await requireRestored(hit, context);
    return [
      ...(ended.length === 0 ? ["this run started no experiment"] : ended.map(({ says }) => says)),
      ...started,
    ].join("; ");
  },

  fromTags(fault, things) {
    const experiments = readLeft(
      things.filter(({ type }) => type === experimentType),
      experimentType,
      left,
    );
    const instances = readLeft(
      things.filter(({ type }) => type !== experimentType),
      "instance",
      left,
    );
    return {
      fault,
      lastsMs: 0,
      template: [...experiments, ...instances][0]!.left.template,
      instances: instances.map(({ id }) => ({ id, name: id })),
      own: experiments.map(({ id }) => id),
    };
  },

  byHand(undoRecord, environment, run, isPending) {
    const { template, instances, own = [], subnets = [] } = record.parse(undoRecord);
    const query = `experiments[?tags."${ownershipTagKeys.run}"==\`"${run.id}"\`].id`;
    const found = outputOf(
      awsCommand(
        environment,
        "fis",
        "list-experiments",
        "--experiment-template-id",
        template,
        "--query",
        query,
        "--output",
        "text",
      ),
    );
    return [
      ...(isPending("experiment") ? [awsCommand(environment, "fis", "stop-experiment", "--id", own[0] ?? found)] : []),
      ...restoreByHand({ subnets }, environment, isPending),
      ...startByHand(instances, environment, isPending),
    ];
  },
});

async function templateOf(
  { id, template }: { readonly id: string; readonly template: string },
  world: World,
): Promise<FisTemplate> {
  try {
    return await (await world.fis()).template(template);
  } catch (error) {
    if (codeOf(error) !== "ResourceNotFoundException") throw error;
    throw new ExpectedError(
      `fault ${id}: AWS FIS has no experiment template ${template} in this account and region; list the templates with:${commandLines(awsCommand(world.environment, "fis", "list-experiment-templates"))}`,
      undefined,
      { cause: error },
    );
  }
}

/** A Spot Instance that stops on an interruption stays stopped after one by FIS. */
async function stoppedByInterruption(ids: readonly string[], context: FaultContext): Promise<string[]> {
  if (ids.length === 0) return [];
  const now = await (await context.world.ec2()).instances({ ids, signal: context.signal });
  for (const { id } of now.filter(({ state }) => state === "running"))
    context.notAsBefore?.(`the interruption of Spot Instance ${id} cannot be withdrawn, so EC2 may still end it`);
  return now.flatMap(({ id, state }) => (state === "stopping" || state === "stopped" ? [id] : []));
}
