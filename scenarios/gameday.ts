import { duration, identifier, parameterValue, positiveDuration, undoEarlyOverride } from "./values.ts";
import { dirname, isAbsolute, relative, resolve } from "node:path";
import { z } from "zod";
import { blackoutSchema, timeZoneSchema, windowSchema } from "./calendar.ts";
import { cronProblem } from "./cron.ts";
import { loadDocument, readDocument, type DocumentKind } from "./document.ts";

export interface Draw {
  readonly pick: number;
  readonly of: { readonly tag: string } | { readonly drills: readonly string[] };
}

const drawHelp = "give a draw such as pick 2 of tag:zone, or pick 1 of etcd-leader-loss, drills/own.yaml";
const drawPattern = /^pick ([1-9]\d?) of (?:tag:([a-z][a-z0-9-]*)|([^\s,:]+(?:, ?[^\s,:]+)*))$/;

const draw = z
  .codec(z.string({ error: drawHelp }).regex(drawPattern, { error: drawHelp, abort: true }), z.custom<Draw>(), {
    decode: (text) => {
      const [, pick, tag, drills] = drawPattern.exec(text)!;
      return { pick: Number(pick), of: tag === undefined ? { drills: drills!.split(/, ?/) } : { tag } };
    },
    encode: drawText,
  })
  .refine(({ pick, of }) => !("drills" in of) || pick <= of.drills.length, {
    error: "it picks more drills than it lists",
  })
  .meta({
    id: "draw",
    description:
      "Drills drawn at random, using the seed of the day: pick 2 of tag:zone, or pick 1 of <comma-separated names or paths>",
  });

const drillName = z.string().min(1).describe("A drill: its name in the catalogue, or its path relative to this file");
const settings = z.record(identifier, parameterValue).describe("Values for the drill's parameters");

const onBrokenWords = ["stop", "ask", "go-on"] as const;
export type OnBroken = (typeof onBrokenWords)[number];
/** After a no-go: skip this drill, or end the day. */
const onNoGoWords = ["skip", "end"] as const;
export type OnNoGo = (typeof onNoGoWords)[number];

const onBroken = z
  .enum(onBrokenWords)
  .describe("When a drill breaks an SLO or is aborted: stop the day, ask whether to continue, or continue");
const onNoGo = z.enum(onNoGoWords).describe("What a no-go means: skip this drill, or end the day");
const countdown = duration.describe("The countdown between the go and the start of a drill");

const stepForms = ["drill", "draw", "pause"] as const;

function formsOf(step: Readonly<Partial<Record<(typeof stepForms)[number], unknown>>>): number {
  return stepForms.filter((form) => step[form] !== undefined).length;
}

const stepSchema = z
  .strictObject({
    drill: drillName.optional(),
    draw: draw.optional(),
    pause: positiveDuration.optional().describe("A break of this length; notes typed during it are kept"),
    ask: z
      .string()
      .min(1)
      .optional()
      .describe("The go/no-go question before this drill; on its own, a question where a no-go ends the day"),
    set: settings.optional(),
    undoEarly: undoEarlyOverride,
    countdown: countdown.optional(),
    onBroken: onBroken.optional(),
    onNoGo: onNoGo.optional(),
  })
  .refine((step) => formsOf(step) === 1 || (formsOf(step) === 0 && step.ask !== undefined), {
    error: `give exactly one of ${stepForms.join(", ")}, or ask alone`,
  })
  .refine((step) => step.set === undefined || step.drill !== undefined, {
    path: ["set"],
    error: "it only works with drill",
  })
  .refine((step) => step.undoEarly === undefined || (step.drill ?? step.draw) !== undefined, {
    path: ["undoEarly"],
    error: "it only works with drill and draw",
  })
  .refine(
    (step) =>
      [step.countdown, step.onBroken, step.onNoGo].every((value) => value === undefined) ||
      step.drill !== undefined ||
      step.draw !== undefined,
    {
      error: "countdown, onBroken and onNoGo only work with drill and draw: leave them out",
    },
  )
  .refine((step) => step.pause === undefined || step.ask === undefined, {
    path: ["ask"],
    error: "a pause has no question: make the question a separate step after it",
  });

const cron = z
  .string({ error: "give a cron expression of five fields, such as 30 10 * * tue" })
  .superRefine((text, context) => {
    const problem = cronProblem(text);
    if (problem !== undefined) context.addIssue({ code: "custom", message: problem });
  })
  .describe("Minute, hour, day of the month, month and day of the week, as in a CronJob");

const slotSchema = z
  .strictObject({
    name: identifier.describe("The name under which its runs are tracked"),
    cron,
    timeZone: timeZoneSchema.optional().describe("The time zone of the cron expression; by default the file's"),
    jitter: positiveDuration.optional().describe("Delays each run by a random time up to this long"),
    late: positiveDuration
      .default(15 * 60_000)
      .describe("How late a run that was held up may still start before it counts as missed; 15m by default"),
    drills: z
      .array(z.strictObject({ drill: drillName, set: settings.optional() }))
      .min(1)
      .optional()
      .describe("Run one after another"),
    draw: draw.optional(),
    undoEarly: undoEarlyOverride,
  })
  .refine((slot) => (slot.drills === undefined) !== (slot.draw === undefined), { error: "give either drills or draw" });

export const gamedaySchema = z
  .strictObject({
    name: identifier.describe("The name used for runs, folders and schedules"),
    title: z.string().min(1).describe("A one-line title"),
    why: z.string().min(1).optional().describe("What the day should find out"),
    tell: z
      .array(
        z.strictObject({
          who: z.string().min(1).describe("A person or a team"),
          where: z.string().min(1).optional().describe("Where to reach them, such as a channel"),
        }),
      )
      .default([])
      .describe("The people to tell before the day begins"),
    announcement: z.string().min(1).optional().describe("Your own text for the announcement"),
    environment: z
      .string()
      .min(1)
      .optional()
      .describe("The environment file, relative to this file; --env and --lab override it"),
    timeZone: timeZoneSchema.optional().describe("The time zone of windows, blackouts and the schedule"),
    windows: z
      .array(windowSchema)
      .min(1)
      .optional()
      .describe("When drills may run, on top of the rules of the environment; each drill must end within a window"),
    blackouts: z.array(blackoutSchema).optional().describe("When no drill may run, whatever the windows say"),
    countdown: countdown.default(10_000),
    onBroken: onBroken.default("ask"),
    onNoGo: onNoGo.default("skip"),
    drills: z.array(stepSchema).min(1).optional().describe("The day: drills, draws, pauses and questions, in order"),
    schedule: z.array(slotSchema).min(1).optional().describe("For firedrill gameday schedule"),
    betweenKills: positiveDuration
      .optional()
      .describe(
        "For the schedule: how long a workload or an Auto Scaling Group is left alone after a drill has hit it",
      ),
  })
  .refine(({ timeZone, windows, blackouts }) => timeZone !== undefined || (!windows && !blackouts), {
    path: ["timeZone"],
    error: "windows and blackouts need it: give the name of a time zone, such as Europe/Berlin or UTC",
  })
  .refine(
    ({ timeZone, schedule = [] }) => timeZone !== undefined || schedule.every((slot) => slot.timeZone !== undefined),
    {
      path: ["timeZone"],
      error: "the schedule needs it: give the name of a time zone, such as Europe/Berlin or UTC",
    },
  )
  .refine(({ drills, schedule }) => drills !== undefined || schedule !== undefined, {
    error: "give drills for a day, a schedule, or both",
  })
  .refine(({ schedule = [] }) => new Set(schedule.map(({ name }) => name)).size === schedule.length, {
    path: ["schedule"],
    error: "give each slot a name of its own",
  });

export type Gameday = z.output<typeof gamedaySchema>;
export type GamedayStep = NonNullable<Gameday["drills"]>[number];
export type GamedaySlot = NonNullable<Gameday["schedule"]>[number];

const gamedayKind: DocumentKind<typeof gamedaySchema> = { schema: gamedaySchema, what: "the game day" };

export function loadGameday(text: string, file: string): Gameday {
  return loadDocument(text, file, gamedayKind);
}

/** @throws ScenarioError if it is invalid or unreadable */
export async function readGameday(file: string): Promise<Gameday> {
  return readDocument(file, gamedayKind);
}

/** A draw as the file writes it: `pick 2 of tag:zone`. */
export function drawText({ pick, of }: Draw): string {
  return `pick ${pick} of ${"tag" in of ? `tag:${of.tag}` : of.drills.join(", ")}`;
}

/**
 * Turns a drill or environment named in a game day into a command-line argument. Paths are relative to the game day's
 * `file`; catalogue names are unchanged.
 */
export function namedIn(file: string, nameOrPath: string): string {
  if (/^[a-z][a-z0-9-]*$/.test(nameOrPath) || isAbsolute(nameOrPath)) return nameOrPath;
  const path = relative(".", resolve(dirname(file), nameOrPath));
  if (path.startsWith("..")) return resolve(path);
  // A file in the working folder must not be mistaken for a catalogue name.
  return path.includes("/") || path.includes(".") ? path : `./${path}`;
}
