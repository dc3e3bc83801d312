import type { JudgedConsistency } from "../../consistency/index.ts";
import { isOwnedBy, shortName, type Bar, type Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { Cause } from "../facts/slo.ts";
import { faultBar } from "../fault-times.ts";
import type { RecoveryFacts, SloFacts } from "../judged-run.ts";
import type { FaultHistory, History, ProbeHistory } from "../run-history.ts";
import { newsOf } from "../waterfall/steps.ts";

export interface CauseInput {
  readonly history: History;
  readonly recoveries: readonly RecoveryFacts[];
  readonly consistency: readonly JudgedConsistency[];
}

/** An SLO that didn't hold, with the evidence. Times count from the first fault. */
export interface Trouble extends CauseInput {
  readonly slo: SloFacts;
  readonly probe: ProbeHistory;
  /** From the first answer that wasn't good to the last; infinite if it never became good again. */
  readonly fromMs: number;
  readonly toMs: number;
  /** The targets that this probe may depend on. */
  readonly missed: readonly Missed[];
}

export interface Missed {
  readonly target: Target;
  readonly fault: FaultHistory;
  readonly begun: Bar;
  readonly news: readonly Milestone[];
}

/** A delay only explains a trouble if it took up this share of its time. */
export const minShare = 1 / 3;

export type FindCause = (trouble: Trouble) => Cause | undefined;

interface Holdup<What> {
  /** Plain data; several targets may share it. */
  readonly what: What;
  /** Left out if it never ended. */
  readonly overMs?: number | undefined;
}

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
export function concerns({ name, traits }: ProbeHistory, target: Target, { started }: History): boolean {
  const { role, owner, namespace } = started.scenario.probes[name]?.select ?? {};
  if (role !== undefined && !target.roles.includes(role)) return false;
  if (target.kind === "pod" && (!isOwnedBy(target, owner) || (namespace ?? target.namespace) !== target.namespace))
    return false;
  if (isOfMachines({ traits })) return target.kind === "instance";
  if (traits.layer === "etcd" || traits.layer === "api-server") return target.etcdMember !== undefined;
  return target.node !== undefined || (target.kind !== "instance" && target.kind !== "member");
}

/** Probes that only ask AWS: they don't see what runs on the machines. */
export function isOfMachines({ traits: { layer } }: Pick<ProbeHistory, "traits">): boolean {
  return layer === "machines" || layer === "volumes";
}

/**
 * The largest group of missing targets with the same holdup. A holdup only counts if it ended when the trouble did, or
 * neither ended. For a probe that needs a majority, the holdups must have cost the quorum.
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
  if (quorum && trouble.probe.traits.needsMajority && quorum.voters - quorum.down - found.length >= quorum.needed)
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

/** The first informative sentences of the platform's message; the rest is advice, and varies. */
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
