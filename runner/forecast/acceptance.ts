/** The file of accepted risks, and what each of its entries accepts. */
import { z } from "zod";
import { isOnCalendar } from "../../scenarios/calendar.ts";
import { matchesPattern } from "../core/index.ts";
import type { Risk } from "./risk.ts";

const dayHelp = "give a date as YYYY-MM-DD, such as 2027-03-31";
const day = z
  .string({ error: dayHelp })
  .regex(/^\d{4}-\d\d-\d\d$/, { error: dayHelp, abort: true })
  .refine(isOnCalendar, { error: `there is no such date; ${dayHelp}` });

/** The file of accepted risks, next to an environment file. */
export const acceptedSchema = z.strictObject({
  accepted: z.array(
    z.strictObject({
      risk: z.string().min(1).describe("Its id, as shown by `--json`; `*` matches any text"),
      why: z.string().min(1).describe("Why it is accepted"),
      until: day.describe("The last day on which it is accepted"),
    }),
  ),
});

export type Acceptance = z.output<typeof acceptedSchema>["accepted"][number];

/** What ties a finding to the change that causes it. A platform's own risks have neither. */
interface Scope {
  readonly actions?: readonly string[] | undefined;
  readonly digest?: string | undefined;
}

type Acceptable = Pick<Risk, "id" | "open" | "accepted"> & Scope;

export const isDestructive = (action: string): boolean => action === "delete" || action === "replace";

/** The entry that accepts this finding of this change alone: `during etcd on replace @5d41402abc4b`. */
export function entryFor(id: string, { actions = [], digest }: Scope): string {
  return `${id}${actions.length > 0 ? ` on ${actions.join()}` : ""}${digest === undefined ? "" : ` @${digest}`}`;
}

type Entry = Scope & { readonly pattern: string };

function parseEntry(text: string): Entry {
  const [, pattern, actions, digest] =
    /^(.*?)(?: on ((?:(?:create|update|replace|delete)(?:, ?)?)+))?(?: @([\da-f]+))?$/s.exec(text)!;
  return { pattern: pattern!, actions: actions?.split(/, ?/), digest };
}

/** An entry that spells out such a kind of finding names the action already. */
const namesDestruction = /^(removed|[a-z-]+-(deleted|destroyed)) /;

function accepts(entry: Entry, { id, actions, digest }: Acceptable): boolean {
  if (!matchesPattern(id, entry.pattern)) return false;
  // A risk that was accepted with its change stays accepted once that is applied.
  if (!actions) return entry.digest === undefined ? !entry.actions : entry.pattern === id;
  if (entry.digest !== undefined && entry.digest !== digest) return false;
  if (entry.actions) return actions.length > 0 && actions.every((one) => entry.actions!.includes(one));
  return !actions.some(isDestructive) || namesDestruction.test(entry.pattern);
}

/**
 * Marks each risk that someone has accepted. A risk whose acceptance has expired counts again.
 *
 * @param today UTC: `2026-12-20`
 */
export function withAccepted<T extends Acceptable>(
  risks: readonly T[],
  acceptances: readonly Acceptance[],
  today: string,
): T[] {
  const latestFirst = acceptances
    .map((one) => ({ ...one, ...parseEntry(one.risk) }))
    .sort((a, b) => (a.until < b.until ? 1 : -1));
  return risks.map((risk) => {
    const own = latestFirst.find((entry) => accepts(entry, risk));
    if (!own) return risk;
    const { why, until } = own;
    const isOver = until < today;
    return { ...risk, open: isOver, accepted: { why, until, isOver } };
  });
}
