import { quoted } from "../../../scenarios/shell.ts";
import { shortName } from "../../core/index.ts";
import type { ObserveContext } from "../../kinds/index.ts";
import { asRoot, MachineUnreachable, onMachineByHand, type MachineRef } from "../../platform/index.ts";
import { processLibrary, processWords, type ProcessRef } from "./processes.ts";

type Context = Pick<ObserveContext, "world" | "signal">;

/** Processes that a fault has hit on a machine. */
export interface HitProcesses {
  readonly machine: MachineRef;
  readonly process: ProcessRef;
  /** As reported by `findsProcesses`. */
  readonly services?: string | undefined;
}

/**
 * Implements `Fault.missing`: the processes that were not restarted, with the command to start them if systemd has
 * given up.
 */
export async function notRunning(all: readonly HitProcesses[], context: Context): Promise<string[]> {
  const { world, signal } = context;
  const machines = await world.machines();
  const looks = all.map(async ({ machine, process, services }) => {
    const failed =
      services === undefined
        ? ""
        : `for unit in ${services.split(" ").map(quoted).join(" ")}; do if systemctl is-failed --quiet "$unit"; then echo "failed: $unit"; fi; done`;
    let output: string;
    try {
      ({ output } = await machines.run(machine, `${processLibrary(process)}\nprocesses\n${failed}`, { signal }));
    } catch (error) {
      if (await isEnded(machine, error, context)) return [];
      throw error;
    }
    const name = shortName(machine.name);
    const units = [...output.matchAll(/^failed: (.*)$/gm)].map(([, unit]) => quoted(unit!)).join(" ");
    if (units !== "")
      return [
        `systemd has given up on ${units} on ${name} (start it with: ${onMachineByHand(world.environment, machine, `${asRoot(`systemctl reset-failed ${units}`)}; ${asRoot(`systemctl start ${units}`)}`)})`,
      ];
    if (output.trim() !== "") return [];
    return [
      process.port === undefined
        ? `${processWords(process)} has no process on ${name}`
        : `nothing listens on port ${process.port} of ${name}`,
    ];
  });
  return (await Promise.all(looks)).flat();
}

/** Whether a machine did not answer because EC2 terminated it, along with everything on it. */
export async function isEnded({ id }: MachineRef, error: unknown, { world, signal }: Context): Promise<boolean> {
  if (!(error instanceof MachineUnreachable) || !world.environment.aws || !id.startsWith("i-")) return false;
  const found = await (await world.ec2()).instances({ ids: [id], signal });
  return found.every(({ state }) => state === "terminated");
}
