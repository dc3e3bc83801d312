import { resolve } from "node:path";
import {
  stuckInWords,
  sweepNoteInWords,
  sweepWords,
  titleOf,
  undoneText,
  type ForHuman,
  type SweepResult,
} from "../../reports/words/cleanup.ts";
import { howToRecover, recoveryWords } from "../../reports/words/left-runs.ts";
import { statusWords } from "../../reports/words/status.ts";
import { exitCodes, ExpectedError, messageOf, realClock, Refused } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { kubectl, type World } from "../../runner/platform/index.ts";
import {
  deadHolders,
  deleteLeftJobs,
  deleteLeftLeases,
  deleteLeftPods,
  deleteLeftSecrets,
  findLeftKeys,
  leftRuns,
  lockStore,
  previewSweep,
  sweepEnvironment,
  sweepPrefix,
  type LeftLeases,
  type Swept,
} from "../../runner/recovery/index.ts";
import { dropLeftTables, lateMs, leftObservers } from "../../runner/undoing/index.ts";
import { stepInside } from "../inside.ts";
import type { OptionsOf } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { completeLost } from "../store/lost-runs.ts";
import { print, warn } from "../terminal/output.ts";
import type { recover } from "./command.ts";
import { notifyStuck } from "./notify-stuck.ts";
import { environmentOfRun } from "./recorded-environment.ts";
import { recordText } from "./undo-run.ts";

/** Prints the text, or with --json the line. */
type Say = (text: string, line: object) => void;

/**
 * Restores everything that carries firedrill's ownership tags, or only what is overdue. Refuses while a run is alive.
 *
 * @returns 0 if nothing is left, 6 if a human is needed
 */
export async function sweepCommand({ json = false, ...options }: OptionsOf<typeof recover>): Promise<number> {
  const { environment, file } = await requireEnvironment(options, "to sweep", "named undo");
  stepInside(environment, file);

  const kinds = await loadKinds();
  const id = `${sweepPrefix}${new Date(realClock.wall()).toISOString().replaceAll(/[-:]|\.\d+/g, "")}`;
  const say: Say = (text, line) => print(json ? JSON.stringify(line) : text);
  return withWorld(
    environment,
    async (world) => {
      const scope = { world, kinds, clock: realClock, expiredOnly: options.expired };
      const store = lockStore(environment, world, realClock);
      if (options.dryRun) {
        const died = await deadHolders(store, realClock).catch((error: unknown) => {
          if (!(error instanceof ExpectedError)) throw error;
          warn(sweepWords.holderUnknown(error.message));
          return [];
        });
        const { found, ...rest } = await previewSweep({ ...scope, died });
        for (const { found: one, record } of found)
          say(sweepWords.wouldUndo(titleOf(one), recordText(record)), { type: "found", ...named(one), record });
        tellOfRest({ ...rest, forHuman: rest.forHuman.map(stuckInWords) }, say);
        warn(sweepWords.dryRun);
        return rest.forHuman.length === 0 ? exitCodes.held : exitCodes.notUndone;
      }
      const swept = await sweepEnvironment({
        ...scope,
        store,
        run: id,
        folder: resolve(options.out),
        words: recoveryWords,
        environmentOfRun,
        note: (fact) => warn(sweepNoteInWords(fact)),
        onUndone: (found, undone) =>
          say(undoneText(titleOf(found), undone), { type: "undone", ...named(found), ...undone }),
        async conclude(result, isIdle) {
          // These have no time of expiry, and may belong to a live run that doesn't share the lock.
          const stuck = options.expired ? [] : await clearRemains(world, id, result.forHuman.length === 0, say);
          const forHuman = [...result.forHuman.map(stuckInWords), ...stuck];
          conclude({ ...result, forHuman }, environment, say);
          if (options.expired) await notifyStuck(result.forHuman, environment);
          if (isIdle) return forHuman.length === 0;
          if (environment.aws) warn(sweepWords.tagsMayBeLate(realClock.wall(), lateMs));
          for (const run of await leftRuns(options.out, environment)) warn(sweepWords.notInJournal(howToRecover(run)));
          return forHuman.length === 0;
        },
      }).catch((error: unknown) => {
        throw error instanceof Refused ? new Refused([...error.reasons, sweepWords.runIsAlive]) : error;
      });
      await completeLost(environment, options.out, { swept });
      return swept.isClean ? exitCodes.held : exitCodes.notUndone;
    },
    id,
  );
}

function tellOfLeases(left: LeftLeases | string, environment: Environment, say: Say): ForHuman[] {
  if (typeof left === "string") {
    warn(sweepWords.notSearched("Leases", left));
    return [];
  }
  const { leases, only } = left;
  if (only) warn(sweepWords.searchedOnly(only));
  return tellOfDeleted("Lease", leases, environment, say);
}

function tellOfDeleted(
  kind: "Lease" | "Job" | "Pod" | "Secret",
  left: LeftLeases["leases"],
  environment: Environment,
  say: Say,
): ForHuman[] {
  const type = kind.toLowerCase();
  return left.flatMap(({ name, namespace, run, failure }) => {
    const what = `${kind} ${namespace}/${name}`;
    if (failure !== undefined)
      return [sweepWords.notDeleted(what, failure, kubectl(environment, "-n", namespace, "delete", type, name))];
    say(sweepWords.deleted(what, run), { type, name, namespace, run });
    return [];
  });
}

function named({ things, ...found }: Swept["undone"][number]): object {
  return { ...found, things: things.map(({ type, id, namespace, name }) => ({ type, id, namespace, name })) };
}

function tellOfRest(
  { forHuman, elsewhere, notDue = [], skipped = [], forbidden }: Omit<SweepResult, "undone">,
  say: Say,
): void {
  for (const one of skipped) warn(statusWords.notSearched(one));
  if (forbidden) say(sweepWords.forbidden(forbidden), { type: "not-searched", parts: forbidden });
  for (const one of elsewhere)
    say(sweepWords.leftAlone(one), {
      type: "elsewhere",
      environment: one.environment,
      run: one.run,
      things: one.things,
    });
  for (const { expiresMs, ...one } of notDue)
    say(sweepWords.notDue(one, expiresMs), { type: "not-due", ...one, expires: new Date(expiresMs).toISOString() });
  for (const one of forHuman) say(sweepWords.forHuman(one), { type: "human", ...one });
}

function conclude(swept: SweepResult, environment: Environment, say: Say): void {
  const { undone, forHuman, elsewhere } = swept;
  tellOfRest(swept, say);
  say(sweepWords.conclusion(swept, environment.name), {
    type: "swept",
    undone: undone.length,
    human: forHuman.length,
    elsewhere: elsewhere.length,
  });
}

/** Further runs are only counted. */
const mostRuns = 10;

/**
 * Deletes dead runs' Leases, Jobs, pods, tables, observers and watchdogs' Secrets, and looks for their probes' keys in etcd.
 *
 * @param isUndone until all faults are undone, a watchdog may need its Secret
 * @returns what a human has to delete
 */
async function clearRemains(world: World, sweep: string, isUndone: boolean, say: Say): Promise<ForHuman[]> {
  const { environment } = world;
  const stuck = tellOfLeases(await deleteLeftLeases(world, realClock.wall()), environment, say);
  const secrets = isUndone ? await deleteLeftSecrets(world) : [];
  if (typeof secrets === "string")
    warn(sweepWords.notSearched(`Secrets in namespace ${environment.watchdog?.job.namespace}`, secrets));
  else stuck.push(...tellOfDeleted("Secret", secrets, environment, say));
  const objects = [
    ["Job", await deleteLeftJobs(world)],
    ["Pod", await deleteLeftPods(world, sweep)],
  ] as const;
  for (const [kind, left] of objects) {
    if (typeof left === "string") warn(sweepWords.notSearched(`${kind}s`, left));
    else stuck.push(...tellOfDeleted(kind, left, environment, say));
  }
  const { tables, unseen } = await dropLeftTables(world, realClock);
  for (const why of unseen) warn(sweepWords.notSearched("tables", why));
  for (const { failure, ...table } of tables) {
    const what = `table ${table.name} in database ${table.database}`;
    if (failure) stuck.push(sweepWords.notDeleted(what, failure.why, failure.todo));
    else say(sweepWords.deleted(what, table.run), { type: "table", ...table });
  }
  const observers = await leftObservers(world);
  for (const { what, why } of observers.unseen) warn(statusWords.notSearched({ what, why }));
  for (const { run, namespace } of observers.left) {
    await (await world.observers()).remove(run, { pods: true, machines: [] });
    say(sweepWords.observersRemoved(run, namespace), { type: "observers", namespace, run });
  }
  try {
    const left = await findLeftKeys(world);
    for (const { run, count: keys, todo } of left.slice(0, mostRuns)) warn(sweepWords.keysLeft(run, keys, todo));
    if (left.length > mostRuns) warn(sweepWords.moreWithKeys(left.length - mostRuns));
  } catch (error) {
    warn(sweepWords.notSearched("keys in etcd", messageOf(error)));
  }
  return stuck;
}
