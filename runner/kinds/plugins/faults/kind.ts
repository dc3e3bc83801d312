/** A plugin's fault in a run: its definition, with processes, a marker and a copy of the code around it. */
import {
  DeadlineExceeded,
  durationKeyOf,
  messageOf,
  seesProcesses,
  startTimeOf,
  type FaultPlan,
  type UndoRecord,
} from "../../../core/index.ts";
import type { FaultSpec, Kind } from "../../../../scenarios/schema.ts";
import type { World } from "../../../platform/index.ts";
import type { FaultState, MissingTarget, ObserveContext } from "../../fault-context.ts";
import type { Fault, FaultHost } from "../../fault.ts";
import { checkFault, readAnswer } from "../../lifecycle/check.ts";
import { settingsAmong, undoMs, type Settings } from "../../lifecycle/steps.ts";
import type { OwnTarget } from "../../plugin.ts";
import type { FaultDescription, PluginFile } from "../protocol.ts";
import { keepCopy, readTrustedCode, whatChanged, type PluginCode } from "./code.ts";
import { defineRemoteFault } from "./definition.ts";
import { markerPath, writeMarker, type Marker } from "./markers.ts";
import { RemoteFault } from "./remote.ts";
import { Secrets } from "./secrets.ts";
import { undoAsInjected } from "./undo.ts";

/** One fault of one run. */
interface Running {
  readonly remote: RemoteFault;
  marker?: Marker;
  /** The ids of all targets before the injection. None of them replaces another. */
  listedBefore?: ReadonlySet<string>;
  /** The targets on which it was seen to take effect. */
  readonly seen: Set<string>;
  /** How a check first failed. The plugin's other answers can't be believed then. */
  failure?: string;
}

type RecoveryContext = ObserveContext & FaultState<unknown>;

/** A missing pid as a string. systemd, supervisord and Docker report 0. */
const noPid = /^(?:0|-1|undefined|null|NaN)$/;

const noJob =
  "the watchdog of this environment is a Job in the cluster and cannot run a plugin's undo; remove watchdog.job";

export function pluginFault(
  plugin: PluginFile,
  description: FaultDescription,
  validate: NonNullable<Kind["validate"]>,
): Fault & Kind {
  const { name, methods } = description;
  const all = new WeakMap<World, Map<string, Running>>();
  function running(world: World, fault: string): Running {
    const faults = all.get(world) ?? all.set(world, new Map()).get(world)!;
    if (!faults.has(fault))
      faults.set(fault, {
        remote: new RemoteFault(plugin, description, new Secrets(world), world.programs),
        seen: new Set(),
      });
    return faults.get(fault)!;
  }
  const kind = defineRemoteFault(description, (world, fault) => running(world, fault).remote);
  let read: Promise<PluginCode> | undefined;
  const code = (): Promise<PluginCode> => (read ??= readTrustedCode(plugin));

  const inject: FaultHost["inject"] = async (fault, context, next) => {
    const { world, run, clock } = context;
    const own = running(world, fault);
    const { remote } = own;
    own.listedBefore = remote.listed;
    try {
      // Loading must not count as time in which the targets were hit.
      const [{ pid }, trusted] = await Promise.all([remote.start("inject"), code()]);
      const injector = { pid, startTime: seesProcesses() ? startTimeOf(pid) : undefined };
      const about = {
        run,
        sinceMs: clock.wall(),
        code: trusted,
        description,
        injector,
        secrets: remote.secrets.values,
      };
      const { destination: programDestination } = await world.programs();
      const amend = async (record: UndoRecord): Promise<void> => {
        context.signal.throwIfAborted();
        // First, as the journal refers to its secrets.
        own.marker = { ...about, record: { ...record, programDestination } };
        writeMarker(markerPath(record, context), own.marker);
        await context.amend(record);
      };
      // A kill leaves no marks, and may take long.
      if (!kind.undo) context.allMarked?.();
      await next({ ...context, amend });
    } finally {
      await remote.end("inject");
    }
  };

  /** A target is back once it is listed again. After a kill it also has to have a new id, or be seen to have recovered. */
  async function checkRecovery(settings: Settings, context: RecoveryContext): Promise<MissingTarget[]> {
    const { fault, signal } = context;
    const plan = context.planned as FaultPlan;
    const { remote, seen, listedBefore } = running(context.world, fault);
    const listed = (await remote.call("targets", settings, { fault, signal })) as OwnTarget[];
    const ids = new Set(listed.map((one) => one.id ?? one.name));
    const same = plan.targets.filter(({ external }) => ids.has(external!.id));
    const { world, clock, run } = context;
    const checks =
      kind.undo || same.length === 0
        ? []
        : await checkFault(kind, { ...plan, targets: same }, { world, clock, run, signal });
    const found = plan.targets.map(async ({ id, name: own, external }): Promise<MissingTarget> => {
      const now = listed.find((one) =>
        ids.has(external!.id)
          ? (one.id ?? one.name) === external!.id
          : one.name === own && !listedBefore?.has(one.id ?? own),
      );
      if (!now) return { id, says: `plugin ${name} no longer lists ${external!.noun} ${own}` };
      if (!ids.has(external!.id)) {
        const says = await whyNoReplacement(remote, now, settings, context);
        if (says !== undefined) return { id, says };
      }
      const pending = checks.find((check) => check.id === id && (check.took || !seen.has(id)));
      return pending ? { id, says: pending.says } : { id, restartedAs: now.id ?? now.name };
    });
    return Promise.all(found);
  }

  /** A machine or pod that was killed may answer again while the plugin still sees the damage. */
  async function stillActive(_settings: Settings, context: RecoveryContext): Promise<MissingTarget[]> {
    const { world, clock, run, signal } = context;
    const plan = context.planned as FaultPlan;
    const found = plan.targets.map(async (target): Promise<MissingTarget[]> => {
      try {
        const checks = await checkFault(kind, { ...plan, targets: [target] }, { world, clock, run, signal });
        return checks.flatMap(({ id, took, says }) => (took ? { id, says } : []));
      } catch (error) {
        signal.throwIfAborted();
        // The check may fail for a target that was replaced, whose record doesn't depend on the answer.
        return [{ id: target.id, says: `plugin ${name} may still be in effect: ${messageOf(error)}` }];
      }
    });
    return (await Promise.all(found)).flat();
  }

  function endless(spec: FaultSpec): string[] {
    const key = durationKeyOf(spec);
    return key ? [`plugin ${name} has no undo, so nothing could end it on time; remove "${key}" from the drill`] : [];
  }

  const host: FaultHost = {
    inject,
    async plan(spec, { world }, next) {
      const { digest } = await code();
      const settings = running(world, spec.id).remote.secrets.sealSettings(
        settingsAmong(spec, kind.schema.shape),
        kind.schema,
      );
      const plan = await next({ ...spec, ...settings });
      // It isn't known what a plugin's kill leaves of its targets.
      if (!plan.undo) return { ...plan, maySurvive: true, objections: [...plan.objections, ...endless(spec)] };
      return {
        ...plan,
        undo: { ...plan.undo, plugin: { digest, undoMs: undoMs(kind), undoneBy: description.undoneBy } },
        objections: [...plan.objections, ...(world.environment.watchdog?.job ? [noJob] : [])],
      };
    },
    async check(fault, { world, signal }, next) {
      const own = running(world, fault);
      try {
        const checks = await next();
        for (const { id, took } of checks) if (took) own.seen.add(id);
        return checks;
      } catch (error) {
        if (!signal.aborted) own.failure ??= messageOf(error);
        else if (signal.reason instanceof DeadlineExceeded)
          own.failure ??= `isActive of plugin ${name} did not return in time`;
        throw error;
      }
    },
    async undo(record, context, next) {
      const { remote, marker } = running(context.world, String(record["fault"]));
      await remote.end("inject");
      return marker ? undoAsInjected(remote, { ...marker, record }, context) : next();
    },
  };

  return {
    ...kind,
    validate,
    host,
    ...(methods.includes("targets") ? { checkRecovery } : !kind.undo && { checkRecovery: stillActive }),
    ...(kind.undo && {
      preflight: async (_settings, { world, clock }) => keepCopy(await code(), world, clock),
      async finalCheck(_settings, { world, fault }) {
        const own = running(world, fault);
        const changed = await whatChanged(await code());
        if (changed !== undefined)
          own.failure = `plugin ${name} is no longer what was planned: ${changed} during the run`;
        if (own.failure !== undefined) throw new Error(own.failure);
        return [];
      },
    }),
  };
}

/** A supervisor goes on listing what is dead, so another id alone doesn't prove that a target is back. */
async function whyNoReplacement(
  remote: RemoteFault,
  { id, ...listed }: OwnTarget,
  settings: Settings,
  { fault, run, signal }: RecoveryContext,
): Promise<string | undefined> {
  const { name, methods, together } = remote.description;
  if (id === undefined || noPid.test(id)) return `plugin ${name} lists ${listed.name} without a new id`;
  if (methods.includes("undo")) return undefined;
  const target = { labels: {}, zone: "", ...listed, id };
  const about = { fault, signal, target, targets: [target] };
  // The old state may name the old process. A refusal only says that this one shouldn't be hit.
  const state = methods.includes("prepare")
    ? await remote.call("prepare", settings, { ...about, refuse: () => {} })
    : undefined;
  const given = await remote.call("isActive", settings, { ...about, run, state, isUndoing: false });
  const { active, partly, says } = readAnswer(name, together && Array.isArray(given) ? given[0] : given);
  return active || partly ? (says ?? `${name} is still in effect on ${listed.name}`) : undefined;
}
