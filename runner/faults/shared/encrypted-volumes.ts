import type { Volume } from "../../core/index.ts";

/** Needed to attach a volume that is encrypted with a customer-managed key, or to start a machine that has one. */
export const keyPermission = "kms:CreateGrant";

/** What `plan` says about this permission, which no dry run checks; empty if no volume is encrypted. */
export function saysOfKeys(volumes: readonly Volume[]): string {
  const keys = [...new Set(volumes.flatMap(({ kmsKey }) => kmsKey ?? []))].sort();
  return keys.length === 0
    ? ""
    : `; undoing it needs ${keyPermission} on ${keys.join(", ")}, unless that key is managed by AWS; firedrill doctor may be able to check this`;
}
