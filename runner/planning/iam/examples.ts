import type { Scenario } from "../../../scenarios/schema.ts";
import { matchesPatterns, type Group, type Instance } from "../../core/index.ts";
import type { Kinds } from "../../kinds/index.ts";
import { isDenied, type World } from "../../platform/index.ts";
import type { ResourceType } from "./actions.ts";
import { namedArns } from "./arns.ts";
import { targetPatterns } from "./target-tags.ts";

/** Sample targets to ask about: what AWS allows may depend on their tags. */
export interface Examples {
  /** The id of one instance; any that runs when empty, as nothing is known of them; undefined when none may be hit. */
  instancesFor(action: string): readonly string[] | undefined;
  /** One that runs and may be hit. */
  instanceFor(action: string): Pick<Instance, "id" | "name" | "tags"> | undefined;
  groupFor(action: string): Pick<Group, "name" | "arn" | "tags"> | undefined;
  /** The ARNs of the keys that volumes of such instances are encrypted with. */
  keysFor(action: string): readonly string[];
  /** The ARN of one that the drills name; it may end in `*`. */
  named(type: ResourceType): string;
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
    named: (type) => namedArns(type, scenarios, world.environment.aws!)[0]!,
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
