import { count, listed } from "../../runner/core/counts.ts";
import { time } from "../../runner/core/durations.ts";
import type { JudgedObserver, SloFacts, Unchecked } from "../../runner/judging/index.ts";
import { clauses, firstLabel, was } from "./sentences.ts";
import { moment } from "./times.ts";

export const observerName = (name: string): string => (name === "here" ? "firedrill's own machine" : name);

export const observerRemoved = "their observer was removed from that node during the run";

export function untestedWaysInWords({ service, names, why }: Unchecked): string {
  return `${service === "etcd" ? service : `Service ${service!}`} via ${listed(names, 3)} (${why ?? observerRemoved})`;
}

export function mapCaption({ fromMs, toMs }: { readonly fromMs: number; readonly toMs: number }): string {
  return `A row for each observer, a column for each target. Each strip runs from ${moment(fromMs)} to ${moment(toMs)}; a dashed line is an injection.`;
}

/** To end an objective with. */
export function forWhom({ slo: { observers } }: Pick<SloFacts, "slo">): string {
  if (observers === undefined) return "";
  return `, for ${observers === "all" ? "every observer" : observers === "any" ? "at least one observer" : `${observers} of the observers`}`;
}

export function amongInWords({ among }: SloFacts): string | undefined {
  if (!among) return undefined;
  const { held, of, needed, observer } = among;
  return `it held for ${held} of ${count(of, "observer")}, and ${needed === of ? "all" : needed} ${was(needed)} needed (the figures are from ${observerName(observer)})`;
}

/** Where it ran, and what there is to know about it. */
export function aboutObserver({ name, zone, node, hitBy, restarts, clockMs }: JudgedObserver): string {
  return clauses(
    [zone !== name && zone, node !== undefined && firstLabel(node)].filter(Boolean).join(", "),
    hitBy !== undefined && `hit by ${hitBy}`,
    restarts > 0 && `replaced ${restarts === 1 ? "once" : `${restarts} times`}`,
    clockMs > 0 && `clock ± ${time(clockMs, "up")}`.replaceAll(" ", "\u00a0"),
  );
}
