import { exitCodes, fewAtOnce, messageOf } from "../../core/index.ts";
import { DryRunIgnored, turnOf, type DryRun, type Launch, type World } from "../../platform/index.ts";

/** The resources that are created with our ownership tags. */
const makesMarked: readonly string[] = ["ec2:CreateLaunchTemplate", "ec2:CreateNetworkAcl", "ec2:CreateSecurityGroup"];

/** How many dry runs are in flight at once. */
const atOnce = 4;

/**
 * Asks EC2 which of these actions are allowed. Touches nothing.
 *
 * @param iam such as `ec2:StopInstances`; those of other services have no dry run
 * @param instancesFor what an action is about, as {@link Ec2DryRun.examples} takes it; none at all when undefined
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
    const failures = await fewAtOnce(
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
