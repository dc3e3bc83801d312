import type { FaultSpec } from "../../scenarios/schema.ts";
import type { FaultPlan } from "../core/index.ts";
import type { AwsPermissions } from "./families/aws.ts";
import type { KubernetesPermissions } from "./families/kubernetes.ts";

/** What a kind must be allowed to do. */
export interface Permissions extends AwsPermissions, KubernetesPermissions {
  /** It works with either platform, so only the one in the environment is needed. */
  readonly eitherPlatform?: true;
}

/** Permissions that a run only needs if the conditions that are given hold. */
export interface ConditionalPermissions<P = object> extends Pick<Permissions, "iam" | "rbac"> {
  /** The condition in words: `groups in several zones`. */
  readonly neededFor: string;
  whenSet?(spec: FaultSpec & P): boolean;
  /** Without a plan, `permissions` prints them, and `doctor` warns if they are missing. */
  whenPlanned?(plan: FaultPlan): boolean;
}
