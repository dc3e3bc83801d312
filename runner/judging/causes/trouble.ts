import type { JudgedConsistency } from "../../consistency/index.ts";
import { matchesPattern, shortName, type Bar, type Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { Cause } from "../facts/slo.ts";
import { faultBar } from "../history.ts";
import type { RecoveryFacts, SloFacts } from "../judged-run.ts";
import type { FaultHistory, History, ProbeHistory } from "../run-history.ts";
import { newsOf } from "../waterfall/steps.ts";

/** What a cause is looked for with. */
export interface CauseInput {
  readonly history: History;
  readonly recoveries: readonly RecoveryFacts[];
  readonly consistency: readonly JudgedConsistency[];
}

/**
 * An SLO that something went wrong with, and all that may say why. Times count from the first fault, in milliseconds.
 */
export interface Trouble extends CauseInput {
  readonly slo: SloFacts;
  readonly probe: ProbeHistory;
  /** From the first answer that was not good to the last; infinite where nothing good came after that. */
  readonly fromMs: number;
  readonly toMs: number;
  /** What was hit and that the probe may miss. */
  readonly missed: readonly Missed[];
}

/** Something that was hit, and what the platform told of it since, or of what came in its place. */
export interface Missed {
  readonly target: Target;
  readonly fault: FaultHistory;
  readonly begun: Bar;
  readonly news: readonly Milestone[];
}

/** Finds one kind of cause; undefined if it doesn't apply. */
export type FindCause = (trouble: Trouble) => Cause | undefined;

/** What delayed one of the missing targets. */
export interface Holdup<What> {
  /** Plain data, which may be the same for several. */
  readonly what: What;
  /** When it was over; left out where it was not. */
  readonly overMs?: number | undefined;
}

/** Needs a majority of etcd's voters; all other etcd probes need every one. */
const wantsMajority = new Set(["etcd-write", "etcd-quorum", "etcd-durability", "kube-api"]);

export function troubleOf(slo: SloFacts, probe: ProbeHistory, input: CauseInput): Trouble {
  const { history } = input;
  const { fromMs: beginMs, toMs: endMs } = slo.part ?? { fromMs: 0, toMs: history.endMs };
  let fromMs = Infinity;
  let toMs = -Infinity;
  for (const { observations } of probe.streams) {
    let overMs = -Infinity;
    observations.each((start, end, value) => {
      if (start < beginMs || start > endMs) return;
      if (value === "good") {
        if (overMs === Infinity) overMs = end;
        return;
      }
      fromMs = Math.min(fromMs, start);
      overMs = Infinity;
    });
    toMs = Math.max(toMs, overMs);
  }
  const missed = history.faults.flatMap((fault) =>
    fault.targets
      .filter((target) => concerns(probe, target, history))
      .map((target): Missed => {
        const begun = faultBar(fault);
        return {
          target,
          fault,
          begun,
          news: newsOf(target, history.milestones).filter(({ seen }) => seen >= begun.min),
        };
      }),
  );
  return { ...input, slo, probe, fromMs, toMs, missed };
}

/** Whether a probe of that kind may be bad because that target is down. */
export function concerns({ name, kind }: ProbeHistory, target: Target, { started }: History): boolean {
  const { role, owner, namespace } = started.scenario.probes[name]?.select ?? {};
  if (role !== undefined && !target.roles.includes(role)) return false;
  if (
    target.kind === "pod" &&
    ((owner !== undefined && !matchesPattern(target.workload ?? "", owner)) ||
      (namespace ?? target.namespace) !== target.namespace)
  )
    return false;
  if (isOfMachines(kind)) return target.kind === "instance";
  if (kind.startsWith("etcd-") || kind === "kube-api") return target.etcdMember !== undefined;
  return target.node !== undefined || (target.kind !== "instance" && target.kind !== "member");
}

/** Probes that only ask AWS: they don't see what runs on the machines. */
export function isOfMachines(kind: string): boolean {
  return kind === "asg-capacity" || kind === "instances-running" || kind === "volumes-attached";
}

/**
 * What delayed each of the missing targets. Only something that ended when the trouble did, or like the trouble never
 * ended, can have been its cause; and where a majority is enough, only what cost it.
 *
 * @returns the largest group that was held up alike
 */
export function eachHeldUp<What>(
  trouble: Trouble,
  holdupOf: (missed: Missed) => Holdup<What> | undefined,
): { what: What; missed: Missed[]; who: { targets: string[]; others: number } } | undefined {
  const found = trouble.missed.flatMap((missed) => {
    const holdup = holdupOf(missed);
    const overMs = holdup?.overMs ?? Infinity;
    const fits = overMs === Infinity ? trouble.toMs === Infinity : overMs > trouble.fromMs && overMs <= trouble.toMs;
    return holdup && fits ? [{ missed, what: holdup.what }] : [];
  });
  const quorum = trouble.history.plan?.quorum;
  if (quorum && wantsMajority.has(trouble.probe.kind) && quorum.voters - quorum.down - found.length >= quorum.needed)
    return undefined;
  const [alike] = [...Map.groupBy(found, ({ what }) => JSON.stringify(what)).values()].sort(
    (a, b) => b.length - a.length,
  );
  if (!alike) return undefined;
  const missed = alike.map((one) => one.missed);
  return {
    what: alike[0]!.what,
    missed,
    who: { targets: [...new Set(missed.map(({ target }) => calledOf(target)))], others: found.length - alike.length },
  };
}

function calledOf({ kind, name }: Target): string {
  return kind === "node" ? shortName(name) : name;
}

/**
 * The platform's own message, cut to as many sentences as it takes to say something: the rest is advice, and differs
 * from one to the next.
 */
export function gistOf(message: string): string {
  const enough = 40;
  const most = 220;
  let said = "";
  for (const sentence of message.trim().split(/(?<=[.!?])\s+/)) {
    if (said.length >= enough) break;
    said = `${said} ${sentence}`.trim();
  }
  return said.length > most ? `${said.slice(0, most)}…` : said.replace(/\.$/, "");
}
