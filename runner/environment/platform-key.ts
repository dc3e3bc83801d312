import { createHash } from "node:crypto";
import type { Environment } from "./environment.ts";

/** The values that identify a platform, each with its display name. */
function identityOf({ name, aws, etcd, kubernetes, enter }: Environment): [what: string, value: unknown][] {
  return [
    ["name", name],
    ["aws.accountId", aws?.accountId],
    ["aws.endpoint", aws?.endpoint],
    ["etcd.clusterId", etcd?.clusterId],
    ["enter", enter],
    ...(kubernetes ? [["kubernetes", kubernetes.clusterUid ?? kubernetes.context] as [string, unknown]] : []),
  ];
}

/** The same for the same platform, whichever file describes it. */
export function platformIdentity(environment: Environment): unknown[] {
  return identityOf(environment).map(([, value]) => value);
}

/** A short name for that, for locks and stored runs. Too short to base a permission on. */
export function platformKey(environment: Environment): string {
  return createHash("sha256")
    .update(JSON.stringify(platformIdentity(environment)))
    .digest("hex")
    .slice(0, 16);
}

/** How two platforms differ, in words: `etcd.clusterId is cafe, not beef`; undefined if they are the same. */
export function differenceOf(environment: Environment, other: Environment): string | undefined {
  const others = new Map(identityOf(other));
  const own = identityOf(environment);
  const [what, value] = own.find(([key, one]) => JSON.stringify(one) !== JSON.stringify(others.get(key))) ?? [];
  if (what !== undefined)
    return `${what} is ${JSON.stringify(value) ?? "not named"}, not ${JSON.stringify(others.get(what)) ?? "left out"}`;
  return own.length === others.size ? undefined : "only one of them names Kubernetes";
}
