/**
 * Without a health check, the connections between a store's machines are the only sign of membership. A member that
 * has none has not rejoined. One that has some may still be out of sync, so they never prove it healthy.
 */
import { quoted } from "../../scenarios/shell.ts";
import { shortName, withDeadline, type Clock, type Instance, type Inventory, type Target } from "../core/index.ts";
import type { Absence } from "../journal/index.ts";
import type { World } from "../platform/index.ts";
import type { RequirementOf } from "./check-record.ts";

const timeoutMs = 15_000;
/** A connection that doesn't last this long is a request, or somebody's health check. */
const lastingSeconds = 1;
const sshPort = 22;

interface Context {
  readonly world: World;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/**
 * Prints `port <hex>` for each port that the machine listens on, and that is either end of a lasting connection with
 * one of these hosts. The kernel lists an IPv4 address backwards, also at the end of an IPv6 one.
 */
// Not about a run: a shell script.
export const listsPeerPorts = (hosts: string[]): string => `peers=$(for host in ${hosts.map(quoted).join(" ")}; do
  case $host in *[!0-9.]*) getent ahostsv4 "$host" 2>/dev/null || true ;; *) echo "$host" ;; esac
done | awk -F '[. ]' '{ printf "%02X%02X%02X%02X ", $4, $3, $2, $1 }')
sockets() { cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || true; }
{ sockets; sleep ${lastingSeconds}; sockets; } | awk -v peers="$peers" '
  { split($2, near, ":"); split($3, far, ":") }
  $4 == "0A" { listening[near[2]] = 1 }
  $4 == "01" && index(peers, substr(far[1], length(far[1]) - 7)) && seen[$2 $3]++ { used[near[2]] = 1; used[far[2]] = 1 }
  END { for (port in used) if (port in listening) print "port", port }'`;

/** Its peers are the other machines that share a role with it, or have none either. */
async function peerPortsOf(machine: Instance, { machines = [] }: Inventory, context: Context): Promise<number[]> {
  const { world, clock, signal: stop } = context;
  const isPeer = ({ id, roles, state }: Instance): boolean =>
    id !== machine.id &&
    state === "running" &&
    (roles.length + machine.roles.length === 0 || roles.some((role) => machine.roles.includes(role)));
  const hosts = machines.filter(isPeer).map(({ name, address = name }) => address);
  if (hosts.length === 0) return [];
  const client = await world.machines();
  const run = (signal: AbortSignal) => client.run(machine, listsPeerPorts(hosts), { signal });
  const { output } = await withDeadline(clock, timeoutMs, machine.name, run, stop);
  return [...output.matchAll(/^port (\w+)$/gm)].map(([, hex]) => Number.parseInt(hex!, 16)).sort((a, b) => a - b);
}

/**
 * @param own the ports of the processes that are hit; undefined for a whole machine
 * @throws if the machine can't be asked
 */
export async function peerRequirements(
  { id, machine: machineId = id }: Target,
  own: readonly number[] | undefined,
  inventory: Inventory,
  context: Context,
): Promise<RequirementOf<"peers">[]> {
  const machine = inventory.machines?.find((one) => one.id === machineId);
  // With these, the machines share one network, or what runs on them has its own.
  const { local, kubernetes } = context.world.environment.reach ?? {};
  if (!machine || local || kubernetes) return [];
  const ports = (await peerPortsOf(machine, inventory, context)).filter(
    (port) => own?.includes(port) ?? port !== sshPort,
  );
  return ports.length === 0 ? [] : [{ code: "peers", id, machine: machineId, ports }];
}

/** One connection is enough, as a failover changes who connects to whom. @throws if the machine can't be asked */
export async function peerAbsences(
  { machine: id, ports }: RequirementOf<"peers">,
  inventory: Inventory,
  context: Context,
): Promise<Absence[]> {
  const machine = inventory.machines?.find((one) => one.id === id && one.state === "running");
  // Other requirements cover a machine that is gone or replaced.
  if (!machine || (await peerPortsOf(machine, inventory, context)).some((port) => ports.includes(port))) return [];
  return [{ code: "peers", name: shortName(machine.name), ports }];
}
