import { join, resolve } from "node:path";
import { scheduleWords, slotRunWords, slotWords } from "../../reports/words/status.ts";
import {
  openStateFile,
  runSchedule,
  runSlot,
  withCampaign,
  type Recurring,
  type Slot,
  type SlotEnd,
  type StateFile,
} from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, messageOf, realClock, mostSevere, Refused } from "../../runner/core/index.ts";
import { platformKey, removeSavedSnapshots } from "../../runner/environment/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { ConfigSnapshot, withSnapshot } from "../../scenarios/config-snapshot.ts";
import { ScenarioError } from "../../scenarios/problem.ts";
import { readGameday, type Gameday, type GamedaySlot } from "../../scenarios/gameday.ts";
import { campaignHost, notifyAbort, onePlatform } from "../campaign/host.ts";
import { withRunStore } from "../store/open.ts";
import { uploadQueued } from "../store/upload-queued.ts";
import { interruptSignal } from "../terminal/processes.ts";
import { chooseListedDrill } from "../drills/drill.ts";
import { mask, print, visibleLines } from "../terminal/output.ts";
import { readSchedule, readSlot, scheduleOf, type ScheduleConfiguration } from "./configuration.ts";
import { whatItLeft } from "./interrupted.ts";
import { lockState } from "./state-lock.ts";
import type { OptionsOf } from "../options.ts";
import type { schedule as declared } from "./command.ts";
import { slotReporter } from "./progress.ts";

/**
 * Runs each slot once, until it is stopped. Each slot takes a new snapshot of the configuration.
 *
 * @returns 0 if it ended between drills, else the interrupted drill's exit code; with `once`, the worst of all
 */
export async function scheduleCommand(file: string, options: OptionsOf<typeof declared>): Promise<number> {
  const gameday = await readGameday(file);
  const schedule = scheduleOf(gameday);
  const { state: folder } = options;
  if (folder === undefined)
    throw new ExpectedError(
      "specify where to keep the schedule's state with --state: it ensures that each slot runs only once",
    );
  const first = await readSchedule(gameday, file, options);
  const { chosen, environment, kinds } = first;
  const out = resolve(options.out);
  const note = (text: string): void => print(`${new Date(realClock.wall()).toISOString()} ${visibleLines(text)}`);
  // Receivers may be replaced while a scheduler runs.
  let latest: ScheduleConfiguration = first;
  const notify = ({ key, of }: Pick<Slot, "key" | "of">, says: string): Promise<void> =>
    notifyAbort(
      latest.environment,
      `${key}/skipped`,
      { id: key, drill: of, title: gameday.title, seed: 0 },
      says,
      note,
    );
  const logs = join(folder, "logs");
  const hostOf = (id: string, { environment: own, platform }: ScheduleConfiguration) =>
    campaignHost({
      kind: "scheduled slot",
      id,
      folder,
      out,
      logs,
      platforms: onePlatform(own, platform),
      allowProtected: options.allowProtected,
    });
  // A drill that can't be loaded, or that nobody has approved, is reported now, not in the middle of the night.
  for (const drill of first.drillsFor({ key: "" }, { drills: schedule.flatMap((slot) => slot.drills ?? []) })) {
    await chooseListedDrill(drill.drill, kinds, { set: drill.set, variantFor: environment });
    // If its workload can't be looked up now, that must not end the schedule.
    const { refusals } = await hostOf("", first)
      .approval(drill)
      .catch((error: unknown) => ({ refusals: [messageOf(error)] }));
    for (const refusal of refusals) note(slotWords.willBeLeftOut(refusal));
  }

  const run = async (slot: Slot, state: StateFile, interrupt: AbortSignal): Promise<SlotEnd> => {
    let current: Awaited<ReturnType<typeof readSlot>>;
    try {
      latest = current = await readSlot(slot, file, options, environment);
    } catch (error) {
      if (!(error instanceof ExpectedError || error instanceof ScenarioError)) throw error;
      return { skipped: error instanceof Refused ? error.reasons.join("; ") : error.message, exit: error.exitCode };
    }
    const host = hostOf(runId("slot", realClock.wall()), current);
    return withCampaign(host, { interrupt, reportsWithoutLock: true }, (campaign) =>
      runSlot(campaign, slot, {
        drills: current.drills,
        state,
        clock: realClock,
        out,
        calendar: current.gameday,
        betweenKillsMs: current.gameday.betweenKills,
        platform: platformKey(environment),
        listStored: current.environment.store
          ? (isWanted) => withRunStore(current.environment, (store) => store.list(isWanted), campaign.signal)
          : undefined,
        failFast: current.gameday.onBroken !== "go-on",
        words: slotRunWords,
        reporter: slotReporter(slot.key, { out, logs }, note),
        note,
        notify,
      }),
    );
  };

  const interrupt = interruptSignal("still stopping: the current drill is undoing its faults");
  const state = await openStateFile(folder, realClock, mask);
  try {
    const lock = await lockState(folder, realClock, note);
    try {
      const stop = AbortSignal.any([interrupt, lock.ended]);
      const exits = await runSchedule({
        recurring: schedule.map((slot) => recurringOf(slot, gameday)),
        calendar: gameday,
        state,
        clock: realClock,
        stop,
        note,
        notify,
        words: scheduleWords,
        once: options.once,
        look: (open) => whatItLeft(open, out, chosen),
        async run(slot, signal) {
          try {
            return await withSnapshot(new ConfigSnapshot(), () => run(slot, state, signal));
          } finally {
            // A scheduler may run for months.
            await uploadQueued();
            removeSavedSnapshots();
          }
        },
      });
      if (options.once) return mostSevere(exits, exitCodes.notUndone);
      const last = exits.at(-1);
      return last === exitCodes.notUndone || last === exitCodes.interrupted ? last : exitCodes.held;
    } finally {
      await lock.release();
    }
  } finally {
    await state.close();
  }
}

export function recurringOf({ name, cron, timeZone, jitter = 0, late }: GamedaySlot, gameday: Gameday): Recurring {
  // The file is refused when neither sets it.
  return { name, cron, timeZone: timeZone ?? gameday.timeZone!, jitterMs: jitter, lateMs: late };
}
