import { exitCodes, ExpectedError, realClock } from "../../runner/core/index.ts";
import { breakLock, endsAt, isOver, type LockRecord } from "../../runner/recovery/index.ts";
import { meant } from "../../scenarios/nearest.ts";
import { quoted } from "../../scenarios/shell.ts";
import { heldLocks, lives, withStores } from "../platform/locks.ts";
import type { OptionsOf } from "../options.ts";
import type { status } from "./command.ts";
import { print, printJson } from "../terminal/output.ts";

/**
 * Shows who holds an environment's lock, or breaks it.
 * @throws Refused if the holder is alive
 */
export async function locksCommand(options: OptionsOf<typeof status>): Promise<number> {
  return withStores(options, async (stores) => {
    const held = await heldLocks(stores);
    const { breakLock: run } = options;
    if (run !== undefined) {
      const one = held.find(({ record }) => record.run === run);
      if (!one) {
        const hint =
          meant(
            run,
            held.map(({ record }) => record.run),
          ) ?? "firedrill status --locks lists the current locks";
        throw new ExpectedError(`run ${run} holds no lock here; ${hint}`);
      }
      const { where } = one.store;
      await breakLock(one.store, run, realClock);
      print(`broken: ${where}; to undo what run ${run} may have left: firedrill recover ${quoted(one.record.folder)}`);
      return exitCodes.held;
    }
    if (options.json)
      printJson(held.map(({ store, record }) => ({ ...record, where: store.where, state: stateOf(record) })));
    else if (held.length === 0) print("no environment is locked");
    else for (const { store, record } of held) print(textOf(record, store.where));
    return exitCodes.held;
  });
}

function textOf(record: LockRecord, where: string): string {
  const how =
    record.undoing && stateOf(record) === "under way"
      ? "over; what it has left is being undone"
      : wordsFor[stateOf(record)](record);
  return [
    `${record.environment}: run ${record.run}, ${how}`,
    `  process ${record.pid} on ${record.host}, since ${record.since}; ${where}`,
    `  journal in ${record.folder}`,
    ...(record.stop ? [`  ${record.stop.by} asked it to stop at ${record.stop.at}`] : []),
  ].join("\n");
}

type State = "under way" | "died" | "over";

function stateOf(record: LockRecord): State {
  if (lives(record)) return "under way";
  return isOver(record, realClock) ? "over" : "died";
}

const wordsFor: Readonly<Record<State, (record: LockRecord) => string>> = {
  "under way": () => "under way",
  died: (record) => `died; the lock expires at ${new Date(endsAt(record)).toISOString()}`,
  over: (record) =>
    `died; the lock expired at ${new Date(endsAt(record)).toISOString()} and can be taken once nothing is left to undo`,
};
