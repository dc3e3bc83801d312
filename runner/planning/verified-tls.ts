import { Refused } from "../core/index.ts";
import { unverifiedLinks, type UnverifiedLink, type World } from "../platform/index.ts";
import { tlsNotVerified } from "./guard.ts";

/**
 * Finds connections without TLS, or with unverified TLS. Called before any connection is made: credentials can't be
 * unsent.
 *
 * @param variables those of this process
 * @returns them, where the environment allows them
 * @throws Refused where it is protected
 */
export async function requireVerifiedTls(
  world: World,
  variables: NodeJS.ProcessEnv,
): Promise<readonly UnverifiedLink[]> {
  const unverified = await unverifiedLinks(world, variables);
  const refusals = tlsNotVerified({ environment: world.environment, unverified });
  if (refusals.length > 0) throw new Refused(refusals);
  return unverified;
}
