import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { nameOfRun } from "../../reports/gate/text.ts";
import {
  roundsOf,
  type EndedRun,
  type GateDrill,
  type GateResult,
  type PlannedRun,
  type Reporter,
} from "../../runner/campaigns/index.ts";
import { ExpectedError, hasCode, messageOf, privateFolder } from "../../runner/core/index.ts";
import { noSuchRun } from "../terminal/mistyped.ts";
import { saveRecord } from "../terminal/output-file.ts";

export const gateFile = "gate.json";

const recordSchema = z.object({
  schemaVersion: z.literal(1),
  gate: z.string(),
  suite: z.string(),
  baselinePath: z.string(),
  headline: z.string().default(""),
  exitCode: z.number().optional(),
  drills: z.array(z.object({ id: z.string(), formerly: z.string().optional() })).default([]),
  runs: z.array(z.object({ drill: z.string(), run: z.string(), exitCode: z.number(), measure: z.string() })),
});

export type GateRecord = z.output<typeof recordSchema>;

/** Also one that has not ended. */
export function isGateFolder(folder: string): boolean {
  return [gateFile, progressFile].some((file) => existsSync(join(folder, file)));
}

function isGateId(name: string): boolean {
  return /^\d{8}T\d{6}Z-gate-[0-9a-f]{4}$/.test(name);
}

export function makeGateFolder(out: string, gate: string): string {
  const folder = join(out, gate);
  try {
    mkdirSync(folder, privateFolder);
  } catch (error) {
    throw new ExpectedError(`${folder} can't be created: ${messageOf(error)}; specify where to keep runs with --out`);
  }
  return folder;
}

export function writeRecord(folder: string, result: GateResult, baselinePath: string): string {
  const { runs, retried, notRun, ...rest } = result;
  const record = {
    ...rest,
    baselinePath,
    drills: [...new Set([...runs, ...notRun].map(({ drill }) => drill))].map(({ id, formerly, name, title, tags }) => ({
      id,
      formerly,
      name,
      title,
      tags,
    })),
    runs: runs.map(recordOf),
    retried: retried.map(recordOf),
    notRun: notRun.map(({ drill, round, why }) => ({ drill: drill.id, round, why })),
  };
  const path = join(folder, gateFile);
  saveRecord(path, `${JSON.stringify(record, null, 2)}\n`);
  return path;
}

function recordOf({ drill, judged, error, ...rest }: EndedRun) {
  return {
    drill: drill.id,
    ...rest,
    measure: drill.measure,
    verdict: judged?.verdict.value ?? null,
    qualifications: judged?.verdict.qualifications,
    headline: judged?.verdict.headline ?? error,
    fields: judged?.verdict.fields,
  };
}

/** @param gate the newest in `out` by default */
export function readRecord(out: string, gate?: string): GateRecord {
  const name = gate ?? newest(out);
  if (name === undefined)
    throw new ExpectedError(
      `there is no gate in ${out}; run one first: firedrill gate …, or specify its folder with --out`,
    );
  if (!existsSync(join(out, name)))
    throw noSuchRun(name, out, "give the name of a gate, as firedrill history shows it");
  const path = join(out, name, gateFile);
  try {
    return recordSchema.parse(JSON.parse(readFileSync(path, "utf8")));
  } catch (error) {
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    const why = issue ? [...issue.path, issue.message].join(": ") : messageOf(error);
    throw new ExpectedError(`${path} is not a gate's record: ${why}; give the name of a gate in ${out}`);
  }
}

function newest(out: string): string | undefined {
  try {
    return readdirSync(out).filter(isGateId).sort().at(-1);
  } catch (error) {
    if (hasCode(error, "ENOENT")) return undefined;
    throw error;
  }
}

const progressFile = "progress.json";
const progressSchema = z.object({ suite: z.string(), all: z.number(), done: z.number(), next: z.string().nullable() });

type GateProgress = z.output<typeof progressSchema>;

/** Keeps a gate's progress in its folder, for `firedrill watch`. */
export function progressRecorder(folder: string, suite: string, drills: readonly GateDrill[]): Reporter<PlannedRun> {
  const waiting = roundsOf(drills).map(nameOfRun);
  const all = waiting.length;
  const write = (done: number): void => {
    const progress: GateProgress = { suite, all, done, next: waiting[0] ?? null };
    // `git clean` may have removed it.
    mkdirSync(folder, privateFolder);
    saveRecord(join(folder, progressFile), JSON.stringify(progress));
  };
  write(0);
  return {
    onBegin(run, done) {
      if (!run.retry) waiting.splice(waiting.indexOf(nameOfRun(run)), 1);
      write(done);
    },
    onEnd: (_, done) => write(done),
  };
}

export function readGateProgress(folder: string): GateProgress | undefined {
  try {
    return progressSchema.parse(JSON.parse(readFileSync(join(folder, progressFile), "utf8")));
  } catch (error) {
    if (hasCode(error, "ENOENT") || error instanceof SyntaxError || error instanceof z.ZodError) return undefined;
    throw error;
  }
}
