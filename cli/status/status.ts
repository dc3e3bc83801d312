import { basename, dirname, resolve } from "node:path";
import { nextSlots, readRecords, stateOf, type Broken, type Status } from "../../runner/campaigns/index.ts";
import { exitCodes, realClock } from "../../runner/core/index.ts";
import { isOver, leftRuns } from "../../runner/recovery/index.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { stepInside } from "../inside.ts";
import { heldLocks, holdsIn, withStores } from "../platform/lock-stores.ts";
import { ownRuns } from "./own-runs.ts";
import { isUnderWay, lives } from "./running.ts";
import { stateLockStore } from "../schedule/state-lock.ts";
import { terminalColumns } from "../terminal/terminal-columns.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import { quoted } from "../../scenarios/shell.ts";
import { brokenBy } from "./broken-by.ts";
import { lastRuns } from "./last-runs.ts";
import { platformTags } from "./platform-tags.ts";
import { statusText } from "./text.ts";
import type { OptionsOf } from "../options.ts";
import type { status as declared } from "./command.ts";

/**
 * `firedrill status`: the next slots, the last verdicts, and whether anything is broken right now. Touches nothing.
 *
 * @returns the exit code: 0 when nothing is broken, 6 when something is, 4 when that is unknown
 */
export async function statusCommand(options: OptionsOf<typeof declared>): Promise<number> {
  const chosen = await chooseEnvironment(options);
  if (chosen) stepInside(chosen.environment, chosen.file);
  const [all, holds] = await withStores(options, (stores) => Promise.all([heldLocks(stores), holdsIn(stores)]));
  const isOwn = chosen ? () => true : await ownRuns(resolve(options.out));
  const locks = all.filter(isOwn);
  const running = locks.filter(({ record }) => isUnderWay(record)).map(({ record }) => record);
  const underWay = running.map(({ run }) => run);
  const left = await leftRuns(options.out, chosen?.environment);
  const marks = chosen ? await platformTags(chosen, underWay) : { broken: [], unknown: [] };
  const broken: Broken[] = [
    ...left
      .filter(({ started }) => !underWay.includes(started.run))
      .map(({ started, open, folder }) => ({
        what: `run ${started.run} has left ${open.map(({ id, says }) => `fault ${id} (${says})`).join(", ")} not undone`,
        todo: `firedrill recover ${quoted(basename(folder))} --out ${quoted(dirname(folder))}`,
        since: open.map(({ since }) => since).sort()[0]!,
        tried: open.flatMap(({ tried }) => tried ?? []),
      })),
    ...locks
      .filter(
        ({ record }) =>
          !lives(record) && !isOver(record, realClock) && !left.some(({ started }) => started.run === record.run),
      )
      .map(({ record, store }) => ({
        what: `run ${record.run} has died holding the lock of environment ${record.environment} (${store.where})`,
        todo: `firedrill recover ${quoted(record.folder)}`,
      })),
    ...marks.broken,
  ];
  const status: Status = {
    ...(options.state === undefined ? {} : { schedule: await scheduleStatus(options.state) }),
    ...(holds.length > 0 && { holds: holds.map(({ store, hold }) => ({ ...hold, where: store.where })) }),
    last: await lastRuns(
      options.out,
      all.map(({ record }) => record),
    ),
    underWay,
    breaking: running.flatMap(brokenBy),
    elsewhere: all
      .filter((one) => !isOwn(one))
      .map(({ record }) => ({
        run: record.run,
        environment: record.environment,
        folder: record.folder,
        underWay: isUnderWay(record),
      })),
    broken,
    unknown: marks.unknown,
  };
  process.stdout.write(
    options.json
      ? `${JSON.stringify(status, null, 2)}\n`
      : visibleLines(statusText(status, terminalColumns(process.stdout))),
  );
  if (broken.length > 0) return exitCodes.notUndone;
  return status.unknown.length > 0 ? exitCodes.inconclusive : exitCodes.held;
}

async function scheduleStatus(folder: string): Promise<NonNullable<Status["schedule"]>> {
  const records = await readRecords(folder);
  const held = await stateLockStore(folder, realClock).read();
  const atWork = held !== undefined && !isOver(held, realClock);
  return {
    scheduler: atWork ? { pid: held.pid, host: held.host, since: held.since } : null,
    next: nextSlots(records, realClock.wall()),
    open: stateOf(records).open.map(({ claimed }) => claimed.slot),
  };
}
