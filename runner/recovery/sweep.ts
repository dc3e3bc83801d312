import {
  deniedOnAws,
  findTaggedResources,
  lateMs,
  nameOf,
  undoFault,
  waitsForOthers,
  untagByHand,
  type Look,
  type SeenThing,
  type Undone,
} from "../undoing/index.ts";
import { messageOf, type Clock, type UndoRecord } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import {
  recordFromTags,
  releasedLayoutOf,
  undoFromRecord,
  leftByPlugin,
  type Fault,
  type Kinds,
} from "../kinds/index.ts";
import type { World } from "../platform/index.ts";
import type { ManualUndo } from "./lock/record.ts";
import { expiryOf } from "./marks.ts";
import { checkCluster, requireAccount } from "./recover.ts";
import { markedPlatforms, type Holder } from "./lock/record.ts";

/** What one fault of one run has left on the platform, according to its ownership tags. */
export interface FoundFault {
  readonly run: string;
  readonly drill: string;
  readonly fault: string;
  readonly kind: string;
  /** UTC, when the last of its resources was marked. */
  readonly since: string;
  readonly things: readonly SeenThing[];
}

/** Why a tagged resource is left as it is. `what`: the resource that `deny` protects. */
type Unswept =
  | { readonly code: "unreadable" | "no-expiry" }
  | { readonly code: "unknown-kind"; readonly kind: string }
  | { readonly code: "incomplete"; readonly kind: string; readonly why: string }
  | { readonly code: "denied"; readonly what: string }
  | { readonly code: "deny-unchecked" | "failed"; readonly why: string };

/** What needs a human. `untag`: the commands that remove the ownership tags. */
export type Stuck =
  | { readonly code: "not-undone"; readonly found: FoundFault }
  | { readonly code: "still-tagged"; readonly found: FoundFault; readonly things: string[]; readonly untag: string[] }
  | {
      readonly code: "untagged";
      readonly untagged: Readonly<Record<"run" | "fault" | "host" | "folder", string> & { byHand: ManualUndo }>;
    }
  | { readonly code: "not-described"; readonly run: string; readonly section: string }
  | { readonly code: "not-searched"; readonly what: string; readonly why: string }
  | (Unswept & Readonly<Record<"thing" | "run" | "fault" | "untag", string>>);

/** `untilMs` is on the wall clock. */
export type SweepNote =
  | { readonly code: "searched-only"; readonly namespaces: readonly string[] }
  | { readonly code: "tags-awaited"; readonly runs: string[]; readonly lateMs: number; readonly untilMs: number }
  | { readonly code: "no-lock"; readonly where: string; readonly why: string }
  | { readonly code: "recorded"; readonly text: string };

export interface Swept extends Pick<Look, "skipped" | "forbidden"> {
  readonly undone: readonly FoundFault[];
  readonly forHuman: readonly Stuck[];
  /** Faults that were left alone because they are not overdue; only in a sweep of expired faults. */
  readonly notDue?: readonly { readonly run: string; readonly fault: string; readonly expiresMs: number }[];
  /** Resources of runs in another environment that don't hold the lock; they were left alone. */
  readonly elsewhere: readonly {
    readonly environment: string;
    readonly run: string;
    readonly things: readonly string[];
  }[];
}

export interface SweepInput {
  readonly world: World;
  readonly kinds: Kinds;
  readonly clock: Clock;
  /**
   * The dead runs behind the lock that broke something, and when they were last known to be alive (UTC). The sweep waits
   * for their tags to show up, and undoes them under any environment's name, since it is about to release their lock.
   */
  readonly died?: readonly Pick<Holder, "run" | "renewed" | "platforms">[];
  /** Leaves alone what isn't overdue: its run may be alive on a machine that doesn't share the lock. */
  readonly expiredOnly?: boolean | undefined;
  /** The environment that a run began with, if this machine has its snapshot. */
  readonly environmentOfRun?: (run: string) => Promise<Environment | undefined>;
  onUndone(found: FoundFault, undone: Undone): void;
  note(fact: SweepNote): void;
}

/** AWS is only eventually consistent: nothing new must show up for this long before the sweep is done. */
const quietForMs = 3_000;
const lookAgainMs = 1_000;
/**
 * How long to retry a part of the platform that doesn't answer. A fault that was just undone may have made it
 * unreachable.
 */
const answersWithinMs = 30_000;
/** How long AWS may still report ownership tags on a restored resource; after that it is restored again. */
const tagsGoWithinMs = 15_000;
const mostTries = 3;

/**
 * Restores everything in this environment that carries our ownership tags, last injected first, until a search finds
 * nothing more. The caller holds the environment's lock, so none of its runs is alive. Idempotent.
 *
 * @throws ExpectedError for another account or cluster (exit 3), before anything is touched
 */
export async function sweep(input: SweepInput): Promise<Swept> {
  const { world, clock, died = [], expiredOnly, environmentOfRun, note } = input;
  await requireAccount(world);
  const undone = new Map<string, FoundFault>();
  const notUndone = new Map<string, Stuck>();
  const tries = new Map<string, number>();
  const againMs = new Map<string, number>();
  const startMs = clock.now();
  let hasToldWhere = false;
  const missing = new Map(
    world.environment.aws ? died.map(({ run, renewed }) => [run, Date.parse(renewed) + lateMs]) : [],
  );
  let hasToldWhom = false;
  let quietSinceMs: number | undefined;
  /** Restored by this sweep, or created so long ago that AWS would report it by now. */
  const isDeleted = ({ onlyTags, id, mark: { note } }: SeenThing): boolean =>
    onlyTags === true &&
    ([...undone.values()].some(({ things }) => things.some((thing) => thing.id === id)) ||
      clock.wall() - Date.parse(note?.since ?? "") >= lateMs);
  for (;;) {
    const look = await findTaggedResources(world, () => checkCluster(world));
    if (look.only && !hasToldWhere) note({ code: "searched-only", namespaces: look.only });
    hasToldWhere ||= look.only !== undefined;
    const existing = look.seen.filter((thing) => !isDeleted(thing));
    const sorted = await sortOut(existing, input);
    for (const { run } of [...sorted.found.map(({ found }) => found), ...sorted.notDue]) missing.delete(run);
    const left = sorted.found.filter(({ key }) => !notUndone.has(key) && (tries.get(key) ?? 0) < mostTries);
    const open = left.filter(({ key }) => clock.now() >= (againMs.get(key) ?? 0));
    for (const { key, found, fault, record } of open) {
      tries.set(key, (tries.get(key) ?? 0) + 1);
      const upgraded = await upgradedRecord(fault, record, found.run, environmentOfRun);
      const isUndone = await undoFound({ found, fault, record: upgraded }, input);
      againMs.set(key, clock.now() + tagsGoWithinMs);
      if (isUndone) undone.set(key, found);
      else notUndone.set(key, { code: "not-undone", found });
    }
    const nowMs = clock.now();
    if (left.length > 0) quietSinceMs = undefined;
    else quietSinceMs ??= nowMs;
    const waits = look.unseen.some(({ passing }) => passing) && nowMs - startMs < answersWithinMs;
    const isQuiet = quietSinceMs !== undefined && nowMs - quietSinceMs >= quietForMs && !waits;
    const awaited = isQuiet ? [...missing].filter(([, untilMs]) => clock.wall() < untilMs) : [];
    if (awaited.length > 0 && !hasToldWhom) note(stillToCome(awaited));
    hasToldWhom ||= awaited.length > 0;
    if (isQuiet && awaited.length === 0) {
      const stuck = sorted.found.filter(({ key }) => !notUndone.has(key)).map(({ found }) => stillTagged(found, world));
      const forHuman = [...notUndone.values(), ...stuck, ...sorted.strange, ...notSearched(look, input)];
      const marked = new Set(sorted.found.map(({ key }) => key));
      return {
        undone: [...undone].flatMap(([key, found]) => (marked.has(key) ? [] : [found])),
        forHuman,
        elsewhere: sorted.elsewhere,
        ...leftOut(look),
        ...(expiredOnly && { notDue: sorted.notDue }),
      };
    }
    await clock.sleep(lookAgainMs);
  }
}

/** Undoes one fault, and reports the outcome. @returns whether the undo was verified */
export async function undoFound({ found, fault, record }: Omit<Undoable, "key">, input: SweepInput): Promise<boolean> {
  const result = await undoFault({
    id: found.fault,
    undo: undoFromRecord(fault, record),
    world: input.world,
    clock: input.clock,
    run: { id: found.run, drill: found.drill },
    timeoutMs: undefined,
    cutShortMs: undefined,
    note: (text) => input.note({ code: "recorded", text }),
  });
  input.onUndone(found, result);
  return result.verified;
}

export async function upgradedRecord(
  fault: Fault,
  record: UndoRecord,
  run: string,
  environmentOfRun: SweepInput["environmentOfRun"],
): Promise<UndoRecord> {
  const upgrade = releasedLayoutOf(fault)?.upgradeRecord;
  const original = upgrade && (await environmentOfRun?.(run));
  return original ? upgrade(record, original) : record;
}

export type SweepScope = Pick<SweepInput, "world" | "kinds" | "clock" | "expiredOnly" | "died">;

/** What a sweep would undo, each with the record that it would follow, and what it would leave. Changes nothing. */
export async function previewSweep(
  scope: SweepScope,
): Promise<Omit<Swept, "undone"> & { readonly found: readonly Pick<Undoable, "found" | "record">[] }> {
  const { world } = scope;
  await requireAccount(world);
  const look = await findTaggedResources(world, () => checkCluster(world));
  const { strange, ...rest } = await sortOut(look.seen, scope);
  return { ...rest, forHuman: [...strange, ...notSearched(look, scope)], ...leftOut(look) };
}

function leftOut({ skipped, forbidden }: Look): Pick<Look, "skipped" | "forbidden"> {
  return { ...(skipped && { skipped }), ...(forbidden && { forbidden }) };
}

/** A dead run may have held this lock with a file that describes more platforms than the sweep's. */
function notSearched({ unseen }: Look, { world, died = [] }: SweepScope): Stuck[] {
  const own = markedPlatforms(world.environment);
  const undescribed = died.flatMap(({ run, platforms = [] }) =>
    platforms.flatMap((section): Stuck[] => (own.includes(section) ? [] : [{ code: "not-described", run, section }])),
  );
  return [...unseen.map(({ what, why }): Stuck => ({ code: "not-searched", what, why })), ...undescribed];
}

/** Tags on something that was just broken may not be visible yet. */
function stillToCome(awaited: readonly (readonly [run: string, untilMs: number])[]): SweepNote {
  const untilMs = Math.max(...awaited.map(([, until]) => until));
  return { code: "tags-awaited", runs: awaited.map(([run]) => run), lateMs, untilMs };
}

interface Undoable {
  /** Identifies the run and the fault. */
  readonly key: string;
  readonly found: FoundFault;
  readonly fault: Fault;
  readonly record: UndoRecord;
}

interface Sorted {
  /** What can be undone, last injected first. */
  readonly found: readonly Undoable[];
  readonly strange: readonly Stuck[];
  readonly notDue: NonNullable<Swept["notDue"]>;
  readonly elsewhere: Swept["elsewhere"];
}

/** The resources on AWS whose undo changes instances or groups. */
const namesMachines = ["instance", "volume", "security-group", "launch-template", "auto-scaling-group"];

async function sortOut(seen: readonly SeenThing[], scope: SweepScope): Promise<Sorted> {
  const { world, kinds, clock, expiredOnly, died = [] } = scope;
  const { environment } = world;
  let onAws: ReturnType<typeof deniedOnAws> | undefined;
  const whyDenied = async (thing: SeenThing, fault: Fault): Promise<Unswept | undefined> => {
    if (thing.denied !== undefined) return { code: "denied", what: `${nameOf(thing)}, ${thing.denied}` };
    if (!environment.deny || !namesMachines.includes(thing.type)) return undefined;
    try {
      const denied = (await (onAws ??= deniedOnAws(world)))(recordOf([thing], fault));
      return denied === undefined ? undefined : { code: "denied", what: denied };
    } catch (error) {
      return { code: "deny-unchecked", why: messageOf(error) };
    }
  };
  const found: Undoable[] = [];
  const strange: Stuck[] = [];
  const notDue: Sorted["notDue"][number][] = [];
  const isElsewhere = ({ mark }: SeenThing): boolean =>
    mark.note !== undefined && mark.note.environment !== environment.name && !died.some(({ run }) => run === mark.run);
  const groups = Map.groupBy(
    seen.filter((thing) => !isElsewhere(thing)),
    ({ mark: { run, fault, note } }) => JSON.stringify([run, fault, note?.kind]),
  );
  for (const [key, things] of groups) {
    const { mark: first } = things[0]!;
    const expiresMs = expiredOnly ? expiryOf(things) : -Infinity;
    if (!(clock.wall() >= expiresMs)) {
      if (Number.isNaN(expiresMs))
        strange.push(...things.map((one) => notUnderstood(one, { code: "no-expiry" }, world)));
      else notDue.push({ run: first.run, fault: first.fault, expiresMs });
      continue;
    }
    const kind = first.note?.kind;
    const builtIn = kind !== undefined && Object.hasOwn(kinds.faults, kind) ? kinds.faults[kind] : undefined;
    // Tags on the platform, which others can write, never start a plugin.
    const fault = things.every(({ type }) => type === "plugin") ? leftByPlugin(kind!, first.note?.left) : builtIn;
    const readable: SeenThing[] = [];
    for (const thing of things) {
      const why = whyNotUnderstood(thing, fault) ?? (await whyDenied(thing, fault!));
      if (why === undefined) readable.push(thing);
      else strange.push(notUnderstood(thing, why, world));
    }
    if (!fault || kind === undefined || readable.length === 0) continue;
    try {
      const { run, drill, fault: id } = readable[0]!.mark;
      const record = recordOf(readable, fault);
      const since = readable
        .map(({ mark }) => mark.note!.since)
        .sort()
        .at(-1)!;
      found.push({ key, found: { run, drill, fault: id, kind, since, things: readable }, fault, record });
    } catch (error) {
      for (const thing of readable)
        strange.push(notUnderstood(thing, { code: "failed", why: messageOf(error) }, world));
    }
  }
  const turnOf = ({ fault, record }: Undoable): number => Number(waitsForOthers(fault, record));
  found.sort(
    (a, b) => turnOf(a) - turnOf(b) || compare(b.found.since, a.found.since) || compare(b.found.run, a.found.run),
  );
  const others = Map.groupBy(seen.filter(isElsewhere), ({ mark }) =>
    JSON.stringify([mark.note!.environment, mark.run]),
  );
  const elsewhere = [...others.values()].map((things) => ({
    environment: things[0]!.mark.note!.environment,
    run: things[0]!.mark.run,
    things: things.map(nameOf),
  }));
  return { found, strange, notDue, elsewhere };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function recordOf(things: readonly SeenThing[], fault: Fault): UndoRecord {
  const id = things[0]!.mark.fault;
  return recordFromTags(
    fault,
    id,
    things.map(({ mark, ...thing }) => ({ ...thing, left: mark.note!.left })),
  );
}

/** Each resource is tried on its own: one that was edited must not keep the others broken. */
function whyNotUnderstood(thing: SeenThing, fault: Fault | undefined): Unswept | undefined {
  const { note } = thing.mark;
  if (!note) return { code: "unreadable" };
  if (!fault?.undo || !fault.fromTags) return { code: "unknown-kind", kind: note.kind };
  try {
    recordOf([thing], fault);
    return undefined;
  } catch (error) {
    return { code: "incomplete", kind: note.kind, why: messageOf(error).replaceAll(/\s+/g, " ").slice(0, 200) };
  }
}

function notUnderstood(thing: SeenThing, why: Unswept, { environment }: World): Stuck {
  const { run, fault } = thing.mark;
  return { ...why, thing: nameOf(thing), run, fault, untag: untagByHand(thing, environment) };
}

function stillTagged(found: FoundFault, { environment }: World): Stuck {
  const untag = found.things.map((thing) => untagByHand(thing, environment));
  return { code: "still-tagged", found, things: found.things.map(nameOf), untag };
}
