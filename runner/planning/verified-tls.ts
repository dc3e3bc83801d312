import { Refused } from "../core/index.ts";
import { plainEtcdLoginRefusals, unverifiedLinks, type UnverifiedLink, type World } from "../platform/index.ts";
import { tlsNotVerified } from "./guard.ts";

/**
 * Returns the connections without verified TLS. Called before any is made: credentials can't be unsent.
 *
 * @throws Refused if the environment is protected, or a login would be sent unencrypted without its file saying so
 */
export async function requireVerifiedTls(
  world: World,
  variables: NodeJS.ProcessEnv,
): Promise<readonly UnverifiedLink[]> {
  const unverified = await unverifiedLinks(world, variables);
  const refusals = [
    ...plainEtcdLoginRefusals(world.environment),
    ...tlsNotVerified({ environment: world.environment, unverified }),
  ];
  if (refusals.length > 0) throw new Refused(refusals);
  return unverified;
}
