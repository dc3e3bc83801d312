import type { Scenario } from "../../scenarios/schema.ts";
import {
  messageOf,
  type Answer,
  type Clock,
  type ClusterWatch,
  type Heartbeats,
  type Plan,
  type Target,
} from "../core/index.ts";
import { wallsOf } from "../environment/index.ts";
import {
  letterOf,
  type Journal,
  type JournalWords,
  type Milestone,
  type RawObservation,
  type RawRequests,
  type RunNote,
} from "../journal/index.ts";
import { rawWindow } from "../judging/index.ts";
import {
  leasesOfNodes,
  type Kinds,
  type OpenProbe,
  type ProbeContext,
  type ProbeStream,
  type Turn,
} from "../kinds/index.ts";
import { rightsOf, withZones } from "../planning/index.ts";
import {
  mayWe,
  watchCluster,
  type Change,
  type PlatformWatch,
  type RequestWindow,
  type World,
} from "../platform/index.ts";
import { startStream, StreamState, type RunningStream } from "./ask-repeatedly.ts";
import { noteSilence, PodAsker } from "./ask-pods.ts";
import { followCluster } from "./follow-cluster.ts";
import { followHeartbeats } from "./heartbeats.ts";
import { watchPlatform } from "./platform-watch.ts";
import { noteFact } from "./record.ts";
import type { TakenByOthers } from "./taken-by-others.ts";
import { arrivalsAt, startOpenLoop } from "./traffic/open-loop.ts";
import { startLoads } from "./traffic/load.ts";

const flushEveryMs = 250;
const mostTurnsASecond = 20;

export interface WatchingInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly world: World;
  readonly kinds: Kinds;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  readonly run: { readonly id: string; readonly drill: string };
  hit(): readonly Target[];
  /** If firedrill breaks nothing itself: what others may take down. */
  readonly others?: TakenByOthers | undefined;
  changes(): readonly Change[];
  readonly inForce: ProbeContext["inForce"];
}

export interface Watching {
  readonly streams: readonly StreamState[];
  stalledMs(): number;
  /** Ends the baseline: from now on, services have to answer. */
  begin(): void;
  stop(): Promise<void>;
}

/**
 * Opens every probe and starts to ask. Observations and milestones go to the journal.
 *
 * @throws ExpectedError when a probe can't work on this platform
 */
export async function startWatching(input: WatchingInput): Promise<Watching> {
  const { world, journal, clock, others } = input;
  const hit = others ? () => others.followed : input.hit;
  const stoppers: (() => Promise<void>)[] = [];
  const streams: StreamState[] = [];
  const milestone = ({ notYet, seen, ...rest }: Milestone): void => {
    const told = { ...rest, notYet: notYet === null ? null : journal.runTime(notYet), seen: journal.runTime(seen) };
    journal.append("milestone", told);
    others?.saw(told);
  };
  const note = (text: string): void => journal.append("note", { text });
  const tell = (fact: RunNote): void => noteFact(input, fact);
  const stop = async (): Promise<void> => {
    for (const stopper of stoppers.splice(0).reverse()) await stopper();
  };
  try {
    // A drill that doesn't use AWS makes no calls to it, and needs no permissions there.
    const asksAws = rightsOf([input.scenario], input.kinds, { environment: world.environment }).iam.length > 0;
    const platform: PlatformWatch | undefined =
      !world.environment.aws || !(asksAws || others)
        ? undefined
        : await watchPlatform({ world, clock, hit, milestone, note: tell }).catch((error: unknown) => {
            if (asksAws) throw error;
            // Nothing in the drill depends on it.
            tell({ code: "not-watched", what: "machines", why: messageOf(error) });
            return undefined;
          });
    if (platform) stoppers.push(() => platform.close());
    const kubernetes: ClusterWatch | undefined = world.environment.kubernetes
      ? watchCluster({
          api: async () => (await world.kubernetes()).connection,
          namespaces: world.environment.kubernetes.namespaces,
          clock,
          note,
        })
      : undefined;
    if (kubernetes) {
      stoppers.push(() => kubernetes.close());
      const planned = others?.followed ?? input.plan.faults.flatMap(({ targets }) => targets);
      const unfollow = await followCluster({ cluster: kubernetes, clock, planned, hit, milestone, note: tell });
      stoppers.push(async () => unfollow());
    }
    const asked = await askServices({ ...input, kubernetes, note: tell }, stoppers);
    const opened = await openAll({ ...input, platform, kubernetes, ...asked, milestone, note }, stoppers);
    let stalledMs = 0;
    const blind = recordBlindness(journal, (ms) => (stalledMs += ms));
    stoppers.push(await startLoads({ scenario: input.scenario, world, journal, words: input.words, clock, blind }));
    let phase = 0;
    for (const { name, kind, probe, everyMs, timeoutMs, isWall } of opened) {
      for (const stream of probe.streams) {
        const state = new StreamState(name, stream.name, { kind, everyMs, timeoutMs, isWall, delayMs: stream.delayMs });
        if (stream.delayMs) tell({ code: "lagging", stream: stream.name, delayMs: stream.delayMs });
        streams.push(state);
        const recorder = recordTo(journal, clock, name, state, stream);
        // Spread streams over the interval, or those with the same pace would all ask at once and wait for each other.
        const startAtMs = clock.now() + (isWall ? 0 : everyMs * ((phase++ * 0.381_966) % 1));
        // The drill didn't ask for walls to be checked, so their connections must not pile up on a slow platform.
        const running: RunningStream = startStream({
          stream,
          everyMs,
          timeoutMs,
          clock,
          startAtMs,
          blind,
          ...(isWall && { mostInFlight: 1 }),
          ...recorder,
        });
        const unfollow = stream.follow?.((turn) => recorder.turned(turn));
        stoppers.push(async () => {
          unfollow?.();
          await running.stop();
          recorder.finish();
        });
      }
      for (const { name: streamName, sender, perSecond, answerOf } of probe.requests ?? []) {
        const state = new StreamState(name, streamName, { kind, everyMs, timeoutMs });
        streams.push(state);
        const recorder = recordTo(journal, clock, name, state);
        const record = (window: RequestWindow): void => recorder.counted(window, answerOf(window));
        // The window with the unsent requests is recorded later. The run must not end as steady before that.
        const missed = (fromMs: number, toMs: number): void => {
          state.restart();
          blind(fromMs, toMs);
        };
        const running = startOpenLoop({
          sender,
          arrivals: arrivalsAt(perSecond),
          startAtMs: clock.now(),
          windowMs: everyMs,
          timeoutMs,
          clock,
          record,
          blind: missed,
        });
        stoppers.push(async () => {
          await running.stop();
          recorder.finish();
        });
      }
    }
    const begin = (): void => {
      if (!asked.answers) return;
      for (const one of asked.answers.begin()) journal.append("asked", one);
      const unfollow = noteSilence(asked.answers, journal);
      stoppers.push(async () => unfollow());
    };
    return { streams, stalledMs: () => stalledMs, begin, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * Sources beyond Kubernetes' status: how old its reports are, and what pods answer themselves. Each is skipped where
 * unavailable.
 */
async function askServices(
  {
    plan,
    scenario,
    kinds,
    world,
    clock,
    others,
    kubernetes,
    note,
  }: WatchingInput & { readonly kubernetes: ClusterWatch | undefined; note(fact: RunNote): void },
  stoppers: (() => Promise<void>)[],
): Promise<{ heartbeats?: Heartbeats; answers?: PodAsker }> {
  const used = Object.values(scenario.probes).map(({ kind }) => kinds.probes[kind]);
  const cluster = used.some((kind) => kind?.asksPods) ? kubernetes : undefined;
  if (!cluster && !used.some((kind) => kind?.asksTargets)) return {};
  const mayListen =
    cluster &&
    (await mayWe(
      { apiGroup: "coordination.k8s.io", resource: "leases", verb: "watch", namespace: leasesOfNodes },
      (await world.kubernetes()).connection,
    ));
  if (mayListen === false) note({ code: "leases-denied", namespace: leasesOfNodes });
  const heartbeats = cluster && mayListen ? await followHeartbeats(cluster, clock) : undefined;
  if (heartbeats) stoppers.push(async () => heartbeats.close());
  const planned = others ? [] : plan.faults.flatMap(({ targets }) => targets);
  const answers = new PodAsker({
    client: await world.pods(),
    clock,
    nodes: (await cluster?.list({ collection: "nodes" })) ?? [],
    ownNode: world.ownPlace?.node,
    planned,
    note,
  });
  stoppers.push(async () => answers.close());
  return { ...(heartbeats && { heartbeats }), answers };
}

interface OpenedProbe {
  readonly name: string;
  readonly kind: string;
  readonly probe: OpenProbe;
  readonly everyMs: number;
  readonly timeoutMs: number;
  /** It belongs to the environment, not to the drill. */
  readonly isWall: boolean;
}

async function openAll(
  {
    scenario,
    plan,
    kinds,
    ...context
  }: WatchingInput & Pick<ProbeContext, "platform" | "kubernetes" | "heartbeats" | "answers" | "milestone" | "note">,
  stoppers: (() => Promise<void>)[],
): Promise<OpenedProbe[]> {
  const opened: OpenedProbe[] = [];
  const walls = wallsOf(context.world.environment).probes;
  for (const [name, spec] of Object.entries({ ...scenario.probes, ...walls })) {
    const kind = kinds.probes[spec.kind];
    if (!kind) throw new Error(`there is no probe kind ${spec.kind}`);
    const { every: everyMs = kind.defaults.everyMs, timeout: timeoutMs = kind.defaults.timeoutMs } = spec;
    const { world, clock, run, hit, changes, inForce, platform, kubernetes, heartbeats, answers, milestone, note } =
      context;
    const own = {
      world,
      clock,
      run,
      name,
      timeoutMs,
      hit,
      changes,
      inForce,
      platform,
      kubernetes,
      heartbeats,
      answers,
      milestone,
      note,
      ...traces(context.journal, name, spec.kind),
    };
    const probe = await kind.open({ ...spec, ...withZones(spec, plan.zones) }, own);
    stoppers.push(() => probe.close());
    opened.push({ name, kind: spec.kind, probe, everyMs, timeoutMs, isWall: name in walls });
  }
  return opened;
}

function traces(
  journal: Journal,
  probe: string,
  kind: string,
): Pick<ProbeContext, "openFile" | "leaves" | "recorded" | "events"> {
  return {
    openFile: (name) => journal.openBeside(name),
    async leaves(says, undo) {
      journal.append("probe.leaves", { probe, kind, says, undo });
      await journal.commit();
      return (verified, said) => journal.append("probe.cleaned", { probe, verified, said });
    },
    recorded: (file, whole) => journal.append("history", { probe, file, ...whole }),
    events({ keys, published, arrived, ended }) {
      const fates = {
        published: published.map((value, index) => (index % 3 === 1 ? journal.runTime(value) : hundredths(value))),
        arrived: arrived.map((value, index) => (index % 2 === 1 ? journal.runTime(value) : value)),
      };
      journal.append("events", {
        probe,
        keys,
        ...fates,
        ...(ended
          ? {
              ended: {
                readUntil: journal.runTime(ended.readUntilMs),
                lostMs: ended.lostMs,
                ...(ended.inHand === undefined ? {} : { inHand: ended.inHand }),
              },
            }
          : {}),
      });
    },
  };
}

function hundredths(value: number): number {
  return Math.round(value * 100) / 100;
}

function recordTo(
  journal: Journal,
  clock: Clock,
  probe: string,
  state: StreamState,
  { indirect, delayMs }: Pick<ProbeStream, "indirect" | "delayMs"> = {},
) {
  let raw: RawObservation[] = [];
  let takeBack: (() => void) | undefined;
  const flush = (): void => {
    takeBack = undefined;
    if (raw.length > 0)
      journal.append("observations", {
        probe,
        stream: state.name,
        ...(indirect ? { indirect } : {}),
        ...(delayMs ? { delayMs } : {}),
        raw,
      });
    raw = [];
  };
  const write = (
    startMs: number,
    endMs: number,
    { value, why, detail: told, forGood }: Answer,
    requests?: RawRequests,
  ): void => {
    const detail = forGood ? { ...told, forGood } : told;
    const observation: RawObservation = [journal.runTime(startMs), journal.runTime(endMs), letterOf[value]];
    if (why !== undefined || detail !== undefined || requests) observation.push(why ?? "");
    if (detail !== undefined || requests) observation.push(detail ?? {});
    if (requests) observation.push(requests);
    raw.push(observation);
    takeBack ??= clock.schedule(clock.now() + flushEveryMs, flush);
  };
  let askedMs = -Infinity;
  let turnsUntilMs = -Infinity;
  let turns = 0;
  return {
    record(startMs: number, endMs: number, answer: Answer): void {
      state.observe(startMs, endMs, answer.value, answer.why ?? "", answer.forGood);
      askedMs = Math.max(askedMs, startMs);
      write(startMs, endMs, answer);
    },
    counted(window: RequestWindow, answer: Answer): void {
      state.observe(
        window.bad && answer.value === "bad" ? window.bad.firstMs : window.fromMs,
        window.endMs,
        answer.value,
        answer.why ?? "",
      );
      write(
        window.fromMs,
        window.endMs,
        answer,
        rawWindow(window, (ms) => journal.runTime(ms)),
      );
    },
    /** As two observations, at the edges of the interval in which it happened. */
    turned({ was, notYetMs, is, seenMs, sureMs = seenMs }: Turn): void {
      state.observe(seenMs, seenMs, is.value, is.why ?? "");
      if (seenMs >= turnsUntilMs) [turnsUntilMs, turns] = [seenMs + 1_000, 0];
      turns += 1;
      // Flapping already shows in the answers: the journal must not grow with it.
      if (turns > mostTurnsASecond) return;
      write(notYetMs, notYetMs, was);
      // Answers given in between were just as stale.
      write(
        seenMs,
        seenMs,
        askedMs > notYetMs
          ? {
              ...is,
              detail: { ...is.detail, sinceMs: hundredths(seenMs - notYetMs), surelyMs: hundredths(seenMs - sureMs) },
            }
          : is,
      );
    },
    finish(): void {
      takeBack?.();
      flush();
    },
  };
}

/** Every stream reports a stall of the process: what one has already recorded is left out. */
function recordBlindness(journal: Journal, stalled: (ms: number) => void): (fromMs: number, toMs: number) => void {
  let toldUntilMs = -Infinity;
  return (fromMs, toMs) => {
    if (toMs <= toldUntilMs) return;
    const sinceMs = Math.max(fromMs, toldUntilMs);
    journal.append("blind", { from: journal.runTime(sinceMs), to: journal.runTime(toMs) });
    stalled(toMs - sinceMs);
    toldUntilMs = toMs;
  };
}
