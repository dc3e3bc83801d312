import { z } from "zod";
import type { FaultSpec } from "../../../../scenarios/schema.ts";
import { allFinished, Refused, shortName, type Target } from "../../../core/index.ts";
import {
  defineFault,
  machineSelects,
  nodeInventoryRules,
  type Fault,
  type FaultContext,
  type FaultDefinition,
  type FaultState,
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
import { effectOfProcesses, effectOnPorts } from "../selection/hosts.ts";
import {
  choosePlaces,
  limitedToPorts,
  placeNames,
  podsOnNodes,
  portsByTarget,
  refusalsOf,
  type Looked,
} from "../selection/targets.ts";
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

type Values = Readonly<Record<string, unknown>>;
type Description = "name" | "summary" | "description" | "notes" | "example" | "undoneBy" | "wording" | "traits";

/** What differs among the faults that change machines by scripts. `Settings` is what those scripts are made from. */
interface MachineFault<Schema extends z.ZodObject = z.ZodObject, Settings = Values> extends Pick<
  FaultDefinition<Schema>,
  Description | "schema" | "sparesZone" | "involves"
> {
  /** Whether it always hits processes, named by `process`, or hits whole machines when the drill names none. */
  readonly hits?: "processes" | "machines or processes";
  /** The settings in the undo record. They come back from journals and markers, which may have been edited. */
  readonly settings: z.ZodType<Settings>;
  /**
   * Derives the settings from those of the drill, which are the default. `current` overrides them with what may change
   * without invalidating the approval.
   */
  readonly prepare?: (
    spec: FaultSpec & z.output<Schema>,
    context: PlanContext,
    targets: readonly Target[],
  ) => Promise<NoInfer<{ readonly settings: Settings; readonly current: Partial<Settings> }>>;
  readonly scripts: (settings: Settings, place: ScriptPlace) => ChangeScripts;
  /** The plan's sentence: `pause etcd on peer-3 (SIGSTOP, …)`. */
  readonly describe: (settings: Settings, names: string) => string;
  /** See {@link FaultPlan.how}. */
  readonly how?: (settings: Settings) => string | undefined;
  /** Objections that don't come from checking a machine. */
  readonly objections?: (settings: Settings, places: readonly Looked[]) => readonly string[];
  /** Whether its targets stop answering entirely. */
  readonly silences?: (settings: Settings) => boolean;
  /** Whether whole machines keep running their pods and tasks under it. By default they count as down. */
  readonly sparesHosts?: (settings: Settings) => boolean;
  /** The only ports whose traffic it affects; undefined if it isn't limited to some. */
  readonly ports?: (settings: Settings) => readonly number[] | undefined;
  /** Whether the fault may miss the work that its targets do, even while it is in effect. */
  readonly mayMiss?: (settings: Settings) => boolean;
  /** Gets what the script `restore` printed, also if the machine's timer ran it. */
  readonly onRestored?: (output: string, target: Pick<Target, "id" | "name">, context: FaultContext) => void;
}

/** What is hit when a drill names no processes. */
const otherwise = { processes: "the selected etcd members", "machines or processes": "the whole machines" } as const;

const placeSchema = z.strictObject({
  target: z.string(),
  also: z.array(z.string()).optional(),
  number: z.int().optional(),
  machine: machineRef,
  process: placedProcessSchema.optional(),
  facts: z.record(z.string(), z.string()).optional(),
});
type Place = z.output<typeof placeSchema>;

/** In a sweep, each place has the settings of its own marker, and the common ones are empty. */
export const machineRecord = (settings: z.ZodType<Values>) =>
  z.strictObject({
    places: z.array(placeSchema.extend({ settings: settings.optional() })),
    settings: z.union([settings, z.strictObject({})]),
  });

type ChangeContext = Pick<FaultContext, "run"> & Pick<FaultState<unknown>, "fault">;

const hitAt = ({ target, also = [] }: Place): readonly string[] => [target, ...also];

/** The name of a change on its machines; valid for a file, a systemd unit and an nftables table. */
export function changeKey(run: string, fault: string): string {
  return `firedrill-${run}-${fault}`.replaceAll(/[^\w-]/g, "_");
}

/** Several target processes may be on one host, and each gets its own change. */
function keyAt({ number }: Place, { run, fault }: ChangeContext): string {
  return `${changeKey(run.id, fault)}${number === undefined ? "" : `_${number}`}`;
}

/** Defines a fault that changes something on machines, which restore themselves when its time is up. */
export function changesMachines<Schema extends z.ZodObject, Settings extends Values>(
  kind: MachineFault<Schema, Settings>,
): Fault {
  const {
    hits,
    settings: settingsSchema,
    prepare,
    scripts,
    describe,
    how,
    objections,
    silences,
    sparesHosts,
    ports,
    mayMiss,
    onRestored,
    ...declared
  } = kind as unknown as MachineFault;

  function changeAt(place: Place, settings: Values, context: ChangeContext) {
    const key = keyAt(place, context);
    return { ...scripts(settings, { key, process: place.process, facts: place.facts ?? {} }), key };
  }

  return defineFault({
    ...declared,
    schema: hits
      ? kind.schema.extend({
          process: processSchema
            .optional()
            .describe(`The processes on the selected machines; defaults to ${otherwise[hits]}`),
        })
      : declared.schema,
    selects: [...machineSelects, "node"],
    needs: ["reach"],
    requirements: ({ node }) =>
      node === undefined
        ? { needs: ["reach"], permissions: { iam: [] } }
        : { needs: ["reach", "kubernetes"], permissions: { iam: [], rbac: nodeInventoryRules } },
    isSelfVerifying: true,
    record: machineRecord(settingsSchema),

    async prepare(spec: FaultSpec & Values & { readonly process?: ProcessRef | undefined }, context) {
      const own = Object.fromEntries(
        Object.keys(kind.schema.shape).flatMap((key) => (spec[key] === undefined ? [] : [[key, spec[key]]])),
      );
      // Settings may depend on the targets, and checking the targets on the settings. The drill's own values are enough
      // for the check.
      const chosen = await choosePlaces(
        spec,
        context,
        hits === "processes" || spec.process ? { process: spec.process } : undefined,
        (process) =>
          `${tellsFolder}\n${checksTimer}\n${scripts(own, { key: changeKey("plan", spec.id), process, facts: {} }).check}`,
      );
      const { places } = chosen;
      const { settings, current } = (await prepare?.(spec, context, chosen.drawn)) ?? { settings: own, current: {} };
      const only = ports?.(settings);
      const targets = chosen.targets.map((one) => (only ? limitedToPorts(one, only, context.inventory) : one));
      // The guard only knows this machine by its addresses.
      const itself = kind.sparesZone || only ? [] : places.filter((one) => one.isOwnMachine && !one.process);
      const isSilenced = silences?.(settings) ?? false;
      const strength = how?.(settings);
      const bystanders = isSilenced ? podsOnNodes(targets, context.inventory) : [];
      const onHosts = places.some(({ process }) => process)
        ? effectOfProcesses(chosen, context.inventory)
        : sparesHosts?.(settings)
          ? { sparesHosts: true as const }
          : only && effectOnPorts(only, targets, context.inventory);
      context.plan({
        ...onHosts,
        ...(bystanders.length > 0 && { bystanders }),
        ...(places.some(({ process }) => process) && { ports: portsByTarget(places) }),
        targets: isSilenced ? targets.map((target) => ({ ...target, silenced: true })) : targets,
        says: describe(settings, placeNames(chosen)),
        ...(strength !== undefined && { how: strength }),
        objections: [
          ...refusalsOf(places),
          ...itself.map(
            ({ machine }) => `firedrill itself runs on ${shortName(machine.name)}; select another, or run it elsewhere`,
          ),
          ...(objections?.(settings, places) ?? []),
        ],
      });
      return {
        places: places.map(({ target, also, machine, process, facts }, index) => ({
          target,
          ...(process && index > 0 && { number: index + 1 }),
          ...(also.length > 0 && { also: also.map(({ id }) => id) }),
          machine,
          process,
          ...(Object.keys(facts).length > 0 && { facts }),
        })),
        settings,
        current,
        footprints: Object.fromEntries(places.map(({ target, footprint }) => [target, footprint])),
      };
    },

    async preflight(_settings, context) {
      const { places, settings, current } = context.state;
      const refusals = places.map(async (place) => {
        const { preflight } = changeAt(place, { ...settings, ...current }, context);
        if (!preflight) return [];
        const { output } = await (await context.world.machines()).run(place.machine, preflight, context);
        return [...output.matchAll(/^refused: (.*)$/gm)].map(([, why]) => `${shortName(place.machine.name)}: ${why}`);
      });
      const reasons = (await Promise.all(refusals)).flat();
      if (reasons.length > 0) throw new Refused(reasons);
    },

    async inject(_settings, context) {
      const { fault, lastsMs, signal } = context;
      const { places, settings, current } = context.state;
      const machines = await context.world.machines();
      const begun = places.map((place) => {
        const { key, begin, restore, seen } = changeAt(place, { ...settings, ...current }, context);
        const change = {
          key,
          begin,
          restore,
          seen,
          services: place.facts?.["services"]?.split(" "),
          keepsOutput: onRestored !== undefined,
          lastsMs,
          tags: ownershipTagsFor(fault, lastsMs, { place, settings }, context),
        };
        return context.strike(hitAt(place), () => machines.begin(place.machine, change, { signal }));
      });
      await allFinished(begun);
    },

    async isActive(_settings, context) {
      const { places, settings, current } = context.state;
      const machines = await context.world.machines();
      const checks = places.map(async (place) => {
        const there = context.targets.filter(({ id }) => hitAt(place).includes(id));
        if (there.length === 0) return [];
        const { key, seen } = changeAt(place, { ...settings, ...current }, context);
        const { took, inForce, says } = await machines.see(place.machine, { key, seen }, { signal: context.signal });
        return there.map(({ id, name }) => ({
          id,
          active: took,
          inForce,
          ...(mayMiss?.(settings) && { mayMiss: true as const }),
          says: `${name}: ${says}`,
        }));
      });
      return (await Promise.all(checks)).flat();
    },

    async undo(_settings, context) {
      const { state, lastsMs, signal } = context;
      const machines = await context.world.machines();
      const restored = state.places.map(async (place) => {
        const { target, machine } = place;
        try {
          const { key, seen } = changeAt(place, place.settings ?? state.settings, context);
          const { said, started, timerOutput } = await machines.restore(machine, { key, seen }, { signal });
          context.progress?.done(target);
          if (said === restoredBefore)
            context.hadEnded?.(`the change was no longer present on ${machine.name}`, {
              endsItselfAfterMs: restoresItselfAfterMs(lastsMs),
            });
          onRestored?.(timerOutput ?? said, { id: target, name: machine.name }, context);
          // The platform did not recover by itself.
          const helped =
            started.length === 0 ? [] : [`systemd had given up on ${started.join(", ")}, which firedrill restarted`];
          for (const what of helped) context.notAsBefore?.(`on ${shortName(machine.name)}, ${what}`);
          return `${machine.name}: ${[said || "restored", ...helped].join("; ")}`;
        } catch (error) {
          if (!(await isEnded(machine, error, context))) throw error;
          context.progress?.done(target);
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

    checkRecovery(_settings, context) {
      const { places, footprints } = context.state;
      const hit = places.flatMap(({ target, machine, process, facts: { services, units } = {} }) =>
        process ? [{ target, machine, process, services, stoppedUnits: units, footprint: footprints[target]! }] : [],
      );
      return notRunning(hit, context);
    },

    fromTags(resources) {
      const markers = readLeft(resources, "machine", z.strictObject({ place: placeSchema, settings: settingsSchema }));
      // A marker only speaks for the machine that it was found on, whichever one it names.
      const places = markers.map(({ left: { place, settings }, ...found }) => ({
        ...place,
        machine: refOfMachine(found),
        settings,
      }));
      return { places, settings: {} };
    },

    reaches: ({ places }) => places.map(({ machine }) => machine),

    byHand: ({ places }, context) =>
      places
        .filter(({ target }) => context.isPending(target))
        .map((place) =>
          onMachineByHand(
            context.environment,
            place.machine,
            restoringCommand(keyAt(place, context), place.facts?.["folder"]),
          ),
        ),
  });
}
