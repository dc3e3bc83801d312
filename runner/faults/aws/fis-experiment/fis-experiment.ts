import { z } from "zod";
import { commandLines, ExpectedError } from "../../../core/index.ts";
import { defineFault, type FaultContext } from "../../../kinds/index.ts";
import { awsCommand, codeOf, managedReadActions, type FisTemplate, type World } from "../../../platform/index.ts";
import { ownershipTagKeys, ownIds, taggedRecord, undoWithinMs } from "../../../undoing/index.ts";
import { awsLookup, keyPermission, objectName } from "../../undo-records.ts";
import { resourceClasses, type ResourceClass } from "./actions.ts";
import { checkExperiment, requireRestored } from "./effects.ts";
import {
  candidateTags,
  endExperiment,
  endsWithinMs,
  experimentRecord,
  experimentTags,
  logProgress,
  ownExperiments,
  whenChosen,
} from "./experiment.ts";
import { prepareExperiment, type FisSettings } from "./plan.ts";
import { restoreByHand } from "../subnets/network-acls.ts";
import { checkRestarted } from "../evidence/verification.ts";
import { startAgain, startByHand } from "../instances/stopped-instances.ts";
import { checkStates } from "../instances/termination.ts";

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

export default defineFault({
  name: "fis-experiment",
  summary: "starts an AWS FIS experiment from a template",
  description:
    "The template may stop and reboot instances, and wait. With `allow`, it may also interrupt Spot Instances, make launches fail with capacity errors, and pause or slow down volumes. `allow` can also permit cutting off subnets, failing over databases and caches, and shifting load balancers. Any other action is refused.",
  undoneBy: "stopping the experiment, and starting the instances that it leaves stopped",
  notes: [
    "FIS chooses the targets, using the template's IAM role. The guard counts every target that FIS could choose. If the template hits a volume or a subnet, the machines that use it count towards the limits. If FIS chooses a target that the guard didn't count, firedrill stops the experiment at once.",
    "A Spot interruption can't be withdrawn, and databases and caches are not failed back.",
    "The drill is refused if firedrill can't evaluate a parameter or filter of the template. There is one exception. If the template only stops and reboots instances, firedrill assumes that such a filter excludes no instance.",
    "With the selection modes `COUNT` and `PERCENT`, FIS picks some of the matching resources at random. The guard assumes the worst pick when it checks etcd's quorum and `limits.instances`. `limits.zones`, `limits.groupPercent` and `deny` apply to all matching resources. They all have to opt in too, except IAM roles, volumes and subnets.",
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
        "What the template may hit besides stopping and rebooting instances. Each entry may need more permissions, which `firedrill permissions` prints",
      ),
  }),
  selects: ["role", "zone", "notZone", "tags", "names"],
  aws: {
    namedResources: { types: ["experiment-template"], names: ({ template }) => template },
    async follow({ own = [] }, context) {
      for (const id of own) await logProgress(id, context);
    },
  },
  wording: { clause: "AWS FIS disrupted {targets}" },
  isSelfVerifying: true,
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
    whenSet: ({ allow = [] }: Pick<FisSettings, "allow">) => allow.some((one) => one === hits),
  })),

  prepare: async (spec, context) => prepareExperiment(spec, await templateOf(spec, context.world), context),

  async inject(_settings, context) {
    const { fault, state, world, signal } = context;
    const { template, instances } = state;
    const fis = await world.fis();
    const tags = experimentTags.tagsFor(state, context);
    // Without any marks, the undo would take it that nothing had begun.
    const marks = instances.length > 0 ? {} : { [template]: tags };
    const marked = await candidateTags.mark({ ...state, marks }, context);
    const candidates = context.targets.map((target) => target.id);
    const id = await context.strike(candidates, () =>
      fis.start({ template, token: objectName(fault, context), tags }, signal),
    );
    await context.save({ ...marked, own: [id] });
    context.allMarked?.();
    const steps = await whenChosen(id, state, context);
    const chosen = new Set(steps.flatMap(({ resources }) => resources.flatMap(({ targets }) => targets)));
    context.spareTargets(
      candidates.filter((one) => !chosen.has(one)),
      "AWS FIS chose other targets",
    );
  },

  async isActive(_settings, context) {
    const { isExact, stops } = context.state;
    if (isExact) return checkExperiment(context);
    const { stopped = [], rebooted } = Object.groupBy(context.targets, ({ id }) =>
      stops.includes(id) ? "stopped" : "rebooted",
    );
    const all = await checkStates(stopped, context);
    if (rebooted) all.push(...(await checkRestarted({ ...context, targets: rebooted })));
    // The template itself may start them again.
    return all.map((one) => ({ ...one, inForce: true }));
  },

  async undo(_settings, context) {
    const { template, instances, own } = context.state;
    const experiments = await ownIds(own, () => ownExperiments(template, context), context);
    const marked = instances.map(({ id }) => id);
    const ended = await Promise.all(experiments.map((id) => endExperiment(id, marked, context)));
    const hit = (hits: ResourceClass): string[] => [...new Set(ended.flatMap((one) => one.hit(hits)))];
    const stopped = new Set([...hit("instances"), ...(await stoppedByInterruption(hit("spot-instances"), context))]);
    context.progress?.done("experiment", ...marked.filter((id) => !stopped.has(id)));
    const started = await startAgain(
      context.state,
      context,
      [...stopped].map((id) => instances.find((one) => one.id === id) ?? { id, name: id }),
    );
    await requireRestored(hit, context);
    return [
      ...(ended.length === 0 ? ["this run started no experiment"] : ended.map(({ says }) => says)),
      ...started,
    ].join("; ");
  },

  timeouts: { undoMs: undoWithinMs + endsWithinMs },
  ...taggedRecord(experimentRecord, [candidateTags, experimentTags], { instances: [], own: [] }),
  byHand({ template, instances, own = [], subnets = [] }, context) {
    const { environment, run, isPending } = context;
    const query = `experiments[?tags."${ownershipTagKeys.run}"==\`"${run.id}"\`].id`;
    const found = awsLookup(environment, ["fis", "list-experiments", "--experiment-template-id", template], query);
    return [
      ...(isPending("experiment") ? [awsCommand(environment, "fis", "stop-experiment", "--id", own[0] ?? found)] : []),
      ...restoreByHand({ subnets }, context),
      ...startByHand(instances, context),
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
    throw ExpectedError.ofFault(
      id,
      `AWS FIS has no experiment template ${template} in this account and region; list the templates with:${commandLines(awsCommand(world.environment, "fis", "list-experiment-templates"))}`,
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
