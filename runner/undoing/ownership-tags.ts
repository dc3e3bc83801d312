import { advice, jsonOf, pauseMs, type Clock } from "../core/index.ts";
import { z } from "zod";
import type { FaultContext, InjectContext, TaggedResource, PlanContext } from "../kinds/index.ts";
import { codeOf, listLimits } from "../platform/index.ts";

type Tags = Readonly<Record<string, string>>;

/** The tags of everything that a run creates or changes: an undo finds its resources by them, and touches nothing else. */
export const ownershipTagKeys = {
  run: "firedrill:run",
  drill: "firedrill:drill",
  /** The fault's id in the drill: one run may have several faults of a kind. */
  fault: "firedrill:fault",
  /** UTC: after this time, anyone who finds the resource may treat it as left over. */
  expires: "firedrill:expires",
  /**
   * How to restore it without a journal: {@link Note} as JSON. A value too long for one tag continues in
   * `firedrill:undo.2`, …
   */
  undo: "firedrill:undo",
} as const;

/** How long after its latest end a fault is overdue: time for its run or watchdog to undo it, and for clocks to differ. */
export const expiryGraceMs = 60_000;

/**
 * What {@link ownershipTagKeys.undo} holds. A change of its shape, or of what a kind leaves, is a new version or a new
 * kind.
 */
const noteSchema = z.strictObject({
  v: z.literal(1),
  kind: z.string(),
  /** The name in the environment file. */
  environment: z.string(),
  /** UTC, when it was marked. */
  since: z.iso.datetime(),
  /** What the kind recorded about this resource, including its original values. */
  left: z.unknown(),
});
type Note = z.output<typeof noteSchema>;

/** AWS's limit, in characters. */
const longestValue = 256;
const mostTags = listLimits["tags of a resource"];

export type TagContext = Pick<InjectContext, "run" | "clock" | "kind" | "world">;

/**
 * @param lastsMs how long the fault is to last, as far as the drill says
 * @param left what an undo needs to know about this resource and can't read from it later
 */
export function ownershipTagsFor(
  fault: string,
  lastsMs: number,
  left: object,
  { run, clock, kind, world }: TagContext,
): Tags {
  const note: Note = {
    v: 1,
    kind,
    environment: world.environment.name,
    since: new Date(clock.wall()).toISOString(),
    left,
  };
  return {
    [ownershipTagKeys.run]: run.id,
    [ownershipTagKeys.drill]: run.drill,
    [ownershipTagKeys.fault]: fault,
    [ownershipTagKeys.expires]: new Date(clock.wall() + lastsMs + expiryGraceMs).toISOString(),
    [ownershipTagKeys.undo]: asciiJson(note),
  };
}

/** Fits ownership tags to AWS's maximum length of a value: the overflow continues in the next tag. */
export function inTags(marks: Tags): Tags {
  const text = marks[ownershipTagKeys.undo] ?? "";
  const parts = text.match(new RegExp(`.{1,${longestValue}}`, "g")) ?? [];
  return {
    ...marks,
    ...Object.fromEntries(
      parts.map((part, index) => [index === 0 ? ownershipTagKeys.undo : `${ownershipTagKeys.undo}.${index + 1}`, part]),
    ),
  };
}

/** No spaces, which might get trimmed, and no characters that count as two. */
function asciiJson(value: object): string {
  return JSON.stringify(value).replaceAll(
    /[^!-~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** An objection if the ownership tags would exceed AWS's limit of tags per resource; otherwise none. */
export function noRoomFor(name: string, tags: Tags | undefined, left: object, environment: string): string[] {
  const had = Object.keys(tags ?? {}).filter((key) => !key.startsWith("aws:")).length;
  const note: Note = { v: 1, kind: "k".repeat(40), environment, since: new Date(0).toISOString(), left };
  const needed = Object.keys(ownershipTagKeys).length - 1 + Math.ceil(asciiJson(note).length / longestValue);
  if (had + needed <= mostTags) return [];
  return [
    `${name} has ${had} tags, and ${needed} more are needed to record how to undo the fault; AWS allows ${mostTags}: select fewer targets at a time, or remove tags`,
  ];
}

export interface Mark {
  readonly run: string;
  readonly drill: string;
  readonly fault: string;
  /** UTC: from then on it is overdue. */
  readonly expires?: string | undefined;
  /** Undefined when it can't be parsed: a newer firedrill wrote it, or somebody has edited it. */
  readonly note: Note | undefined;
}

/** Undefined if there are no ownership tags at all. */
export function ownershipOf(tags: Tags): Mark | undefined {
  const marks = ownershipTagsAmong(tags);
  if (Object.keys(marks).length === 0) return undefined;
  const {
    [ownershipTagKeys.run]: run = "",
    [ownershipTagKeys.drill]: drill = "",
    [ownershipTagKeys.fault]: fault = "",
    [ownershipTagKeys.expires]: expires,
  } = marks;
  return { run, drill, fault, expires, note: run === "" || fault === "" ? undefined : noteIn(marks) };
}

function noteIn(marks: Tags): Note | undefined {
  let text = "";
  for (let part = 1; ; part += 1) {
    const more = marks[part === 1 ? ownershipTagKeys.undo : `${ownershipTagKeys.undo}.${part}`];
    if (more === undefined) break;
    text += more;
  }
  return noteSchema.safeParse(jsonOf(text)).data;
}

/**
 * What a kind recorded on resources of one type, for a fault's `fromTags`.
 *
 * @throws if one has a different type, or doesn't match the schema
 */
export function readLeft<T>(
  resources: readonly TaggedResource[],
  type: string,
  schema: z.ZodType<T>,
): (Omit<TaggedResource, "left"> & { readonly left: T })[] {
  return resources.map((resource) => {
    if (resource.type !== type)
      throw new Error(`${resource.type} ${resource.name} is not what this kind marks (${type})`);
    return { ...resource, left: schema.parse(resource.left) };
  });
}

/** Whether something carries the ownership tags of this fault of this run. */
export function isTaggedBy(tags: Tags | undefined, fault: string, { run }: Pick<FaultContext, "run">): boolean {
  return tags?.[ownershipTagKeys.run] === run.id && tags[ownershipTagKeys.fault] === fault;
}

/** The EC2 filters that find the resources with the ownership tags of this fault of this run. */
export function ownershipFilter({
  run,
  fault,
}: Pick<FaultContext, "run"> & { readonly fault: string }): Record<string, readonly string[]> {
  return { [`tag:${ownershipTagKeys.run}`]: [run.id], [`tag:${ownershipTagKeys.fault}`]: [fault] };
}

export function ownershipTagsAmong(tags: Tags | undefined): Tags {
  return Object.fromEntries(Object.entries(tags ?? {}).filter(([key]) => isOwnershipTag(key)));
}

/** Other tags may start with our name, such as an opt-in tag set by users. */
function isOwnershipTag(key: string): boolean {
  return Object.values<string>(ownershipTagKeys).includes(key) || /^firedrill:undo\.\d+$/.test(key);
}

/** An objection if another run has already tagged it; otherwise undefined. */
export function alreadyTagged(name: string, tags: Tags | undefined): string | undefined {
  const run = tags?.[ownershipTagKeys.run];
  return run === undefined
    ? undefined
    : `${name} carries the tags of run ${run}; undo that first: ${advice("recover", run)}, or without its journal: ${advice("recover --sweep")}`;
}

/**
 * Looks at the AWS resources that a fault will change. AWS keeps reporting a run's tags and resources after everything
 * was restored, so objections are rechecked for a while.
 */
export async function waitOutStaleTags<T extends { readonly marked: readonly string[] }>(
  { waitToRetry }: Pick<PlanContext, "waitToRetry">,
  look: () => Promise<T>,
): Promise<T> {
  for (;;) {
    const found = await look();
    if (found.marked.length === 0 || !(await waitToRetry?.())) return found;
  }
}

/** AWS is only eventually consistent: something just created or changed may not be reported yet. */
const settlesMs = 3_000;
/** Calls on a resource that was just created fail until it is visible. */
const visibleWithinMs = 15_000;
const lookAgainMs = 300;

/**
 * How many polls in a row may fail: starting over after each failure would never finish if every third response is
 * lost.
 */
const mostFailures = 3;

/**
 * Polls until something is found, or long enough to conclude that there is nothing.
 *
 * @throws the poll's error, after several failures in a row
 */
export async function lookUntilFound<T>(
  clock: Clock,
  signal: AbortSignal,
  look: () => Promise<T[]>,
  forMs = settlesMs,
): Promise<T[]> {
  const sinceMs = clock.now();
  for (let failures = 0; ;) {
    try {
      const found = await look();
      failures = 0;
      if (found.length > 0 || clock.now() - sinceMs >= forMs) return found;
    } catch (error) {
      failures += 1;
      if (failures === mostFailures || signal.aborted) throw error;
    }
    await clock.sleep(pauseMs(sinceMs, clock), signal);
  }
}

/** Retries while the service says that a newly created resource doesn't exist. */
export async function onceVisible<T>(clock: Clock, signal: AbortSignal, call: () => Promise<T>): Promise<T> {
  const untilMs = clock.now() + visibleWithinMs;
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!codeOf(error).includes("NotFound") || clock.now() >= untilMs) throw error;
    }
    await clock.sleep(lookAgainMs, signal);
  }
}

/**
 * Polls until the condition is true.
 *
 * @param otherwise what is amiss; undefined while nothing is known to be
 * @throws the reason of the signal or of a stopping run; an Error with `otherwise` after `forMs`
 */
export async function waitUntil(
  { clock, signal, stopping, awaits }: Pick<FaultContext, "clock" | "signal" | "stopping" | "awaits">,
  forMs: number,
  otherwise: string | (() => string | undefined),
  isSo: () => Promise<boolean>,
): Promise<void> {
  const sinceMs = clock.now();
  const says = (): string | undefined => (typeof otherwise === "string" ? otherwise : otherwise());
  let said = says();
  awaits?.(said);
  while (!(await isSo())) {
    stopping?.throwIfAborted();
    if (clock.now() - sinceMs >= forMs) throw new Error(says() ?? "the platform has not confirmed the result in time");
    if (says() !== said) awaits?.((said = says()));
    await clock.sleep(pauseMs(sinceMs, clock), signal);
  }
  awaits?.(undefined);
}
