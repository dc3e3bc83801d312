import { basename } from "node:path";
import { journalWords } from "../../reports/words/endings.ts";
import { recoveryWords } from "../../reports/words/left-runs.ts";
import { refusalText } from "../../runner/core/index.ts";
import type { Inventory } from "../../runner/core/inventory.ts";
import { seeded, seedFor } from "../../runner/core/rng.ts";
import { Teardown } from "../../runner/core/teardown.ts";
import { closeError, noteFact } from "../../runner/execution/record.ts";
import { run } from "../../runner/execution/run.ts";
import { openJournal } from "../../runner/journal/journal-file.ts";
import { journalFileName } from "../../runner/journal/read-journal.ts";
import type { Kinds } from "../../runner/kinds/kinds.ts";
import { longestDrillMs } from "../../runner/planning/calendar.ts";
import { prepare } from "../../runner/planning/prepare.ts";
import { takeLock } from "../../runner/recovery/lock/lock.ts";
import { undoWithinMs } from "../../runner/undoing/undo.ts";
import { loadScenario } from "../../scenarios/load.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { isAt, letHappen, letHappenAt, type Victims } from "./accidents.ts";
import { DamageLog, type Ailment, type Damage } from "./damage.ts";
import { edits } from "./edits.ts";
import type { EventFate } from "./events/fates.ts";
import { watchHeld } from "./held.ts";
import { Hits, type Breach } from "./hits.ts";
import type { LateTruth } from "./late-effects/effects.ts";
import type { DrawnLife, Weather } from "./life.ts";
import type { SimulatedPlatform } from "./platform.ts";
import { folder, Scene, type Ending } from "./scene.ts";
import { hasWhatDiffers, type Settings } from "./settings.ts";
import type { SentRequest, Span, Truth } from "./truth.ts";
import { undoLeft } from "./undo-left.ts";
import { SimulatedWatchdog } from "./watchdog.ts";
import { ofEtcdGroups } from "./watched-besides.ts";
import { withOwnTime } from "./wire/own-time.ts";
import { loadSdks } from "./wire/wire.ts";

/** The ids and names of the live machines, their groups, and the nodes. */
function whatIsThere({ aws, cluster }: SimulatedPlatform): string[] {
  const living = [...aws.instances.values()].filter(({ state }) => state !== "terminated").map(({ id }) => id);
  return [
    ...living,
    ...aws.groups.keys(),
    ...(cluster ? aws.kubernetes.all("nodes").map((node): string => node.metadata.name) : []),
  ];
}

/** What existed before and after a read, but wasn't seen by it. */
function unseenBy(
  { instances, groups, kubernetes }: Inventory,
  before: readonly string[],
  platform: SimulatedPlatform,
): string[] {
  const seen = new Set([
    ...instances.map(({ id }) => id),
    ...groups.map(({ name }) => name),
    ...(kubernetes?.nodes ?? []).map(({ name }) => name),
  ]);
  const now = new Set(whatIsThere(platform));
  const isAsked = (name: string): boolean => kubernetes !== undefined || !name.startsWith("node-");
  return before.filter((name) => now.has(name) && isAsked(name) && !seen.has(name));
}

/** By then the platform has healed whatever it can. */
const healsWithinMs = 20 * 60_000;
/** How long the watchdog may retry: with a missing right it would go on for ever. */
const watchdogTriesMs = 10 * 60_000;
/** How long one fault's undo is retried before people are called, plus the calls of its injection. */
const actedWithinMs = undoWithinMs + 30_000;
/** How long a recovery searches for what a killed injection created but didn't record (`ownIds`), minus slow calls. */
const looksForMadeMs = 5_000;
/** Measuring memory takes as long as half a life, so it is only done in one of this many. */
const heldEvery = 20;
export const fair: Weather = {
  answersWithinMs: 50,
  slowShare: 0,
  throttledShare: 0,
  lostShare: 0,
  denied: undefined,
  expiresAtMs: Infinity,
  expiredForMs: 0,
};

export interface Recovered {
  readonly left: readonly string[];
  readonly changes: number;
}

/** The result of a life, with the simulation's truth. */
export interface Lived {
  readonly life: DrawnLife;
  readonly scenario: Scenario;
  readonly ending: Ending;
  /** The journal as the run left it, and after the recoveries. */
  readonly journal: string;
  readonly finalJournal: string;
  /** The history that a probe recorded; empty if none did. */
  readonly recorded: string;
  /** The first in the weather of the run, the others in fair weather. */
  readonly recovered: readonly Recovered[];
  /** The settings that people want at the end, and the actual ones. */
  readonly wanted: Settings;
  readonly after: Settings;
  /** Machines that were stopped when the run ended. */
  readonly stopped: readonly string[];
  /** How many changes the run made, and how many were more than its own marks. */
  readonly changes: number;
  readonly hits: number;
  /** What was hit and must not have been. */
  readonly breaches: readonly Breach[];
  /** What undos did to another cluster or account. */
  readonly changedElsewhere: readonly string[];
  /** All requested changes, in order. */
  readonly asked: readonly string[];
  /** On the machine's clock, when the run began. */
  readonly beganMs: number;
  /** The same on the wall clock. */
  readonly beganAtMs: number;
  /** How many changes were made before the run began. */
  readonly changesInPlan: number;
  /** What existed throughout, but the plan didn't know. */
  readonly unseen: readonly string[];
  /** The peak memory of the run and its platform; only measured in some lives. */
  readonly heldBytes: number | undefined;
  /** The run's actual and planned maximum duration. */
  readonly tookMs: number;
  readonly longestMs: number;
  /** On the run's clock; undefined if it wasn't interrupted. */
  readonly interruptedMs: number | undefined;
  /** From the beginning to the end of the last recovery. */
  readonly lastedMs: number;
  /** Faults that were still open when the watchdog had ended; none where there was no watchdog. */
  readonly leftByWatchdog: readonly string[];
  /** Which kinds of faults others ended, and when on the run's clock. */
  readonly endedEarly: readonly { readonly kind: string; readonly atMs: number }[];
  /**
   * On the run's clock: when etcd took no writes, when a member was down, and when part of the cluster was
   * (`SimulatedCluster.truths`).
   */
  readonly pauses: readonly Span[];
  readonly absences: readonly Span[];
  /** When some member was down, or had not caught up. */
  readonly lags: readonly Span[];
  readonly truths: ReadonlyMap<string, Truth>;
  /** On the run's clock too: what calls did, what didn't work, the probes' requests, and who became the primary. */
  readonly damages: readonly Damage[];
  readonly ailments: readonly Ailment[];
  readonly requests: readonly SentRequest[];
  readonly promotions: readonly { readonly name: string; readonly atMs: number }[];
  /** The fates of the probes' events, by id. */
  readonly events: ReadonlyMap<string, EventFate>;
  readonly late: LateTruth | undefined;
  readonly calls: number;
  /** The run's call that cost etcd its majority, if any did. */
  readonly majorityLostBy: string | undefined;
  /** Who did what, when. */
  readonly story: readonly string[];
}

/** How long the harness was stalled. */
export function stalledAtMs({ accidents }: DrawnLife): number {
  return accidents.reduce(
    (sum, accident) => sum + (accident.what === "stalled" || accident.what === "asleep" ? accident.forMs : 0),
    0,
  );
}

/** Plays out a drawn life, in one thread and in simulated time. */
export async function live(life: DrawnLife, kinds: Kinds, scene = new Scene(life)): Promise<Lived> {
  if (!life.hasRealClients) return liveIn(scene, life, kinds);
  await loadSdks();
  return withOwnTime(scene.clock, seeded(seedFor(life.seed, "chance of the SDKs")), () => liveIn(scene, life, kinds));
}

async function liveIn(scene: Scene, life: DrawnLife, kinds: Kinds): Promise<Lived> {
  const { seed, accidents, weather, policy } = life;
  const mostHeld = seed % heldEvery === 0 ? watchHeld(scene.clock) : undefined;
  const scenario = loadScenario(JSON.stringify(life.drill), { file: `seed ${seed}`, vocabulary: kinds });
  const { clock, disk, platform } = scene;
  const wanted = platform.settings();
  const hits = new Hits({
    platform,
    clock,
    policy,
    limits: scenario.limits,
    hasRepeats: scenario.faults.some(({ repeat }) => repeat !== undefined),
    changedMs: () => scene.changedMs(),
    looksWithinMs: scene.looksWithinMs(weather),
  });
  const log = new DamageLog(platform, () => clock.now());

  let watchdog: SimulatedWatchdog | undefined;
  const victims: Victims = { harness: () => harness, watchdog: () => watchdog };
  const harness = scene.begin("the harness", weather, (change, when) =>
    letHappenAt({ change, when }, accidents, scene, victims),
  );
  letHappen(accidents, scene, victims);
  let journalBeganMs = scene.startMs;
  let beganAtMs = clock.wall();
  let unwritten = "";
  let longestMs = 0;
  let changesInPlan = 0;
  const atFirst = whatIsThere(platform);
  let unseen: readonly string[] = [];
  const ending = await scene.endOf(harness.process, async () => {
    const { world, process } = harness;
    const lock = await takeLock({
      environment: world.environment,
      store: scene.lock.storeFor(process),
      run: "run-1",
      folder,
      clock: process.clock,
      words: recoveryWords,
    });
    const prepared = await prepare({ scenario, world, kinds, seed, clock: process.clock });
    changesInPlan = scene.changes();
    unseen = unseenBy(prepared.inventory, atFirst, platform);
    if (prepared.refusals.length > 0) {
      await lock.release();
      return { how: "refused", why: prepared.refusals.map(refusalText).join("; ") };
    }
    const journal = await openJournal({
      folder,
      clock: process.clock,
      mask: world.mask,
      openSink: async (path) => (basename(path) === journalFileName ? disk : scene.recorded).openFor(process),
    });
    journalBeganMs = clock.now();
    beganAtMs = clock.wall();
    const acts = [...prepared.plan.faults, ...(prepared.plan.responses ?? [])];
    longestMs = longestDrillMs(scenario, prepared.plan.faults) + acts.length * actedWithinMs + stalledAtMs(life);
    if (acts.some(({ undo }) => undo !== null)) await lock.mayBreak();
    if (life.hasWatchdog && acts.some(({ undo }) => undo !== null))
      watchdog = new SimulatedWatchdog({ scene, kinds, weather, harness });
    const interrupt = AbortSignal.any([scene.interrupted, lock.ended, ...(watchdog ? [watchdog.lost.signal] : [])]);
    const versions = { firedrill: "0", node: "0" };
    const outcome = await run({
      ...prepared,
      approved: life.isApproved ? prepared.plan : undefined,
      source: "drawn",
      world,
      kinds,
      seed,
      id: "run-1",
      journal,
      words: journalWords,
      clock: process.clock,
      teardown: new Teardown(process.clock, (failure) =>
        noteFact({ journal, words: journalWords }, closeError(failure)),
      ),
      versions,
      command: `npm run simulate -- --seed ${seed}`,
      interrupt,
    });
    await journal.written();
    unwritten = journal.unwritten.map((entry) => `${JSON.stringify(entry)}\n`).join("");
    await journal.close();
    if (outcome !== "not-undone") watchdog?.end();
    await (outcome === "not-undone" && watchdog ? lock.leave() : lock.release());
    return { how: "ended", outcome };
  });
  scene.onRunEnded();
  const { lateEffects } = platform;
  const pending = lateEffects?.pending() ?? [];
  const heldBytes = mostHeld?.();
  scene.tell(
    ending.how === "ended"
      ? `the run ends: ${ending.outcome}`
      : `the run is ${ending.how}${"why" in ending ? `: ${ending.why}` : ""}`,
  );
  const diedWithMachine =
    ending.how === "killed" && accidents.some((accident) => accident.what === "killed" && accident.withItsMachine);
  if (diedWithMachine) {
    watchdog?.kill("with its machine");
    disk.loseUnsynced(seeded(seedFor(seed, "disk")));
  }
  const journal = disk.text() + unwritten;
  const tookMs = clock.now() - journalBeganMs;
  const changes = scene.changes();
  const broken =
    platform.aws.changes.filter((change) => !/Tags|leases/.test(change)).length +
    platform.etcd.raised +
    (platform.cluster?.events?.strange().length ?? 0);
  const stopped = platform.stopped();

  let leftByWatchdog: readonly string[] = [];
  if (watchdog) {
    const asleepMs = accidents.reduce((sum, accident) => sum + (accident.what === "asleep" ? accident.forMs : 0), 0);
    await clock.until(Promise.race([watchdog.done(), clock.sleep(watchdogTriesMs + asleepMs)]));
    watchdog.kill("by its machine, which is switched off");
    leftByWatchdog = scene.openFaults();
  }
  disk.isFull = false;
  const recovered = [await recoverIn(weather, true)];
  // While AWS still lists a machine that died by itself, all that anybody can say is that it doesn't answer.
  if (accidents.some(({ what }) => what === "machine lost")) await clock.advance(life.platform.late?.ms ?? 0);
  scene.switches.switched.clear();
  recovered.push(await recoverIn(fair), await recoverIn(fair));
  const lastedMs = clock.now() - scene.startMs;
  await clock.advance(healsWithinMs);
  // Nothing uses it yet, and the recovery has stopped searching for it: that is left to a sweep.
  if ((life.platform.late?.ms ?? 0) > looksForMadeMs) platform.aws.deleteUnused();
  const after = platform.settings();
  const isContested = ({ edit, isOvertaken }: (typeof scene.edited)[number]): boolean =>
    isOvertaken === true && edits[edit]!.contests !== undefined;
  for (const { edit, machine } of scene.edited.filter((one) => !isContested(one))) edits[edit]!.expect(wanted, machine);
  for (const { edit, machine } of scene.edited.filter(isContested)) {
    const theirs = structuredClone(wanted);
    edits[edit]!.expect(theirs, machine);
    // Either may have come last.
    if (hasWhatDiffers(after, theirs, wanted)) Object.assign(wanted, theirs);
  }
  const onRunsClock = <T extends Span>(spans: readonly T[] = []): T[] =>
    spans.map((span) => ({ ...span, fromMs: span.fromMs - journalBeganMs, toMs: span.toMs - journalBeganMs }));
  const alarms = platform.etcd.alarms.map((span): Damage => ({ ...span, of: "other", names: [], how: "out of space" }));
  const poison = (platform.cluster?.events?.strange() ?? []).map((atMs): Damage => ({
    fromMs: atMs,
    toMs: atMs,
    of: "other",
    names: [],
    how: "poisoned",
  }));
  const truths = new Map(
    [...(platform.cluster?.truths() ?? []), [ofEtcdGroups, platform.groups] as const].map(
      ([of, { fails, mayFail }]) => [of, { fails: onRunsClock(fails), mayFail: onRunsClock(mayFail) }],
    ),
  );
  const events = new Map(
    [...(platform.cluster?.events?.fates() ?? [])].map(
      ([id, { sentMs, ackedMs, storedMs, goneFrom }]): [string, EventFate] => {
        const onItsClock = (atMs: number): number => atMs - journalBeganMs;
        return [
          id,
          {
            goneFrom,
            sentMs: onItsClock(sentMs),
            ackedMs: onItsClock(ackedMs),
            storedMs: new Map([...storedMs].map(([topic, times]) => [topic, times.map(onItsClock)])),
          },
        ];
      },
    ),
  );
  return {
    life,
    scenario,
    ending,
    journal,
    finalJournal: disk.text(),
    recorded: scene.recorded.text(),
    recovered,
    wanted,
    after,
    stopped,
    changes,
    hits: broken,
    changedElsewhere: scene.switches.changedElsewhere,
    asked: platform.aws.changes,
    beganMs: journalBeganMs,
    beganAtMs,
    breaches: hits.breaches,
    heldBytes,
    changesInPlan,
    unseen,
    tookMs,
    longestMs,
    lastedMs,
    leftByWatchdog,
    interruptedMs: scene.interruptedMs === undefined ? undefined : scene.interruptedMs - journalBeganMs,
    endedEarly: scene.endedEarly.map(({ kind, atMs }) => ({ kind, atMs: atMs - journalBeganMs })),
    pauses: onRunsClock(platform.etcd.pauses()),
    absences: onRunsClock(platform.etcd.absences()),
    lags: onRunsClock(platform.etcd.lags()),
    truths,
    damages: onRunsClock([...log.damages, ...alarms, ...poison]),
    ailments: onRunsClock(log.ailments),
    requests: onRunsClock(platform.cluster?.traffic.requests),
    promotions: (lateEffects?.database?.promotions ?? []).map(({ name, atMs }) => ({
      name,
      atMs: atMs - journalBeganMs,
    })),
    events,
    late: lateEffects && {
      pending,
      lostWrites: lateEffects.database?.lostWrites() ?? 0,
      failovers: lateEffects.database?.promotions.length ?? 0,
      absences: lateEffects.absences,
    },
    calls: scene.calls,
    majorityLostBy: scene.majorityLostBy,
    story: scene.story,
  };

  async function recoverIn(itsWeather: Weather, mayDie = false): Promise<Recovered> {
    const actor = scene.begin("recover", itsWeather, (change, when, itself) => {
      if (mayDie && accidents.some((accident) => accident.what === "recovery killed" && isAt(accident, change, when)))
        itself.kill("");
    });
    const before = scene.changes();
    let left: readonly string[] = [];
    const end = await scene.endOf(actor.process, async () => {
      left = await undoLeft(scene, kinds, "recover", actor);
      return { how: "ended", outcome: "finished" };
    });
    return {
      left: end.how === "ended" ? left : [`it is ${end.how}${"why" in end ? `: ${end.why}` : ""}`],
      changes: scene.changes() - before,
    };
  }
}
