import type { Change } from "./change.ts";
import {
  at,
  fieldsOf,
  listOf,
  priorStateOf,
  resourcesOf,
  textOf,
  type Fields,
  type Resource,
} from "./terraform/plan.ts";
import { secretsOf } from "./terraform/secrets.ts";
import { hasNewVersion, touchedObjects, type PodScope } from "./touched-objects.ts";

/** How far a changed resource reaches. Names and tags may be sensitive: they are for matching, never for output. */
type Scope =
  | PodScope
  /** Their tags before and after the change. */
  | {
      readonly type: "machines";
      readonly names: readonly string[];
      readonly tags: readonly Readonly<Record<string, string>>[];
    }
  | { readonly type: "data-store"; readonly names: readonly string[] }
  | { readonly type: "anything" };

export type Touched = Scope & { readonly address: string };

/**
 * What a change touches, read from the change alone, so it is the same before and after it is applied. A changed object
 * has an entry for each thing that it reaches.
 *
 * @returns undefined if it shows no difference, not even in version labels
 */
export function touchedBy({ plans, manifests, previous = [] }: Change): Touched[] | undefined {
  const touched = [
    ...plans.flatMap(({ plan }) => touchedByPlan(fieldsOf(plan))),
    ...touchedObjects(previous, manifests),
  ];
  return touched.length > 0 || (plans.length === 0 && hasNewVersion(previous, manifests)) ? touched : undefined;
}

function touchedByPlan(plan: Fields): Touched[] {
  const changed = resourcesOf(plan).filter(({ action }) => action !== "none");
  const secrets = secretsOf(plan, priorStateOf(plan));
  const hasMore = listOf(plan.deferred_changes).length + listOf(plan.action_invocations).length > 0;
  return [
    ...changed.map((resource) => ({ address: secrets.redact(resource.address), ...scopeOfResource(resource) })),
    ...(hasMore ? [{ address: "an action or a deferred part of the plan", type: "anything" } as const] : []),
  ];
}

const nameAttributes = ["name", "identifier", "cluster_identifier", "replication_group_id", "cluster_id"];

function scopeOfResource({ type, before, after }: Resource): Scope {
  const versions = [before, after].filter((values) => Object.keys(values).length > 0);
  const names = versions.flatMap((values) => nameAttributes.map((key) => textOf(values[key]))).filter(Boolean);
  if (type === "aws_instance" || type === "aws_autoscaling_group")
    return { type: "machines", names, tags: versions.map(tagsOf) };
  const isStore = /^aws_(db_instance|rds_cluster(_instance)?|elasticache_(cluster|replication_group))$/.test(type);
  return isStore ? { type: "data-store", names } : { type: "anything" };
}

function tagsOf({ tag, tags, tags_all }: Fields): Record<string, string> {
  const pairs = [
    ...Object.entries({ ...fieldsOf(tags_all), ...fieldsOf(tags) }),
    ...listOf(tag).map((one) => [at(one, "key"), at(one, "value")]),
  ];
  return Object.fromEntries(pairs.map(([key, value]) => [textOf(key), textOf(value)]));
}
