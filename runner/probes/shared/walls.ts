import type { Select } from "../../../scenarios/select.ts";
import { quoted } from "../../../scenarios/shell.ts";
import { messageOf, shortName, type Instance, type Pod } from "../../core/index.ts";
import type { WallSide } from "../../environment/index.ts";
import { matchPods, selectsPods, type HitTarget } from "../../kinds/index.ts";
import { allMachines, reachedAmong, type World } from "../../platform/index.ts";
import { machinesOf } from "./aws/instances.ts";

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
      .map(({ uid: id, namespace: place, name, zone, containers }) => ({
        id,
        name,
        zone,
        async run(script, signal) {
          const { exitCode, output } = await (
            await world.kubernetes()
          ).exec(
            {
              namespace: place,
              pod: name,
              container: containers[0] ?? "",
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

/** The far end of a connection: its display name, and the address or host name to connect to. */
export interface FarEnd {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface Knocked {
  readonly open: readonly FarEnd[];
  /** Why the result of one of the others is unknown; undefined if all are known. */
  readonly doubt: string | undefined;
}

/** The connect timeout: a lost packet is resent after a second, and a busy machine starts its tools late. */
const connectSeconds = 3;
const atOnce = 32;

/**
 * Tries a TCP connection with whatever tool is available. Only results known to mean refused or timed out count as
 * blocked: a missing tool, a different one with the same name, or one that timed out before it started must not pass
 * for a wall.
 */
const knock = `LC_ALL=C; export LC_ALL
has() { command -v "$1" > /dev/null 2>&1; }
told() {
  case "$1:$2" in
    0:*) echo "$3 open" ;;
    124:begun* | 137:begun* | 143:begun* | *refused* | *unreachable* | *'No route to host'* | *'timed out'* | *'not permitted'*) echo "$3 shut" ;;
    *) return 1 ;;
  esac
}
try() {
  said='bash, nc and curl are all missing'
  if has bash && has timeout; then
    said=$(timeout ${connectSeconds} bash -c 'echo begun; exec 3<> "/dev/tcp/$0/$1"' "$2" "$3" 2>&1); told $? "$said" "$1" && return
  fi
  if has nc; then
    said=$(nc -z -v -w ${connectSeconds} "$2" "$3" 2>&1 < /dev/null); told $? "$said" "$1" && return
  fi
  if has curl; then
    case "$2" in *:*) host="[$2]" ;; *) host=$2 ;; esac
    said=$(curl -s -S --noproxy '*' -o /dev/null --connect-timeout ${connectSeconds} -m ${connectSeconds + 1} -w '%{time_connect}' "http://$host:$3/" 2>&1); code=$?
    case "$code:$said" in
      7:* | 28:*0.000000*) echo "$1 shut"; return ;;
      *0.000000*) ;;
      *[0-9].[0-9]*) echo "$1 open"; return ;;
    esac
  fi
  echo "$1 unknown $(echo "$said" | tail -n 1)"
}`;

export function knockingScript(ends: readonly FarEnd[]): string {
  const tries = ends.map(
    ({ host, port }, index) => `try ${index} ${quoted(host)} ${port} &${index % atOnce === atOnce - 1 ? "\nwait" : ""}`,
  );
  return [knock, ...tries, "wait"].join("\n");
}

/** Parses the script's output. An end without a line was not tried. */
export function knockedIn(output: string, ends: readonly FarEnd[]): Knocked {
  const said = new Map(
    [...output.matchAll(/^(\d+) (open|shut|unknown)\b ?(.*)$/gm)].map(([, index, what, why]) => [
      Number(index),
      { what, why },
    ]),
  );
  const doubts = ends.flatMap(({ name, port }, index) => {
    const { what, why = "" } = said.get(index) ?? { what: "unknown", why: "it was not tried" };
    return what === "unknown"
      ? [`could not check whether ${name} is reachable on port ${port}: ${why || "the tool gave no reason"}`]
      : [];
  });
  return { open: ends.filter((_end, index) => said.get(index)?.what === "open"), doubt: doubts[0] };
}
