/** What the store knows about a run or a campaign without its files. It is written last, so it proves them complete. */
import { z } from "zod";
import {
  advice,
  ExpectedError,
  hashOf,
  jsonOf,
  list,
  number,
  passedOn,
  revisionSchema,
  serviceRefSchema,
  text,
} from "../../core/index.ts";
import { verdictFields } from "../../judging/index.ts";
import type { RunSummary } from "../summary.ts";

/** These become paths on the reader's machine. */
const fileName = text.regex(/^\w[\w.-]{0,200}$/);
/** JSON has null for infinity. */
const endless = number.nullable().transform((value) => value ?? Infinity);
const time = z.object({ ms: endless, plusMs: number, minusMs: number });
const verdict = z.enum(["held", "broken", "inconclusive"]);

const summarySchema = passedOn<RunSummary>({
  run: text,
  drill: text,
  title: text,
  tags: list(text),
  environment: text,
  platform: z.record(text, text).optional(),
  subject: z.object({ services: list(text), parameters: z.record(text, text) }),
  asked: text,
  campaign: text.optional(),
  hits: list(
    z.object({
      fault: z.looseObject({ kind: text }),
      service: serviceRefSchema.optional(),
      targets: number,
      revision: revisionSchema.optional(),
    }),
  ),
  startedAt: z.iso.datetime(),
  tookMs: number,
  verdict,
  qualifications: list(z.looseObject({ code: text })).optional(),
  exitCode: number,
  headline: text,
  fields: verdictFields.optional(),
  score: z.looseObject({ value: number.nullable() }),
  slos: list(
    z.looseObject({ name: text, verdict, times: list(time.extend({ of: text, limitMs: number.nullable() })) }),
  ),
  recovery: time.nullable(),
});

const manifestSchema = z
  .object({
    /** Goes up only with a change that could mislead an older reader; keys may be added at any time. */
    schemaVersion: z.literal(1),
    name: fileName,
    files: list(
      z.object({
        name: fileName,
        sizeBytes: z.int().min(0),
        lines: z.int().min(0),
        sha256: text.regex(/^[\da-f]{64}$/),
      }),
    ),
    run: z
      .object({
        summary: summarySchema,
        problems: list(text),
        /** Its journal has no end. Earlier versions leave it out. */
        died: z.literal(true).optional(),
        /** For `betweenKills`. */
        groups: list(z.object({ group: text, at: z.iso.datetime() })),
      })
      .optional(),
    campaign: z
      .object({
        kind: z.enum(["gate", "survey", "game day", "margin"]),
        says: text,
        exitCode: z.int().optional(),
        runs: list(fileName),
      })
      .optional(),
  })
  .refine(({ run, campaign }) => run ?? campaign);

export type Manifest = z.output<typeof manifestSchema>;
export type StoredFile = Manifest["files"][number];

/**
 * `<name>.<lines>.<hash>.json`. A recovery or a resumed day adds lines, so the version with the most is the current one,
 * in whichever order they were uploaded.
 */
export function manifestName({ name, files }: Pick<Manifest, "name" | "files">): string {
  return `${name}.${files.reduce((sum, { lines }) => sum + lines, 0)}.${hashOf(files.map(({ sha256 }) => sha256)).slice(0, 12)}.json`;
}

/** Undefined for an object that firedrill didn't write. */
export function parseManifestName(object: string): { readonly name: string; readonly lines: number } | undefined {
  const [, name, lines] = /^(\d{8}T\d{6}Z-[a-z\d-]+)\.(\d+)\.[\da-f]{12}\.json$/.exec(object) ?? [];
  return name === undefined ? undefined : { name, lines: Number(lines) };
}

/** Returns an error for one that is damaged, or from a newer version. */
export function parseManifest(object: string, body: string): Manifest | ExpectedError {
  const json = jsonOf(body) as { readonly schemaVersion?: unknown } | null | undefined;
  const { data } = manifestSchema.safeParse(json);
  if (data && manifestName(data) === object) return data;
  return new ExpectedError(
    Number(json?.schemaVersion) > 1
      ? "a newer firedrill has stored it; upgrade this one"
      : `index/${object} in the store is damaged; upload the run again with ${advice("history --upload", "<folder>")}, or delete that object`,
  );
}
