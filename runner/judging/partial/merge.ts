import { rounded } from "../../core/index.ts";
import type { Outage } from "../judged-run.ts";
import type { Downtime } from "./clients.ts";
import { failuresBetween, tally, type FailureLog } from "./failures.ts";

/** `client` is set if it is the outage of one client, `isInferred` if its ends were estimated from the failures' pace. */
export type Candidate = Outage & { readonly client?: Downtime; readonly isInferred?: true };

type Span = Pick<Outage, "start" | "end">;

/** A share of the failures that counts as all of them: a few answers at the edges of an outage overlap. */
const nearlyAll = 0.9;
/** A report names no more clients than this. */
const maxNamed = 50;

/** Joins the outages that describe the same event, and says of each whom it affected. */
export function merged(candidates: readonly Candidate[], log: FailureLog): Outage[] {
  const groups: { untilMs: number; all: Candidate[] }[] = [];
  // Error bars that merely touch don't make two outages one, so each is placed by its first and last failure.
  const placed = candidates.map((one) => {
    const failures = failuresIn(one, log);
    const fromMs = Math.min(one.start.max, failures[0]?.firstMs ?? Infinity);
    return { one, fromMs, toMs: one.end ? Math.max(one.end.min, failures.at(-1)?.lastMs ?? fromMs) : Infinity };
  });
  for (const { one, fromMs, toMs } of placed.sort((a, b) => a.fromMs - b.fromMs)) {
    if (fromMs > (groups.at(-1)?.untilMs ?? -Infinity)) groups.push({ untilMs: -Infinity, all: [] });
    groups.at(-1)!.all.push(one);
    groups.at(-1)!.untilMs = Math.max(groups.at(-1)!.untilMs, toMs);
  }
  return groups.flatMap(({ all }) =>
    all.every(isPlain)
      ? all.map((one) => ({ ...one, ...(!isTotal(one, log) && { partial: shareOf(one, log) }) }))
      : joined(all, log),
  );
}

/** Whether a time in which nobody was served is too large a part of a partial outage to be a run of bad luck. */
export function isNotableTotal(totalMs: number, outageMs: number): boolean {
  return totalMs >= Math.max(1_000, outageMs / 4);
}

function isPlain({ client, isInferred }: Candidate): boolean {
  return !client && !isInferred;
}

function failuresIn({ start, end }: Span, log: FailureLog) {
  // The requests at the ends of an error bar were good, or only just sent.
  return failuresBetween(log, start.min, end?.max ?? Infinity).filter(
    ({ firstMs }) => firstMs < (end?.max ?? Infinity),
  );
}

function isTotal(outage: Span, log: FailureLog): boolean {
  const { failed, good } = tally(failuresIn(outage, log));
  return failed >= nearlyAll * (failed + good);
}

function shareOf(outage: Span, log: FailureLog): NonNullable<Outage["partial"]> {
  const { failed, good } = tally(failuresIn(outage, log));
  return { share: rounded(failed / (failed + good), 4), failed, of: failed + good };
}

function joined(all: readonly Candidate[], log: FailureLog): Outage {
  const clients = all.flatMap(({ client }) => client ?? []);
  const ofClients = clients.reduce((sum, { failed }) => sum + failed, 0);
  // If its clients account for the failures, their own outages are exact, and the worst of them counts.
  const isExplained = clients.length > 0 && ofClients >= nearlyAll * shareOf(spanOf(all), log).failed;
  const parts = isExplained ? all.filter((one) => one.client ?? (!one.isInferred && isTotal(one, log))) : all;
  const { start, end: widestEnd } = spanOf(parts);
  const most = (of: (one: Candidate) => number): number => parts.reduce((high, one) => Math.max(high, of(one)), 0);
  // A part that is shorter than its requests' timeout ends when the first of them gave up, which proves no length.
  const lastMs = most((one) =>
    one.length.min > 0 || isPlain(one) ? (one.end?.min ?? Infinity) : (failuresIn(one, log).at(-1)?.lastMs ?? 0),
  );
  const end = widestEnd && { ...widestEnd, min: Math.min(widestEnd.min, Math.max(start.max, lastMs)) };
  // A total outage within a partial one may have been noticed sooner, or have lasted longer.
  const certainMs = end && !isExplained && parts.some(({ isInferred }) => isInferred) ? end.min - start.max : 0;
  const wholeMs = (end?.max ?? Infinity) - start.min;
  const { lengthMs, why } = parts.reduce((a, b) => (b.lengthMs > a.lengthMs ? b : a));
  const names = [...new Set(clients.map(({ client }) => client))].sort((a, b) =>
    a.localeCompare(b, "en", { numeric: true }),
  );
  const totalMs = most((one) => (isPlain(one) && isTotal(one, log) ? one.lengthMs : 0));
  return {
    start,
    end,
    length: {
      min: Math.max(
        certainMs,
        most(({ length }) => length.min),
      ),
      max: Math.max(
        most(({ length }) => length.max),
        isExplained ? 0 : wholeMs,
      ),
    },
    lengthMs,
    why,
    partial: {
      ...shareOf({ start, end }, log),
      ...(isExplained && { clients: names.slice(0, maxNamed) }),
      ...(isNotableTotal(totalMs, lengthMs) && { totalMs }),
    },
  };
}

function spanOf(outages: readonly Outage[]): Span {
  const least = (of: (one: Outage) => number): number => outages.reduce((low, one) => Math.min(low, of(one)), Infinity);
  const end = { min: -least((one) => -(one.end?.min ?? Infinity)), max: -least((one) => -(one.end?.max ?? Infinity)) };
  const start = { min: least((one) => one.start.min), max: least((one) => one.start.max) };
  return { start, end: end.max === Infinity ? null : end };
}
