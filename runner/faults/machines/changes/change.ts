import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { Refused, shortName, type Target } from "../../../core/index.ts";
import {
  machineSelects,
  nodeInventoryRules,
  type Fault,
  type FaultContext,
  type PlanContext,
} from "../../../kinds/index.ts";
import {
  onMachineByHand,
  restoredBefore,
  restoresItselfAfterMs,
  restoringCommand,
  checksTimer,
  tellsFolder,
  type MachineChange,
} from "../../../platform/index.ts";
import { ownershipTagsFor, readLeft } from "../../../undoing/index.ts";
import {
  choosePlaces,
  limitedToPorts,
  placeNames,
  podsOnNodes,
  portsByTarget,
  refusalsOf,
  type Looked,
} from "../selection/targets.ts";
import { footprintSchema } from "../selection/process-tree.ts";
import { isEnded, notRunning, placedProcessSchema, processSchema, type ProcessRef } from "../selection/processes.ts";
import { machineRef, refOfMachine } from "../../undo-records.ts";

/** Scripts for a machine's `/bin/sh`; see {@link MachineChange}. */
export interface ChangeScripts extends Pick<MachineChange, "begin" | "restore" | "seen"> {
  /** Runs while planning. Changes nothing, and prints a `refused: …` line for each unmet requirement. */
  readonly check: string;
  /** The same before the drill's first fault, for what depends on the settings that planning has settled. */
  readonly preflight?: string | undefined;
}

export interface ScriptPlace {
  /** The name of the change on the machine; also valid as a file or table name. */
  readonly key: string;
  readonly process: ProcessRef | undefined;
  /**
   * The `fact: <name> <value>` lines that `check` printed there; empty for `check` itself. Facts are part of what is
   * approved, so they must be stable.
   */
  readonly facts: Readonly<Record<string, string>>;
}

/** A fault that changes something on machines, which restore themselves when its time is up. */
interface MachineFault<P extends object, S extends object> extends Pick<
  Fault<P>,
  "summary" | "description" | "notes" | "undoneBy" | "example" | "traits" | "sparesZone" | "involves"
> {
  readonly schema: z.ZodObject;
  /** Whether it always hits processes, named by `process`, or hits whole machines when the drill names none. */
  readonly hits?: "processes" | "machines or processes";
  /** Whether its targets stop answering entirely. */
  silences?(settings: S): boolean;
  /** The only ports whose traffic it affects; undefined if it isn't limited to some. */
  ports?(settings: S): readonly number[] | undefined;
  /** Validates settings that come back from journals and markers, which may have been edited. */
  readonly settings: z.ZodType<S>;
  /** Everything that the scripts need, as plain data. Defaults to the drill's settings. */
  settle?(spec: FaultSpec & P, context: PlanContext, targets: readonly Target[]): S | Promise<S>;
  scripts(settings: S, place: ScriptPlace): ChangeScripts;
  /** Further script inputs from the platform's current state. These may change without invalidating the approval. */
  around?(settings: S, context: PlanContext, targets: readonly Target[]): Promise<Partial<S>>;
  /** For the plan: `pause etcd on peer-3 (SIGSTOP, …)`. */
  says(settings: S, names: string): string;
  /** See {@link FaultPlan.how}. */
  how?(settings: S): string;
  /** Whether the fault may miss the work that its targets do, even while it is in effect. */
  mayMiss?(settings: S): boolean;
  /** Gets what the script `restore` printed, also if the machine's timer ran it. */
  onRestored?(output: string, target: Pick<Target, "id" | "name">, context: FaultContext): void;
  /** Objections that don't come from checking a machine. */
  objections?(settings: S, places: readonly Looked[]): readonly string[];
}

/** What is hit when a drill names no processes. */
const otherwise = { processes: "the selected etcd members", "machines or processes": "the whole machines" } as const;

const place = z.strictObject({
  target: z.string(),
  also: z.array(z.string()).optional(),
  number: z.int().optional(),
  machine: machineRef,
  process: placedProcessSchema.optional(),
  facts: z.record(z.string(), z.string()).optional(),
});
const settingsSchema = z.record(z.string(), z.unknown());
const left = z.strictObject({ place, settings: settingsSchema });
const record = z.strictObject({
  fault: z.string(),
  lastsMs: z.number(),
  /** In a sweep, each place has the settings of its own marker. */
  places: z.array(place.extend({ settings: settingsSchema.optional() })),
  settings: settingsSchema,
});

const footprintsSchema = z.record(z.string(), footprintSchema);

const hitAt = ({ target, also = [] }: z.output<typeof place>): readonly string[] => [target, ...also];

/** The name of a change on its machines; valid for a file, a systemd unit and an nftables table. */
export function changeKey(run: string, fault: string): string {
  return `firedrill-${run}-${fault}`.replaceAll(/[^\w-]/g, "_");
}

export function changesMachines<P extends object, S extends object = P>(
  kind: MachineFault<P, S>,
): Fault<P & { process?: ProcessRef }> {
  const { summary, description, notes, undoneBy, example, schema, hits, traits, sparesZone, involves } = kind;
  const scriptsFor = (
    settings: unknown,
    key: string,
    { process, facts = {} }: Partial<z.output<typeof place>>,
  ): ChangeScripts => kind.scripts(kind.settings.parse(settings), { key, process, facts });
  /** Several target processes may be on one host, and each gets its own change. */
  const keyFor = ({ run }: Pick<FaultContext, "run">, fault: string, { number }: z.output<typeof place>): string =>
    `${changeKey(run.id, fault)}${number === undefined ? "" : `_${number}`}`;
  return {
    summary,
    ...(involves && { involves }),
    ...(description === undefined ? {} : { description }),
    ...(notes && { notes }),
    ...(traits && { traits }),
    ...(sparesZone && { sparesZone }),
    ...(undoneBy === undefined ? {} : { undoneBy }),
    example,
    schema: hits
      ? schema.extend({
          process: processSchema
            .optional()
            .describe(`The processes on the selected machines; defaults to ${otherwise[hits]}`),
        })
      : schema,
    selects: [...machineSelects, "node"],
    permissions: { iam: [] },
    needs: ["reach"],
    requirements: ({ node }) =>
      node === undefined
        ? { needs: ["reach"], permissions: { iam: [] } }
        : { needs: ["reach", "kubernetes"], permissions: { iam: [], rbac: nodeInventoryRules } },

    async plan(spec, context) {
      const own = Object.fromEntries(
        Object.keys(schema.shape).flatMap((key) =>
          (spec as Record<string, unknown>)[key] === undefined ? [] : [[key, (spec as Record<string, unknown>)[key]]],
        ),
      );
      // Settings may depend on the targets, and checking the targets on the settings. The drill's own values are enough
      // for the check.
      const chosen = await choosePlaces(
        spec,
        context,
        hits === "processes" || spec.process ? { process: spec.process } : undefined,
        (process) =>
          `${tellsFolder}\n${checksTimer}\n${kind.scripts(own as S, { key: changeKey("plan", spec.id), process, facts: {} }).check}`,
      );
      const settings = (await kind.settle?.(spec, context, chosen.drawn)) ?? (own as S);
      const before = await kind.around?.(settings, context, chosen.drawn);
      const footprints = Object.fromEntries(chosen.places.map(({ target, footprint }) => [target, footprint]));
      const ports = kind.ports?.(settings);
      const targets = chosen.targets.map((one) => (ports ? limitedToPorts(one, ports, context.inventory) : one));
      // The guard only knows this machine by its addresses.
      const itself = sparesZone || ports ? [] : chosen.places.filter((one) => one.isOwnMachine && !one.process);
      const silences = kind.silences?.(settings) ?? false;
      const bystanders = silences ? podsOnNodes(targets, context.inventory) : [];
      return {
        ...(bystanders.length > 0 && { bystanders }),
        ...(before && { before }),
        ...(chosen.places.some(({ process }) => process) && {
          before: { ...before, footprints },
          ports: portsByTarget(chosen.places),
        }),
        targets: silences ? targets.map((target) => ({ ...target, silenced: true as const })) : targets,
        says: kind.says(settings, placeNames(chosen)),
        ...(kind.how && { how: kind.how(settings) }),
        undo: {
          fault: spec.id,
          lastsMs: context.lastsMs,
          places: chosen.places.map(({ target, also, machine, process, facts }, index) => ({
            target,
            ...(process && index > 0 && { number: index + 1 }),
            ...(also.length > 0 && { also: also.map(({ id }) => id) }),
            machine,
            ...(process && { process }),
            ...(Object.keys(facts).length > 0 && { facts }),
          })),
          settings,
        },
        objections: [
          ...refusalsOf(chosen.places),
          ...itself.map(
            ({ machine }) => `firedrill itself runs on ${shortName(machine.name)}; select another, or run it elsewhere`,
          ),
          ...(kind.objections?.(settings, chosen.places) ?? []),
        ],
      };
    },

    async preflight({ undo, before: { footprints: _footprints, ...before } = {} }, context) {
      const { fault, places, settings } = record.parse(undo);
      const refusals = places.map(async (one) => {
        const { preflight } = scriptsFor({ ...settings, ...before }, keyFor(context, fault, one), one);
        if (!preflight) return [];
        const { output } = await (await context.world.machines()).run(one.machine, preflight, context);
        return [...output.matchAll(/^refused: (.*)$/gm)].map(([, why]) => `${shortName(one.machine.name)}: ${why}`);
      });
      const reasons = (await Promise.all(refusals)).flat();
      if (reasons.length > 0) throw new Refused(reasons);
    },

    async inject({ undo, before: { footprints: _footprints, ...before } = {} }, context) {
      const { fault, lastsMs, places, settings } = record.parse(undo);
      const machines = await context.world.machines();
      const begun = places.map((one) => {
        const {
          check: _check,
          preflight: _preflight,
          ...scripts
        } = scriptsFor({ ...settings, ...before }, keyFor(context, fault, one), one);
        const change = {
          ...scripts,
          key: keyFor(context, fault, one),
          services: one.facts?.["services"]?.split(" "),
          keepsOutput: kind.onRestored !== undefined,
          lastsMs,
          tags: ownershipTagsFor(fault, lastsMs, { place: one, settings }, context),
        };
        return context.strike(hitAt(one), () => machines.begin(one.machine, change, { signal: context.signal }));
      });
      const failed = (await Promise.allSettled(begun)).find((one) => one.status === "rejected");
      if (failed) throw failed.reason;
    },

    async observe({ undo, targets, before: { footprints: _footprints, ...before } = {} }, context) {
      const { fault, places, settings } = record.parse(undo);
      const machines = await context.world.machines();
      const seen = places.map(async (one) => {
        const there = targets.filter(({ id }) => hitAt(one).includes(id));
        if (there.length === 0) return [];
        const { machine } = one;
        const key = keyFor(context, fault, one);
        const { took, inForce, says } = await machines.see(
          machine,
          { key, seen: scriptsFor({ ...settings, ...before }, key, one).seen },
          { signal: context.signal },
        );
        return there.map(({ id, name }) => ({
          id,
          took,
          inForce,
          ...(kind.mayMiss?.(settings as unknown as S) && { mayMiss: true as const }),
          says: `${name}: ${says}`,
        }));
      });
      return (await Promise.all(seen)).flat();
    },

    async undo(undoRecord, context) {
      const { fault, lastsMs, places, settings } = record.parse(undoRecord);
      const machines = await context.world.machines();
      const restored = places.map(async (one) => {
        const { machine } = one;
        const key = keyFor(context, fault, one);
        try {
          const { said, started, timerOutput } = await machines.restore(
            machine,
            { key, seen: scriptsFor(one.settings ?? settings, key, one).seen },
            { signal: context.signal },
          );
          context.progress?.done(one.target);
          if (said === restoredBefore)
            context.hadEnded?.(`the change was no longer present on ${machine.name}`, {
              endsItselfAfterMs: restoresItselfAfterMs(lastsMs),
            });
          kind.onRestored?.(timerOutput ?? said, { id: one.target, name: machine.name }, context);
          // The platform did not recover by itself.
          const helped =
            started.length === 0 ? [] : [`systemd had given up on ${started.join(", ")}, which firedrill restarted`];
          for (const what of helped) context.notAsBefore?.(`on ${shortName(machine.name)}, ${what}`);
          return `${machine.name}: ${[said || "restored", ...helped].join("; ")}`;
        } catch (error) {
          if (!(await isEnded(machine, error, context))) throw error;
          context.progress?.done(one.target);
          context.notAsBefore?.(`${machine.name} is gone`);
          return `${machine.name} is gone`;
        }
      });
      const failed = (await Promise.allSettled(restored)).flatMap((one) =>
        one.status === "rejected" ? [one.reason as unknown] : [],
      );
      if (failed.length > 0) throw new AggregateError(failed);
      return (await Promise.all(restored)).join("; ");
    },

    missing: ({ undo, before }, context) =>
      notRunning(
        record.parse(undo).places.flatMap(({ target, machine, process, facts }) =>
          process
            ? [
                {
                  target,
                  machine,
                  process,
                  services: facts?.["services"],
                  stoppedUnits: facts?.["units"],
                  footprint: footprintsSchema.parse(before?.["footprints"])[target]!,
                },
              ]
            : [],
        ),
        context,
      ),

    fromTags(fault, things) {
      // A marker only speaks for the machine that it was found on, whichever one it names.
      const places = readLeft(things, "machine", left).map(({ left: { place: marked, settings }, ...found }) => ({
        ...marked,
        machine: refOfMachine(found),
        settings: kind.settings.parse(settings),
      }));
      return { fault, lastsMs: 0, places, settings: {} };
    },

    reaches: (undoRecord) => record.parse(undoRecord).places.map(({ machine }) => machine),

    byHand(undoRecord, environment, run, isPending) {
      const { fault, places } = record.parse(undoRecord);
      return places
        .filter((one) => isPending(one.target))
        .map((one) =>
          onMachineByHand(
            environment,
            one.machine,
            restoringCommand(keyFor({ run }, fault, one), one.facts?.["folder"]),
          ),
        );
    },
  };
}
