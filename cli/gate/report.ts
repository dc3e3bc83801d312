/** A gate's page, and its reports again from its folder. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { stepSummary } from "../../reports/gate/github.ts";
import { gateJunit } from "../../reports/gate/junit.ts";
import { gatePage } from "../../reports/gate/page.ts";
import { gateText } from "../../reports/gate/text.ts";
import type { ComparedTime, EndedRun, GateDrill, GateResult } from "../../runner/campaigns/index.ts";
import { advice, ExpectedError, jsonOf, list, number, passedOn, text } from "../../runner/core/index.ts";
import { isRunId } from "../../runner/journal/index.ts";
import { reportCampaign } from "../results/campaign.ts";
import { reportedRun, writeFiles } from "../results/judged-run.ts";
import { warn } from "../terminal/output.ts";
import { gateFile } from "../results/gate-record.ts";
import { verdictFields } from "../../runner/judging/index.ts";
import { inOneMessage } from "../../reports/words/verdict/fields.ts";

const pageFile = "report.html";

/** Returns its path. A page that can't be written is a warning, and doesn't change the gate's result. */
export async function writePage(folder: string, result: GateResult): Promise<string> {
  for (const failure of (await writeFiles(folder, [[pageFile, () => gatePage(result)]])).failures) warn(failure);
  return join(folder, pageFile);
}

/** `firedrill report` for a gate's folder. Returns the gate's exit code. */
export async function reportGate(folder: string, format: string | undefined, out: string | undefined): Promise<number> {
  const path = join(folder, gateFile);
  if (!existsSync(path))
    throw new ExpectedError(
      `gate ${folder} has no result: it is still running, or was killed; ${advice("history")} lists its runs`,
    );
  const json = readFileSync(path, "utf8");
  const { data } = storedSchema.safeParse(jsonOf(json));
  if (!data) throw new ExpectedError(`${path} is damaged, or from a newer version of firedrill`);
  const result = await resultOf(data, join(folder, ".."));
  if (format === undefined && out === undefined) await writePage(folder, result);
  const formats = [
    { name: "json", render: () => json },
    { name: "html", render: gatePage },
    { name: "markdown", render: stepSummary },
    { name: "junit", render: gateJunit },
  ];
  return reportCampaign({ kind: "gate", result, page: join(folder, pageFile), text: gateText, formats }, format, out);
}

const storedRun = z.object({
  drill: text,
  round: number,
  retry: number.optional(),
  stalled: z.literal(true).optional(),
  run: text.refine(isRunId),
  exitCode: number,
  startedAt: text,
  tookMs: number,
  headline: text,
  fields: verdictFields.optional(),
});

/** JSON has null for the time of a recovery that never came. */
const storedTime = passedOn<ComparedTime>({
  drill: text,
  slo: text,
  of: text,
  finding: text,
  beforeMs: number,
}).transform((time): ComparedTime => ({
  ...time,
  nowMs: time.nowMs ?? Infinity,
  by: time.by ?? Infinity,
  interval: time.interval && { min: time.interval.min ?? Infinity, max: time.interval.max ?? Infinity },
}));

/** What has a default is missing in older records. */
const storedSchema = z.object({
  schemaVersion: z.literal(1),
  gate: text,
  suite: text,
  environments: list(text).default([]),
  firedrillVersion: text,
  startedAt: text,
  tookMs: number,
  exitCode: number,
  headline: text,
  notes: list(text).default([]),
  drills: list(z.object({ id: text, name: text, title: text, tags: list(text) })).default([]),
  runs: list(storedRun),
  retried: list(storedRun).default([]),
  notRun: list(z.object({ drill: text, round: number, why: text })),
  notWhole: list(text),
  health: z
    .object({ state: z.enum(["healthy", "unhealthy", "unknown"]), unchecked: list(text) })
    .default({ state: "unknown", unchecked: [] }),
  comparison: z
    .object({
      baseline: text,
      times: list(storedTime),
      grown: list(z.object({ drill: text, fault: text, step: text, byMs: number })).default([]),
      missing: list(z.object({ drill: text, why: text, remedy: text.optional() })),
    })
    .nullable(),
} satisfies Record<keyof GateResult | "drills", z.ZodType>);

async function resultOf(stored: z.output<typeof storedSchema>, out: string): Promise<GateResult> {
  const drills = new Map<string, GateDrill>();
  for (const [id, planned] of Map.groupBy([...stored.runs, ...stored.retried, ...stored.notRun], ({ drill }) => drill))
    drills.set(id, {
      ...(stored.drills.find((drill) => drill.id === id) ?? { id, name: id, title: "", tags: [] }),
      repeat: Math.max(...planned.map(({ round }) => round)),
      // No report reads the rest.
      slower: 0,
      after: [],
      beside: [],
      environment: null,
      measure: "",
      place: { file: "", line: 1 },
      slos: [],
    });
  const ended = (runs: typeof stored.runs): Promise<EndedRun[]> =>
    Promise.all(
      runs.map(async ({ drill, headline, fields, ...run }) => ({
        ...run,
        drill: drills.get(drill)!,
        // Shown if the run's folder is gone.
        error: inOneMessage(headline, fields),
        judged: (await reportedRun(join(out, run.run))) ?? null,
      })),
    );
  return {
    ...stored,
    runs: await ended(stored.runs),
    retried: await ended(stored.retried),
    notRun: stored.notRun.map((one) => ({ ...one, drill: drills.get(one.drill)! })),
  };
}
