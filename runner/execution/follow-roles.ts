import type { Scenario } from "../../scenarios/schema.ts";
import { messageOf, type Inventory, type Plan } from "../core/index.ts";
import type { RunNote } from "../journal/index.ts";
import { lookupsHitBy, watchRole, type Kinds, type NamedLookup, type RoleWatchContext } from "../kinds/index.ts";

const pauseMs = 1_000;

interface FollowRolesInput extends RoleWatchContext {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly kinds: Kinds;
  readonly inventory: Inventory;
  readonly ignoredRoles?: readonly string[] | undefined;
  note(fact: RunNote): void;
}

/**
 * Records who holds each role whose candidates the drill hits, unless one of its probes does. A role may move and come
 * back, so asking at the end is not enough.
 *
 * @returns the function that stops it
 */
export async function followRoles(input: FollowRolesInput): Promise<() => Promise<void>> {
  const { scenario, plan, kinds, inventory, world, clock, ignoredRoles = [] } = input;
  const probed = Object.values(scenario.probes)
    .filter(({ kind }) => kinds.probes[kind]?.needs?.includes("roleLookups"))
    .map((spec) => (spec as { readonly role?: string }).role);
  const roles = lookupsHitBy(plan.faults, inventory, world.environment).filter(
    ({ code, name }) => code === "role" && !probed.includes(name) && !ignoredRoles.includes(name),
  );
  const stop = new AbortController();

  async function follow({ name, lookup }: NamedLookup, onChecked: () => void): Promise<void> {
    try {
      const watch = await watchRole(name, lookup, { source: `lookup ${name}` }, input);
      for (;;) {
        await watch.check(stop.signal);
        onChecked();
        await clock.sleep(pauseMs, stop.signal);
      }
    } catch (error) {
      if (!stop.signal.aborted) input.note({ code: "unreadable", what: `role ${name}`, why: messageOf(error) });
      onChecked();
    }
  }

  const following: Promise<void>[] = [];
  // The first holder has to be on record before the first fault.
  await Promise.all(roles.map((role) => new Promise<void>((resolve) => void following.push(follow(role, resolve)))));
  return async () => {
    stop.abort();
    await Promise.all(following);
  };
}
