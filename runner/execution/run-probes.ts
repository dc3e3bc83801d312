import { expectsAlert } from "../../scenarios/alerts.ts";
import { runsOnce } from "../../scenarios/once.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import {
  cleanupTimeoutMs,
  messageOf,
  observersOf,
  rounded,
  type Clock,
  type ClusterWatch,
  type WatchedNode,
  type Heartbeats,
  type Inventory,
  type Plan,
  type Target,
  type Teardown,
} from "../core/index.ts";
import { wallsOf } from "../environment/index.ts";
import type { Journal, JournalWords, Milestone, RunNote } from "../journal/index.ts";
import { isNodeOf, leasesOfNodes, type Kinds, type ProbeContext } from "../kinds/index.ts";
import { focusOf, rightsOf, undecidableRefusals, withZones } from "../planning/index.ts";
import {
  mayWe,
  unlessForbidden,
  warningReader,
  watchCluster,
  type Change,
  type ObserverPool,
  type PlatformWatch,
  type World,
} from "../platform/index.ts";
import type { HealthChecker } from "../targets/index.ts";
import { noteSilence, PodAsker } from "./ask-pods.ts";
import { asker, lagOf, recordBlindness, type OpenedProbe } from "./ask-probe.ts";
import type { StreamState } from "./ask-repeatedly.ts";
import { followCapacity } from "./follow-capacity.ts";
import { followCluster } from "./follow-cluster.ts";
import { followWarnings } from "./follow-warnings.ts";
import { followRoles } from "./follow-roles.ts";
import { followHeartbeats } from "./heartbeats.ts";
import { loginNotes } from "./login-notes.ts";
import { followLostZones } from "./lost-zones.ts";
import { slowPollMs, watchPlatform } from "./platform-watch.ts";
import { Stop, noteFact } from "./record.ts";
import type { TakenByOthers } from "./taken-by-others.ts";
import { startLoads } from "./traffic/load.ts";
import type { Surges } from "./traffic/surges.ts";

export interface WatchingInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  /** What the plan was made from. Without it, the whole region is polled. */
  readonly inventory?: Inventory;
  readonly ignoredRoles?: readonly string[] | undefined;
  readonly world: World;
  readonly kinds: Kinds;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  readonly teardown: Teardown;
  readonly healthChecker: HealthChecker;
  readonly run: { readonly id: string; readonly drill: string };
  hit(): readonly Target[];
  /** If firedrill breaks nothing itself: what others may take down. */
  readonly others?: TakenByOthers | undefined;
  /** Takes each change of a node, if a fault hits nodes or their machines, and they may be watched. */
  readonly onNode?: (node: WatchedNode) => void;
  changes(): readonly Change[];
  readonly inForce: ProbeContext["inForce"];
  readonly etcdAbsences?: ProbeContext["etcdAbsences"];
  readonly areFaultsOver?: ProbeContext["areFaultsOver"];
  readonly failRun?: ProbeContext["failRun"];
  /** The share of the drill's HTTP requests to send; all by default. */
  readonly share?: () => number;
  readonly surges?: Surges;
  readonly observerPool?: ObserverPool | undefined;
  /** Ends the wait for observers to start. */
  readonly stopping?: AbortSignal;
}

export interface Watching {
  readonly streams: readonly StreamState[];
  stalledMs(): number;
  /** Ends the baseline: from now on, services have to answer. */
  begin(): void;
  /** @throws ExpectedError if a probe's answers can't be trusted; Stop if it could never decide an SLO */
  selfTest(signal: AbortSignal): Promise<void>;
  /** Stops asking, and lets the probes read back what they wrote. @throws the signal's reason */
  readBack(signal: AbortSignal): Promise<void>;
}

/**
 * Opens every probe and starts to ask. Observations and milestones go to the journal. The teardown stops it all,
 * also if this throws.
 *
 * @throws ExpectedError when a probe can't work on this platform
 */
export async function startWatching(input: WatchingInput): Promise<Watching> {
  const { world, journal, clock, others, inventory, teardown } = input;
  const hit = others ? () => others.followed : input.hit;
  const streams: StreamState[] = [];
  const milestone = ({ notYet, seen, ...rest }: Milestone): void => {
    const told = { ...rest, notYet: notYet === null ? null : journal.runTime(notYet), seen: journal.runTime(seen) };
    journal.append("milestone", told);
    others?.saw(told);
  };
  const note = (text: string): void => journal.append("note", { text });
  const tell = (fact: RunNote): void => noteFact(input, fact);
  const logins = loginNotes(input);
  teardown.defer("the notes on logins", () => logins.write());
  // A drill that doesn't use AWS makes no calls to it, and needs no permissions there.
  const asksAws = rightsOf([input.scenario], input.kinds, { environment: world.environment }).iam.length > 0;
  const focus = inventory && focusOf({ ...input, inventory }, others?.followed);
  const platform: PlatformWatch | undefined =
    !world.environment.aws || !(asksAws || others)
      ? undefined
      : await watchPlatform({ world, clock, hit, milestone, note: tell, focus, inventory }).catch((error: unknown) => {
          if (asksAws) throw error;
          // Nothing in the drill depends on it.
          tell({ code: "not-watched", what: "machines", why: messageOf(error) });
          return undefined;
        });
  if (platform) teardown.defer("the watch of AWS", () => platform.close());
  if (platform && !others) teardown.defer("the watch of groups", followCapacity(platform, input));
  const api = async () => (await world.kubernetes()).connection;
  const kubernetes: ClusterWatch | undefined = world.environment.kubernetes
    ? watchCluster({ api, namespaces: world.environment.kubernetes.namespaces, clock, note })
    : undefined;
  if (kubernetes) {
    teardown.defer("the watch of Kubernetes", () => kubernetes.close());
    const planned = others?.followed ?? input.plan.faults.flatMap(({ targets }) => targets);
    const warnings = followWarnings({
      readWarnings: warningReader({ api, clock, note }),
      clock,
      hit,
      milestone,
      note: tell,
    });
    teardown.defer("the reading of warnings", warnings.stop);
    const unfollow = await followCluster({
      cluster: kubernetes,
      clock,
      planned,
      hit,
      milestone: warnings.pass,
      note: tell,
    });
    teardown.defer("the watch of targets", unfollow);
    const hitsNodes = planned.some(
      (one) =>
        one.kind === "node" || (one.survives && inventory?.kubernetes?.nodes.some((node) => isNodeOf(one, node))),
    );
    const nodes = hitsNodes ? await unlessForbidden(kubernetes.open({ collection: "nodes" })) : undefined;
    if (nodes)
      teardown.defer(
        "the watch of nodes",
        nodes.onChange(({ before, after }) => input.onNode?.((after ?? before)!)),
      );
  }
  const asked = await askServices({ ...input, kubernetes, note: tell });
  const opened = await openAll({ ...input, platform, kubernetes, ...asked, milestone, note });
  input.surges?.register(opened);
  if (inventory)
    teardown.defer("the watch of roles", await followRoles({ ...input, inventory, kubernetes, milestone, note: tell }));
  const stopAsking = teardown.mark();
  if (input.plan.observers?.some((group) => group.in !== "here")) {
    const observers = await (await import("./observers/start.ts")).startObservers({ ...input, opened, logins });
    streams.push(...observers);
  } else if (input.observerPool?.namespaces().length) await (await world.observers()).pool!.reserve([], 0);
  let [stalledMs, hasBegun] = [0, false];
  const blind = recordBlindness(journal, (ms) => (stalledMs += ms));
  teardown.defer("the load", await startLoads({ ...input, blind }), cleanupTimeoutMs);
  const ask = asker({ ...input, blind });
  for (const one of opened) {
    for (const stream of one.probe.streams)
      if (lagOf(stream) > 0)
        tell({
          code: "lagging",
          stream: stream.name,
          delayMs: stream.delayMs ?? 0,
          ...(stream.settleMs ? { waitMs: lagOf(stream) } : {}),
        });
    const observers = observersOf(one.name, input.plan);
    const turn = observers.indexOf("here");
    if (observers.length > 0 && turn < 0) continue;
    const running = ask(one, turn < 0 ? undefined : { observer: "here", turn, of: observers.length });
    streams.push(...running.states);
    teardown.defer(`probe ${one.name}`, running.stop, cleanupTimeoutMs + one.timeoutMs);
  }
  if (world.environment.traffic ?? world.environment.prometheus)
    teardown.defer("the logins", async () => logins.report("here", (await world.credentials()).problems()));
  const begin = (): void => {
    hasBegun = true;
    logins.endBaseline();
    for (const { probe } of opened) probe.endBaseline?.();
    if (!asked.answers) return;
    for (const one of asked.answers.begin()) journal.append("asked", one);
    const unfollow = noteSilence(asked.answers, journal);
    teardown.defer("the notes on silent pods", unfollow);
  };
  const untested = [...opened];
  const selfTest = async (signal: AbortSignal): Promise<void> => {
    for (const { probe } of untested.splice(0)) await probe.selfTest?.(signal);
    const refusals = undecidableRefusals(input.scenario.slos, (slo) =>
      opened.find(({ name }) => name === slo.probe)?.probe.cannotDecide?.(slo),
    );
    if (refusals.length > 0) throw new Stop("failed", { code: "refused", why: refusals.join("; ") }, input.words);
  };
  const readBack = async (signal: AbortSignal): Promise<void> => {
    if (!hasBegun || signal.aborted || !opened.some(({ probe }) => probe.readBack)) return;
    const [failure] = await stopAsking();
    if (failure) throw failure.error;
    // One at a time, as each may use the environment's whole request rate.
    for (const { probe } of opened) await probe.readBack?.(signal);
  };
  return { streams, stalledMs: () => stalledMs, begin, selfTest, readBack };
}

/**
 * Sources beyond Kubernetes' status: how old its reports are, and what pods answer themselves. Each is skipped where
 * unavailable.
 */
async function askServices({
  plan,
  scenario,
  kinds,
  world,
  clock,
  teardown,
  healthChecker,
  others,
  kubernetes,
  note,
}: WatchingInput & { readonly kubernetes: ClusterWatch | undefined; note(fact: RunNote): void }): Promise<{
  heartbeats?: Heartbeats;
  answers?: PodAsker;
}> {
  const used = Object.values(scenario.probes).map(({ kind }) => kinds.probes[kind]);
  const cluster = used.some((kind) => kind?.checksPodsDirectly) ? kubernetes : undefined;
  if (!cluster && !used.some((kind) => kind?.checksTargetsDirectly)) return {};
  const mayListen =
    cluster &&
    (await mayWe(
      { apiGroup: "coordination.k8s.io", resource: "leases", verb: "watch", namespace: leasesOfNodes },
      (await world.kubernetes()).connection,
    ));
  if (mayListen === false) note({ code: "leases-denied", namespace: leasesOfNodes });
  const heartbeats = cluster && mayListen ? await followHeartbeats(cluster, clock) : undefined;
  if (heartbeats) teardown.defer("the watch of heartbeats", () => heartbeats.close());
  const planned = others ? [] : plan.faults.flatMap(({ targets }) => targets);
  const answers = new PodAsker({
    healthChecker,
    clock,
    nodes: (await cluster?.list({ collection: "nodes" })) ?? [],
    ownNode: world.ownPlace?.node,
    planned,
    note,
  });
  teardown.defer("the checks of pods", () => answers.close());
  return { ...(heartbeats && { heartbeats }), answers };
}

async function openAll({
  scenario,
  plan,
  kinds,
  ...context
}: WatchingInput &
  Pick<ProbeContext, "platform" | "kubernetes" | "heartbeats" | "answers" | "milestone" | "note">): Promise<
  OpenedProbe[]
> {
  const opened: OpenedProbe[] = [];
  const walls = wallsOf(context.world.environment).probes;
  const lostZones = followLostZones({ ...context, plan, kinds });
  for (const [name, spec] of Object.entries({ ...scenario.probes, ...walls })) {
    if (runsOnce(spec)) continue;
    const kind = kinds.probes[spec.kind];
    if (!kind) throw new Error(`there is no probe kind ${spec.kind}`);
    const { every: everyMs = kind.defaults.everyMs, timeout: timeoutMs = kind.defaults.timeoutMs } = spec;
    const { world, clock, run, hit, changes, inForce, platform, kubernetes, heartbeats, answers, milestone, note } =
      context;
    const own: ProbeContext = {
      world,
      clock,
      run,
      name,
      timeoutMs,
      expectsAlert: expectsAlert(scenario, name),
      hit,
      lostZones,
      changes,
      inForce,
      platform,
      kubernetes,
      heartbeats,
      answers,
      milestone,
      note,
      etcdAbsences: context.etcdAbsences,
      areFaultsOver: context.areFaultsOver,
      failRun: context.failRun,
      recordUntested: (ways) => noteFact(context, { code: "ways-untested", ...ways }),
      ...traces(context.journal, name, spec.kind),
    };
    const probe = await kind.open({ ...spec, ...withZones(spec, plan.zones) }, own);
    context.teardown.defer(
      `probe ${name}`,
      () => probe.close(),
      cleanupTimeoutMs + timeoutMs + (probe.closeWaitMs ?? 0),
    );
    opened.push({
      name,
      kind: spec.kind,
      wording: kind.traits?.wording,
      probe,
      everyMs,
      timeoutMs,
      isWall: name in walls,
      isAlert: own.expectsAlert,
    });
  }
  return allowingForSlowPolls(opened, { ...context, kinds });
}

/** A check waits for the next poll to begin, and then for its answer. If AWS is slow, its timeout has to allow for that. */
function allowingForSlowPolls(
  opened: OpenedProbe[],
  input: Pick<WatchingInput, "kinds" | "journal" | "words"> & Pick<ProbeContext, "platform">,
): OpenedProbe[] {
  const { askedMs = 0, seenMs = 0 } = input.platform?.latest() ?? {};
  const tookMs = Math.round(seenMs - askedMs);
  const timeoutMs = Math.ceil((4 * tookMs) / 1_000) * 1_000;
  const slow = opened.filter(
    (one) =>
      input.kinds.probes[one.kind]!.polls &&
      one.probe.streams.every(({ indirect }) => indirect) &&
      one.timeoutMs < timeoutMs,
  );
  if (tookMs < slowPollMs || slow.length === 0) return opened;
  noteFact(input, { code: "slow-api", tookMs, raised: { probes: slow.map(({ name }) => name), timeoutMs } });
  return opened.map((one) => (slow.includes(one) ? { ...one, timeoutMs } : one));
}

/** What a probe can write to the journal. */
export function traces(
  journal: Journal,
  probe: string,
  kind: string,
): Pick<ProbeContext, "openFile" | "recordScaling" | "registerCleanup" | "recorded" | "events" | "writes"> {
  return {
    recordScaling: (scaled, reading, { notYetMs, seenMs }) =>
      journal.append("scaling", {
        probe,
        ...scaled,
        reading,
        notYet: journal.runTime(notYetMs),
        seen: journal.runTime(seenMs),
      }),
    openFile: (name) => journal.openBeside(name),
    async registerCleanup(says, undo) {
      journal.append("probe.leaves", { probe, kind, says, undo });
      await journal.commit();
      return (verified, said) => journal.append("probe.cleaned", { probe, verified, said });
    },
    recorded: (file, whole) => journal.append("history", { probe, file, ...whole }),
    writes: {
      sent: (batch) => journal.append("writes", { probe, ...batch, sent: batch.sent.map((ms) => journal.runTime(ms)) }),
      read: (batch) => journal.append("writes.read", { probe, ...batch }),
    },
    events({ published, arrived, ended, ...layout }) {
      const fates = {
        probe,
        ...layout,
        published: published.map((value, index) => (index % 3 === 1 ? journal.runTime(value) : rounded(value, 2))),
        arrived: arrived.map((value, index) => (index % 2 === 1 ? journal.runTime(value) : value)),
      };
      if (!ended) return void journal.append("events", fates);
      const { readUntilMs, ...rest } = ended;
      journal.append("events", { ...fates, ended: { readUntil: journal.runTime(readUntilMs), ...rest } });
    },
  };
}
