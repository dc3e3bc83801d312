import type { Pod } from "./objects.ts";

/**
 * Where a worker's kubelet looks for the manifests of static pods, one per file. On the machine's own disk: they go
 * with it.
 */
export const staticPodPath = "/var/lib/kubelet/manifests";

/** A kubelet's own annotations on the pods that it didn't get from the API, and on their mirrors there. */
export const marks = {
  /** Where a pod comes from: `file`. */
  source: "kubernetes.io/config.source",
  seen: "kubernetes.io/config.seen",
  /** Of the manifest; the static pod's uid. */
  hash: "kubernetes.io/config.hash",
  /** On a mirror pod: the hash of the pod that it mirrors. */
  mirror: "kubernetes.io/config.mirror",
} as const;

export const isMirror = ({ metadata }: Pod): boolean => metadata.annotations?.[marks.mirror] !== undefined;

export const isStatic = (pod: Pod): boolean => pod.metadata.annotations?.[marks.source] === "file" && !isMirror(pod);
