import { ExpectedError, machineOfNode } from "../../../core/index.ts";
import type { FaultContext } from "../../../kinds/index.ts";
import {
  deletePodsByHand,
  onMachineByHand,
  reachedMachines,
  restoredBefore,
  restoresItselfAfterMs,
  restoringCommand,
  type MachineRef,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { denial, denialOfMachine, ownershipTagsFor } from "../../../undoing/index.ts";
import { changeKey } from "../../machines/changes/change.ts";
import { isEnded } from "../../machines/selection/processes.ts";
import { refOfMachine } from "../../undo-records.ts";
import {
  cgroupLibrary,
  mainProcessIn,
  mainProcessScript,
  resumeScript,
  runtimeIdOf,
  signalScript,
} from "./container-cgroup.ts";
import { machineOfPod } from "../objects/pods.ts";
import type { SignalTarget, SignalWay } from "./signal-way.ts";

/** The kernel delivers STOP and KILL to a container's PID 1 if they come from the node. */
export const fromNode: SignalWay = {
  async preflight({ pod, live, container, signal }, { world, inventory }) {
    const { reach } = world.environment;
    if (!reach)
      return {
        refused: `add reach: { kubernetes: {} } to the environment file, which starts a privileged pod there${inventory.kubernetes?.namespaced ? " and needs rights beyond your namespace" : ""}`,
      };
    const found = machineOfPod(pod, inventory);
    if (!found) return { refused: `${pod.node} is not among the machines that reach covers` };
    const denied = denialOfMachine(world.environment, found) ?? denial(world.environment, { names: [pod.node!] });
    if (denied !== undefined) return { refused: `it runs on ${found.name}, ${denied}` };
    const runtimeId = runtimeIdOf(live, container);
    if (runtimeId === undefined) return { refused: "its kubelet reports no usable container id" };
    const machine = refOfMachine(found);
    try {
      const { output } = await (await world.machines()).run(machine, `id -u\n${mainProcessScript(runtimeId)}`);
      if (!/^0$/m.test(output)) return { refused: `reach gives no root privileges on ${machine.name}` };
      if (!mainProcessIn(output)) return { refused: `its processes aren't visible on ${machine.name}` };
    } catch (error) {
      if (!(error instanceof ExpectedError)) throw error;
      return { refused: error.message };
    }
    const by = reach.kubernetes ? `a privileged pod in ${reach.kubernetes.namespace}` : "reach";
    const timer = signal === "STOP" ? "a timer on the node ends the freeze; " : "";
    return {
      target: { runtimeId, machine },
      says: `from the node (needs root there, through ${by}; ${timer}leaves nothing)`,
    };
  },

  async prepare({ machine, ...target }, name, freeze, context) {
    const machines = await context.world.machines();
    const { signal } = context;
    const begin = signalScript(target.runtimeId!, name);
    if (!freeze) return async () => void (await machines.act(machine!, begin, { signal }));
    const { fault, lastsMs } = freeze;
    const change = { ...changeOf(target, fault, context.run), begin, lastsMs };
    return () =>
      machines.begin(machine!, { ...change, tags: ownershipTagsFor(fault, lastsMs, target, context) }, { signal });
  },

  async mainProcess({ machine, runtimeId }, live, { world, signal }) {
    const there = machine ?? (await machineUnder(live, world));
    const { output } = await (await world.machines()).run(there, mainProcessScript(runtimeId!), { signal });
    return mainProcessIn(output);
  },

  async resume(target, live, context) {
    const { fault, lastsMs, world, signal, run } = context;
    const machine = target.machine ?? (live && (await machineUnder(live, world)));
    if (!machine) return;
    try {
      const { said } = await (await world.machines()).restore(machine, changeOf(target, fault, run), { signal });
      if (said === restoredBefore)
        context.hadEnded?.(`${target.name} had already been resumed`, {
          endsItselfAfterMs: restoresItselfAfterMs(lastsMs),
        });
    } catch (error) {
      if (!(await isEnded(machine, error, context))) throw error;
      context.notAsBefore?.(`${machine.name} is gone`);
    }
  },

  byHand: (target, { fault, environment, run }) =>
    target.machine
      ? onMachineByHand(environment, target.machine, restoringCommand(changeOf(target, fault, run).key))
      : deletePodsByHand(environment, [target])[0]!,
};

function changeOf({ runtimeId = "" }: SignalTarget, fault: string, run: FaultContext["run"]) {
  return {
    key: `${changeKey(run.id, fault)}_${runtimeId.slice(0, 12)}`,
    restore: resumeScript(runtimeId),
    seen: `${cgroupLibrary(runtimeId)}\nif is_stopped; then echo 'took the container is stopped'; else echo 'not stopped'; fi`,
  };
}

/** A pod's annotations name no machine: whoever can edit them could name any. */
async function machineUnder({ spec }: V1Pod, world: World): Promise<MachineRef> {
  const node = (await (await world.kubernetes()).nodes()).find(({ name }) => name === spec?.nodeName);
  const found = machineOfNode(node, await reachedMachines(world));
  if (!found || denialOfMachine(world.environment, found) !== undefined)
    throw new Error(`${spec?.nodeName} is not among the machines that this environment may reach`);
  return refOfMachine(found);
}
