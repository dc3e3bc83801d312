import { shortName, type Bar, type Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { Remark } from "../facts/run.ts";
import { hitBar } from "../fault-times.ts";
import type { RecoveryFacts, StepFacts } from "../judged-run.ts";
import type { History } from "../run-history.ts";

export type Step = Omit<StepFacts, "tookMs">;

export interface WayBack {
  readonly steps: readonly Step[];
  /** The name of the last required step. */
  readonly last: string;
  /** Why nothing has to come in its place, where that is so. */
  readonly notReplaced?: RecoveryFacts["notReplaced"];
}

export type WaterfallInput = Pick<
  History,
  "rules" | "started" | "faults" | "milestones" | "probes" | "phases" | "endMs" | "changes" | "silent"
>;

export const notSeen: Remark = { code: "not-seen" };

export function detailOf(detail: unknown): Remark | undefined {
  return typeof detail === "string" && detail !== "" ? { code: "detail", detail } : undefined;
}

/** Subjects are short names; for an etcd member also its full name, its id, or its address and port. */
export function isOf(subject: string, { name, etcdMember, etcdHost }: Target): boolean {
  if (etcdHost !== undefined && (subject === shortName(etcdHost) || subject.startsWith(`${etcdHost}:`))) return true;
  return subject === name || shortName(subject) === name || (etcdMember !== undefined && subject === etcdMember);
}

/**
 * Whether a milestone is about a target or its replacement: any machine of its group, or anything else with its name.
 * Older journals have no groups, so the name decides.
 */
function isNamesake({ facet, subject, detail }: Milestone, target: Target): boolean {
  const group = detail?.["group"];
  if ((facet === "instance" || facet === "group") && group !== undefined)
    return group === (target.group ?? target.pool);
  if (!isOf(subject, target)) return false;
  return facet !== "dns" || target.host === undefined || detail?.["name"] === target.host;
}

export function newsOf(target: Target, milestones: readonly Milestone[]): Milestone[] {
  const volumes = milestones.filter(({ facet }) => facet === "volume");
  const held = volumes.filter(({ detail }) => detail?.["instance"] === target.id);
  const disks = new Set(
    (held.length > 0 ? held : volumes.filter((one) => isNamesake(one, target))).map(({ detail }) => detail?.["id"]),
  );
  return milestones.filter((one) => (one.facet === "volume" ? disks.has(one.detail?.["id"]) : isNamesake(one, target)));
}

/** A change happened after the old state was last seen, and after the fault that caused it. */
export function barOf({ notYet, seen }: Pick<Milestone, "notYet" | "seen">, begun: Bar): Bar {
  return { min: Math.min(seen, Math.max(notYet ?? begun.min, begun.min)), max: seen };
}

export function stepOf(
  step: string,
  milestone: Milestone | undefined,
  begun: Bar,
  source: string,
  remark?: Remark,
): Step {
  if (!milestone) return { step, at: null, source, remark: notSeen };
  return { step, at: barOf(milestone, begun), source: milestone.source, ...(remark && { remark }) };
}

export interface Lost {
  readonly key: string;
  readonly atMs: number;
  fits(newcomer: Milestone): boolean;
}

/**
 * Pairs each loss, in order, with the first later newcomer that fits, as nothing records what replaced what.
 * `newcomers` must be sorted by time.
 */
export function inTurn(
  lost: readonly Lost[],
  newcomers: readonly Milestone[],
  idOf: (newcomer: Milestone) => string,
): Map<string, string> {
  const found = new Map<string, string>();
  const taken = new Set<string>();
  for (const one of lost.toSorted((a, b) => a.atMs - b.atMs)) {
    const newcomer = newcomers.find(
      (candidate) => candidate.seen >= one.atMs && !taken.has(idOf(candidate)) && one.fits(candidate),
    );
    if (!newcomer) continue;
    taken.add(idOf(newcomer));
    found.set(one.key, idOf(newcomer));
  }
  return found;
}

/**
 * The replacement for each lost machine: one with its name, or else any from its group, assigned in turn. One that
 * ended without ever running replaces nothing.
 *
 * @returns instance ids, by {@link lossKey}
 */
export function newcomersOf({ faults, milestones, rules }: WaterfallInput): ReadonlyMap<string, string> {
  const lives = Map.groupBy(
    milestones.filter(({ facet }) => facet === "instance"),
    ({ detail }) => detail?.["id"],
  );
  const arrivals = [...lives.values()].flatMap((life) => arrivalIn(life, rules) ?? []).sort((a, b) => a.seen - b.seen);
  const lost: (Lost & { readonly target: Target })[] = faults.flatMap((fault) => {
    const machines = fault.targets.filter(({ kind, survives }) => kind === "instance" && !survives);
    return machines.map((target) => {
      const begun = hitBar(fault, target);
      const fits = (one: Milestone): boolean => one.detail?.["id"] !== target.id && isNamesake(one, target);
      return { key: lossKey(target, begun), atMs: begun.min, fits, target };
    });
  });
  const named = inTurn(
    lost.map(({ target, fits, ...one }) => ({
      ...one,
      fits: (newcomer) => isOf(newcomer.subject, target) && fits(newcomer),
    })),
    arrivals,
    idOf,
  );
  const taken = new Set(named.values());
  const others = inTurn(
    lost.filter(({ key }) => !named.has(key)),
    arrivals.filter((one) => !taken.has(idOf(one))),
    idOf,
  );
  return new Map([...named, ...others]);
}

function idOf({ detail }: Milestone): string {
  return String(detail?.["id"]);
}

/** Something may be lost more than once, by several faults. */
export function lossKey({ id }: Target, { min }: Bar): string {
  return `${id} ${min}`;
}

/** A machine of a warm pool was there before, and arrives when it is started. */
function arrivalIn(life: readonly Milestone[], rules: number): Milestone | undefined {
  return hasFailed(life) ? undefined : life.find(({ state }) => rules < 3 || state !== "stopped");
}

function hasFailed(life: readonly Milestone[]): boolean {
  return life.at(-1)?.state === "terminated" && life.every(({ state }) => state !== "running");
}
