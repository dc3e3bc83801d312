import { join, resolve } from "node:path";
import { scheduleWords, slotRunWords, slotWords } from "../../reports/words/status.ts";
import {
  drillsOf,
  openStateFile,
  requireDrillApprovals,
  runSchedule,
  runSlot,
  withCampaign,
  type Recurring,
  type Slot,
  type SlotEnd,
  type StateFile,
} from "../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, messageOf, realClock, mostSevere } from "../../runner/core/index.ts";
import { platformKey } from "../../runner/environment/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { namedIn, readGameday, type Gameday, type GamedaySlot } from "../../scenarios/gameday.ts";
import { campaignHost, notifyAbort, onePlatform } from "../campaign/host.ts";
import { withRunStore } from "../store/open.ts";
import { uploadQueued } from "../store/upload-queued.ts";
import { interruptSignal } from "../terminal/processes.ts";
import { catalogueFor } from "../gameday/drills.ts";
import { chooseListedDrill } from "../drills/drill.ts";
import { platformOfDay } from "../gameday/platform.ts";
import { print, visibleLines } from "../terminal/output.ts";
import { whatItLeft } from "./interrupted.ts";
import { lockState } from "./state-lock.ts";
import type { OptionsOf } from "../options.ts";
import type { schedule as declared } from "./command.ts";
import { slotReporter } from "./progress.ts";

/**
 * Runs each slot once, until it is stopped.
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
  const onPlatform = await platformOfDay(gameday, file, { ...options, yes: "always" });
  if (!onPlatform)
    throw new ExpectedError(
      "specify the platform to run the drills on with --env or --lab, or with environment in the file",
    );
  const { platform, chosen } = onPlatform;
  const { environment } = chosen;
  requireDrillApprovals(environment);
  const kinds = await loadKinds(environment);
  const out = resolve(options.out);
  const note = (text: string): void => print(`${new Date(realClock.wall()).toISOString()} ${visibleLines(text)}`);
  const notify = ({ key, of }: Pick<Slot, "key" | "of">, says: string): Promise<void> =>
    notifyAbort(environment, `${key}/skipped`, { id: key, drill: of, title: gameday.title, seed: 0 }, says, note);
  const tagged = await catalogueFor(schedule, kinds, environment);
  const named = (drill: string): string => namedIn(file, drill);
  const logs = join(folder, "logs");
  const platforms = onePlatform(environment, platform);
  const hostOf = (id: string) =>
    campaignHost({ kind: "scheduled slot", id, folder, out, logs, platforms, allowProtected: options.allowProtected });
  // A drill that can't be loaded, or that nobody has approved, is reported now, not in the middle of the night.
  for (const drill of drillsOf({ key: "" }, { drills: schedule.flatMap((slot) => slot.drills ?? []) }, tagged, named)) {
    await chooseListedDrill(drill.drill, kinds, { set: drill.set, variantFor: environment });
    // If its workload can't be looked up now, that must not end the schedule.
    const { refusals } = await hostOf("")
      .approval(drill)
      .catch((error: unknown) => ({ refusals: [messageOf(error)] }));
    for (const refusal of refusals) note(slotWords.willBeLeftOut(refusal));
  }

  const calendar = { timeZone: gameday.timeZone, windows: gameday.windows, blackouts: gameday.blackouts };
  const specs = new Map(schedule.map((spec) => [spec.name, spec]));
  const run = (slot: Slot, state: StateFile, interrupt: AbortSignal): Promise<SlotEnd> =>
    withCampaign(hostOf(runId("slot", realClock.wall())), { interrupt, reportsWithoutLock: true }, async (campaign) =>
      runSlot(campaign, slot, {
        drills: drillsOf(slot, specs.get(slot.of)!, tagged, named),
        state,
        clock: realClock,
        out,
        calendar,
        betweenKillsMs: gameday.betweenKills,
        platform: platformKey(environment),
        listStored: environment.store
          ? (isWanted) => withRunStore(environment, (store) => store.list(isWanted), campaign.signal)
          : undefined,
        failFast: gameday.onBroken !== "go-on",
        words: slotRunWords,
        reporter: slotReporter(slot.key, { out, logs }, note),
        note,
        notify,
      }),
    );

  const interrupt = interruptSignal("still stopping: the current drill is undoing its faults");
  const state = await openStateFile(folder, realClock);
  try {
    const lock = await lockState(folder, realClock, note);
    try {
      const stop = AbortSignal.any([interrupt, lock.ended]);
      const exits = await runSchedule({
        recurring: schedule.map((slot) => recurringOf(slot, gameday)),
        calendar,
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
            return await run(slot, state, signal);
          } finally {
            // A scheduler may run for months.
            await uploadQueued();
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

export function scheduleOf({ schedule, name }: Gameday): readonly GamedaySlot[] {
  if (schedule) return schedule;
  throw new ExpectedError(`game day ${name} has no schedule, only a single day; run it with: firedrill gameday run`);
}

export function recurringOf({ name, cron, timeZone, jitter = 0, late }: GamedaySlot, gameday: Gameday): Recurring {
  // The file is refused when neither sets it.
  return { name, cron, timeZone: timeZone ?? gameday.timeZone!, jitterMs: jitter, lateMs: late };
}
