import { isStranger, matchesPatterns, type Instance } from "../core/index.ts";
import { readFleet, type World } from "../platform/index.ts";
import { denialOfMachine } from "./denied.ts";

export interface RolelessInstances {
  readonly optedIn?: readonly Instance[];
  /** Without `optIn`, a drill may hit all of an account, which is no reason to log in to all of it. */
  readonly strangers?: readonly Instance[];
}

/** The running instances that `reachedMachines` leaves out for lack of a role, but that a drill may hit by tags or name. */
export async function rolelessInstances(world: World): Promise<RolelessInstances> {
  const { environment } = world;
  const { aws, optIn, reach, roles } = environment;
  if (!aws || reach?.kubernetes || Object.keys(roles).length === 0 || (optIn && !optIn.tags)) return {};
  const tags = optIn?.tags ?? {};
  const { instances } = await readFleet(world, { instanceTags: [tags] });
  const allowed = instances.filter(
    (one) =>
      one.state === "running" &&
      one.roles.length === 0 &&
      !one.isOutOfScope &&
      matchesPatterns(one.tags, tags) &&
      !denialOfMachine(environment, one),
  );
  return Object.groupBy(allowed, (one) => (isStranger(one, environment) ? "strangers" : "optedIn"));
}
