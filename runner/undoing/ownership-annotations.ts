import { hash } from "node:crypto";
import { messageOf, type Labels, type Workload } from "../core/index.ts";
import type { FaultContext, InjectContext } from "../kinds/index.ts";
import {
  isPassing,
  pauseAfter,
  type KubernetesClient,
  type KubernetesObject,
  type ObjectRef,
} from "../platform/index.ts";
import {
  alreadyTagged,
  isTaggedBy,
  lookUntilFound,
  ownershipTagKeys,
  ownershipOf,
  ownershipTagsFor,
  type TagContext,
} from "./ownership-tags.ts";

/**
 * The tags of a run as annotations: `firedrill:run` is `firedrill.dev/run`. Annotations hold any text, labels don't.
 */
export function annotationsFor(fault: string, lastsMs: number, left: object, context: TagContext): Labels {
  return Object.fromEntries(
    Object.entries(ownershipTagsFor(fault, lastsMs, left, context)).map(([key, value]) => [annotationOf(key), value]),
  );
}

/** For a merge patch: removes them. */
export const noAnnotations: Readonly<Record<string, null>> = Object.fromEntries(
  Object.values(ownershipTagKeys).map((key) => [annotationOf(key), null]),
);

/**
 * Accompanies the annotations on a Deployment. Annotations are copied to its ReplicaSets and come back with a later
 * `rollout undo`, which also removes those of an active fault; labels are unaffected.
 */
const hitLabel = "firedrill.dev/hit";

/** For marking a Deployment: the value must also be in its undo note, as `label`. */
export function hitLabelOf(
  fault: string,
  { run }: Pick<FaultContext, "run">,
): { readonly value: string; readonly labels: Labels } {
  const value = hash("sha256", `${run.id}\n${fault}`).slice(0, 16);
  return { value, labels: { [hitLabel]: value } };
}

/** For a merge patch: removes it. */
export const noHitLabel: Readonly<Record<string, null>> = { [hitLabel]: null };

/** Whether annotations are those of a fault that was undone long ago, and came back from a ReplicaSet. */
export function cameBack({
  annotations,
  labels,
}: {
  readonly annotations?: Labels | undefined;
  readonly labels?: Labels | undefined;
}): boolean {
  const left = ownershipOf(tagsOf(annotations))?.note?.left as { readonly label?: unknown } | null | undefined;
  return typeof left?.label === "string" && labels?.[hitLabel] !== left.label;
}

/** An objection if another run has already marked this Deployment. */
export function alreadyHit({
  ref,
  annotations,
  labels,
}: Pick<Workload, "ref" | "annotations" | "labels">): string | undefined {
  if (labels[hitLabel] === undefined)
    return cameBack({ annotations, labels }) ? undefined : alreadyAnnotated(ref, annotations);
  return (
    alreadyAnnotated(ref, annotations) ??
    `${ref} has the label ${hitLabel} from a run that changed it, but no record of its original state; fix it, then remove the label`
  );
}

/** An objection if another run has already marked it. */
export function alreadyAnnotated(name: string, annotations: Labels | undefined): string | undefined {
  return alreadyTagged(name, tagsOf(annotations));
}

/** The annotation key for a tag key. */
export function annotationOf(key: string): string {
  return key.replace(":", ".dev/");
}

export function tagsOf(annotations: Labels = {}): Labels {
  return Object.fromEntries(
    Object.values(ownershipTagKeys).flatMap((key) => {
      const value = annotations[annotationOf(key)];
      return value === undefined ? [] : [[key, value]];
    }),
  );
}

/** What a fault recorded in an object's annotations; undefined if none did. */
export function leftOn({ metadata }: KubernetesObject): unknown {
  return ownershipOf(tagsOf(metadata?.annotations))?.note?.left;
}

interface OwnObject<T> {
  readonly ref: ObjectRef & { readonly uid: string };
  readonly object: T;
}

/**
 * The objects that carry the annotations of this run's fault. Excludes any that is gone, was replaced by one of the
 * same name, or was never changed. If there are none it keeps looking for a while, since an abandoned request may still
 * take effect. Objects that are gone, or that others restored, are reported, and the steps named by their uids are done.
 *
 * @param isHit whether an object is as the fault left it
 * @throws Error if one is, but somebody has removed its ownership tags
 */
export async function ownAmong<T extends KubernetesObject>(
  client: KubernetesClient,
  refs: readonly (ObjectRef & { readonly uid: string })[],
  fault: string,
  context: Pick<FaultContext, "run" | "clock" | "signal" | "notAsBefore" | "hadEnded" | "progress">,
  isHit?: (object: T, uid: string) => boolean,
): Promise<OwnObject<T>[]> {
  const { value } = hitLabelOf(fault, context);
  const isOurs = ({ metadata }: T): boolean =>
    isTaggedBy(tagsOf(metadata?.annotations), fault, context) || metadata?.labels?.[hitLabel] === value;
  let there: OwnObject<T>[] = [];
  const own = await lookUntilFound(context.clock, context.signal, async () => {
    const found = await Promise.all(
      refs.map(async (ref) => ({ ref, object: await client.find<T>(ref, { signal: context.signal }) })),
    );
    there = found.flatMap(({ ref, object }) => (object?.metadata?.uid === ref.uid ? [{ ref, object }] : []));
    return there.filter(({ object }) => isOurs(object));
  });
  for (const ref of refs) {
    const what = `${ref.resource.name.replace(/s$/, "")} ${ref.name}`;
    const found = there.find((one) => one.ref === ref);
    if (!found) context.notAsBefore?.(`${what} no longer exists`);
    else if (own.includes(found)) continue;
    else if (isHit?.(found.object, ref.uid)) throw new Error(withoutMarks(what));
    else context.hadEnded?.(`${what} was already restored`);
    if (!found || isHit) context.progress?.done(ref.uid);
  }
  return own;
}

/** The message for a resource that is still broken, but whose tags somebody has removed. */
export function withoutMarks(what: string): string {
  return `${what} is still as the fault left it, but somebody has removed its ownership tags; restore it by hand`;
}

/** Whether the object itself carries them: for objects that the fault created, whose uid wasn't known in advance. */
export function isOwn(object: KubernetesObject, fault: string, context: Pick<FaultContext, "run">): boolean {
  return isTaggedBy(tagsOf(object.metadata?.annotations), fault, context);
}

/**
 * Removes pods that disappeared before they were hit from the undo record, so that the undo doesn't report them as
 * missing.
 */
export async function forgetPods(
  record: { readonly pods: readonly { readonly uid: string }[] },
  gone: readonly string[],
  { amend }: Pick<InjectContext, "amend">,
): Promise<void> {
  if (gone.length > 0) await amend({ ...record, pods: record.pods.filter(({ uid }) => !gone.includes(uid)) });
}

const again = { everyMs: 500 };

/**
 * Retries a call while the API doesn't answer or fails transiently, until the signal aborts.
 *
 * @throws the API's refusal, or the signal's reason
 */
export async function patiently<T>(
  { clock, signal, note }: Pick<FaultContext, "clock" | "signal" | "note">,
  call: () => Promise<T>,
): Promise<T> {
  let told = "";
  for (;;) {
    try {
      return await call();
    } catch (error) {
      signal.throwIfAborted();
      if (!isPassing(error)) throw error;
      const text = `trying again: ${messageOf(error)}`;
      if (text !== told) note(text);
      told = text;
      await clock.sleep(pauseAfter(error, again.everyMs), signal);
    }
  }
}

/** Set on the Leases of `kube-api` probes: a Lease from another environment may belong to a live run. */
export const environmentKey = "firedrill.dev/environment";
