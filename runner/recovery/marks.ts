import { join } from "node:path";
import { ExpectedError, type Clock } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { World } from "../platform/index.ts";
import { findTaggedResources, type Look, type SearchOptions, type SeenThing } from "../undoing/index.ts";
import { checkCluster, readLeftRun, requireAccount, runNames } from "./recover.ts";

/** One fault of one run, as the platform itself shows it. */
export interface MarkedFault {
  /** Empty, like `fault`, if that tag is missing. */
  readonly run: string;
  readonly fault: string;
  /** Undefined if its tags can't be read. */
  readonly environment: string | undefined;
  readonly things: readonly SeenThing[];
  readonly expiresMs: number;
}

interface Marks extends Omit<Look, "seen"> {
  /** Those with this environment's name, or with none that can be read. */
  readonly faults: readonly MarkedFault[];
  /** Those with another environment's name. */
  readonly elsewhere: readonly MarkedFault[];
}

/**
 * Finds the faults that are marked on the platform, of live and dead runs on any machine. Changes nothing.
 *
 * @throws ExpectedError for another account or cluster (exit 3)
 */
export async function findMarks(world: World): Promise<Marks> {
  await requireAccount(world);
  return byFault(await findTaggedResources(world, () => checkCluster(world)), world.environment);
}

function byFault({ seen, ...gaps }: Look, { name }: Environment): Marks {
  const groups = Map.groupBy(seen, ({ mark }) => JSON.stringify([mark.run, mark.fault, mark.note?.environment]));
  const all = [...groups.values()].map((things) => {
    const { run, fault, note } = things[0]!.mark;
    return { run, fault, environment: note?.environment, things, expiresMs: expiryOf(things) };
  });
  const isOurs = ({ environment = name }: MarkedFault): boolean => environment === name;
  return { faults: all.filter(isOurs), elsewhere: all.filter((one) => !isOurs(one)), ...gaps };
}

/** When the last of a fault's marks expires, on the wall clock; NaN if one of them doesn't say. */
export function expiryOf(things: readonly SeenThing[]): number {
  return things.reduce((latest, { mark }) => Math.max(latest, Date.parse(mark.expires ?? "")), -Infinity);
}

/** What the search before a run has found. `isOurs`: a sweep with this environment's file would undo it. */
export type MarkFinding =
  | { readonly code: "in-force"; readonly marked: MarkedFault; readonly isOurs: boolean; readonly isOverdue: boolean }
  | { readonly code: "nearby"; readonly marked: MarkedFault }
  | { readonly code: "not-searched"; readonly unseen: Look["unseen"] };

interface MarksCheck {
  readonly refusals: readonly MarkFinding[];
  readonly warnings: readonly MarkFinding[];
}

interface MarksCheckInput {
  readonly world: World;
  readonly clock: Clock;
  /** The folder of runs: a journal there can show that tags are only stale. */
  readonly out: string;
  /** Whether the drill itself runs something on machines. */
  readonly usesReach: boolean;
}

/** How long AWS is given to stop reporting the tags of a run that has just ended, or an API to answer. */
const settleMs = 15_000;
const retryMs = 1_500;

/** Whether another run's fault is in force. Call it with the lock held, or known to be free. */
export async function checkMarks({ world, clock, out, usesReach }: MarksCheckInput): Promise<MarksCheck> {
  const { environment } = world;
  const untilMs = clock.now() + settleMs;
  for (;;) {
    const look = await findTaggedResources(world, () => checkCluster(world), machinesToSearch(environment, usesReach));
    const restored = await restoredRuns(look.seen, out);
    const isStale = ({ isOnAws, onlyTags, mark }: SeenThing): boolean =>
      (isOnAws === true && restored.has(mark.run)) ||
      (onlyTags === true && clock.wall() - Date.parse(mark.note?.since ?? "") >= settleMs);
    const marks = byFault({ ...look, seen: look.seen.filter((thing) => !isStale(thing)) }, environment);
    const check = judgeMarks(marks, environment, clock.wall());
    if (check.refusals.length === 0 || !check.refusals.every(mayPass) || clock.now() >= untilMs) return check;
    await clock.sleep(retryMs);
  }
}

function judgeMarks({ faults, elsewhere, unseen }: Marks, environment: Environment, wallMs: number): MarksCheck {
  const shared = elsewhere.filter(({ things }) => things.some((thing) => isPartOf(environment, thing)));
  const nearby = elsewhere.filter((one) => !shared.includes(one) && one.things.some(({ isOnAws }) => isOnAws));
  // Credentials for one team's drills can't see everything, and one machine of many may be down for repairs.
  const { down = [], hidden = [] } = Object.groupBy(unseen, ({ passing, isMainApi }) =>
    passing && isMainApi ? "down" : "hidden",
  );
  return {
    refusals: [
      ...[...faults, ...shared].map((marked) => ({
        code: "in-force" as const,
        marked,
        isOurs: faults.includes(marked),
        isOverdue: wallMs >= marked.expiresMs,
      })),
      ...notSearched(down),
    ],
    warnings: [...nearby.map((marked) => ({ code: "nearby" as const, marked })), ...notSearched(hidden)],
  };
}

function notSearched(unseen: Look["unseen"]): MarkFinding[] {
  return unseen.length === 0 ? [] : [{ code: "not-searched", unseen }];
}

/**
 * Two files may call one platform by different names. An AWS account, and the machine that firedrill runs on, often
 * have several platforms.
 */
function isPartOf({ kubernetes, reach }: Environment, { type, namespace, isOnAws }: SeenThing): boolean {
  if (isOnAws || type === "command") return false;
  if (type === "machine") return !reach?.local;
  return namespace === undefined || (kubernetes?.namespaces?.includes(namespace) ?? true);
}

function mayPass(finding: MarkFinding): boolean {
  return finding.code !== "in-force" || (!finding.isOverdue && finding.marked.things.every(({ isOnAws }) => isOnAws));
}

/** Systems Manager and Kubernetes start something as root on each machine, which a drill on pods mustn't cause. */
function machinesToSearch({ reach }: Environment, usesReach: boolean): SearchOptions {
  return { skipsMachines: !usesReach && Boolean(reach?.ssm ?? reach?.kubernetes) };
}

/** The runs among these marks whose journals say that all their faults were undone. */
async function restoredRuns(seen: readonly SeenThing[], out: string): Promise<Set<string>> {
  const marked = new Set(seen.map(({ mark }) => mark.run));
  const restored = new Set<string>();
  for (const run of marked.size === 0 ? [] : (await runNames(out)).filter((name) => marked.has(name))) {
    try {
      if ((await readLeftRun(join(out, run))).open.length === 0) restored.add(run);
    } catch (error) {
      // A journal that can't be read proves nothing, so the marks count.
      if (!(error instanceof ExpectedError)) throw error;
    }
  }
  return restored;
}
