import { spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { slotWords } from "../../reports/words/status.ts";
import {
  findRunOf,
  groupOf,
  hitsOfRun,
  recentHits,
  tooSoon,
  type Slot,
  type SlotDrill,
  type SlotEnd,
  type StateFile,
} from "../../runner/campaigns/index.ts";
import {
  appendHere,
  exitCodes,
  ExpectedError,
  mostSevere,
  privateFile,
  privateFolder,
  type Clock,
  type Plan,
} from "../../runner/core/index.ts";
import { longestDrillMs, outsideHours, withLag, type Calendar } from "../../runner/planning/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { readPrintedPlan } from "../plan/printed-plan.ts";
import { drillWords, platformWords } from "../terminal/arguments.ts";
import { childEnd, outputOf, runExitCode } from "../terminal/processes.ts";
import { withoutPointer } from "../run/troubleshooting.ts";
import { withCampaign } from "../platform/campaign.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { runId } from "../../runner/journal/index.ts";
import { Stopped } from "../../runner/recovery/index.ts";
import { storeWords } from "../../reports/words/store.ts";
import type { RunStore } from "../../runner/history/index.ts";
import { withRunStore } from "../store/open.ts";
import { uploadQueued } from "../store/upload-queued.ts";

interface SlotRunInput {
  readonly folder: string;
  readonly state: StateFile;
  readonly clock: Clock;
  readonly child: ChildOptions;
  readonly calendar: Calendar;
  /** The minimum time between two kills in one group; no minimum when omitted. */
  readonly betweenKillsMs: number | undefined;
  readonly platform: string;
  /** The team's runs, if the environment has a store. */
  readonly listStored?: RunStore["list"] | undefined;
  /** A broken SLO ends the slot: nobody is there to be asked. */
  readonly stopsWhenBroken: boolean;
  drillsOf(slot: Slot): Promise<readonly SlotDrill[]>;
  scenarioOf(drill: SlotDrill): Promise<Scenario>;
  /** Why it would be refused for lack of an approval; empty when it would not. */
  lacksApproval(drill: SlotDrill): Promise<readonly string[]>;
  note(text: string): void;
  notify?(slot: Slot, text: string): Promise<void>;
}

/** Exit codes of a run that has touched nothing. */
const untouched: ReadonlySet<number> = new Set([exitCodes.badInput, exitCodes.refused]);

/** Runs a slot under its environment's lock, so that `firedrill stop` ends all of it. */
export async function runSlot(
  slot: Slot,
  environment: Environment,
  input: SlotRunInput,
  interrupt: AbortSignal,
): Promise<SlotEnd> {
  const id = runId("slot", input.clock.wall());
  let hasLock = false;
  try {
    return await withCampaign(
      {
        kind: "scheduled slot",
        id,
        folder: input.folder,
        out: input.child.out,
        environments: [environment],
        interrupt,
      },
      async (stop): Promise<SlotEnd> => {
        hasLock = true;
        const listStored: RunStore["list"] = (isWanted) =>
          withRunStore(environment, (store) => store.list(isWanted), stop);
        const end = await runSlotDrills(slot, { ...input, ...(environment.store && { listStored }) }, stop);
        if (!(stop.reason instanceof Stopped)) return end;
        const exit = end.exit === exitCodes.notUndone ? end.exit : exitCodes.interrupted;
        return { ...("skipped" in end && { skipped: stop.reason.message }), exit };
      },
    );
  } catch (error) {
    if (hasLock || !(error instanceof ExpectedError)) throw error;
    return { skipped: error.message, exit: error.exitCode };
  } finally {
    // A scheduler may run for months.
    await uploadQueued();
  }
}

/** Runs a slot's drills in turn, each exactly as just planned. The whole slot is skipped if the first may not run. */
export async function runSlotDrills(slot: Slot, input: SlotRunInput, stop: AbortSignal): Promise<SlotEnd> {
  const { state, clock, child, folder, note } = input;
  const exits: number[] = [];
  for (const drill of await input.drillsOf(slot)) {
    if (stop.aborted) break;
    const lacks = await input.lacksApproval(drill);
    const planned: Planned =
      lacks.length > 0 ? { exit: exitCodes.refused, said: lacks.join("; ") } : await planDrill(drill, child, stop);
    if (stop.aborted) break;
    const wait = planned.plan && (await whyNot(drill, { ...planned, plan: planned.plan }, input));
    if (planned.hash === undefined || planned.exit !== exitCodes.held || wait !== undefined) {
      const why = slotWords.refused(drill.drill, wait?.why ?? planned.said);
      const exit = wait === undefined ? planned.exit || exitCodes.inconclusive : wait.exit;
      if (exits.length === 0) return { skipped: why, ...(exit === undefined ? {} : { exit }) };
      note(slotWords.restLeftOut(slot.key, why));
      if (exit !== undefined) await input.notify?.(slot, slotWords.restLeftOut(slot.key, why));
      exits.push(exit ?? exitCodes.held);
      break;
    }
    const { drill: name, seed } = drill;
    const begunMs = clock.wall();
    const keepsHits = input.betweenKillsMs !== undefined;
    const groups = new Set(planned.plan?.faults.flatMap(({ targets }) => targets.map(groupOf)));
    const hits = [...groups].map((group) => ({ group, at: new Date(begunMs).toISOString() }));
    await state.append({ type: "begun", slot: slot.key, drill: name, seed, ...(keepsHits && { hits }) });
    const log = join(folder, "logs", `${slot.key.replaceAll(/[^\w.-]+/g, "_")}.log`);
    mkdirSync(join(folder, "logs"), privateFolder);
    note(slotWords.begins(name, slot.key, log));
    const { exit, said } = await runDrill(drill, planned.hash, child, log, stop);
    const run = await findRunOf(child.out, seed, begunMs);
    const says = untouched.has(exit) || run === undefined ? { says: said } : {};
    await state.append({
      type: "finished",
      slot: slot.key,
      drill: name,
      exit,
      ...(run === undefined ? {} : { run: join(child.out, run) }),
      ...says,
      ...(keepsHits && run !== undefined && { hits: hitsOfRun(join(child.out, run)) }),
    });
    note(slotWords.ended(name, slot.key, exit, run === undefined ? { said } : { run: join(child.out, run) }));
    if (exits.length === 0 && untouched.has(exit)) return { skipped: slotWords.refused(name, said), exit };
    exits.push(exit);
    if (
      exit === exitCodes.notUndone ||
      exit === exitCodes.interrupted ||
      (exit !== exitCodes.held && input.stopsWhenBroken)
    )
      break;
  }
  if (exits.length === 0) return { skipped: slotWords.stopped };
  return { exit: mostSevere(exits, exitCodes.notUndone) };
}

/** Only the schedule's own restrictions: the guard checks the rest. An `exit` means that somebody has to act. */
async function whyNot(
  drill: SlotDrill,
  { plan, lagMs }: Planned & { readonly plan: Plan },
  input: SlotRunInput,
): Promise<{ why: string; exit?: number } | undefined> {
  const { clock, child, betweenKillsMs, calendar, platform } = input;
  const wallMs = clock.wall();
  const takesMs = longestDrillMs(withLag(await input.scenarioOf(drill), { lagMs }), plan.faults);
  const outside = outsideHours(calendar, { wallMs, takesMs });
  if (outside.length > 0) return { why: outside.join("; ") };
  if (betweenKillsMs === undefined) return undefined;
  try {
    const hits = await recentHits(child.out, wallMs - betweenKillsMs, platform, input.state.records, input.listStored);
    const why = tooSoon(plan.faults, hits, betweenKillsMs, wallMs);
    return why === undefined ? undefined : { why };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return { why: storeWords.killsUnknown(error.message), exit: exitCodes.refused };
  }
}

interface ChildOptions {
  readonly program: readonly string[];
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
  readonly out: string;
  readonly allowProtected?: string | undefined;
}

interface Planned {
  readonly exit: number;
  readonly hash?: string;
  readonly plan?: Plan;
  readonly lagMs?: number | undefined;
  readonly said: string;
}

const mostLines = 8;

/** Read-only; `stop` cancels it. */
async function planDrill(drill: SlotDrill, options: ChildOptions, stop: AbortSignal): Promise<Planned> {
  const end = await outputOf(
    [...options.program, "plan", "--json", ...wordsOf(drill, options), "--skip-probes"],
    stop,
    "SIGTERM",
  );
  const [exit, plan, said] = [runExitCode(end), readPrintedPlan(end.stdout), end.stderr];
  if (!plan) return { exit, said: lastLines(said) || "firedrill plan printed nothing" };
  return { exit, hash: plan.hash, plan: plan.plan, lagMs: plan.lagMs, said: lastLines(said) };
}

/** Runs exactly what was planned. When `stop` aborts, waits until the drill has undone its faults. */
async function runDrill(
  drill: SlotDrill,
  plan: string,
  options: ChildOptions,
  log: string,
  stop: AbortSignal,
): Promise<{ exit: number; said: string }> {
  const file = openSync(log, appendHere, privateFile.mode);
  const [command, ...words] = [
    ...options.program,
    "run",
    ...wordsOf(drill, options),
    "--out",
    options.out,
    "--plan",
    plan,
    "--yes",
  ];
  const child = spawn(command, words, { stdio: ["ignore", file, file] });
  closeSync(file);
  const exit = runExitCode(await childEnd(child, stop, "SIGTERM"));
  return { exit, said: lastLines(readFileSync(log, "utf8")) };
}

function wordsOf(drill: SlotDrill, { env, lab, allowProtected }: ChildOptions): string[] {
  return drillWords(drill, platformWords({ env, lab }), allowProtected);
}

function lastLines(text: string): string {
  return withoutPointer(text)
    .trim()
    .split("\n")
    .slice(-mostLines)
    .map((line) => line.trim())
    .filter(Boolean)
    .join("; ");
}
