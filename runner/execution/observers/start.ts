import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Scenario } from "../../../scenarios/schema.ts";
import {
  cleanupTimeoutMs,
  forEachConcurrently,
  messageOf,
  observersOf,
  type Clock,
  type ObserverGroup,
  type Plan,
  type Teardown,
} from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Journal, JournalWords, RunNote } from "../../journal/index.ts";
import type { Kinds } from "../../kinds/index.ts";
import { credentialsUsed, longestDrillMs, withLag } from "../../planning/index.ts";
import { observersStartWithinMs, type ObserverLine, type ObserverPool, type World } from "../../platform/index.ts";
import { observersLeftover, undoWithinMs } from "../../undoing/index.ts";
import { streamOf, type OpenedProbe } from "../ask-probe.ts";
import { StreamState } from "../ask-repeatedly.ts";
import type { LoginNotes } from "../login-notes.ts";
import { noteFact, Stop } from "../record.ts";
import type { Surges } from "../traffic/surges.ts";
import { follow, type Followed } from "./follow.ts";
import { credentialsForObservers, loginRelay } from "./logins.ts";
import { merging, type Expected } from "./merge.ts";
import { ordersFile, type Orders } from "./protocol.ts";

export interface ObserversInput {
  readonly scenario: Scenario;
  readonly plan: Plan;
  readonly world: World;
  readonly kinds: Kinds;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  /** Gets what ends them, before the first is started. */
  readonly teardown: Teardown;
  readonly run: Orders["run"];
  /** The drill's probes, as opened here. */
  readonly opened: readonly OpenedProbe[];
  readonly logins: LoginNotes;
  readonly observerPool?: ObserverPool | undefined;
  readonly lagMs?: number;
  readonly share?: () => number;
  readonly surges?: Surges;
  readonly stopping?: AbortSignal;
  readonly beyond?: { readonly longestMs: number } | undefined;
}

/** More notes about single observers would drown the report; its map shows all of them. */
const mostNotes = 20;

/**
 * Starts the observers of a plan, and waits until each has begun to ask.
 *
 * @throws Stop when one can't be started
 */
export async function startObservers(input: ObserversInput): Promise<StreamState[]> {
  const { scenario, plan, world, journal, clock, run, opened, stopping: signal = new AbortController().signal } = input;
  const groups = plan.observers!.filter((group) => group.in !== "here");
  const count = groups.reduce((sum, { names }) => sum + names.length, 0);
  // At most 333 calls a second, and several within the time after which an observer is alone.
  const everyMs = Math.max(500, 3 * count);
  const { startWithin = observersStartWithinMs } = world.environment.observers!;
  const drillMs = longestDrillMs(withLag(scenario, input), plan.faults) + (input.beyond?.longestMs ?? 0);
  const lastsMs = startWithin + drillMs + (scenario.recovery.undoTimeout ?? undoWithinMs);
  const untilMs = journal.runTime(clock.now() + lastsMs);
  const token = randomBytes(32).toString("hex");
  const key = randomBytes(32).toString("hex");
  const credentials = await world.credentials();
  const merged = merging(journal, clock);
  const followed: Followed[] = [];
  const states: StreamState[] = [];
  let notes = 0;
  const note = (fact: RunNote): void => void ((notes += 1) <= mostNotes && noteFact(input, fact));

  const client = await world.observers();
  const where = {
    pods: groups.some((group) => group.in === "pods"),
    machines: groups.flatMap((group) => (group.in === "machine" ? [group.machine] : [])),
    until: new Date(clock.wall() + lastsMs).toISOString(),
    ...(input.observerPool && { campaign: input.observerPool.id }),
  };
  const { id: probe, kind } = observersLeftover;
  journal.append("probe.leaves", { probe, kind, says: "observers", undo: where });
  await journal.commit();
  const remove = async (): Promise<void> => {
    await Promise.all(followed.map((one) => one.end()));
    merged.flush();
    try {
      await Promise.all([
        client.pool?.release(),
        client.remove(run.id, { ...where, pods: where.pods && !client.pool }),
      ]);
      journal.append("probe.cleaned", { probe, verified: true, said: client.pool ? "ended" : "removed" });
    } catch (error) {
      journal.append("probe.cleaned", { probe, verified: false, said: messageOf(error) });
      noteFact(input, { code: "observers-left", why: messageOf(error) });
    }
  };
  input.teardown.defer("the observers", remove, cleanupTimeoutMs);

  const turns = new Map(opened.map(({ name }) => [name, observersOf(name, plan)]));
  const followOne = (
    observer: string,
    line: ObserverLine,
    probes: readonly OpenedProbe[],
    group: ObserverGroup,
  ): Followed => {
    const streams = new Map<string, Expected>();
    for (const one of probes)
      for (const { name: target } of [...one.probe.streams, ...(one.probe.requests ?? [])]) {
        const pace = { ...one, handoverMs: 2 * everyMs + one.everyMs + line.deadlineMs / 2 };
        const state = new StreamState(one.name, streamOf(target, { observer }), pace);
        streams.set(state.name, { state, target, everyMs: one.everyMs, of: turns.get(one.name)!.length });
        states.push(state);
        // So that the judge notices a stream that sends nothing.
        journal.append("observations", {
          probe: one.name,
          stream: state.name,
          by: { observer, target, clockMs: 0 },
          raw: [],
        });
      }
    const parts = probes.map(({ name }) => {
      const all = turns.get(name)!;
      return [name, { observer, turn: all.indexOf(observer), of: all.length }] as const;
    });
    let starts = 0;
    return follow({
      line,
      token,
      logins: loginRelay(hostsOf(probes, input), key, credentials, input.logins),
      begin: { untilMs, parts: Object.fromEntries(parts) },
      everyMs,
      clock,
      runTime: (ms) => journal.runTime(ms),
      share: input.share ?? (() => 1),
      surges: () => input.surges?.all ?? [],
      confirm: (surges) => input.surges?.confirm(observer, surges),
      take: (batch, clockMs) => merged.take(observer, streams, batch, clockMs),
      begun() {
        journal.append("observer", { name: observer, ...line.place() });
        if ((starts += 1) > 1) note({ code: "observer-replaced", name: observer });
      },
      silent(why) {
        for (const { state } of streams.values()) state.unreachableSince = why === undefined ? undefined : clock.now();
        if (why === undefined) return note({ code: "observer-back", name: observer });
        note({ code: "observer-silent", name: observer, why });
        for (const { state } of streams.values()) state.observe(clock.now(), clock.now(), "unknown", why);
      },
      gone() {
        if (!("node" in group)) return;
        noteFact(input, { code: "observer-left", name: observer });
        // It can't run elsewhere, so the recovery doesn't wait for it.
        for (const { state } of streams.values()) state.isLost = state.hasLeft = true;
      },
    });
  };

  try {
    await client.pool?.reserve(
      groups.filter((group) => group.in === "pods"),
      lastsMs,
    );
    const started: [ObserverGroup, readonly OpenedProbe[], readonly ObserverLine[]][] = [];
    const [failure] = await forEachConcurrently(groups, 16, async (group) => {
      const probes = opened.filter(({ name }) => group.probes.includes(name));
      const files = await filesFor(probes, { run, token, key, lastsMs }, input);
      started.push([
        group,
        probes,
        await client.start(group, { run: run.id, environment: world.environment.name, files, lastsMs, signal }),
      ]);
    });
    if (failure !== undefined) throw new Error(messageOf(failure), { cause: failure });
    for (const [group, probes, lines] of started.sort(
      ([a], [b]) => groups.indexOf(a as never) - groups.indexOf(b as never),
    ))
      for (const [index, line] of lines.entries()) followed.push(followOne(group.names[index]!, line, probes, group));
    const stopped = new Promise((_, reject) => signal.addEventListener("abort", reject, { once: true }));
    await Promise.race([Promise.all(followed.map(({ begun }) => begun)), stopped]);
    return states;
  } catch (error) {
    signal.throwIfAborted();
    throw new Stop("failed", { code: "no-observers", why: messageOf(error) }, input.words);
  }
}

function hostsOf(
  probes: readonly OpenedProbe[],
  { scenario, kinds, world }: Pick<ObserversInput, "scenario" | "kinds" | "world">,
) {
  const specs = Object.fromEntries(probes.map(({ name }) => [name, scenario.probes[name]!]));
  return credentialsUsed({ probes: specs }, kinds, world.environment);
}

/** The orders for these probes, and the certificates that they name: nothing else of the environment leaves here. */
async function filesFor(
  probes: readonly OpenedProbe[],
  orders: Pick<Orders, "run" | "token" | "key" | "lastsMs">,
  { scenario, kinds, world }: ObserversInput,
): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  const along = async (name: string, path: string | undefined): Promise<string | undefined> => {
    if (path === undefined) return undefined;
    files[name] = await readFile(path, "utf8");
    return name;
  };
  const { name, traffic, etcd } = world.environment;
  const used = probes.map(({ kind }) => kinds.probes[kind]!);
  const environment: Orders["environment"] = { name };
  if (traffic && used.some((kind) => kind.traffic))
    environment.traffic = { ...traffic, ca: await along("ca.pem", traffic.ca) };
  if (world.environment.credentials)
    environment.credentials = await credentialsForObservers(hostsOf(probes, { scenario, kinds, world }), along);
  if (etcd && used.some(({ needs }) => needs?.includes("etcd"))) {
    const tls: NonNullable<Environment["etcd"]>["tls"] = etcd.tls && {};
    for (const key of tls ? (["ca", "cert", "key"] as const) : [])
      tls![key] = await along(`etcd-${key}.pem`, etcd.tls![key]);
    environment.etcd = { ...etcd, tls };
  }
  const specs = probes.map(
    (one) => [one.name, { ...scenario.probes[one.name]!, every: one.everyMs, timeout: one.timeoutMs }] as const,
  );
  const all: Orders = { ...orders, version: world.version, environment, probes: Object.fromEntries(specs) };
  return { ...files, [ordersFile]: JSON.stringify(all) };
}
