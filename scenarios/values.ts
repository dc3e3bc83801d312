import { z } from "zod";
import { durationPattern, durationRemedy, formatDuration, longestDurationMs, parseDuration } from "./duration.ts";

// A process reads only a few documents, so compiling the schemas first would cost more than it saves.
z.config({ jitless: true });

const wrongDuration = ({ input }: { input?: unknown }): string => durationRemedy(input);

export const duration = z
  .codec(z.string({ error: wrongDuration }).regex(durationPattern, { error: wrongDuration, abort: true }), z.number(), {
    decode: (text) => parseDuration(text)!,
    encode: formatDuration,
  })
  .refine((durationMs) => durationMs <= longestDurationMs, {
    error: `give at most ${formatDuration(longestDurationMs)}, which is ten years`,
  })
  .meta({ id: "duration", description: "A duration with its unit: 250ms, 5s, 8m, 1h30m, 30d" });

export const positiveDuration = duration
  .refine((durationMs) => durationMs > 0, { error: "give more than zero" })
  .meta({
    id: "positive-duration",
    description: "A duration with its unit, more than zero: 250ms, 5s, 8m, 1h30m, 30d",
  });

const percentageHelp = "give a percentage from 0% to 100%, such as 99.95%";

/** A percentage such as `99.95%`, read as a ratio from 0 to 1. */
export const percentage = z
  .codec(
    z.string({ error: percentageHelp }).regex(/^\d{1,3}(?:\.\d{1,6})? ?%$/, { error: percentageHelp, abort: true }),
    z.number(),
    {
      // Round through a decimal string, so that 99.95% becomes the number closest to 0.9995 despite the division's
      // error.
      decode: (text) => Number((Number.parseFloat(text) / 100).toFixed(8)),
      encode: (ratio) => `${Number((ratio * 100).toFixed(6))}%`,
    },
  )
  .refine((ratio) => ratio <= 1, { error: percentageHelp })
  .meta({ id: "percentage", description: "A percentage from 0% to 100%: 99.95%" });

const rateHelp = "give a rate with its unit, such as 50/s or 30/m";
const rateLimits = "give at most 999999 a second or a minute, with at most three decimals";
const perUnit = { s: 1, m: 60 } as const;

/** The text that {@link rate} reads back to the same number. */
export function formatRate(perSecond: number): string {
  const rounded = Number(perSecond.toFixed(3));
  return rounded === perSecond ? `${rounded}/s` : `${Number((perSecond * perUnit.m).toFixed(3))}/m`;
}

/** A rate such as `50/s` or `30/m`, read as a number per second. */
export const rate = z
  .codec(
    z.string({ error: rateHelp }).regex(/^\d{1,6}(?:\.\d{1,3})?\/[sm]$/, {
      error: ({ input }) => (/^\d+(?:\.\d+)?\/[sm]$/.test(String(input)) ? rateLimits : rateHelp),
      abort: true,
    }),
    z.number(),
    {
      decode: (text) => Number.parseFloat(text) / perUnit[text.at(-1) as keyof typeof perUnit],
      encode: formatRate,
    },
  )
  .refine((perSecond) => perSecond > 0, { error: "give more than zero" })
  .meta({ id: "rate", description: "A rate with its unit: 50/s, 30/m" });

const identifierHelp = "give a name of lower-case letters, digits and dashes that starts with a letter";

export const identifier = z.string({ error: identifierHelp }).regex(/^[a-z][a-z0-9-]*$/, { error: identifierHelp });

const wallHelp = `${identifierHelp}, or such a name after "wall ", for a wall of the environment`;

/** What a run can stop on: a probe of the drill, or a wall of its environment, which it watches as `wall <name>`. */
export const watched = z.string({ error: wallHelp }).regex(/^(?:wall )?[a-z][a-z0-9-]*$/, { error: wallHelp });
export const isWall = (probe: unknown): boolean => typeof probe === "string" && probe.startsWith("wall ");

/** Parameter values as `--set` takes them: `name=value`. */
export function settingTexts(set: Readonly<Record<string, string | number | boolean>> = {}): string[] {
  return Object.entries(set).map(([name, value]) => `${name}=${value}`);
}

export const parameterValue = z.union([z.string(), z.number(), z.boolean()], {
  error: "give a string, a number, or true or false",
});

/** For a drill that a suite or a game day lists. */
export const undoEarlyOverride = z
  .literal(false, { error: "give false, or leave it out: only the drill itself can turn it on" })
  .optional()
  .describe("`false` keeps the faults for their full time even once an SLO is broken, like `--no-undo-early`");
