import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  messageOf,
  scheduleOnceRead,
  type Answer,
  type Clock,
  type ClusterWatch,
  type Followed,
  type Inventory,
} from "../../../core/index.ts";
import {
  describeSelect,
  matchesNode,
  type HitTarget,
  type ProbeContext,
  type ProbeStream,
  type Transition,
} from "../../../kinds/index.ts";

interface WatchedStreamInput {
  readonly name: string;
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** Everything that `judge` reads. */
  readonly collections: readonly Followed[];
  judge(): Answer;
  /** What the faults have hit so far, if `judge` excludes that from its count. */
  hit?(): readonly HitTarget[];
}

/**
 * A stream that answers from watches: at once while they are known to be current, otherwise as soon as they are, or
 * unknown if the check times out first. A change that flips the answer is reported as it arrives.
 */
export function watchedStream({
  name,
  clock,
  timeoutMs,
  collections,
  judge,
  hit = () => [],
}: WatchedStreamInput): ProbeStream {
  let last: Answer | undefined;
  let lastMs = -Infinity;
  /** Since when the answer may have flipped unnoticed. */
  let unknownMs = Infinity;
  /** The last outage began after this, so it can't have ended before. */
  let outageFromMs = -Infinity;
  const know = (is: Answer): void => {
    last = is;
    lastMs = clock.now();
    unknownMs = Infinity;
  };
  /** A fault or its undo may have flipped the answer before the change that shows it arrived. */
  const struckMs = (sinceMs: number): number =>
    Math.min(
      ...hit().flatMap(({ sentMs = -Infinity, undoingMs = -Infinity }) =>
        [sentMs, undoingMs].filter((ms) => ms >= sinceMs),
      ),
    );

  const settle = async (signal: AbortSignal): Promise<boolean> => {
    const late = new AbortController();
    // Slightly shorter than the check's own timeout, so that the reason can be given.
    const takeBack = scheduleOnceRead(clock, clock.now() + timeoutMs * 0.9, () => late.abort(new Error("too late")));
    const stop = AbortSignal.any([signal, late.signal]);
    try {
      while (collections.some((one) => one.doubt() !== undefined))
        await Promise.all(collections.map((one) => one.settled(stop)));
      return true;
    } catch (error) {
      if (!stop.aborted) throw error;
      return false;
    } finally {
      takeBack();
    }
  };

  return {
    name,
    indirect: true,
    async check(signal) {
      if (collections.some((one) => one.doubt() !== undefined) && !(await settle(signal))) {
        return {
          value: "unknown",
          why: collections.map((one) => one.doubt()).find((why) => why !== undefined) ?? "the watch caught up too late",
        };
      }
      const is = judge();
      if (is.value !== "unknown") know(is);
      return is;
    },
    subscribe(tell: (turn: Transition) => void) {
      const ends = collections.map((one) =>
        one.onChange(({ live, notYetMs, seenMs, sureMs = seenMs }) => {
          // After a gap, changes are replayed one by one, and the states in between never existed.
          if (!live) return;
          const is = judge();
          if (is.value === "unknown") {
            unknownMs = Math.min(unknownMs, notYetMs);
            return;
          }
          const [was, sinceMs] = [last, Math.min(notYetMs, unknownMs, struckMs(lastMs))];
          know(is);
          if (!was || was.value === is.value) return;
          if (is.value === "bad") outageFromMs = sinceMs;
          tell({ was, notYetMs: Math.max(sinceMs, outageFromMs), is, seenMs, sureMs });
        }),
      );
      return () => {
        for (const end of ends) end();
      };
    },
  };
}

export function requireKubernetes({
  name,
  kubernetes,
  world,
}: Pick<ProbeContext, "name" | "kubernetes" | "world">): ClusterWatch {
  if (kubernetes) return kubernetes;
  const reason = `environment ${world.environment.name} has no kubernetes section, which this probe needs`;
  throw ExpectedError.ofProbe(name, reason);
}

/**
 * The namespace's pods and all nodes, for a probe that can do without them; undefined if these credentials may not
 * watch them.
 */
export async function podsIfAllowed(
  { note, name, ...context }: Pick<ProbeContext, "name" | "kubernetes" | "world" | "note">,
  namespace: string | undefined,
) {
  const cluster = requireKubernetes({ name, ...context });
  try {
    const [pods, nodes] = await Promise.all([
      cluster.open({ collection: "pods", namespace }),
      cluster.open({ collection: "nodes" }),
    ]);
    return { pods, nodes };
  } catch (error) {
    note(`probe ${name} relies only on what Kubernetes reports: ${messageOf(error)}`);
    return undefined;
  }
}

export function requireNamespace({ kubernetes }: Inventory, namespace: string, probe: string): void {
  const all = kubernetes?.namespaces ?? [];
  const found = all.find(({ name }) => name === namespace);
  if (!found) {
    const reason = `there is no namespace ${namespace}; there are ${all.map(({ name }) => name).join(", ")}`;
    throw ExpectedError.ofProbe(probe, reason);
  }
  if (found.terminating) throw ExpectedError.ofProbe(probe, `namespace ${namespace} is terminating`);
}

export function matchingNodes<T extends Parameters<typeof matchesNode>[0]>(
  all: readonly T[],
  select: Select,
  probe: string,
): T[] {
  const nodes = all.filter((node) => matchesNode(node, select));
  if (nodes.length === 0) throw ExpectedError.ofProbe(probe, `select ${describeSelect(select)} matches no node`);
  return nodes;
}
