/** Follows who holds a role during a run, and records each change as a milestone. */
import { byName, isOwnedBy, matchesPatterns, messageOf, type WatchedPod } from "../core/index.ts";
import type { RoleLookup } from "../environment/index.ts";
import { allMachines, reachedAmong, readFleet, type Candidate, type RoleAnswer } from "../platform/index.ts";
import { isOwnPod } from "./pod-selection.ts";
import type { ProbeContext } from "./probe.ts";
import { askCandidates, candidateName, lookupTimeoutMs, machineCandidates, podCandidate } from "./role-holders.ts";

export type RoleWatchContext = Pick<ProbeContext, "world" | "clock" | "kubernetes" | "milestone">;

interface RoleWatch {
  /** Asks every candidate, or says why they aren't known. Checks may overlap. */
  check(signal: AbortSignal): Promise<RoleAnswer[] | string>;
  /** Waits until the checks so far are recorded. */
  close(): Promise<void>;
}

/** @throws if the candidates can't be listed, or the lookup's command can't be run */
export async function watchRole(
  role: string,
  lookup: RoleLookup,
  { source, timeoutMs = lookupTimeoutMs(lookup) }: { source: string; timeoutMs?: number },
  context: RoleWatchContext,
): Promise<RoleWatch> {
  const ask = await (await context.world.roles()).open(lookup);
  const currentCandidates = await followCandidates(lookup, context);
  const record = holderRecorder(role, source, context);
  let recorded = Promise.resolve();
  return {
    async check(signal) {
      const candidates = await currentCandidates(signal);
      if (typeof candidates === "string") return candidates;
      const startMs = context.clock.now();
      const asking = askCandidates(ask, candidates, timeoutMs, signal);
      // A check that waits for a silent candidate may end after later ones.
      recorded = Promise.allSettled([asking, recorded]).then(([result]) => {
        if (result.status === "rejected") return;
        // Brokers answer as a cluster, so their silence hides no second holder. It only widens the next error bar.
        if (!lookup.broker || result.value.some(({ holds }) => holds !== undefined)) record(startMs, result.value);
      });
      return asking;
    },
    close: () => recorded,
  };
}

/** A machine takes much longer than this to boot. */
const relistEveryMs = 5_000;

/** A pod that is shutting down may still act in the role, but nobody updates its labels. */
export function candidatePods({ among, label }: RoleLookup, pods: Iterable<WatchedPod>): Candidate[] {
  return [...pods]
    .filter((pod) => pod.phase === "Running" && !(label && pod.terminating) && !isOwnPod(pod))
    .filter((pod) => matchesPatterns(pod.labels, among.labels ?? {}) && isOwnedBy(pod, among.owner))
    .filter(({ name, uid }) => among.names?.some((one) => one === name || one === uid) ?? true)
    .sort(byName)
    .map(podCandidate);
}

/** Returns a function that gives the current candidates, replacements included, or why they aren't known. */
async function followCandidates(
  lookup: RoleLookup,
  { world, clock, kubernetes }: RoleWatchContext,
): Promise<(signal: AbortSignal) => Promise<Candidate[] | string>> {
  const { namespace, role = "", tags } = lookup.among;
  if (namespace !== undefined) {
    const pods = await kubernetes!.open({ collection: "pods", namespace });
    return async (signal) => {
      await pods.settled(signal);
      return candidatePods(lookup, pods.items.values());
    };
  }
  const { aws, roles } = world.environment;
  const list = async (signal?: AbortSignal): Promise<Candidate[]> => {
    const fleet = aws && (await readFleet(world, { instanceTags: [{ ...roles[role], ...tags }] }, signal));
    const machines = await reachedAmong(allMachines(world, fleet?.instances ?? []), world);
    // A node that has lost its control plane is still running, and the likeliest second holder.
    return machineCandidates(
      lookup,
      machines.map((one) => (one.state === "not ready" ? { ...one, state: "running" } : one)),
    );
  };
  let known: Candidate[] | string = await list();
  let listedMs = clock.now();
  return async (signal) => {
    if (clock.now() - listedMs < relistEveryMs) return known;
    listedMs = clock.now();
    return (known = await list(signal).catch(messageOf));
  };
}

/** Records each change of who holds the role, or of who can't be asked. Takes checks in the order of their start. */
function holderRecorder(role: string, source: string, context: RoleWatchContext) {
  // A name would lose its id once the last namesake is gone, which would look like a failover.
  const names = new Map<string, string>();
  let last: { key: string; startMs: number; seenMs: number } | undefined;
  return (startMs: number, answers: readonly RoleAnswer[]): void => {
    for (const one of answers)
      if (!names.has(one.candidate.id)) names.set(one.candidate.id, candidateName(one, answers));
    const saying = (holds?: boolean): string =>
      answers.flatMap((one) => (one.holds === holds ? names.get(one.candidate.id)! : [])).join(", ");
    const [holders, silent] = [saying(true), saying(undefined)];
    const key = `${holders}/${silent}`;
    const answeredMs = answers.flatMap(({ holds, atMs }) => (holds === undefined ? [] : atMs));
    const seenMs = Math.max(startMs, last?.seenMs ?? startMs, ...answeredMs);
    if (key !== last?.key)
      context.milestone({
        facet: "holder",
        subject: `role ${role}`,
        state: holders || (silent ? "unknown" : "none"),
        detail: { role, holders, ...(silent && { silent, why: `no answer from ${silent}` }) },
        notYet: last?.startMs ?? null,
        seen: seenMs,
        source,
      });
    last = { key, startMs, seenMs };
  };
}
