/** Reading many target groups, at one call each, without crowding out other callers. */
import type { Select } from "../../../../scenarios/select.ts";
import type { TargetGroup, World } from "../../../platform/index.ts";

/** Another caller waits behind no more calls than this. */
export const maxInFlight = 4;

/** The named groups, or all that a load balancer uses in the VPCs of `aws.scope`. */
export function selectTargetGroups(
  all: readonly TargetGroup[],
  names: Select["names"],
  { environment }: Pick<World, "environment">,
): TargetGroup[] {
  if (names) return all.filter(({ name }) => names.includes(name));
  const vpcs = environment.aws?.scope?.vpcs;
  return all.filter(({ balancers, vpc }) => balancers.length > 0 && (!vpcs || vpc === undefined || vpcs.includes(vpc)));
}

export async function readInBatches<T>(
  groups: readonly TargetGroup[],
  read: (group: TargetGroup) => Promise<T>,
): Promise<T[]> {
  const found: T[] = [];
  for (let from = 0; from < groups.length; from += maxInFlight)
    found.push(...(await Promise.all(groups.slice(from, from + maxInFlight).map(read))));
  return found;
}

/** Runs `read` one at a time. Those who call meanwhile share the next run, so none gets data older than its call. */
export function coalesced(read: () => Promise<void>): () => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  let next: Promise<void> | undefined;
  const start = (): Promise<void> => {
    next = undefined;
    return read();
  };
  return () => (last = next ??= last.then(start, start));
}
