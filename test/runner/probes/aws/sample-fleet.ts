import assert from "node:assert/strict";
import { join } from "node:path";
import {
  createMask,
  type Answer,
  type ClusterWatch,
  type UndoRecord,
  type Volume,
} from "../../../../runner/core/index.ts";
import type { Activity, Change, PlatformView, PlatformWatch, World } from "../../../../runner/platform/index.ts";
import type { EtcdSelf } from "../../../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdListed, EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import { openFile, type Milestone } from "../../../../runner/journal/index.ts";
import type {
  EventOutcomes,
  HitTarget,
  OpenProbe,
  Probe,
  ProbeContext,
  ProbeStream,
} from "../../../../runner/kinds/index.ts";
import { simulatedClock, type SimulatedClock } from "../../simulated-clock.ts";

/** A member that the test scripts. */
interface SampleMember {
  name: string;
  id: string;
  learner: boolean;
  /** `silent` never answers; `refused` fails at once. */
  mood: "well" | "silent" | "refused";
  tookMs: number;
  leader: string | undefined;
  term: number;
  raftIndex: number;
  revision: number;
  /** The hash that it reports at any revision. */
  hash: string;
  compactRevision: string;
  clusterId: string;
  /** Fails every write with this. */
  writeError: string | undefined;
}

interface SampleFleet extends EtcdFleet {
  readonly all: readonly SampleMember[];
  /** Every write that arrived at a member. */
  readonly writes: { member: string; key: string }[];
  readonly deleted: string[];
  /** The acknowledged keys that exist. */
  readonly stored: Set<string>;
}

/** Healthy members, led by `peer-1` in term 2. */
export function sampleFleet(size: number, clock: SimulatedClock): SampleFleet {
  const all = Array.from({ length: size }, (_, index): SampleMember => ({
    name: `peer-${index + 1}`,
    id: `${index + 1}`,
    learner: false,
    mood: "well",
    tookMs: 2,
    leader: "1",
    term: 2,
    raftIndex: 1000,
    revision: 500,
    hash: "h",
    compactRevision: "1",
    clusterId: "c",
    writeError: undefined,
  }));
  const writes: SampleFleet["writes"] = [];
  const deleted: string[] = [];
  const stored = new Set<string>();
  const listed = (): EtcdListed[] =>
    all.map(({ id, name, learner }) => ({ id, name, learner, clientUrls: [`http://${name}.test:2379`] }));

  const member = (of: SampleMember): EtcdMemberClient => {
    const answer = async <T>(timeoutMs: number, make: () => T): Promise<T> => {
      if (of.mood === "refused") throw new EtcdFailure("refused", "connection refused");
      await clock.sleep(of.mood === "silent" ? timeoutMs : Math.min(of.tookMs, timeoutMs));
      if (of.mood === "silent" || of.tookMs > timeoutMs) throw new EtcdFailure("silent", "no answer");
      return make();
    };
    return {
      host: `${of.name}.test`,
      port: 2379,
      takesConnections: async () => true,
      defragment: async () => {},
      metrics: async () => new Map(),
      compact: async (revision) => revision,
      name: of.name,
      status: (timeoutMs) =>
        answer(timeoutMs, (): EtcdSelf => {
          const { leader, term, raftIndex, revision, clusterId, id } = of;
          return { leader, term, raftIndex, revision, clusterId, memberId: id, dbSizeBytes: 0, version: "3.4.23" };
        }),
      members: (timeoutMs) => answer(timeoutMs, listed),
      async put(key, _value, timeoutMs) {
        writes.push({ member: of.name, key });
        await answer(timeoutMs, () => {
          if (of.writeError !== undefined) throw new EtcdFailure("answered", of.writeError);
          stored.add(key);
        });
      },
      keys: (prefix, timeoutMs) => answer(timeoutMs, () => [...stored].filter((key) => key.startsWith(prefix)).sort()),
      hash: (revision, timeoutMs) =>
        answer(timeoutMs, () => {
          if (revision > of.revision)
            throw new EtcdFailure("answered", "etcdserver: mvcc: required revision is a future revision");
          return { hash: of.hash, compactRevision: of.compactRevision };
        }),
      deletePrefix: (prefix, timeoutMs) => answer(timeoutMs, () => void deleted.push(prefix)),
      alarms: async () => [],
      setNoSpace: () => Promise.reject(new Error("no probe raises an alarm")),
      store: () => {
        throw new Error("this fleet stores nothing that could be read: see sample-etcd.ts");
      },
    };
  };
  const members = all.map(member);
  const statuses: EtcdFleet["statuses"] = (timeoutMs) =>
    Promise.all(members.map((one) => one.status(timeoutMs).catch((error: unknown) => error as EtcdFailure)));
  return { all, writes, deleted, stored, members, statuses, warm: async () => {}, close: async () => {} };
}

interface SampleContext extends ProbeContext {
  readonly milestones: Milestone[];
  readonly notes: string[];
  readonly hits: HitTarget[];
  readonly made: Change[];
  readonly lefts: { readonly record: UndoRecord; cleaned: boolean }[];
  readonly fates: EventOutcomes[];
  readonly files: { readonly file: string; readonly lines: number; readonly sha256: string }[];
}

export function sampleContext(
  clock: SimulatedClock,
  {
    fleet,
    platform,
    kubernetes,
    timeoutMs = 1000,
    folder = "",
  }: { fleet?: EtcdFleet; platform?: PlatformWatch; kubernetes?: ClusterWatch; timeoutMs?: number; folder?: string },
): SampleContext {
  const environment = environmentSchema.parse({
    name: "sample",
    etcd: { endpoints: ["http://peer-1.test:2379"], clusterId: "c", prefix: "drills/" },
  });
  const world = { environment, mask: createMask(), etcd: async () => fleet } as unknown as World;
  const milestones: Milestone[] = [];
  const notes: string[] = [];
  const hits: HitTarget[] = [];
  const made: Change[] = [];
  const lefts: SampleContext["lefts"] = [];
  const recorded: SampleContext["files"] = [];
  const fates: EventOutcomes[] = [];
  return {
    world,
    clock,
    run: { id: "run-1", drill: "d" },
    name: "mine",
    timeoutMs,
    platform,
    kubernetes,
    hit: () => hits,
    changes: () => made,
    inForce: () => undefined,
    milestone: (milestone) => milestones.push(milestone),
    note: (text) => notes.push(text),
    openFile: (name) => openFile(join(folder, name)),
    async registerCleanup(_says, record) {
      const left = { record, cleaned: false };
      lefts.push(left);
      return (verified) => (left.cleaned = verified);
    },
    recorded: (file, whole) => recorded.push({ file, ...whole }),
    events: (one) => fates.push(one),
    fates,
    lefts,
    files: recorded,
    milestones,
    notes,
    hits,
    made,
  };
}

/** Starts one check of a stream. */
export function check(stream: Pick<ProbeStream, "check">): Promise<Answer> {
  return stream.check(new AbortController().signal);
}

/** What `recover` hands to a probe's undo. */
export function undoContext({ world, clock, run, note }: SampleContext) {
  return { world, clock, run, note, signal: new AbortController().signal, spareTargets: () => {} };
}

/** A step that lets time pass. */
export function wait(ms: number): Step<{ clock: SimulatedClock }> {
  return ({ clock }) => clock.advance(ms);
}

/** Checks a probe's only stream once, and returns the answer and its duration. */
export async function askOnce(probe: OpenProbe, clock: SimulatedClock): Promise<Answer & { tookMs: number }> {
  const startMs = clock.now();
  const answer = await clock.until(check(probe.streams[0]!));
  return { ...answer, tookMs: clock.now() - startMs };
}

/** A test step: a change, or the probe's expected answer, as its value or its reason. */
export type Step<T> = ((on: T) => unknown) | string | RegExp;

async function walk<T extends { ask(): Promise<Answer> }>(on: T, steps: readonly Step<T>[]): Promise<void> {
  for (const [index, step] of steps.entries()) {
    if (typeof step === "function") {
      await step(on);
      continue;
    }
    const { value, why = "" } = await on.ask();
    const fits = step instanceof RegExp ? step.test(why) : step === value || (value === "bad" && step === why);
    assert.ok(fits, `step ${index + 1}: expected ${step}, got ${value}: ${why}`);
  }
}

/** Adds a test for each list of steps, each on a new set-up. */
export function walks<T extends { ask(): Promise<Answer> }>(
  setUp: () => Promise<T>,
  tests: Readonly<Record<string, readonly Step<NoInfer<T>>[]>>,
): void {
  for (const [name, steps] of Object.entries(tests)) it(name, async () => walk(await setUp(), steps));
}

/** Opens a probe on a fleet of etcd members. */
export async function openOnFleet<P extends object>(kind: Probe<P>, spec: P, { size = 3, timeoutMs = 1_000 } = {}) {
  const clock = simulatedClock();
  const fleet = sampleFleet(size, clock);
  const context = sampleContext(clock, { fleet, timeoutMs });
  const probe = await clock.until(kind.open({ kind: "k", ...spec }, context));
  return { clock, fleet, all: fleet.all, context, probe, ask: () => askOnce(probe, clock) };
}

/** A step that changes these members, counted from 1; all of them by default. */
export function set(change: Partial<SampleMember>, ...members: number[]): Step<{ all: readonly SampleMember[] }> {
  return ({ all }) =>
    all.forEach((one, index) => (members.length === 0 || members.includes(index + 1)) && Object.assign(one, change));
}

/** An AWS poller that shows this view, unless `failure` returns an error. */
export function watching(
  view: PlatformView,
  { volumes = [] as Volume[], activities = [] as Activity[], failure = (): Error | undefined => undefined } = {},
): PlatformWatch {
  const unlessFailing = async <T>(answer: T): Promise<T> => (failure() ? Promise.reject(failure()!) : answer);
  return {
    latest: () => view,
    addressOf: (id) => view.instances.find((one) => one.id === id)?.address,
    next: () => unlessFailing(view),
    nextVolumes: () => unlessFailing(volumes),
    activities: () => activities,
    close: async () => {},
  };
}
