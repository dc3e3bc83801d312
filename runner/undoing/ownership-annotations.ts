import { hash } from "node:crypto";
import { messageOf, type Labels } from "../core/index.ts";
import type { FaultContext } from "../kinds/index.ts";
import { isPassing, pauseAfter, type KubernetesObject } from "../platform/index.ts";
import {
  alreadyTagged,
  isTaggedBy,
  ownershipTagKeys,
  ownershipOf,
  ownershipTagsFor,
  type TagContext,
} from "./ownership-tags.ts";

/** The ownership tags as annotations, which unlike labels hold any text: `firedrill:run` is `firedrill.dev/run`. */
export function annotationsFor(fault: string, lastsMs: number, left: object, context: TagContext): Labels {
  return Object.fromEntries(
    Object.entries(ownershipTagsFor(fault, lastsMs, left, context)).map(([key, value]) => [annotationOf(key), value]),
  );
}

/** In a merge patch, this removes the ownership annotations. */
export const noAnnotations: Readonly<Record<string, null>> = Object.fromEntries(
  Object.values(ownershipTagKeys).map((key) => [annotationOf(key), null]),
);

/**
 * This label accompanies the annotations on a Deployment. Annotations are copied to its ReplicaSets and come back with a later
 * `rollout undo`, which also removes those of an active fault; labels are unaffected.
 */
export const hitLabel = "firedrill.dev/hit";

/** The annotations repeat this value as `label`, which shows whether they belong to the label. */
export function hitLabelValue(fault: string, { run }: Pick<FaultContext, "run">): string {
  return hash("sha256", `${run.id}\n${fault}`).slice(0, 16);
}

interface Metadata {
  readonly annotations?: Labels | undefined;
  readonly labels?: Labels | undefined;
}

/** Whether annotations are those of a fault that was undone long ago, and came back from a ReplicaSet. */
export function cameBack({ annotations, labels }: Metadata): boolean {
  const left = ownershipOf(tagsOf(annotations))?.note?.left as { readonly label?: unknown } | null | undefined;
  return typeof left?.label === "string" && labels?.[hitLabel] !== left.label;
}

/** An objection if another run has already marked this Deployment. */
export function alreadyHit(ref: string, { annotations, labels }: Metadata): string | undefined {
  if (labels?.[hitLabel] === undefined)
    return cameBack({ annotations, labels }) ? undefined : alreadyAnnotated(ref, annotations);
  return (
    alreadyAnnotated(ref, annotations) ??
    `${ref} has the label ${hitLabel} from a run that changed it, but no record of its original state; fix it, then remove the label`
  );
}

/** An objection if another run has already marked this object. */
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

/** The message for a resource that is still broken, but whose tags somebody has removed. */
export function withoutMarks(what: string): string {
  return `${what} is still as the fault left it, but somebody has removed its ownership tags; restore it by hand`;
}

/** Whether an object carries the annotations of this run's fault. */
export function isOwn(object: KubernetesObject, fault: string, context: Pick<FaultContext, "run">): boolean {
  return isTaggedBy(tagsOf(object.metadata?.annotations), fault, context);
}

const retryEveryMs = 500;

/**
 * Retries a call while the API doesn't answer or fails transiently, until the signal aborts.
 *
 * @throws the API's refusal, or the signal's reason
 */
export async function retry<T>(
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
      await clock.sleep(pauseAfter(error, retryEveryMs), signal);
    }
  }
}

/** Set on the Leases of `kube-api` probes: a Lease from another environment may belong to a live run. */
export const environmentKey = "firedrill.dev/environment";
