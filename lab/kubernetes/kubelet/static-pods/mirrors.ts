import { createWorkQueue, isConflict, isNotFound, nodes, pods, type Client } from "../../client/index.ts";
import type { Draft, Pod } from "../../objects.ts";
import { isMirror, marks } from "../../static-pod-marks.ts";

/** Keeps a mirror of each static pod in the API, so that others can see it. */
export interface Mirrors {
  /** Something about the static pod of this key, or about its mirror, has changed. */
  look(key: string): void;
}

export interface MirrorOptions {
  readonly client: Client;
  readonly node: string;
  /** The static pod of this key that runs, or is about to. */
  readonly running: (key: string) => Pod | undefined;
  /** The pod of this key that the API has. */
  readonly stored: (key: string) => Pod | undefined;
  readonly log: (line: string) => void;
}

/** Whether the API's pod is the mirror of this exact static pod. */
export const isMirrorOf = (mirror: Pod, pod: Pod): boolean =>
  mirror.metadata.annotations?.[marks.mirror] === pod.metadata.annotations?.[marks.hash];

/** The mirror of a static pod, as its kubelet creates it in the API; it is deleted with its Node. */
export function mirrorOf(pod: Pod, node: { name: string; uid: string }): Draft<Pod> {
  const { uid: _, ...metadata } = pod.metadata;
  return {
    metadata: {
      ...metadata,
      annotations: { ...metadata.annotations, [marks.mirror]: metadata.annotations?.[marks.hash] ?? "" },
      ownerReferences: [{ apiVersion: "v1", kind: "Node", ...node, controller: true }],
    },
    spec: pod.spec,
  };
}

/** Makes and removes mirror pods; what fails is retried. @returns the function to call on every change */
export function keepMirrors({ client, node, running, stored, log }: MirrorOptions): Mirrors {
  async function remove({ metadata: { name, namespace, uid } }: Pod): Promise<void> {
    try {
      await client.delete(pods, { name, namespace }, { gracePeriodSeconds: 0, preconditions: { uid } });
    } catch (error) {
      if (!isNotFound(error) && !isConflict(error)) throw error;
    }
  }

  async function work(key: string): Promise<void> {
    const pod = running(key);
    const mirror = stored(key);
    // A regular pod has the name: the static pod runs without a mirror until that one is gone.
    if (mirror && !isMirror(mirror)) return;
    const isGood =
      pod !== undefined &&
      mirror !== undefined &&
      mirror.metadata.deletionTimestamp === undefined &&
      isMirrorOf(mirror, pod);
    if (isGood) return;
    // Only the mirror was deleted; the watch reports its removal, and then it is recreated.
    if (mirror) return remove(mirror);
    if (!pod) return;
    const { metadata } = await client.get(nodes, { name: node });
    await client.create(pods, mirrorOf(pod, { name: node, uid: metadata.uid! }));
  }

  return { look: createWorkQueue({ work, retryMs: 1_000, log: (line) => log(`mirror pod ${line}`) }) };
}
