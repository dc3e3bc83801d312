import type { Select } from "../../../../scenarios/select.ts";
import { messageOf, shortName, type Instance, type Pod } from "../../../core/index.ts";
import type { WallSide } from "../../../environment/index.ts";
import { matchPods, selectsPods, type HitTarget } from "../../../kinds/index.ts";
import { allMachines, applicationOf, reachedAmong, type World } from "../../../platform/index.ts";
import { machinesOf } from "../../aws/fleet/instances.ts";

/** A machine or pod behind the wall, with all of its addresses. */
export interface Neighbour {
  readonly id: string;
  readonly name: string;
  readonly hosts: readonly string[];
}

export interface Place {
  readonly id: string;
  readonly name: string;
  readonly zone: string;
  /** A proxy accepts all its connections. */
  readonly isMeshed?: boolean;
  /** Runs a script there. @returns its output; @throws when the place can't be reached */
  run(script: string, signal: AbortSignal): Promise<string>;
}

interface Looking {
  readonly world: World;
  /** As AWS currently reports them; empty if the environment has no AWS. */
  readonly instances: readonly Instance[];
  readonly signal?: AbortSignal;
}

const isAddress = (text: string): boolean => /^[\d.]+$|:/.test(text);

/** Machines of a group share a name, and are told apart by their addresses. */
const calledAt = (name: string, address: string | undefined): string =>
  address === undefined || address === name ? name : `${shortName(name)} (${address})`;

async function podsOf(select: Select, { world, signal }: Looking): Promise<Pod[]> {
  const client = await world.kubernetes();
  const { namespace: place } = select;
  const cluster = await client.cluster({
    ...(signal && { signal }),
    ...(place !== undefined && { namespaces: [place] }),
  });
  return matchPods(cluster, select);
}

export async function farSide(select: WallSide, looking: Looking): Promise<Neighbour[]> {
  if (selectsPods(select)) {
    return (await podsOf(select, looking)).map(({ uid, name, address, addresses = [] }) => ({
      id: uid,
      name,
      hosts: [...new Set([...(address === undefined ? [] : [address]), ...addresses])],
    }));
  }
  return machinesOf(allMachines(looking.world, looking.instances), select).map(
    ({ id, name, address, addresses = [] }) => ({
      id,
      name: shortName(name),
      hosts: [...new Set([address ?? name, ...addresses.filter(isAddress)])],
    }),
  );
}

export async function nearSide(select: Select, looking: Looking): Promise<Place[]> {
  const { world } = looking;
  if (selectsPods(select)) {
    return (await podsOf(select, looking))
      .filter(({ phase }) => phase === "Running")
      .map(({ uid: id, namespace: place, name, zone, ...pod }) => ({
        id,
        name,
        zone,
        isMeshed: pod.mesh !== undefined,
        async run(script, signal) {
          const { exitCode, output } = await (
            await world.kubernetes()
          ).exec(
            {
              namespace: place,
              pod: name,
              container: applicationOf(pod),
              command: ["/bin/sh", "-c", script],
              isLook: true,
            },
            { signal },
          );
          if (exitCode === undefined) throw new Error("its image has no shell");
          return output;
        },
      }));
  }
  const client = await world.machines();
  const reached = await reachedAmong(allMachines(world, looking.instances), world);
  return machinesOf(
    reached.filter(({ state }) => state !== "pending"),
    select,
  ).map((machine) => ({
    id: machine.id,
    name: calledAt(machine.name, machine.address),
    zone: machine.zone,
    run: async (script, signal) => (await client.run(machine, script, { signal })).output,
  }));
}

/**
 * Picks all places, or in each zone the one that failed least recently. Places that a fault has killed are skipped.
 */
export class PlaceChoice {
  readonly #all: boolean;
  readonly #failedAt = new Map<string, number>();
  #failures = 0;

  constructor(all: boolean) {
    this.#all = all;
  }

  choose(places: readonly Place[], hit: readonly HitTarget[]): Place[] {
    const killed = new Set(hit.filter(({ survives }) => !survives).map(({ id }) => id));
    const alive = places.filter(({ id }) => !killed.has(id));
    if (this.#all) return alive;
    const rank = ({ id }: Place): number => this.#failedAt.get(id) ?? 0;
    return [...Map.groupBy(alive, ({ zone }) => zone).values()].map((inZone) =>
      inZone.reduce((best, one) => (rank(one) < rank(best) ? one : best)),
    );
  }

  /** @returns why this place could not be checked, worded the same each time */
  failed({ id, name }: Place, error: unknown): string {
    this.#failedAt.set(id, (this.#failures += 1));
    return `${name} can't be checked: ${messageOf(error)}`;
  }
}
