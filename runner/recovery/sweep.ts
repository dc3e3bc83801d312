import { quoted } from '../../scenarios/shell.ts';
import { listed, messageOf, type Clock, type UndoRecord } from '../core/index.ts';
import type { Fault, Kinds } from '../kinds/index.ts';
import type { World } from '../platform/index.ts';
import { checkCluster, requireAccount } from './recover.ts';
import { lateMs } from './restore.ts';
import { findTaggedResources, nameOf, untagByHand, type Look, type SeenThing } from './tagged-resources.ts';
import { undoFault, type Undone } from './undo.ts';

/** What one fault of one run has left on the platform, as its ownership tags tell. */
export interface FoundFault {
  readonly run: string;
  readonly drill: string;
  /** The fault's id in that drill. */
  readonly fault: string;
  readonly kind: string;
  /** UTC, when the last of its things was marked. */
  readonly since: string;
  readonly things: readonly SeenThing[];
}

/** Something that a human must look at. */
export interface ForHuman {
  readonly what: string;
  readonly why: string;
  /** What to do, commands included. */
  readonly todo: string;
}

export interface Swept {
  /** Those that were seen to be restored. */
  readonly undone: readonly FoundFault[];
  readonly forHuman: readonly ForHuman[];
  /** What belongs to other environments, by their own tags: it was left alone. */
  readonly elsewhere: readonly { readonly environment: string; readonly run: string; readonly things: readonly string[] }[];
}

export interface SweepInput {
  readonly world: World;
  readonly kinds: Kinds;
  readonly clock: Clock;
  /** Dead runs that have broken something, and when they were last known to be alive (UTC): what they left has to show up. */
  readonly died?: readonly { readonly run: string; readonly renewed: string }[];
  /** Told of each fault as it is undone, or could not be. */
  onUndone(found: FoundFault, undone: Undone): void;
  note(text: string): void;
}

/** AWS is consistent after a while only: so long nothing more must be seen before that is believed. */
const quietForMs = 3_000;
const lookAgainMs = 1_000;
/** How long a part of the platform that doesn't answer is asked again. What was just undone may have kept it away. */
const answersWithinMs = 30_000;
/** What was restored may carry its ownership tags for so long, as AWS tells it; then it is restored again. */
const tagsGoWithinMs = 15_000;
/** How often the same thing is restored whose ownership tags don't go away. */
const mostTries = 3;

/**
 * Finds everything in this environment that carries our ownership tags, whatever the run, and restores it, last injected first,
 * until a look finds nothing more. The caller holds the environment's lock, so no run of it is alive. A second time there
 * is nothing left to do.
 *
 * @throws ExpectedError when this is another account or cluster (exit 3); nothing was touched then
 */
export async function sweep({ world, kinds, clock, died = [], onUndone, note }: SweepInput): Promise<Swept> {
  await requireAccount(world);
  const undone = new Map<string, FoundFault>();
  const notUndone = new Map<string, ForHuman>();
  const tries = new Map<string, number>();
  const againMs = new Map<string, number>();
  const startMs = clock.now();
  let hasToldWhere = false;
  const missing = new Map(world.environment.aws ? died.map(({ run, renewed }) => [run, Date.parse(renewed) + lateMs]) : []);
  let hasToldWhom = false;
  let quietSinceMs: number | undefined;
  /** Restored here, or made so long ago that it would be told of. */
  const isDeleted = ({ onlyTags, id, mark: { note } }: SeenThing): boolean =>
    onlyTags === true && ([...undone.values()].some(({ things }) => things.some((thing) => thing.id === id)) || clock.wall() - Date.parse(note?.since ?? '') >= lateMs);
  for (;;) {
    const look = await findTaggedResources(world, () => checkCluster(world));
    if (look.only && !hasToldWhere) note(`Kubernetes was searched in namespace${look.only.length === 1 ? '' : 's'} ${listed(look.only, 10)} only: these credentials may not list any other namespace; if others have broken something elsewhere, sweep with theirs`);
    hasToldWhere ||= look.only !== undefined;
    const sorted = sortOut({ ...look, seen: look.seen.filter((thing) => !isDeleted(thing)) }, world, kinds);
    for (const { found } of sorted.found) missing.delete(found.run);
    const left = sorted.found.filter(({ key }) => !notUndone.has(key) && (tries.get(key) ?? 0) < mostTries);
    const open = left.filter(({ key }) => clock.now() >= (againMs.get(key) ?? 0));
    for (const { key, found, fault, record } of open) {
      tries.set(key, (tries.get(key) ?? 0) + 1);
      const run = { id: found.run, drill: found.drill };
      const result = await undoFault({ id: found.fault, fault, record, world, clock, run, timeoutMs: undefined, cutShortMs: undefined, note });
      onUndone(found, result);
      againMs.set(key, clock.now() + tagsGoWithinMs);
      if (result.verified) undone.set(key, found);
      else notUndone.set(key, { what: titleOf(found), why: 'it could not be undone', todo: 'do what its line says' });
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
      const unseen = look.unseen.map(({ what, why }) => ({ what, why: `could not be searched: ${why}`, todo: 'make it answer, or grant it (firedrill permissions), and sweep again' }));
      const forHuman = [...notUndone.values(), ...stuck, ...sorted.strange, ...unseen];
      const marked = new Set(sorted.found.map(({ key }) => key));
      return { undone: [...undone].flatMap(([key, found]) => (marked.has(key) ? [] : [found])), forHuman, elsewhere: sorted.elsewhere };
    }
    await clock.sleep(lookAgainMs);
  }
}

/** Tags of what was broken just now may not be told of yet. */
function stillToCome(awaited: readonly (readonly [run: string, untilMs: number])[]): string {
  const until = new Date(Math.max(...awaited.map(([, untilMs]) => untilMs))).toISOString().slice(11, 19);
  return `nothing is seen yet of what run ${awaited.map(([run]) => run).join(', ')} has broken: AWS may report tags up to ${lateMs / 60_000} minutes late, so this looks on until ${until} UTC`;
}

interface Undoable {
  /** The same for the same fault of the same run. */
  readonly key: string;
  readonly found: FoundFault;
  readonly fault: Fault;
  readonly record: UndoRecord;
}

interface Sorted {
  /** What can be undone, last injected first. */
  readonly found: readonly Undoable[];
  readonly strange: readonly ForHuman[];
  readonly elsewhere: Swept['elsewhere'];
}

function sortOut({ seen }: Look, world: World, kinds: Kinds): Sorted {
  const { environment } = world;
  const found: Undoable[] = [];
  const strange: ForHuman[] = [];
  const isElsewhere = ({ mark }: SeenThing): boolean => mark.note !== undefined && mark.note.environment !== environment.name;
  const groups = Map.groupBy(seen.filter((thing) => !isElsewhere(thing)), ({ mark: { run, fault, note } }) => JSON.stringify([run, fault, note?.kind]));
  for (const [key, things] of groups) {
    const kind = things[0]!.mark.note?.kind;
    const fault = kind !== undefined && Object.hasOwn(kinds.faults, kind) ? kinds.faults[kind] : undefined;
    const readable: SeenThing[] = [];
    for (const thing of things) {
      const why = whyNotUnderstood(thing, fault);
      if (why === undefined) readable.push(thing);
      else strange.push(notUnderstood(thing, why, world));
    }
    if (!fault || kind === undefined || readable.length === 0) continue;
    try {
      const { run, drill, fault: id } = readable[0]!.mark;
      const record = recordOf(readable, fault);
      const since = readable.map(({ mark }) => mark.note!.since).sort().at(-1)!;
      found.push({ key, found: { run, drill, fault: id, kind, since, things: readable }, fault, record });
    } catch (error) {
      for (const thing of readable) strange.push(notUnderstood(thing, messageOf(error), world));
    }
  }
  found.sort((a, b) => compare(b.found.since, a.found.since) || compare(b.found.run, a.found.run));
  const others = Map.groupBy(seen.filter(isElsewhere), ({ mark }) => JSON.stringify([mark.note!.environment, mark.run]));
  const elsewhere = [...others.values()].map((things) => ({ environment: things[0]!.mark.note!.environment, run: things[0]!.mark.run, things: things.map(nameOf) }));
  return { found, strange, elsewhere };
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

function recordOf(things: readonly SeenThing[], fault: Fault): UndoRecord {
  const id = things[0]!.mark.fault;
  return fault.fromTags!(id, things.map(({ mark, ...thing }) => ({ ...thing, left: mark.note!.left })));
}

/** Each thing is tried alone: one that was edited must not keep the others broken. */
function whyNotUnderstood(thing: SeenThing, fault: Fault | undefined): string | undefined {
  const { note } = thing.mark;
  if (!note) return "its ownership tags can't be read: another version of firedrill made them, or somebody has edited them";
  if (!fault?.undo || !fault.fromTags) return `this firedrill can't undo a fault of kind ${note.kind}: another version made it`;
  try {
    recordOf([thing], fault);
    return undefined;
  } catch (error) {
    return `its ownership tags don't say what kind ${note.kind} of this firedrill needs: another version made them, or somebody has edited them (${messageOf(error).replaceAll(/\s+/g, ' ').slice(0, 200)})`;
  }
}

function notUnderstood(thing: SeenThing, why: string, { environment }: World): ForHuman {
  const { run, fault } = thing.mark;
  const journal = run === '' ? '' : ` by its journal (firedrill recover ${quoted(run)}), with the version that ran it,`;
  return {
    what: `${nameOf(thing)} (run ${run || 'unknown'}, fault ${fault || 'unknown'})`,
    why,
    todo: `restore it${journal} or by hand; then remove the ownership tags: ${untagByHand(thing, environment)}`,
  };
}

function stillTagged(found: FoundFault, { environment }: World): ForHuman {
  return {
    what: titleOf(found),
    why: `it was undone, and ${found.things.map(nameOf).join(', ')} still carries the ownership tags`,
    todo: `look whether it is in order; then remove the ownership tags: ${found.things.map((thing) => untagByHand(thing, environment)).join('; ')}`,
  };
}

/** What people call what was found. */
export function titleOf({ run, fault, kind }: FoundFault): string {
  return `fault ${fault} (${kind}) of run ${run}`;
}
