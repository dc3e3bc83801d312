/** Undoes a plugin's fault, in its run or after it. No other plugin is needed for that. */
import { z } from "zod";
import { ExpectedError, isProcessAlive, killGroup, messageOf, type UndoRecord } from "../../../core/index.ts";
import type { FaultContext } from "../../fault-context.ts";
import type { Fault } from "../../fault.ts";
import { checkRecordedFault } from "../../lifecycle/check.ts";
import { notBegun, undoFromRecord } from "../../lifecycle/undo.ts";
import type { FaultTarget } from "../../plugin.ts";
import { describePlugin } from "../plugin-process.ts";
import { copyOf, readCode, whatChanged } from "./code.ts";
import { defineRemoteFault } from "./definition.ts";
import { markerPath, readMarker, undone, writeMarker, type Marker } from "./markers.ts";
import { RemoteFault } from "./remote.ts";
import { Secrets } from "./secrets.ts";

const recordSchema = z.object({
  plugin: z.object({ digest: z.string(), undoMs: z.number(), undoneBy: z.string().optional() }),
});
const pollMs = 20;

type Attempt = (context: FaultContext) => Promise<string>;

const targetsSchema = recordSchema.extend({
  begun: z.array(z.object({ targets: z.array(z.looseObject({ id: z.string(), name: z.string() })) })),
});

/** What a plugin's undo would be given; empty for any other record. */
export function targetsForPlugin(record: UndoRecord): FaultTarget[] {
  const steps = targetsSchema.safeParse(record).data?.begun ?? [];
  return steps.flatMap(({ targets }) => targets.map((one) => ({ labels: {}, zone: "", ...one })));
}

/** One attempt, with the code that injected the fault: other code may not know what to look for. */
export async function undoAsInjected(remote: RemoteFault, marker: Marker, context: FaultContext): Promise<string> {
  updateMarker(marker.record, { ...marker, wasUndoTried: true }, context);
  const changed = await useInjectedCode(remote, marker, context);
  const said = await undoWith(remote, marker.record, context);
  updateMarker(marker.record, undone, context);
  return changed === undefined ? said : `${said}, with the run's copy of the plugin, as ${changed}`;
}

async function useInjectedCode(
  remote: RemoteFault,
  { code }: Marker,
  { world }: FaultContext,
): Promise<string | undefined> {
  const changed = await whatChanged(code);
  remote.plugin = changed === undefined ? code : copyOf(code, world);
  return changed;
}

async function undoWith(remote: RemoteFault, record: UndoRecord, context: FaultContext): Promise<string> {
  try {
    // Loading must not use up the time of the check before the undo.
    await remote.start("read");
    return await undoFromRecord(
      defineRemoteFault(remote.description, () => remote),
      record,
    )!.attempt(context);
  } finally {
    await remote.end("undo");
  }
}

/** A full disk stops no undo. */
function updateMarker(record: UndoRecord, marker: Marker | typeof undone, context: FaultContext): void {
  try {
    writeMarker(markerPath(record, context), marker);
  } catch (error) {
    context.note(`the marker of fault ${String(record["fault"])} could not be updated: ${messageOf(error)}`);
  }
}

/**
 * The kind that undoes this record of a dead run; undefined if no plugin wrote it. The record never says where the code
 * is: this user's marker does, or else the environment's `plugins`, which the user must have named or trusted.
 */
export function leftByPlugin(name: string, written: unknown): Fault | undefined {
  const { plugin } = recordSchema.safeParse(written).data ?? {};
  if (!plugin) return undefined;
  const { digest, undoMs, undoneBy } = plugin;
  let attempt: Attempt | undefined;
  const unloaded = defineRemoteFault(
    { name, schema: {}, methods: ["undo"], ...(undoneBy !== undefined && { undoneBy }) },
    () => {
      throw new Error(`plugin ${name} is only loaded for its undo`);
    },
  );
  return {
    ...unloaded,
    timeouts: { undoMs },
    fromTags: ([marker]) => marker!.left,
    host: {
      async undo(record, context) {
        attempt ??= await chooseCode(name, digest, record, context);
        return attempt(context);
      },
    },
  };
}

async function chooseCode(name: string, digest: string, record: UndoRecord, context: FaultContext): Promise<Attempt> {
  const { world } = context;
  const marker = await readMarker(markerPath(record, context));
  if (marker === undone) return async () => "it had already been undone from this machine";
  if (marker) await endInjector(marker, context);
  else if (record["begun"] === undefined) return async () => notBegun;
  const secrets = new Secrets(world, marker?.secrets);
  const original = marker && new RemoteFault(marker.code, marker.description, secrets, world.programs);
  // An undo that has failed may have a bug, which somebody has fixed since.
  const { found, problems = [] } = !marker || marker.wasUndoTried ? await findListed(name, context) : {};
  if (!found) {
    if (original) return (now) => undoAsInjected(original, marker, now);
    const where =
      "recover on the machine that ran the drill, or give --env an environment file that has it under plugins";
    return () => Promise.reject(new ExpectedError([`plugin ${name} is not available`, ...problems, where].join("; ")));
  }
  const remote = new RemoteFault(found.code, found.description, secrets, world.programs);
  const isSame = found.code.digest === digest;
  let said: string | undefined;
  return async (now) => {
    said ??= await undoWith(remote, marker?.record ?? record, now);
    if (original && !isSame) await requireEnded(original, marker, now);
    updateMarker(record, undone, now);
    return isSame
      ? said
      : `${said}, with ${found.code.file}, which has changed since the run; check that all is as before`;
  };
}

/** It ends by itself once its run is gone, unless it was stopped. */
async function endInjector(
  { injector: { pid, startTime } }: Marker,
  { clock, signal, awaits }: FaultContext,
): Promise<void> {
  awaits?.(`the plugin's process ${pid} is still injecting`);
  while (isProcessAlive(pid, startTime)) {
    // Without its start time, the id may be another process's by now.
    if (startTime !== undefined) killGroup(pid);
    await clock.sleep(pollMs, signal);
  }
  awaits?.(undefined);
}

/** Loads all at once, so that one which is broken or hangs doesn't hold up the right one. */
async function findListed(name: string, { world }: FaultContext) {
  const problems: string[] = [];
  const done = new AbortController();
  const candidates = (world.environment.plugins ?? []).map(async (file) => {
    const loaded = async () => {
      const code = await readCode(file);
      return { code, description: await describePlugin(code, done.signal) };
    };
    const { code, description } = await loaded().catch((error: unknown) => {
      problems.push(messageOf(error));
      throw error;
    });
    if (description.name === name && "methods" in description && description.methods.includes("undo"))
      return { code, description };
    throw new Error(`${file} is another plugin`);
  });
  const found = await Promise.any(candidates).catch(() => undefined);
  done.abort();
  return { found, problems };
}

/** @throws if the code that injected it still sees the fault */
async function requireEnded(original: RemoteFault, marker: Marker, context: FaultContext): Promise<void> {
  const checks = await useInjectedCode(original, marker, context)
    .then(() =>
      checkRecordedFault(
        defineRemoteFault(marker.description, () => original),
        marker.record,
        context,
      ),
    )
    .catch((error: unknown) => {
      context.signal.throwIfAborted();
      context.note(`the run's copy of the plugin could not confirm the undo: ${messageOf(error)}`);
      return [];
    });
  const left = checks.find(({ inForce }) => inForce);
  if (left)
    throw new Error(
      `the plugin has changed since the run, and after its undo the run's copy still says that ${left.says}`,
    );
}
