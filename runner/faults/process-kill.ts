import { z } from "zod";
import type { FaultPlan } from "../core/index.ts";
import { defineFault, type InjectContext } from "../kinds/index.ts";
import { MachineUnreachable } from "../platform/index.ts";
import { changeKey, machineRef } from "./shared/machine-change.ts";
import { choosePlaces, machineSelects, placeNames, refusalsOf } from "./shared/machine-targets.ts";
import { notRunning, type HitProcesses } from "./shared/not-running.ts";
import {
  findsProcesses,
  identityLibrary,
  placedProcessSchema,
  processSchema,
  type ProcessRef,
} from "./shared/processes.ts";
import { findsRestarters } from "./shared/restarts.ts";

const settingsSchema = z.object({ places: z.array(z.object({ target: z.string(), machine: machineRef })) });
/** By target: which processes are selected, and the PID, start time and name of each at planning time. */
const beforeSchema = z.record(
  z.string(),
  z.object({ process: placedProcessSchema, processes: z.array(z.string()), services: z.string().optional() }),
);

/** Processes die without warning, as in a crash or an OOM kill. */
export default defineFault<{ process?: ProcessRef; restartedBy?: string }>({
  summary: "kills processes on machines, for their supervisor to restart",
  description:
    "The plan shows what will restart them: a systemd unit with `Restart=`, a container with a restart policy, a kubelet, or a supervisor such as runit. If it finds none, the drill is refused.",
  example: { select: { leader: true } },
  schema: z.strictObject({
    process: processSchema
      .optional()
      .describe("The processes on the selected machines; defaults to the selected etcd members"),
    restartedBy: z
      .string()
      .min(1)
      .optional()
      .describe("What restarts them, if the plan cannot find out, such as `a loop in our image`"),
  }),
  selects: machineSelects,
  permissions: { iam: [] },
  needs: ["reach"],

  async plan(spec, context) {
    const chosen = await choosePlaces(
      spec,
      context,
      { process: spec.process },
      (process) => `${findsProcesses(process!)}\n${findsRestarters(spec.restartedBy === undefined)}`,
    );
    const { targets, places } = chosen;
    const restarters = [...new Set(places.flatMap(({ facts }) => facts["restarter"] ?? spec.restartedBy ?? []))];
    return {
      targets: targets.map((target) => ({ ...target, silenced: true as const })),
      says: `kill ${placeNames(chosen)} (SIGKILL, not undone: ${restarters.join(", ") || "nothing"} restarts ${targets.length === 1 ? "it" : "them"})`,
      undo: null,
      settings: { places: places.map(({ target, machine }) => ({ target, machine })) },
      before: Object.fromEntries(
        places.map(({ target, process, processes, facts: { services } }) => [
          target,
          { process, processes, ...(services !== undefined && { services }) },
        ]),
      ),
      objections: refusalsOf(places),
    };
  },

  async inject(plan, context) {
    await Promise.all(placesOf(plan).map((place) => kill(place, context)));
  },

  async observe(plan, { world, run, signal }) {
    const machines = await world.machines();
    return Promise.all(
      placesOf(plan).map(async ({ target, name, machine, processes }) => {
        const { took, says } = await machines.see(
          machine,
          { key: changeKey(run.id, target), seen: seenToEnd(processes) },
          { signal },
        );
        return { id: target, took, says: `${name} ${says}` };
      }),
    );
  },

  missing: (plan, context) => notRunning(placesOf(plan), context),
});

interface ProcessesToKill extends HitProcesses {
  readonly target: string;
  readonly name: string;
  readonly processes: readonly string[];
}

function placesOf({ targets, settings, before }: FaultPlan): ProcessesToKill[] {
  const known = beforeSchema.parse(before);
  const { places } = settingsSchema.parse(settings);
  return targets.map(({ id, name }) => ({
    target: id,
    name,
    machine: places.find(({ target }) => target === id)!.machine,
    ...known[id]!,
  }));
}

const each = (processes: readonly string[], work: string): string => `while read -r pid since comm; do
  ${work}
done <<'firedrill-end'
${processes.join("\n")}
firedrill-end`;

/** One call for all: a parent that outlives its children even briefly would start new ones. */
const killing = (processes: readonly string[]): string => `${identityLibrary}
there=
${each(processes, 'if runs "$pid" "$since"; then there="$there $pid"; fi')}
[ -n "$there" ] || { echo gone; exit; }
kill -KILL $there && exit
${each(processes, 'if runs "$pid" "$since" && ! kill -0 "$pid"; then exit 1; fi')}`;

const seenToEnd = (processes: readonly string[]): string => `${identityLibrary}
${each(processes, 'if runs "$pid" "$since"; then echo "not is still running ($comm, $pid)"; exit; fi')}
echo 'took has exited'`;

/** Kills exactly these processes, never one that has reused a PID. */
async function kill(
  { target, name, machine, processes }: ProcessesToKill,
  { world, signal, strike, spare, note }: InjectContext,
): Promise<void> {
  const machines = await world.machines();
  const once = (): Promise<string> => machines.act(machine, killing(processes), { signal });
  const said = await strike([target], async () => {
    try {
      return await once();
    } catch (error) {
      if (!(error instanceof MachineUnreachable)) throw error;
      // The connection may have depended on the process that was killed.
      note(`retrying: ${error.message}`);
      return (await once()).replace("gone", "");
    }
  });
  if (said !== "gone") return;
  spare([target], "it had already exited");
  note(`${name} exited before it could be killed`);
}
