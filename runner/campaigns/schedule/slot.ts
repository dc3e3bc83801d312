import { join } from "node:path";
import { exitCodes, ExpectedError, mostSevere, type Clock, type Plan } from "../../core/index.ts";
import type { RunStore } from "../../history/index.ts";
import { outsideHours, type Calendar } from "../../planning/index.ts";
import type { Campaign } from "../engine/campaign.ts";
import type { Reporter, Source, Stop } from "../engine/contract.ts";
import { leftUnhealthy, wasRefused, whyRefused } from "../engine/run-source.ts";
import { groupOf, hitsOfRun, recentHits, tooSoon } from "./hits.ts";
import type { SlotEnd } from "./scheduler.ts";
import type { Slot, SlotDrill } from "./slots.ts";
import type { StateFile } from "./state-file.ts";

export interface SlotWords {
  readonly notBegun: string;
  stopped(stop: Stop): string;
  refused(drill: string, why: string, exit?: number): string;
  killsUnknown(why: string): string;
  endedEarly(slot: string, why: string): string;
}

interface SlotInput {
  readonly drills: readonly SlotDrill[];
  readonly state: StateFile;
  readonly clock: Clock;
  readonly out: string;
  readonly calendar: Calendar;
  /** The minimum time between two kills in one group; no minimum when omitted. */
  readonly betweenKillsMs: number | undefined;
  readonly platform: string;
  /** The team's runs, if the environment has a store. */
  readonly listStored?: RunStore["list"] | undefined;
  /** A drill that doesn't hold ends the slot: nobody is there to be asked. */
  readonly failFast: boolean;
  readonly words: SlotWords;
  readonly reporter: Reporter<SlotDrill>;
  note(text: string): void;
  notify(slot: Slot, text: string): Promise<void>;
}

/** Why a drill can't run. An `exit` means that somebody has to act. */
interface Obstacle {
  readonly why: string;
  readonly exit?: number | undefined;
}

interface SlotRun extends SlotDrill {
  readonly plan: Plan;
}

/** Runs a slot's drills in turn, each exactly as just planned. The whole slot is skipped if the first may not run. */
export async function runSlot(campaign: Campaign, slot: Slot, input: SlotInput): Promise<SlotEnd> {
  const { state, words, note } = input;
  let obstacle: Obstacle | undefined;
  const source: Source<SlotRun> = {
    failFast: input.failFast,
    unresolved: state.records.findLast((record) => record.type === "ended")?.unhealthy,
    async *runs(plan) {
      for (const drill of input.drills) {
        const { ready, planned, error, exitCode } = await plan(drill, drill.drill);
        const found = ready ? await whyNot(planned!.plan, ready.takesMs, input) : { why: error, exit: exitCode };
        if (found) obstacle = { ...found, why: words.refused(drill.drill, found.why, found.exit) };
        else yield { ...ready!.request, item: { ...drill, plan: planned!.plan } };
        if (obstacle) return;
      }
    },
  };
  const firstRefusal: Reporter<SlotRun> = {
    onEnd(run, done) {
      if (done === 1 && wasRefused(run))
        obstacle = { why: words.refused(run.drill, whyRefused(run), run.exitCode), exit: run.exitCode };
    },
  };
  const { runs, stopped } = await campaign.run<SlotRun>(source, [recorder(slot, input), firstRefusal, input.reporter]);

  // A scheduler that is told to exit between two drills has done nothing wrong.
  const stop = stopped?.code === "fail-fast" || (stopped?.code === "interrupted" && !stopped.why) ? null : stopped;
  if (stop) obstacle = { why: words.stopped(stop), exit: stop.exitCode };
  if (runs.every(wasRefused)) {
    const { why, exit } = obstacle ?? { why: words.notBegun };
    return { skipped: why, ...(exit !== undefined && { exit }) };
  }
  if (obstacle) note(words.endedEarly(slot.key, obstacle.why));
  // Of anything worse, the run, its watchdog or the engine has told them.
  if (obstacle?.exit !== undefined && obstacle.exit !== exitCodes.notUndone && obstacle.exit !== exitCodes.interrupted)
    await input.notify(slot, words.endedEarly(slot.key, obstacle.why));
  const exits = [...runs.map(({ exitCode }) => exitCode), obstacle?.exit ?? exitCodes.held];
  return { exit: mostSevere(exits, exitCodes.notUndone), ...leftUnhealthy(stop) };
}

function recorder({ key: slot }: Slot, { state, clock, out, betweenKillsMs }: SlotInput): Reporter<SlotRun> {
  const keepsHits = betweenKillsMs !== undefined;
  return {
    async onBegin({ drill, seed, run, plan }) {
      const groups = new Set(plan.faults.flatMap(({ targets }) => targets.map(groupOf)));
      const hits = [...groups].map((group) => ({ group, at: new Date(clock.wall()).toISOString() }));
      await state.append({ type: "begun", slot, drill, seed, run, ...(keepsHits && { hits }) });
    },
    async onEnd({ drill, run: id, exitCode: exit, judged, error }) {
      const run = join(out, id);
      const left = judged ? { run, ...(keepsHits && { hits: hitsOfRun(run) }) } : { says: error };
      await state.append({ type: "finished", slot, drill, exit, ...left });
    },
  };
}

/** Only the schedule's own restrictions: the guard checks the rest. */
async function whyNot({ faults }: Plan, takesMs: number, input: SlotInput): Promise<Obstacle | undefined> {
  const { clock, out, betweenKillsMs, calendar, platform } = input;
  const wallMs = clock.wall();
  const outside = outsideHours(calendar, { wallMs, takesMs });
  if (outside.length > 0) return { why: outside.join("; ") };
  if (betweenKillsMs === undefined) return undefined;
  try {
    const hits = await recentHits(out, wallMs - betweenKillsMs, platform, input.state.records, input.listStored);
    const why = tooSoon(faults, hits, betweenKillsMs, wallMs);
    return why === undefined ? undefined : { why };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { why: input.words.killsUnknown(error.message), exit: exitCodes.refused };
  }
}
