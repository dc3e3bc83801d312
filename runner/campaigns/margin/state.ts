import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import {
  jsonOf,
  list,
  number,
  privateFolder,
  readOwn,
  Refused,
  replaceFile,
  text,
  writeRecord,
  type Mask,
  type Clock,
} from "../../core/index.ts";
import type { JudgedRun } from "../../judging/index.ts";
import { lockStanding, runNames, type LockRecord, type LockStore, type RecoveryWords } from "../../recovery/index.ts";
import { trialOf, trialSchema } from "./trial.ts";

const stateFileName = "state.json";
/** After this long, the platform may no longer be the one that the earlier runs measured. */
const resumesForMs = 24 * 3_600_000;
const watchdogWithinMs = 120_000;

const stateSchema = z.object({
  /** Its name, which is its folder among the runs. */
  margin: text,
  /** The same for margins that ask the same of the same platform. */
  key: text,
  seed: number,
  startedAt: text,
  tookMs: number,
  trials: list(trialSchema),
  /** Written before a run starts, so that one which was killed is not forgotten. */
  running: z.object({ run: text, value: number }).nullable(),
  /** Null until it has ended and can't be resumed. */
  found: z.object({ holdsUpTo: number.nullable(), breaksFrom: number.nullable() }).nullable(),
});
export type MarginState = z.output<typeof stateSchema>;

/** The margins with this key in a folder of runs, newest first. One whose state can't be read is skipped. */
export async function marginsWith(out: string, key: string): Promise<MarginState[]> {
  const found: MarginState[] = [];
  for (const name of await runNames(out)) {
    if (!name.includes("-margin-")) continue;
    const { data } = stateSchema.safeParse(jsonOf(await readOwn(join(out, name, stateFileName))));
    if (data?.key === key && data.margin === name) found.push(data);
  }
  return found;
}

interface ResumeInput {
  readonly store: LockStore;
  readonly clock: Clock;
  readonly words: RecoveryWords;
  isUnderWay(holder: LockRecord): boolean;
  judge(run: string): Promise<JudgedRun | undefined>;
  onWait(): void;
}

/**
 * The state of a margin that didn't finish, with the run that it was killed in, once the watchdog has undone that.
 *
 * @throws Refused when that run is alive after all, or has left something broken
 */
export async function resumeMargin(last: MarginState, input: ResumeInput): Promise<MarginState | undefined> {
  const { store, clock, words } = input;
  if (last.found || clock.wall() - Date.parse(last.startedAt) > resumesForMs) return undefined;
  if (!last.running) return last;
  const untilMs = clock.now() + watchdogWithinMs;
  for (let isFirst = true; ; isFirst = false) {
    const [holder, { busy, left }] = [await store.read(), await lockStanding(store, clock)];
    const reasons = busy === undefined ? left : [busy];
    if (reasons.length === 0) break;
    if ((holder && input.isUnderWay(holder)) || clock.now() > untilMs) throw new Refused(reasons.map(words.obstacle));
    if (isFirst) input.onWait();
    await clock.sleep(250);
  }
  const judged = await input.judge(last.running.run);
  const killed = judged ? [trialOf(judged, last.running.value, false)] : [];
  return { ...last, trials: [...last.trials, ...killed], running: null };
}

/** @throws the system's error */
export function writeState(out: string, state: MarginState, mask: Pick<Mask, "data">): void {
  mkdirSync(join(out, state.margin), privateFolder);
  const path = join(out, state.margin, stateFileName);
  writeRecord(state, mask, (safe) => replaceFile(path, `${JSON.stringify(safe)}\n`));
}
