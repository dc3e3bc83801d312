import { byName, type Plan } from "../core/index.ts";
import type { Milestone } from "../journal/index.ts";
import type { InstanceLife } from "./judged-run.ts";
import type { JudgedTarget } from "./target-records.ts";

/**
 * The successive instances of each name. If two with one name ran at once, as in a large group, each gets its own lane.
 */
export function instanceLives(milestones: readonly Milestone[], plan: Plan | null, endMs: number): InstanceLife[] {
  const zones = new Map(plan?.faults.flatMap(({ targets }) => targets).map(({ name, zone }) => [name, zone]));
  // EC2 keeps listing instances that ended long before the run.
  const alive = [...instancesSeen(milestones, endMs).values()].filter(({ segments }) =>
    segments.some(({ state }) => state !== "terminated"),
  );
  return [...Map.groupBy(alive, ({ subject }) => subject)]
    .flatMap(([name, instances]) => {
      const segments = instances.flatMap((instance) => instance.segments);
      if (ranAtOnce(segments))
        return instances.map((instance) => ({ name, zone: instance.zone ?? "", segments: instance.segments }));
      const inOrder = segments.sort((a, b) => a.fromMs - b.fromMs);
      return [
        {
          name,
          zone: instances.findLast(({ zone }) => zone !== undefined)?.zone ?? zones.get(name) ?? "",
          segments: cutTerminated(inOrder),
        },
      ];
    })
    .sort(byName);
}

interface InstanceSeen {
  readonly subject: string;
  zone?: string;
  readonly segments: { fromMs: number; toMs: number; state: string; instanceId: string }[];
}

/** By id, in order of appearance; each state lasts until the next was seen. */
function instancesSeen(milestones: readonly Milestone[], endMs: number): ReadonlyMap<string, InstanceSeen> {
  const instances = new Map<string, InstanceSeen>();
  for (const { facet, subject, state, detail, seen } of milestones) {
    if (facet !== "instance") continue;
    const instanceId = String(detail?.["id"] ?? "");
    const instance = instances.get(instanceId) ?? { subject, segments: [] };
    instances.set(instanceId, instance);
    const zone = detail?.["zone"];
    if (typeof zone === "string") instance.zone = zone;
    const before = instance.segments.at(-1);
    if (before) before.toMs = seen;
    instance.segments.push({ fromMs: seen, toMs: endMs, state, instanceId });
  }
  return instances;
}

/** A replacement may start while the old one shuts down, but two running at once are separate machines. */
function ranAtOnce(segments: InstanceLife["segments"]): boolean {
  const running = segments.filter(({ state }) => state === "running");
  return running.some((one) =>
    running.some((other) => other.instanceId !== one.instanceId && one.fromMs < other.toMs && other.fromMs < one.toMs),
  );
}

/** EC2 keeps listing a terminated instance for a long time: its lane ends where the next one's begins. */
function cutTerminated(segments: InstanceLife["segments"]): InstanceLife["segments"] {
  return segments.map((one) => {
    if (one.state !== "terminated") return one;
    const next = segments.find((other) => other.instanceId !== one.instanceId && other.fromMs >= one.fromMs);
    return next ? { ...one, toMs: Math.min(one.toMs, next.fromMs) } : one;
  });
}

type LifeSegment = { -readonly [K in keyof InstanceLife["segments"][number]]: InstanceLife["segments"][number][K] };

/** The state that each milestone puts a pod or node in; null once it is gone. */
const states: Readonly<Record<string, string | null>> = {
  created: "pending",
  scheduled: "pending",
  registered: "pending",
  started: "started",
  ready: "ready",
  "not ready": "not ready",
  terminating: "terminating",
  gone: null,
};

/** The lives of the pods and nodes that were hit, and of their replacements, by uid. */
export function clusterLives(milestones: readonly Milestone[], endMs: number): InstanceLife[] {
  const lives = new Map<string, { name: string; zone: string; kind: "pod" | "node"; segments: LifeSegment[] }>();
  for (const { facet, subject, state, detail, seen } of milestones) {
    if (facet !== "pod" && facet !== "node") continue;
    const uid = String(detail?.["uid"] ?? subject);
    const life = lives.get(uid) ?? { name: subject, zone: "", kind: facet, segments: [] };
    lives.set(uid, life);
    life.zone = String(detail?.[facet === "pod" ? "node" : "zone"] ?? life.zone);
    const last = life.segments.at(-1);
    const now = states[state];
    // A terminating pod also becomes unready, which isn't shown separately.
    const goesOn = last !== undefined && (last.state === now || (last.state === "terminating" && now !== null));
    if (now === undefined || goesOn) continue;
    if (last) last.toMs = seen;
    if (now !== null) life.segments.push({ fromMs: seen, toMs: endMs, state: now, instanceId: uid });
  }
  return [...lives.values()].filter(({ segments }) => segments.length > 0);
}

/** Control planes notice late: what they still report as running or ready is `down` while its record says so. */
export function withDowntime(lives: readonly InstanceLife[], targets: readonly JudgedTarget[]): InstanceLife[] {
  const down = targets.filter(({ record }) => record.down);
  const byId = Map.groupBy(down, ({ target }) => target.id);
  const byNode = Map.groupBy(down, ({ target }) => (target.kind === "instance" ? target.node : undefined));
  return lives.map((life) => ({
    ...life,
    segments: life.segments.flatMap((segment) => {
      const own = (life.kind === "node" ? byNode.get(life.name) : byId.get(segment.instanceId)) ?? [];
      // The first report of a pod may only arrive after the fault.
      const isFirstReport = life.kind === "pod" && segment === life.segments.find(({ state }) => state === "ready");
      return own.reduce((parts, one) => parts.flatMap((part) => splitByDowntime(part, one, isFirstReport)), [segment]);
    }),
  }));
}

/** Only the state that it had when it went down is stale: a later one is news. */
function splitByDowntime(
  segment: LifeSegment,
  { target, record }: JudgedTarget,
  isFirstReport: boolean,
): LifeSegment[] {
  const fromMs = Math.max(record.down!.max, isFirstReport ? segment.fromMs : -Infinity);
  const isUp = segment.state === "running" || segment.state === "ready";
  if (!isUp || fromMs < segment.fromMs || fromMs >= segment.toMs) return [segment];
  const toMs = Math.max(fromMs, Math.min(segment.toMs, (target.survives && record.back?.max) ?? Infinity));
  return [
    { ...segment, toMs: fromMs },
    { ...segment, fromMs, toMs, state: "down" },
    { ...segment, fromMs: toMs },
  ].filter((part) => part.fromMs < part.toMs);
}
