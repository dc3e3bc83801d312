/** What only faults on Kubernetes and its meshes declare, and are given. */
import type { FaultSpec } from "../../../scenarios/schema.ts";

export interface RbacRule {
  /** `''` is the core group. */
  readonly apiGroups: readonly string[];
  /** Plural, with subresources: `pods`, `pods/eviction`. */
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  /** True: only needed in the namespaces that a drill touches. False: needed cluster-wide. */
  readonly namespaced: boolean;
  /** In this namespace, whatever the drill names. */
  readonly only?: string;
  /** If the drill names no namespace, only needed in the one where firedrill keeps its own objects. */
  readonly own?: true;
  /** It only shows where pods are. Where just some namespaces are visible, drills do without it. */
  readonly topology?: true;
  /** For an optional rule: the targets that are refused without it. `doctor` warns if it is missing. */
  readonly neededFor?: string;
}

export interface KubernetesPermissions {
  readonly rbac?: readonly RbacRule[];
  /** Optional rules that help to check whether a fault took effect. */
  readonly optionalRbac?: readonly RbacRule[];
}

export interface KubernetesCapability {
  /** What it needs in addition when `select.mesh` aims it at a control plane. */
  readonly controlPlaneRbac?: readonly RbacRule[];
  /** What it needs in addition for some selections, such as that of a custom resource. */
  rbacFor?(select: NonNullable<FaultSpec["select"]>): readonly RbacRule[];
}

export interface MeshContext {
  /** During undo: the fault made this pod start without its mesh's proxy. Such a run is broken. */
  lostProxy(pod: {
    readonly namespace: string;
    readonly name: string;
    readonly isEvicted?: true;
    readonly hasEnded?: true;
  }): void;
}
