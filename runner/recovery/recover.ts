import { actsOf, isResponse, type FaultSpec, type Scenario } from "../../scenarios/schema.ts";
import { readdir, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import {
  idInDrill,
  parseFaultId,
  exitCodes,
  ExpectedError,
  hasCode,
  messageOf,
  Refused,
  type Clock,
  type UndoRecord,
} from "../core/index.ts";
import { maxFaultDurationMs, platformKey, type Environment } from "../environment/index.ts";
import {
  journalFileName,
  openJournal,
  parseJournal,
  readOnce,
  recordChanges,
  type Entry,
  type EntryBodies,
  type Journal,
  type JournalOptions,
  type RunNote,
} from "../journal/index.ts";
import { undoFromRecord, leftByPlugin, needsOf, type HitMachine, type Kinds } from "../kinds/index.ts";
import {
  askAws,
  awsRefusals,
  isForbidden,
  isPassing,
  kubernetesRefusals,
  pauseAfter,
  type World,
} from "../platform/index.ts";
import {
  cleanupOf,
  arrivesWithinMs,
  machinesAmong,
  observersLeftover,
  undoFault,
  waitsForOthers,
  type Undone,
} from "../undoing/index.ts";
import { orphanedCopies, type RunCopy } from "./run-copy.ts";

/** A fault whose undo record was written, but whose undo was never verified. */
export interface OpenFault {
  readonly id: string;
  readonly kind: string;
  readonly says: string;
  readonly record: UndoRecord;
  /** Since when it may be broken: UTC. */
  readonly since: string;
  /** The deadline for undoing it, in milliseconds on the run's monotonic clock. */
  readonly endsAtMs: number;
  /** The run died before the injection finished. */
  readonly isCutShort: boolean;
  /** How the last attempt to undo it failed; undefined when there was none. */
  readonly tried?: { readonly at: string; readonly said: string };
}

/** Something harmless that probes left on the platform: their own keys, or their observers. */
export interface Leftover {
  readonly id: string;
  readonly kind: string;
  readonly says: string;
  readonly record: UndoRecord;
}

/** What a journal says of a run that may have left something broken. */
export interface LeftRun {
  readonly folder: string;
  readonly started: EntryBodies["run.started"];
  /** In the order of their injection. */
  readonly open: readonly OpenFault[];
  readonly hitMachines?: readonly HitMachine[];
  /** These don't block other runs; they are deleted when the run is recovered. */
  readonly leftovers: readonly Leftover[];
  /** Targets that others had not brought back by the end of the run; no undo does that. */
  readonly missing: readonly string[];
  /** It reached its end, or somebody has noted that they cleaned up after it. */
  readonly isClosed: boolean;
  readonly last: Pick<Entry, "seq" | "t" | "at">;
  /** The outcome of the notifications that something is still broken. */
  readonly told: readonly Notification[];
}

type Notification = Extract<Entry, { type: "notification" }>;

/** A run that died while writing the first line of its journal, which is before anything is broken. */
export class NotBegun extends ExpectedError {
  override readonly name = "NotBegun";
  readonly run: string;

  constructor(run: string) {
    super(`run ${run} has left nothing to undo: it crashed during start-up`);
    this.run = run;
  }
}

/**
 * What a run has left open.
 *
 * @throws NotBegun; ExpectedError when there is no journal, or it doesn't name its run
 */
export async function readLeftRun(folder: string): Promise<LeftRun> {
  const path = join(folder, journalFileName);
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    throw new ExpectedError(`${path} can't be read: ${messageOf(error)}; give the folder of a run`);
  }
  return leftRunIn(text, folder);
}

/** The same, from the journal's whole text. */
export function leftRunIn(text: string, folder: string): LeftRun {
  const path = join(folder, journalFileName);
  if (!text.includes("\n") && (text === "" || text.startsWith("{"))) throw new NotBegun(basename(folder));
  const entries = parseJournal(text, path);
  const started = entries.find((entry) => entry.type === "run.started");
  const last = entries.at(-1);
  if (!started || !last)
    throw new ExpectedError(`${path} does not identify a run, so nothing can be recovered from it`);
  return {
    folder,
    started,
    open: openFaults(entries, started),
    hitMachines: entries.flatMap((one) => (one.type === "fault.intent" ? machinesAmong(one, Date.parse(one.at)) : [])),
    leftovers: leftoversOf(entries),
    missing: entries.findLast((entry) => entry.type === "returned")?.missing ?? [],
    isClosed: entries.some((entry) => entry.type === "run.ended" || "cleanedUpBy" in entry),
    last: { seq: last.seq, t: last.t, at: last.at },
    told: entries.filter((entry): entry is Notification => entry.type === "notification" && entry.about === "broken"),
  };
}

/** What a run has broken and not undone, from the entries of its journal about faults. */
export function openFaults(
  entries: readonly Entry[],
  { scenario, environment }: Pick<EntryBodies["run.started"], "scenario" | "environment">,
): OpenFault[] {
  const open = new Map<string, OpenFault>();
  for (const entry of entries) {
    if (entry.type === "fault.intent" && entry.undo) {
      const { fault: id, kind, says, undo: record } = entry;
      const endsAtMs = entry.t + maxFaultDurationMs(specOf(id, scenario), scenario, environment);
      open.set(id, { id, kind, says, record, since: entry.at, endsAtMs, isCutShort: true });
    }
    const known = "fault" in entry && typeof entry.fault === "string" ? open.get(entry.fault) : undefined;
    if (!known) continue;
    if (entry.type === "fault.injected") open.set(known.id, { ...known, isCutShort: false });
    if (entry.type === "fault.amended") open.set(known.id, { ...known, record: entry.undo });
    if (entry.type !== "fault.undone") continue;
    if (entry.verified) open.delete(known.id);
    else open.set(known.id, { ...known, tried: { at: entry.at, said: entry.said } });
  }
  return [...open.values()];
}

function leftoversOf(entries: readonly Entry[]): Leftover[] {
  const left = new Map<string, Leftover>();
  for (const entry of entries) {
    if (entry.type === "probe.leaves")
      left.set(entry.probe, { id: entry.probe, kind: entry.kind, says: entry.says, record: entry.undo });
    if (entry.type === "probe.cleaned" && entry.verified) left.delete(entry.probe);
  }
  return [...left.values()];
}

/**
 * The runs that have left something open, newest first. Skips folders without a readable journal; a missing `out`
 * counts as empty.
 *
 * @param environment only runs on this platform
 */
export async function leftRuns(out: string, environment?: Environment): Promise<LeftRun[]> {
  const found: LeftRun[] = [];
  const names = await runNames(out);
  const left = await readOnce<boolean>(out, "left");
  for (const name of names) {
    const hasLeft = await left.of(
      name,
      async (folder) =>
        (await mayHaveUndo(join(folder, journalFileName))) && (await readLeftRun(folder)).open.length > 0,
    );
    if (!hasLeft) continue;
    const run = await readLeftRun(join(out, name));
    const here = environment === undefined || platformKey(environment) === platformKey(run.started.environment);
    if (here && run.open.length > 0) found.push(run);
  }
  await left.keep();
  return found;
}

/** The runs whose folder was deleted, from their copies, newest first. */
export async function orphanedRuns(
  variables: NodeJS.ProcessEnv,
  isWanted: (copy: RunCopy) => boolean = () => true,
): Promise<LeftRun[]> {
  const found: LeftRun[] = [];
  for (const { path } of orphanedCopies(variables).filter(isWanted)) {
    try {
      found.push(await readLeftRun(path));
    } catch (error) {
      // It never began, or was removed just now.
      if (!(error instanceof ExpectedError)) throw error;
    }
  }
  return found.sort((a, b) => (a.started.run < b.started.run ? 1 : -1));
}

/** The names of the runs in a folder, newest first: they begin with the time. */
export async function runNames(out: string): Promise<string[]> {
  try {
    const entries = await readdir(out, { withFileTypes: true });
    return entries
      .flatMap((entry) => (entry.isDirectory() && !entry.name.startsWith(".firedrill-") ? [entry.name] : []))
      .sort()
      .reverse();
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    throw new ExpectedError(`${out} can't be searched for runs: ${messageOf(error)}`);
  }
}

/** Journals are long and most have nothing to undo: a search costs less than reading them. */
async function mayHaveUndo(path: string): Promise<boolean> {
  try {
    const bytes = await readFile(path);
    return (
      bytes.includes('"type":"run.started"') && bytes.includes('"type":"fault.intent"') && bytes.includes('"undo":{')
    );
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES", "EISDIR", "ENOTDIR")) return false;
    throw error;
  }
}

/** Messages about watching over or recovering a run. */
export type Remark =
  | RunNote
  | { readonly code: "undo-delayed"; readonly faults: readonly string[]; readonly byMs: number }
  | { readonly code: "watchdog-silent"; readonly forMs: number }
  | { readonly code: "watchdog-stays"; readonly why: string; readonly command: string }
  | { readonly code: "watchdog-anywhere"; readonly why: string }
  | { readonly code: "watchdog-takes-over" | "no-marks" }
  | { readonly code: "no-copy"; readonly why: string }
  | { readonly code: "cleaned-up"; readonly by: string }
  | { readonly code: "not-completed"; readonly run: string; readonly why: string }
  | { readonly code: "nobody-takes-over"; readonly folder: string };

export interface RecoverInput {
  readonly run: LeftRun;
  readonly world: World;
  readonly kinds: Kinds;
  readonly clock: Clock;
  /** Who does it, for the journal: `firedrill recover`. */
  readonly by: string;
  /** Opens its journal for appending; by default the file in its folder. */
  readonly openSink?: JournalOptions["openSink"];
  /** Called as each fault and response is undone, then for each probe whose leftovers are removed. */
  onUndone(
    what: { readonly of: "fault" | "response" | "probe"; readonly id: string; readonly kind: string },
    undone: Undone,
  ): void;
  note(remark: Remark): void;
}

/**
 * Undoes what a dead run left open, last first, and appends that to its journal. The caller holds the environment's
 * lock, and has checked that this is the run's platform. Idempotent.
 *
 * @returns what could not be undone, with what a human must do
 * @throws ExpectedError for another account or cluster (exit 3), or when the journal can't be written
 */
export async function recover(input: RecoverInput): Promise<string[]> {
  const { clock, by, onUndone, note } = input;
  const { open, started } = input.run;
  const beganMs = clock.now();
  const left: string[] = [];
  await goingOn(input, { faults: open }, async (journal, undo) => {
    journal.append("phase", { phase: "undo" });
    const cutShort = open.filter(({ isCutShort }) => isCutShort).map(({ id }) => id);
    if (cutShort.length > 0) note({ code: "undo-delayed", faults: cutShort, byMs: arrivesWithinMs });
    // In reverse order, except for those that must be waited for. Responses come after all faults: they keep customers
    // away from what is broken.
    const responds = (fault: OpenFault): boolean => isResponse(fault, started.scenario);
    const turnOf = (fault: OpenFault): number =>
      4 * Number(responds(fault)) +
      2 * Number(waitsForOthers(input.kinds.faults[fault.kind], fault.record)) +
      Number(fault.isCutShort);
    for (const fault of open.toReversed().sort((a, b) => turnOf(a) - turnOf(b))) {
      const undone = await undo("fault", fault, fault.isCutShort ? beganMs : undefined);
      // A failure may end with a command to paste, which nothing must follow.
      const said = undone.verified ? `${undone.said} (by ${by})` : `${by} reports: ${undone.said}`;
      journal.append("fault.undone", { fault: fault.id, ...undone, said });
      await journal.commit();
      const of = responds(fault) ? "response" : "fault";
      onUndone({ of, ...fault }, undone);
      if (!undone.verified) left.push(`${of} ${fault.id}: ${undone.said}`);
    }
  });
  return left;
}

/**
 * Waits until the last calls from a dead run's probes must have arrived. They kept writing until it died, just after
 * its last journal entry.
 */
export async function probesAreSilent({ leftovers, last }: LeftRun, clock: Clock): Promise<void> {
  if (leftovers.length > 0) await clock.sleep(arrivesWithinMs - Math.max(0, clock.wall() - Date.parse(last.at)));
}

/**
 * Deletes what the probes of a dead run left, once {@link probesAreSilent}. That is harmless and touches nobody else's
 * data, so it needs no lock: other runs can continue.
 *
 * @returns what could not be deleted
 * @throws as {@link recover}
 */
export async function deleteLeftovers(input: RecoverInput): Promise<string[]> {
  const { by, onUndone } = input;
  const { leftovers } = input.run;
  const probes = Object.fromEntries(leftovers.map((leftover) => [leftover.id, leftover]));
  const left: string[] = [];
  await goingOn(input, { probes }, async (journal, undo) => {
    // Observers first: they may still be writing a probe's keys.
    for (const leftover of leftovers.toReversed()) {
      const cleaned = await undo("probe", leftover);
      const { verified, said } = cleaned;
      journal.append("probe.cleaned", { probe: leftover.id, verified, said: `${said} (by ${by})` });
      await journal.commit();
      onUndone({ of: "probe", ...leftover }, cleaned);
      if (!verified) left.push(`probe ${leftover.id}: ${said}`);
    }
  });
  return left;
}

type Undo = (of: "fault" | "probe", what: Leftover, cutShortMs?: number) => Promise<Undone>;

/** Continues the journal of a dead run, on that run's platform; does nothing if nothing is left. */
async function goingOn(
  { run, world, kinds, clock, openSink }: RecoverInput,
  left: Pick<Parameters<typeof needsOf>[0], "probes"> & { readonly faults?: readonly Leftover[] },
  work: (journal: Journal, undo: Undo) => Promise<void>,
): Promise<void> {
  const { started, folder, last } = run;
  if ((left.faults ?? Object.values(left.probes ?? {})).length === 0) return;
  await requireAccount(world);
  const faults = (left.faults ?? []).map((fault) => specOf(fault.id, started.scenario) ?? fault);
  if (needsOf({ ...left, faults }, kinds).kubernetes) await requireCluster(world, clock);
  const journal = await openJournal({ folder, clock, mask: world.mask, after: last, ...(openSink && { openSink }) });
  recordChanges(world, journal);
  try {
    await work(journal, async (of, { id, kind: name, record }, cutShortMs) => {
      const fault = of === "fault" ? (leftByPlugin(name, record) ?? kinds.faults[name]) : undefined;
      const probe = of === "fault" ? undefined : { ...kinds.probes, [observersLeftover.kind]: observersLeftover }[name];
      if (!fault && !probe)
        return {
          verified: false,
          // Not about a run: what this version lacks.
          said: `this firedrill has no ${of} of kind ${name}; use the version that ran it: ${started.firedrill}`,
        };
      return undoFault({
        id,
        undo: fault ? undoFromRecord(fault, record) : cleanupOf(probe!, record),
        world,
        clock,
        run: { id: started.run, drill: started.scenario.name },
        timeoutMs: started.scenario.recovery.undoTimeout,
        cutShortMs,
        hitMachines: run.hitMachines,
        note: (text) => journal.append("note", { text }),
      });
    });
  } finally {
    await journal.close();
  }
}

/**
 * etcd is not asked: it may be what is down.
 *
 * @throws Refused when the credentials are another account's, or the endpoint another region's
 */
export async function requireAccount(world: World): Promise<void> {
  if (!world.environment.aws) return;
  const refusals = awsRefusals(world.environment, await askAws(world));
  if (refusals.length > 0) throw new Refused(refusals);
}

/** How long to wait for the Kubernetes API before running the undos anyway. */
const clusterAnswersWithinMs = 20_000;
const askAgainAfterMs = 500;
/** An API server that is starting forbids everything until it has read its roles. */
const readsRolesWithinMs = 5_000;

/** Retries for a while if the API doesn't answer; the undos that follow then say what to do by hand. */
async function requireCluster(world: World, clock: Clock): Promise<void> {
  const untilMs = clock.now() + clusterAnswersWithinMs;
  let forbiddenMs: number | undefined;
  while (clock.now() < untilMs || forbiddenMs !== undefined) {
    try {
      return await checkCluster(world);
    } catch (error) {
      forbiddenMs = isForbidden(error) ? (forbiddenMs ?? clock.now()) : undefined;
      if (forbiddenMs === undefined ? !isPassing(error) : clock.now() - forbiddenMs >= readsRolesWithinMs) throw error;
      await clock.sleep(pauseAfter(error, askAgainAfterMs));
    }
  }
}

/**
 * @throws WrongCluster when the environment file names another one; KubernetesFailure when the API doesn't say which it
 *   is
 */
export async function checkCluster(world: World): Promise<void> {
  const { clusterUid, namespaceUid } = world.environment.kubernetes ?? {};
  if ((clusterUid ?? namespaceUid) === undefined) return;
  const [refusal] = kubernetesRefusals(world.environment, {
    clusterUid: await (await world.kubernetes()).clusterUid(),
  });
  if (refusal !== undefined) throw new WrongCluster(`refused: ${refusal}`, exitCodes.refused);
}

class WrongCluster extends ExpectedError {
  override readonly name = "WrongCluster";
}

/** What the drill says about a fault in its journal, which may be a step of a rolling one. */
function specOf(id: string, scenario: Scenario): FaultSpec | undefined {
  return actsOf(scenario).find((spec) => spec.id === idInDrill(parseFaultId(id)));
}
