import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { actsOf, type Scenario } from "../../scenarios/schema.ts";
import {
  advice,
  breaksNothing,
  entryOf,
  ExpectedError,
  FailedAfterStart,
  keepHeapSmall,
  realClock,
  Refused,
  singleLine,
  Teardown,
  withDeadline,
  writeRecord,
  type Counterpart,
  type Expectation,
  type Mask,
  type PlannedFault,
  type TeardownStep,
} from "../core/index.ts";
import { maxFaultDurationMs, requireReadableNames, type Environment } from "../environment/index.ts";
import {
  keepReceipt,
  partsOfRunName,
  previousReceipt,
  requireSigning,
  signEnd,
  type DrillOrigin,
  type Entry,
  type Journal,
  type JournalWords,
  type RunBy,
  type RunNote,
} from "../journal/index.ts";
import { judgeRun, withNotifications, type JudgedRun, type RunFacts } from "../judging/index.ts";
import { destinationPart, undoFromRecord, type Kinds } from "../kinds/index.ts";
import { exportTelemetry, notifierFor, type NoticeWords, type Notifier } from "../notifying/index.ts";
import {
  notGranted,
  prepare,
  requireVerifiedTls,
  revisionsFor,
  withOtherRuns,
  type GivenApproval,
  type InstancesFor,
  type Prepared,
  mayExec,
} from "../planning/index.ts";
import {
  askWhoWeAre,
  connect,
  whichPlatform,
  type ObserverPool,
  type OwnPlace,
  type UnverifiedLink,
  type World,
  preloadExec,
} from "../platform/index.ts";
import {
  currentFolder,
  heartbeatMs,
  leftRuns,
  lockStore,
  nodesHitBy,
  releaseCopy,
  shareRun,
  startCopy,
  startWatchdog,
  takeLock,
  type Lock,
  type RecoveryWords,
  type Remark,
  type UntaggedFault,
} from "../recovery/index.ts";
import { arm, type Armed } from "./arm.ts";
import { closeError, noteFact } from "./record.ts";
import { run, type Beyond } from "./run.ts";

/** The undo of another fault waits while a repeat is written to the lock. */
const announceWithinMs = 5_000;

export interface DrillInput {
  readonly scenario: Scenario;
  /** Where the scenario came from, as the user named it. */
  readonly source: string;
  readonly kinds: Kinds;
  readonly environment: Environment;
  readonly seed: number;
  /** The run's name, which is its folder in `out`. */
  readonly id: string;
  /** The folder of runs. Runs in it that left something broken are recovered first. */
  readonly out: string;
  readonly command: string;
  /** Who runs it; the identities that the platforms report are added. */
  readonly by: RunBy;
  readonly drillFile: DrillOrigin;
  /** The id of an approved plan: nothing outside that plan is broken. */
  readonly approved?: string | undefined;
  /** A second person's approval of that plan. */
  readonly approval?: GivenApproval | undefined;
  /** The environment's name, typed to confirm a run on a protected one. */
  readonly allowProtected?: string | undefined;
  /** The watchdog's command, without the run's folder. Without it, a run that dies waits for `firedrill recover`. */
  readonly watchdog?: readonly string[] | undefined;
  /** Aborting it ends the run and undoes everything. */
  readonly interrupt: AbortSignal;
  /** The id of the campaign that holds the lock for this run. */
  readonly campaign?: string | undefined;
  /** That campaign's observer pods. Without it, the run starts and removes its own. */
  readonly observerPool?: ObserverPool | undefined;
  /** How long to wait for the lock; by default, not at all. */
  readonly lockTimeoutMs?: number | undefined;
  /** Nobody chose the limits of its SLOs, so a pass is qualified. */
  readonly hasNoObjective?: boolean | undefined;
  /** Requires measured requests even if the environment doesn't. */
  readonly requireRequests?: boolean | undefined;
  readonly beyond?: Beyond | undefined;
  /** The expected results of the drill's SLOs, based on this plan and on earlier runs. */
  expect?(prepared: Prepared): Promise<readonly Expectation[]>;
  /**
   * Earlier runs to compare with: without the drill's responses, or with them if this run leaves them out.
   */
  compareWith?(prepared: Prepared): Promise<readonly Counterpart[]>;
  /** Called after planning, before anything is touched; throw to cancel the run. */
  confirm(prepared: Prepared, stop: AbortSignal): Promise<void>;
  onEntry(entry: Entry): void;
  say(line: string): void;
  readonly host: Host;
}

export interface Host {
  readonly version: string;
  readonly variables: NodeJS.ProcessEnv;
  readonly mask: Mask;
  /** The engine produces facts; these put them into words. */
  inWords(facts: RunFacts): JudgedRun;
  readonly noticeWords: NoticeWords;
  readonly journalWords: JournalWords;
  readonly recoveryWords: RecoveryWords;
  /** Set if firedrill runs in a pod. */
  readonly ownPlace?: OwnPlace | undefined;
}

/**
 * Runs a whole drill: locks, plans, asks the guard, injects, watches, undoes, judges and notifies. The journal goes to
 * `<out>/<id>`; the caller writes the reports.
 *
 * @throws Refused, ExpectedError for bad input, or what `confirm` throws; in each case nothing was touched
 * @throws FailedAfterStart in place of any ExpectedError once the run has started
 */
export async function runDrill(input: DrillInput): Promise<JudgedRun> {
  const { environment, id, host } = input;
  keepHeapSmall();
  // The id ends up in the lock, a folder name and the platform's logs, where it can't be masked.
  if (host.mask.text(id) !== id)
    throw new ExpectedError(
      `the name of this run, ${host.mask.text(id)}, has a secret of the environment in it; rename the drill, or change the secret`,
    );
  requireReadableNames(environment, host.mask);
  const notes: Notes = { journal: undefined, hasStarted: false };
  const note = (fact: RunNote): void =>
    notes.journal
      ? noteFact({ journal: notes.journal, words: host.journalWords }, fact)
      : input.say(host.journalWords.note(fact));
  const teardown = new Teardown(realClock, (failure) => note(closeError(failure)));
  try {
    const world = connect(environment, {
      run: id,
      clock: realClock,
      observerPool: input.observerPool,
      warn: input.say,
      ...host,
    });
    teardown.defer("the connections", () => world.close());
    if (environment.commands ?? environment.plugins) await world.programs();
    const unverified = await requireVerifiedTls(world, host.variables);
    const folder = resolve(input.out, id);
    // Lock before taking the inventory, so that the plan is not based on what another run has broken.
    const heard = environment.watchdog ? { renewEveryMs: heartbeatMs } : {};
    const store = lockStore(environment, world, realClock);
    let isLockStuck = false;
    const lock = await takeLock({
      environment,
      store,
      run: id,
      folder,
      job: host.variables["FIREDRILL_JOB"],
      clock: realClock,
      words: host.recoveryWords,
      note(fact) {
        isLockStuck ||= fact.code === "lock-stays";
        note(fact);
      },
      campaign: input.campaign,
      timeoutMs: input.lockTimeoutMs,
      interrupt: input.interrupt,
      onWait: input.say,
      ...heard,
    });
    const lockStep = teardown.defer("the lock", async () => {
      await lock.release();
      // Until it is released, others must assume that the run left something. A Job sees that by itself.
      if (isLockStuck && input.watchdog && !environment.watchdog?.job && existsSync(folder))
        startWatchdog(input.watchdog, folder, world.variables, note).leave();
    });
    return await runLocked(input, { teardown, world, unverified, lock, lockStep, folder, notes });
  } catch (error) {
    if (!notes.hasStarted || !(error instanceof ExpectedError)) throw error;
    throw new FailedAfterStart(error.message, error.exitCode, { cause: error });
  } finally {
    notes.journal = undefined;
    await teardown.unwind();
  }
}

/** Notes go into the journal while the run goes on, and to the user before and after. */
interface Notes {
  journal: Journal | undefined;
  hasStarted: boolean;
}

interface Locked {
  /** Whatever the run acquires registers its release here. */
  readonly teardown: Teardown;
  readonly world: World;
  readonly unverified: readonly UnverifiedLink[];
  readonly lock: Lock;
  readonly lockStep: TeardownStep;
  readonly folder: string;
  readonly notes: Notes;
}

async function runLocked(input: DrillInput, locked: Locked): Promise<JudgedRun> {
  const { scenario, environment, id, say, host } = input;
  const { teardown, world, lock, lockStep, folder, notes } = locked;
  const remark = (fact: Remark): void => say(host.recoveryWords.remark(fact));
  const seen = await prepareSafely(input, locked);
  const prepared = {
    ...seen,
    ...(input.expect && { expects: await input.expect(seen) }),
    ...(input.compareWith && { counterparts: await input.compareWith(seen) }),
  };
  await input.confirm(prepared, AbortSignal.any([input.interrupt, lock.ended]));
  if (mayExec([scenario], input.kinds, environment)) await preloadExec();
  const [knownAs, platform, revisions] = await Promise.all([
    askWhoWeAre(world, prepared.inventory, realClock),
    whichPlatform(world, prepared, host.version, realClock),
    revisionsFor(world, prepared, realClock),
  ]);
  const previous = await previousReceipt(id, environment, input.out, host.variables);

  const toUndo = [...prepared.plan.faults, ...(prepared.plan.responses ?? [])].filter(({ undo }) => undo !== null);
  const mayLeave = toUndo.length > 0;
  const described = await Promise.all(
    toUndo.filter(({ repeat }) => !repeat).map((one) => untaggedOf(one, input, world)),
  );
  const untagged = described.filter((one) => one !== undefined);
  if (mayLeave) await writeRecord(untagged, host.mask, (safe) => lock.mayBreak(safe));
  // With nothing to restore, a local watchdog still releases the lock and deletes what probes have written.
  const watchdog = mayLeave || !environment.watchdog?.job ? input.watchdog : undefined;
  const nodesHit = watchdog && environment.watchdog ? await nodesHitBy(prepared, world, remark) : [];
  const notifier = await notifierFor(environment, {
    ...host,
    record: (body) => armed.journal.append("notification", body),
  });
  const told: Entry[] = [];
  const onEntry = (entry: Entry): void => {
    if (entry.type === "run.started" || entry.type === "notification") told.push(entry);
    input.onEntry(entry);
    notifier?.onEntry(entry);
  };
  const armed = await arm({
    teardown,
    world,
    lock,
    lockStep,
    mask: host.mask,
    run: { id, drill: scenario.name },
    folder,
    watchdog,
    nodesHit,
    openSink: startCopy({ folder, environment, mayLeave, variables: host.variables, clock: realClock, say: remark }),
    onEntry,
    words: host.journalWords,
    say: remark,
  });
  const { journal, lost } = armed;
  notes.journal = journal;
  notes.hasStarted = true;
  const shared = breaksNothing(scenario) ? undefined : shareRun(id, journal, world, realClock);
  const versions = { firedrill: host.version, node: process.versions.node };
  const approved = input.approved === undefined ? undefined : prepared.plan;
  const { warnings = [] } = prepared;
  const by = { ...input.by, ...knownAs };
  const outcome = await run({
    ...input,
    ...prepared,
    warnings,
    platform,
    previous,
    revisions,
    by,
    teardown,
    world,
    journal,
    words: host.journalWords,
    clock: realClock,
    versions,
    approved,
    async renewLock(signal, hasInjected) {
      await shared?.stored(signal);
      await lock.renew(signal, hasInjected);
    },
    async announceRepeat(fault, signal) {
      const own = await untaggedOf(fault, input, world);
      if (own)
        await withDeadline(
          realClock,
          announceWithinMs,
          "the lock",
          () => writeRecord([...untagged, own], host.mask, (safe) => lock.mayBreak(safe)),
          signal,
        );
    },
    interrupt: AbortSignal.any([input.interrupt, lock.ended, ...(mayLeave ? [lost] : [])]),
  }).catch((error: unknown) => {
    // Nobody knows what is still broken.
    armed.handOver();
    throw error;
  });
  if (outcome === "not-undone") lock.failedToUndo();
  if (outcome === "not-undone" && watchdog !== undefined) {
    armed.handOver();
    remark(lost.aborted ? { code: "nobody-takes-over", folder } : { code: "watchdog-takes-over" });
  } else await armed.dismissWatchdog();
  notes.journal = undefined;
  const isUndone = outcome !== "not-undone";
  const [judged] = await Promise.all([conclude(input, armed, notifier, told), isUndone && shared?.end()]);
  if (isUndone) releaseCopy(folder, environment, host.variables);
  return judged;
}

/** A fault that leaves no mark on the platform is described in the lock instead. */
async function untaggedOf(
  planned: PlannedFault,
  { id, scenario, kinds, environment }: DrillInput,
  world: World,
): Promise<UntaggedFault | undefined> {
  const { id: fault, kind, undo } = planned;
  if (!kinds.faults[kind]!.isUntagged || !undo) return undefined;
  const drill = scenario.name;
  const maxMs = maxFaultDurationMs(entryOf(planned, actsOf(scenario)), scenario, environment);
  const commands = undoFromRecord(kinds.faults[kind]!, undo)!.byHand({
    environment,
    run: { id, drill },
    isPending: () => true,
  });
  const stored = { ...undo, ...(await destinationPart(kinds.faults[kind]!, world)) };
  return { fault, byHand: commands.map(singleLine).join("\n"), planned: { drill, kind, maxMs, undo: stored } };
}

async function prepareSafely(input: DrillInput, { world, unverified }: Locked): Promise<Prepared> {
  const { scenario, kinds, environment, out, seed, allowProtected, approval } = input;
  await requireSigning(environment);
  const left = await leftRuns(out, environment);
  if (left.length > 0)
    throw new Refused(left.map((one) => input.host.recoveryWords.obstacle({ code: "not-undone", run: one })));
  const lacking = (instancesFor: InstancesFor, resolved: Scenario, plan: Prepared["plan"]) =>
    notGranted({ scenario: resolved, plan, kinds, hasWatchdog: input.watchdog !== undefined }, world, instancesFor);
  const preparing = prepare({
    scenario,
    world,
    kinds,
    seed,
    clock: realClock,
    shortcomings: lacking,
    extraMs: input.beyond?.longestMs,
    requireRequests: input.requireRequests,
    isSurvey: partsOfRunName(input.campaign ?? "")?.drill === "survey",
    allowProtected,
    approval,
    unverified,
  });
  const inWords = input.host.recoveryWords.mark;
  const prepared = await withOtherRuns(preparing, { scenario, kinds, world, clock: realClock, out, inWords });
  const refusals = [...prepared.refusals, ...otherThanApproved(input, prepared)];
  if (refusals.length > 0) throw new Refused(refusals, prepared.deniedBy);
  return prepared;
}

/** Plans again: the result matches the approved plan only if none of its inputs has changed. */
function otherThanApproved({ approved, seed }: DrillInput, { planHash }: Prepared): string[] {
  if (approved === undefined || approved === planHash) return [];
  return [
    // Not about a run: a refusal before one.
    `the plan is now ${planHash} instead of ${approved}, because the drill, the options, the environment file or the platform have changed; look again: ${advice("plan", "--seed", String(seed))}`,
  ];
}

async function conclude(
  { environment, host, say }: DrillInput,
  { journal, closeJournal }: Armed,
  notifier: Notifier | undefined,
  told: readonly Entry[],
): Promise<JudgedRun> {
  await journal.written();
  const folder = currentFolder(journal.folder, host.variables);
  const { run: facts } = await judgeRun(folder, { unwritten: journal.unwritten });
  const judged = host.inWords(facts);
  const receipt = await keepReceipt(folder, host.variables, say, environment);
  const [, sent] = await Promise.all([notifier?.conclude(judged, receipt), exportTelemetry(environment, judged, host)]);
  if (sent !== undefined) journal.append("notification", { to: "OpenTelemetry", about: "verdict", outcome: sent });
  await closeJournal();
  await signEnd(folder, environment, say);
  return host.inWords(withNotifications(facts, told));
}
