import type { Clock, Inventory } from "../core/index.ts";
import { versionOf } from "./kubernetes/review.ts";
import type { Identity } from "./identity.ts";
import { ifTold } from "./who-we-are.ts";
import type { World } from "./world.ts";

/**
 * What distinguishes a platform from others with the same name: `{ 'etcd cluster': 'cafe' }`. A lab is recreated for
 * each use, so its ids mean nothing; it is identified by its components instead.
 *
 * @param firedrill the lab's version
 */
export async function whichPlatform(
  world: World,
  { identity, inventory }: { readonly identity: Identity; readonly inventory: Inventory },
  firedrill: string,
  clock: Clock,
): Promise<Readonly<Record<string, string>>> {
  const { enter, kubernetes } = world.environment;
  const all = enter
    ? {
        "the lab of firedrill": firedrill,
        etcd: inventory.etcd?.members.find(({ status }) => status)?.status?.version,
        Kubernetes:
          kubernetes &&
          ((await ifTold(clock, async (signal) => versionOf((await world.kubernetes()).connection, { signal }))) ??
            undefined),
      }
    : platformIds(identity);
  return known(all);
}

/** The same for a permanent platform, from its identity alone. Pure. */
export function platformIds({ accountId, etcdClusterId, clusterUid }: Identity): Readonly<Record<string, string>> {
  return known({ "AWS account": accountId, "etcd cluster": etcdClusterId, "Kubernetes cluster": clusterUid });
}

function known(all: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(all).filter((one): one is [string, string] => one[1] !== undefined && one[1] !== ""),
  );
}
