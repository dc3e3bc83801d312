/** How long the lists in AWS's calls may be. docs/design/clients.md has the source of each figure. */

/** A longer list is sent in several calls. */
const split = {
  /** All filters of a call together. */
  "ec2 filter values": 200,
  /** AWS states this for TerminateInstances. The other calls on instances state none, and are held to the same. */
  "ec2 instances": 1_000,
  "ec2 resources to tag": 1_000,
  /** AWS states none, and doesn't state the 100 of its sibling DescribeInstanceStatus either, but enforces that. */
  "ec2 volume statuses": 100,
  "autoscaling group names": 50,
  /** Each tag counts once for each group. */
  "autoscaling tags": 25,
  "cloudwatch alarm names": 100,
  "ecs tasks": 100,
  "ecs services": 10,
  "ecs container instances": 100,
} as const;

/** Such a list describes one resource or one query, so it can't be split. AWS rejects the whole call if it is longer. */
const whole = {
  "tags of a resource": 50,
  "ec2 filters": 50,
  /** The default quota. firedrill only sets its one group, or those that the interface had. */
  "ec2 security groups of an interface": 5,
} as const;

export const listLimits = { ...split, ...whole };
export type SplitList = keyof typeof split;
export type WholeList = keyof typeof whole;

/**
 * Splits a list into the batches that one call each may carry, in order. An empty list has no batch, so no call is
 * made: AWS takes most empty lists to mean everything.
 *
 * @param weight how much of the limit one item takes; an item that is heavier than the limit is a batch by itself
 * @param reserved how much of the limit the rest of the call takes
 */
export function batchesOf<T>(list: SplitList, items: readonly T[], { weight = 1, reserved = 0 } = {}): T[][] {
  const size = Math.max(1, Math.floor((split[list] - reserved) / weight));
  return [...Map.groupBy(items, (_item, index) => Math.floor(index / size)).values()];
}
