import { z } from "zod";
import { advice, jsonOf, Refused } from "../../core/index.ts";
import type { Shared } from "./compare-and-swap.ts";

const oneHold = z.object({
  reason: z.string(),
  /** Self-reported. */
  by: z.string(),
  /** UTC; omitted if unknown. */
  since: z.string().optional(),
});

/** `earlier`: the holds that other people had set before this one, newest first. Each is released by itself. */
const holdSchema = oneHold.extend({ earlier: z.array(oneHold).optional() });

/** `isInherited`: it was set under another lock than the environment has now. */
type OneHold = Readonly<z.output<typeof oneHold> & { isInherited?: true }>;

/** Somebody wants no drill to run in an environment, until they release it. */
export type Hold = OneHold & { readonly earlier?: readonly OneHold[] | undefined };

/** Reading throws an ExpectedError if it is unclear whether there is a hold. */
export type HoldPlace = Shared<Hold | undefined>;

/**
 * Any text counts as a hold, so that one can be set without firedrill and a typo can't let a drill start.
 *
 * @param otherwise what is known about the author, if the text is just a reason
 */
export function holdIn(text: string, otherwise: Omit<OneHold, "reason">): Hold {
  return (
    holdSchema.safeParse(jsonOf(text)).data ?? { reason: text.trim().slice(0, 500) || "no reason given", ...otherwise }
  );
}

export function separate(hold: Hold | undefined): OneHold[] {
  if (!hold) return [];
  const { earlier = [], ...newest } = hold;
  return [newest, ...earlier];
}

const isAmong = (holds: readonly OneHold[], { reason, by, since }: OneHold): boolean =>
  holds.some((one) => one.reason === reason && one.by === by && one.since === since);

export function joined(holds: readonly OneHold[]): Hold | undefined {
  const [newest, ...earlier] = holds.filter((one, index) => !isAmong(holds.slice(0, index), one));
  return newest && { ...newest, ...(earlier.length > 0 && { earlier }) };
}

/** Sets a hold, in place of an earlier one by the same person. */
export function addHold(place: HoldPlace, own: OneHold): Promise<Hold | undefined> {
  return place.change((now) => joined([own, ...separate(now).filter(({ by }) => by !== own.by)]));
}

/** Releases these holds and no other. @returns what remains */
export function releaseHolds(place: HoldPlace, lifted: readonly OneHold[]): Promise<Hold | undefined> {
  return place.change((now) => {
    const rest = separate(now).filter((one) => !isAmong(lifted, one));
    return rest.length === separate(now).length ? now : joined(rest);
  });
}

/**
 * A hold in any of these places counts, and a change is made to each in turn. A place that is down doesn't keep the
 * others from being changed; its error is thrown at the end.
 */
export function allOf(places: () => readonly HoldPlace[]): HoldPlace {
  const change: HoldPlace["change"] = async (decide) => {
    const found = [];
    const errors: unknown[] = [];
    for (const place of places())
      found.push(...separate(await place.change(decide).catch((error: unknown) => void errors.push(error))));
    if (errors.length > 0) throw errors[0];
    return joined(found);
  };
  const read = async (): Promise<Hold | undefined> => {
    const found = [];
    for (const place of places()) found.push(...separate(await place.read()));
    return joined(found);
  };
  return { read, change };
}

/** A place whose holds count until they are released, but which takes no new ones. */
export function onlyReleased({ read, change }: HoldPlace): HoldPlace {
  return {
    read,
    change: (decide) =>
      change((now) => {
        const next = decide(now);
        return separate(next).every((one) => isAmong(separate(now), one)) ? next : now;
      }),
  };
}

/** Who holds it and why: `incident 42 (by ada@ops-1, since 2026-12-25T18:00:00.000Z)`. */
export function holdText({ reason, by, since, isInherited, earlier = [] }: Hold): string {
  const reach = isInherited ? ", under another lock, so it may not reach other machines" : "";
  const own = `${reason} (by ${by}${since === undefined ? "" : `, since ${since}`}${reach})`;
  return [own, ...earlier.map(holdText)].join(", and ");
}

/**
 * Why nothing may start because of a hold; undefined when there is none.
 *
 * @throws ExpectedError if the hold can't be read, which also blocks the start
 */
export async function whyOnHold(place: HoldPlace): Promise<string | undefined> {
  const hold = await place.read();
  return (
    hold && `the environment is on hold: ${holdText(hold)}; no drill starts until you run: ${advice("stop --release")}`
  );
}

/** @throws Refused when the environment is on hold; ExpectedError when that can't be read */
export async function requireNoHold(place: HoldPlace): Promise<void> {
  const why = await whyOnHold(place);
  if (why !== undefined) throw new Refused([why]);
}
