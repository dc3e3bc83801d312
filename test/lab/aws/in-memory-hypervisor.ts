import type { Hypervisor, MachineExit, MachineSpec, NetworkRules } from "../../../lab/hypervisor.ts";

/** A hypervisor that only records calls; tests can make it fail. */
export function inMemoryHypervisor() {
  const running = new Map<string, MachineSpec>();
  const killed: string[] = [];
  /** The machines whose operating system was asked to shut down. */
  const shutDowns: string[] = [];
  /** Volume id to the instance that has it. */
  const attached = new Map<string, string>();
  const volumes = new Set<string>();
  /** The volumes that their machine has mounted. */
  const mounted = new Set<string>();
  const erased: string[] = [];
  const restored: string[] = [];
  /** Instance id to its secondary addresses. */
  const routed = new Map<string, readonly string[]>();
  let rules: NetworkRules = { borders: [], groups: [], guarded: [] };
  /** Operations in this set reject. */
  const failing = new Set<keyof Hypervisor>();
  const listeners: ((exit: MachineExit) => void)[] = [];
  const act = async (name: keyof Hypervisor, action: () => void): Promise<void> => {
    await Promise.resolve();
    if (failing.has(name)) throw new Error(`${name} was told to fail`);
    action();
  };
  const hypervisor: Hypervisor = {
    start: (machine) => act("start", () => running.set(machine.instanceId, machine)),
    shutDown: (instanceId) => act("shutDown", () => shutDowns.push(instanceId)),
    kill: (instanceId) =>
      act("kill", () => {
        running.delete(instanceId);
        routed.delete(instanceId);
        killed.push(instanceId);
      }),
    onExit: (listener) => void listeners.push(listener),
    createVolume: (volumeId) => act("createVolume", () => volumes.add(volumeId)),
    deleteVolume: (volumeId) => act("deleteVolume", () => volumes.delete(volumeId)),
    attachVolume: (volumeId, instanceId) => act("attachVolume", () => attached.set(volumeId, instanceId)),
    detachVolume: (volumeId) => act("detachVolume", () => attached.delete(volumeId)),
    isVolumeMounted: async (volumeId) => mounted.has(volumeId),
    eraseVolume: (volumeId) => act("eraseVolume", () => erased.push(volumeId)),
    restoreVolume: (volumeId) => act("restoreVolume", () => restored.push(volumeId)),
    routeAddresses: (instanceId, addresses) => act("routeAddresses", () => routed.set(instanceId, addresses)),
    applyNetwork: (wanted) => act("applyNetwork", () => (rules = wanted)),
    run: async (_instanceId, script) => ({ exitCode: 0, output: script }),
  };
  return {
    ...hypervisor,
    running,
    killed,
    shutDowns,
    attached,
    volumes,
    mounted,
    erased,
    restored,
    routed,
    failing,
    network: () => rules,
    exit(instanceId: string): void {
      running.delete(instanceId);
      for (const listener of listeners) listener({ instanceId, reason: "exited with 1" });
    },
  };
}
