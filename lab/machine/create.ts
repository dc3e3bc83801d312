import { spawn } from "node:child_process";
import type { Hypervisor, MachineExit, MachineSpec } from "../hypervisor.ts";
import { awsAddress, harnessAddress, networkOf } from "../names.ts";
import { childrenOf } from "../procfs.ts";
import { ip, ipDelete } from "../commands.ts";
import { createFirewall } from "./firewall.ts";
import {
  clearMachine,
  createConsole,
  killMachine,
  shutDownMachine,
  startMachine,
  type Console,
  type Machine,
} from "./machine.ts";
import { createVolume, deleteVolume, eraseVolume, isMountedIn, plug, restoreVolume, unplug } from "./volumes.ts";

export interface LabHypervisor extends Hypervisor {
  machines(): readonly Machine[];
  machineAt(address: string): MachineSpec | undefined;
  volumesOf(instanceId: string): readonly string[];
  consoleOf(instanceId: string): Console | undefined;
  /** The newest machine, dead ones included, that had this `Name` tag or began with it and a dot. */
  newestNamed(name: string): string | undefined;
}

/** Consoles of machines that are gone, for later inspection. */
const keptConsoles = 60;

interface Plug {
  readonly instanceId: string;
  readonly device: string;
}

export function createHypervisor(log: (line: string) => void): LabHypervisor {
  const machines = new Map<string, Machine>();
  const consoles = new Map<string, { console: Console; name: string }>();
  const plugs = new Map<string, Plug>();
  const listeners: ((exit: MachineExit) => void)[] = [];
  /** Machines that were killed on request: their end is expected. */
  const condemned = new Set<string>();
  const firewall = createFirewall();
  const routes = createAddressRoutes();
  const starting = new Map<string, Promise<void>>();
  /** Machines that ended by themselves, until nothing of them is left. */
  const ending = new Map<string, Promise<void>>();

  function openConsole(spec: MachineSpec): Console {
    const console = createConsole();
    consoles.set(spec.instanceId, { console, name: spec.name ?? spec.instanceId });
    for (const id of consoles.keys()) {
      if (consoles.size <= keptConsoles) break;
      if (!machines.has(id) && id !== spec.instanceId) consoles.delete(id);
    }
    return console;
  }

  async function start(spec: MachineSpec): Promise<void> {
    const machine = await startMachine(spec, openConsole(spec));
    machines.set(spec.instanceId, machine);
    afterEnd(machine).catch((error: unknown) =>
      log(`hypervisor: after the end of ${spec.instanceId}: ${String(error)}`),
    );
  }

  async function afterEnd(machine: Machine): Promise<void> {
    const reason = await machine.ended;
    const { instanceId } = machine.spec;
    machines.delete(instanceId);
    if (condemned.has(instanceId)) return;
    const cleared = routes.drop(machine.spec).then(() => clearMachine(instanceId));
    ending.set(instanceId, cleared);
    await cleared.finally(() => ending.delete(instanceId));
    for (const listener of listeners) listener({ instanceId, reason });
  }

  return {
    async start(spec) {
      // It may have been stopped before.
      condemned.delete(spec.instanceId);
      const work = start(spec);
      starting.set(spec.instanceId, work);
      try {
        await work;
      } finally {
        starting.delete(spec.instanceId);
      }
    },
    async shutDown(instanceId, withinMs) {
      const machine = machines.get(instanceId);
      if (machine === undefined) return;
      consoles.get(instanceId)?.console.write("kernel: the power button was pressed: shutting down\n");
      await shutDownMachine(machine, withinMs);
    },
    async kill(instanceId) {
      condemned.add(instanceId);
      // A start that fails has left nothing to kill.
      await starting.get(instanceId)?.catch((error: unknown) => log(`hypervisor: ${String(error)}`));
      const machine = machines.get(instanceId);
      if (!machine) return ending.get(instanceId);
      await killMachine(machine);
      await routes.drop(machine.spec);
      await clearMachine(instanceId);
    },
    onExit: (listener) => void listeners.push(listener),
    async createVolume(volumeId) {
      createVolume(volumeId);
    },
    async deleteVolume(volumeId) {
      deleteVolume(volumeId);
    },
    async attachVolume(volumeId, instanceId, device) {
      if (!machines.has(instanceId)) throw new Error(`${instanceId} is not running: nothing can be plugged into it`);
      plugs.set(volumeId, { instanceId, device });
      await plug(volumeId, instanceId, device);
    },
    async detachVolume(volumeId, instanceId) {
      const where = plugs.get(volumeId);
      if (where?.instanceId !== instanceId) return;
      const killed = await unplug(volumeId, instanceId, where.device, machines.get(instanceId)?.shepherd);
      for (const program of killed) {
        consoles
          .get(instanceId)
          ?.console.write(`kernel: ${where.device} is gone; ${program} had files open on it: bus error\n`);
      }
      plugs.delete(volumeId);
    },
    async isVolumeMounted(volumeId, instanceId) {
      const machine = machines.get(instanceId);
      return machine !== undefined && isMountedIn(volumeId, machine.shepherd);
    },
    async eraseVolume(volumeId) {
      eraseVolume(volumeId);
    },
    restoreVolume,
    async routeAddresses(instanceId, addresses) {
      const machine = machines.get(instanceId);
      if (machine) await routes.set(machine.spec, addresses);
    },
    applyNetwork: (rules) => firewall.apply(rules),
    async run(instanceId, script, withinMs) {
      const machine = machines.get(instanceId);
      const first = machine && childrenOf(machine.shepherd)[0];
      return first === undefined ? undefined : runScript(first, script, withinMs);
    },
    machines: () => [...machines.values()],
    machineAt: (address) =>
      [...machines.values()].find(
        ({ spec }) => spec.address === address || routes.of(spec.instanceId).includes(address),
      )?.spec,
    volumesOf: (instanceId) => [...plugs].filter(([, where]) => where.instanceId === instanceId).map(([id]) => id),
    consoleOf: (instanceId) => consoles.get(instanceId)?.console,
    newestNamed: (name) =>
      [...consoles].findLast(([, each]) => each.name === name || each.name.startsWith(`${name}.`))?.[0],
  };
}

interface AddressRoutes {
  set(machine: MachineSpec, addresses: readonly string[]): Promise<void>;
  drop(machine: MachineSpec): Promise<void>;
  of(instanceId: string): readonly string[];
}

/** @param change replaced in tests: takes lines for `ip -batch` */
export function createAddressRoutes(change: (lines: readonly string[]) => Promise<unknown> = ip): AddressRoutes {
  const routed = new Map<string, readonly string[]>();
  let last: Promise<unknown> = Promise.resolve();

  /** One change at a time, so that the latest request wins. */
  function inTurn(work: () => Promise<void>): Promise<void> {
    const mine = last.then(work);
    last = mine.catch(() => {});
    return mine;
  }

  async function replace(machine: MachineSpec, addresses: readonly string[]): Promise<void> {
    const before = routed.get(machine.instanceId) ?? [];
    routed.set(machine.instanceId, addresses);
    const { bridge } = networkOf(machine.address);
    for (const address of before.filter((each) => !addresses.includes(each))) {
      // Name the machine: another one may have the address by now, and must keep it.
      await ipDelete(`route del ${address}/32 via ${machine.address} dev ${bridge}`, /No such process/, change);
    }
    const added = addresses.filter((each) => !before.includes(each));
    // The harness comes from outside of the subnet here, too.
    if (added.length > 0)
      await change(
        added.map((each) => `route replace ${each}/32 via ${machine.address} dev ${bridge} src ${harnessAddress}`),
      );
  }

  return {
    set: (machine, addresses) => inTurn(() => replace(machine, addresses)),
    drop: (machine) =>
      inTurn(async () => {
        await replace(machine, []);
        routed.delete(machine.instanceId);
      }),
    of: (instanceId) => routed.get(instanceId) ?? [],
  };
}

const asksAws = `timeout 2 bash -c 'exec 3<> /dev/tcp/${awsAddress}/80' 2> /dev/null`;
const again = "sleep 0.3";

/** Like the Systems Manager agent, waits until the machine can reach AWS; undefined on timeout. */
async function runScript(
  first: number,
  script: string,
  withinMs: number,
): Promise<{ readonly exitCode: number; readonly output: string } | undefined> {
  const untilSeconds = Math.ceil(withinMs / 1_000);
  const agent = `tries=0; until ${asksAws}; do tries=$((tries + 1)); [ $((tries / 3)) -ge ${untilSeconds} ] && exit 251; ${again}; done; exec /bin/sh -c "$1"`;
  const child = spawn(
    "nsenter",
    ["-t", String(first), "-m", "-n", "-u", "-p", "--", "/bin/sh", "-c", agent, "agent", script],
    { stdio: ["ignore", "pipe", "pipe"] },
  );
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  const exitCode = await new Promise<number>((resolve, reject) =>
    child.once("error", reject).once("close", (code) => resolve(code ?? 251)),
  );
  return exitCode === 251 ? undefined : { exitCode, output };
}
