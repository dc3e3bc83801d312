/** A folder with a run, a game day, a gate or a survey, as it goes to the store. Reports and logs stay behind. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { z } from "zod";
import { verifiedInWords } from "../../reports/words/evidence.ts";
import { dayFileName, hitsOfRun } from "../../runner/campaigns/index.ts";
import { ExpectedError, jsonOf, list, text, writeRecord } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { RunStore } from "../../runner/history/index.ts";
import { firstEntry, isRunId, journalFileName, verifyRun } from "../../runner/journal/index.ts";
import { gateFile } from "../results/gate-record.ts";
import { readCampaign } from "../results/read-runs.ts";
import { summedRun } from "../results/summaries.ts";
import { surveyFile } from "../results/survey-record.ts";
import { mask } from "../terminal/output.ts";

/** The file that makes a folder a record. */
export const mainFiles = [journalFileName, dayFileName, gateFile, surveyFile];

export interface LocalRecord {
  readonly folder: string;
  /** As the record has it: a CI artifact's folder may be called anything. */
  readonly name: string;
  readonly mainFile: string;
  readonly files: readonly string[];
  /** Where it ran, as its runs have recorded it. */
  readonly environments: readonly Pick<Environment, "name" | "store">[];
  /** Those of a gate or a survey. */
  readonly runs: readonly string[];
}

const runList = list(z.object({ run: text.nullish() })).default([]);
const campaignSchema = z.object({
  gate: text.optional(),
  survey: text.optional(),
  unfinished: z.boolean().optional(),
  runs: runList,
  retried: runList,
  cells: runList,
});
const daySchema = z.object({ day: text, environment: text });

/** Undefined for any other folder, and for a survey that hasn't finished. */
export function localRecord(folder: string): LocalRecord | undefined {
  // A link may lead to anything that this user can read.
  const all = readdirSync(folder, { withFileTypes: true }).flatMap((one) => (one.isFile() ? one.name : []));
  const mainFile = mainFiles.find((file) => all.includes(file));
  const found = mainFile && identify(folder, mainFile);
  if (!mainFile || !found || !isRunId(found.name)) return undefined;
  // The findings that people filled in are only in a day's report.md.
  const isKept = (file: string): boolean =>
    file === mainFile || /^\w.*\.(?:ndjson|\d+\.sig)$/.test(file) || (mainFile === dayFileName && file === "report.md");
  return { ...found, folder, mainFile, files: all.filter(isKept).sort() };
}

function identify(folder: string, mainFile: string): Pick<LocalRecord, "name" | "environments" | "runs"> | undefined {
  const path = join(folder, mainFile);
  if (mainFile === journalFileName) {
    const first = firstEntry(path);
    return first?.type === "run.started" && first.environment
      ? { name: first.run, environments: [first.environment], runs: [] }
      : undefined;
  }
  if (mainFile === dayFileName) {
    const { data } = daySchema.safeParse(firstEntry(path));
    return data && { name: data.day, environments: [{ name: data.environment }], runs: [] };
  }
  const { data } = campaignSchema.safeParse(jsonOf(readFileSync(path, "utf8")));
  if (!data || data.unfinished) return undefined;
  const runs = [...data.runs, ...data.retried, ...data.cells].map(({ run }) => basename(run ?? "")).filter(isRunId);
  const environments = runs.flatMap((run) => identify(join(dirname(folder), run), journalFileName)?.environments ?? []);
  return { name: data.survey ?? data.gate ?? "", environments, runs };
}

/** Changes when the record grows, and not when it is copied. */
export function sizesOf({ folder, files }: LocalRecord): string {
  return files.map((file) => `${file} ${statSync(join(folder, file)).size}\n`).join("");
}

/** @throws ExpectedError if it was changed: it must not replace the original */
export async function packRecord(record: LocalRecord): Promise<Parameters<RunStore["upload"]>> {
  const { folder, name, mainFile, files, runs } = record;
  const verified = mainFile.endsWith(".ndjson") ? verifiedInWords(await verifyRun(join(folder, mainFile))) : undefined;
  if (verified?.changes[0]) throw new ExpectedError(`its record was changed: ${verified.changes[0]}`);
  const contents = new Map<string, Buffer>();
  for (const file of files) {
    if (file.endsWith(".ndjson") && file !== mainFile && !verified?.files.includes(file)) continue;
    const body = readFileSync(join(folder, file));
    // A journal was masked as it was written, and has to keep its hashes.
    contents.set(
      file,
      /\.(?:ndjson|sig)$/.test(file) ? body : writeRecord(body.toString(), mask, (safe) => Buffer.from(safe)),
    );
  }
  if (mainFile !== journalFileName) {
    const { kind, says, exitCode } = readCampaign(dirname(folder), basename(folder))!;
    return [{ name, campaign: { kind, says: mask.text(says), exitCode, runs } }, contents];
  }
  const { summary, problems, hasEnded } = await summedRun(folder);
  return [
    { name, run: { summary, problems, groups: hitsOfRun(folder), ...(!hasEnded && { died: true as const }) } },
    contents,
  ];
}
