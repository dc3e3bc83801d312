import { ExpectedError, ignoreError, shortName, type Group } from "../../../core/index.ts";
import type { FaultContext } from "../../../kinds/index.ts";
import { codeOf, type AutoScalingClient, type Ec2Client } from "../../../platform/index.ts";
import { alreadyTagged, ownershipTagKeys } from "../../../undoing/index.ts";

type Template = NonNullable<Group["launchTemplate"]>;

/** The undo restores what the plan saw, so it would overwrite any change made since. */
export async function requireAsPlanned(
  groups: readonly { readonly name: string; readonly original: Template }[],
  autoScaling: AutoScalingClient,
  ec2: Ec2Client,
  signal: AbortSignal,
): Promise<void> {
  for (const group of await autoScaling.groups({ names: groups.map(({ name }) => name), signal })) {
    const original = groups.find(({ name }) => name === group.name)?.original;
    const { id, version } = group.launchTemplate ?? {};
    if (!original || (id === original.id && version === original.version)) continue;
    // Stale data: this is the template of an earlier fault.
    if ((await unrestorableTemplates(ec2, [group])).length > 0) continue;
    throw new ExpectedError(
      `group ${shortName(group.name)} was switched to ${id ?? "no launch template"} after planning and is left unchanged: run the drill again`,
    );
  }
}

/** The extra permission needed to set a group's launch template: the caller must be allowed to launch from it. */
export async function rightToLaunch(ec2: Ec2Client, { id, version }: Template, signal: AbortSignal): Promise<string> {
  const { profile } = await ec2.launchBasics(id, version, signal);
  return profile === undefined
    ? `ec2:RunInstances from launch template ${id}`
    : `iam:PassRole on the role of instance profile ${profile}`;
}

/**
 * Launch templates that belong to a run or no longer exist: the undo would leave every launch failing, or could not
 * restore them.
 */
export async function unrestorableTemplates(
  ec2: Ec2Client,
  groups: readonly Pick<Group, "name" | "launchTemplate">[],
): Promise<string[]> {
  // Search by name too: tags show up late, and another fault of this run may have just created one.
  const ours = (
    await Promise.all([
      ec2.launchTemplates({ "tag-key": [ownershipTagKeys.run] }),
      ec2.launchTemplates({ "launch-template-name": [`${namePrefix}*`] }),
    ])
  ).flat();
  const found = groups.map(async ({ name, launchTemplate }) => {
    if (!launchTemplate) return [];
    const { id, version } = launchTemplate;
    const what = `launch template ${id} of group ${shortName(name)}`;
    const own = ours.filter((one) => one.id === id);
    const marked = own.map(({ tags }) => alreadyTagged(what, tags)).find((text) => text !== undefined);
    if (marked !== undefined) return [marked];
    if (own[0]) return [`${what} is ${own[0].name}, a temporary template of another fault: end that fault first`];
    const isNotFound = (error: unknown): boolean => codeOf(error).includes("NotFound");
    return (await ignoreError(isNotFound, ec2.launchBasics(id, version)))
      ? []
      : [
          `${what} has no version ${version}, so it could not be restored; if a run has just ended, AWS may still be reporting stale data: try again in a few minutes`,
        ];
  });
  return (await Promise.all(found)).flat();
}

const namePrefix = "firedrill-";

/** Lets us find the template before its tags are visible. */
export function nameFor(fault: string, run: FaultContext["run"]): string {
  return `${namePrefix}${run.id}-${fault}`.replaceAll(/[^\w.()/-]/g, "_").slice(0, 128);
}
