import { isDeepStrictEqual } from "node:util";
import { differenceOf, type Environment } from "./environment.ts";
import { platformIdentities } from "./lock-places.ts";

/**
 * How the platforms of two files differ, in words; undefined if they are the same. Unlike in `differenceOf`, the name
 * only counts if the files don't show by their identities that they mean one platform.
 */
export function platformDifference(environment: Environment, other: Environment): string | undefined {
  const { kubernetes } = environment;
  const identities = platformIdentities(environment);
  // Two people's contexts may have one name and reach different clusters.
  const isOnlyContext = kubernetes !== undefined && (kubernetes.clusterUid ?? kubernetes.namespaceUid) === undefined;
  const isIdentified =
    identities.length > 0 && !isOnlyContext && isDeepStrictEqual(identities, platformIdentities(other));
  return differenceOf(isIdentified ? { ...environment, name: other.name } : environment, other);
}
