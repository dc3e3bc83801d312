/** Reads and compares the planned values of a resource. */
import { at, fieldsOf, isObject, listOf, textOf, Undecided, type Fields, type Resource } from "./plan.ts";

export function hasMark(marks: unknown): boolean {
  if (Array.isArray(marks)) return marks.some(hasMark);
  return marks === true || (isObject(marks) && Object.values(marks).some(hasMark));
}

/** Whether the value at this path, a part of it, or something that contains it is marked. */
export function isMarked(marks: unknown, path: string): boolean {
  if (!path.includes(".")) return marks === true || hasMark(fieldsOf(marks)[path]);
  return hasMark(path.split(".").reduce((inner, key) => inner === true || fieldsOf(inner)[key], marks));
}

/** @throws Undecided if the value is sensitive, or unknown until apply */
export function planned(resource: Resource, path: string): unknown {
  if (isMarked(resource.unknown, path)) throw new Undecided("known-after-apply", path);
  if (isMarked(resource.sensitive, path)) throw new Undecided("sensitive", path);
  return at(resource.after, path);
}

/** More than any quota of AWS allows. */
const maxCount = 100_000;

/** A size or a percentage; undefined if it is not set, for which AWS also uses -1. */
export function plannedCount(resource: Resource, path: string): number | undefined {
  const value = planned(resource, path) ?? -1;
  if (typeof value !== "number" || !Number.isInteger(value) || value > maxCount)
    throw new Undecided("not-understood", path);
  return value < 0 ? undefined : value;
}

/**
 * The top-level attributes that differ, or may.
 *
 * @param isConfigured tells what a replacement is given from what AWS computes for it, as both can be unknown
 */
export function changedAttributes(resource: Resource, isConfigured: (attribute: string) => boolean): string[] {
  const { before, after } = resource;
  const unknown = fieldsOf(resource.unknown);
  const isReplaced = resource.action === "replace";
  const changed: string[] = [];
  for (const key in after) {
    const old = before[key];
    if (old !== after[key] && unknown[key] !== true && differs(old, after[key], unknown[key], isReplaced))
      changed.push(key);
  }
  for (const key in unknown) if (unknown[key] === true && (!isReplaced || isConfigured(key))) changed.push(key);
  for (const key in before)
    if (before[key] && !(key in after) && unknown[key] !== true && !isEmpty(before[key])) changed.push(key);
  return changed;
}

export function isEmpty(value: unknown): boolean {
  return isObject(value) ? Object.keys(value).length === 0 : value == null || value === "";
}

function differs(before: unknown, after: unknown, unknown: unknown, isReplaced: boolean): boolean {
  if (unknown === true) return !isReplaced;
  if (before === after) return false;
  if (!isObject(before) || !isObject(after)) {
    // What is not configured is null in a new resource, and false or 0 once it has been read back.
    if (isReplaced && !before && after == null) return false;
    return !isEmpty(before) || !isEmpty(after) || hasMark(unknown);
  }
  const marks = fieldsOf(unknown);
  if (Array.isArray(before) && Array.isArray(after))
    return (
      before.length !== after.length ||
      after.some((one, index) => differs(before[index], one, marks[index], isReplaced))
    );
  for (const key in after) if (differs(before[key], after[key], marks[key], isReplaced)) return true;
  for (const key in before) if (!(key in after) && differs(before[key], undefined, marks[key], isReplaced)) return true;
  return !isReplaced && hasMark(marks);
}

/** Controllers find their subnets, groups and machines by these. */
export const controllerTag =
  /^(?:[\w.-]*\.)?(?:kubernetes\.io|k8s\.io|k8s\.aws|karpenter\.sh)\/|^(?:KubernetesCluster|AmazonECSManaged)$/;

export const tagAttributes = ["tags", "tags_all", "tag", "tag_specifications"];

/** The tags of a resource, with the provider's default tags. For a group, those that its machines get. */
export function tagsIn({ tags, tags_all, tag }: Fields): Record<string, string> {
  const all = { ...fieldsOf(tags_all), ...fieldsOf(tags) } as Record<string, string>;
  for (const { key, value, propagate_at_launch } of listOf(tag).map(fieldsOf))
    if (propagate_at_launch !== false) all[textOf(key)] = textOf(value);
  for (const key in all) all[key] = textOf(all[key]);
  return all;
}

/** The keys of the tags that change; undefined if even those are unknown. */
export function changedTags({ before, after, unknown }: Resource): string[] | undefined {
  const { tags, tag, tag_specifications } = fieldsOf(unknown);
  if (hasMark(tag_specifications)) return undefined;
  if (tags === true || tag === true || listOf(tag).some((one) => isMarked(one, "key"))) return undefined;
  const withBlocks = (values: Fields) => {
    const all = tagsIn(values);
    for (const block of listOf(values.tag)) all[textOf(fieldsOf(block).key)] = JSON.stringify(block);
    for (const block of listOf(values.tag_specifications).map(fieldsOf))
      for (const [key, value] of Object.entries(fieldsOf(block.tags)))
        all[key] = JSON.stringify([all[key], block.resource_type, value]);
    return all;
  };
  const [old, next] = [withBlocks(before), withBlocks(after)];
  return [...Object.keys({ ...old, ...next }).filter((key) => old[key] !== next[key]), ...Object.keys(fieldsOf(tags))];
}
