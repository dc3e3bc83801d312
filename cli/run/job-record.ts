import { closeSync, mkdirSync, openSync, rmSync, writeSync } from "node:fs";
import { hostname } from "node:os";
import { dirname, join } from "node:path";
import { z } from "zod";
import {
  appendHere,
  copyPathOf,
  ExpectedError,
  hashOf,
  messageOf,
  privateFile,
  privateFolder,
  seesProcesses,
  startTimeOf,
} from "../../runner/core/index.ts";
import { isRunId } from "../../runner/journal/index.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";

const maxBytes = 4 * 1024 * 1024;
const processSchema = z.tuple([
  z.literal("process"),
  z.string(),
  z.coerce.number().int().positive(),
  z.coerce.number(),
]);

/** What a CI job has started, for `recover --job`. */
export interface JobRecord {
  /** Only those of this machine. */
  readonly processes: readonly { readonly pid: number; readonly startTime: number }[];
  /** Oldest first. */
  readonly runs: readonly string[];
}

/** The id of the CI job that this process belongs to, as the templates set it. */
export function currentJob(): string | undefined {
  return process.env["FIREDRILL_JOB"] || undefined;
}

/** It is kept with the runs: a cleanup step may get a new container, with only the workspace. */
export function jobFile(out: string, job: string): string {
  return join(out, `.job-${hashOf(job)}`);
}

export function recordJobProcess(out: string): void {
  // A pid alone could be another job's by the time that it is read.
  const startTime = seesProcesses() ? startTimeOf(process.pid) : undefined;
  if (startTime !== undefined) append(out, `process ${hostname()} ${process.pid} ${startTime}`);
}

export function recordJobRun(out: string, run: string): void {
  append(out, `run ${run}`);
}

function append(out: string, line: string): void {
  const job = currentJob();
  if (job === undefined) return;
  try {
    appendTo(jobFile(out, job), line);
  } catch (error) {
    throw new ExpectedError(`${out} can't be written: ${messageOf(error)}; name another folder with --out`);
  }
  try {
    for (const copy of copyOf(out, job)) appendTo(copy, line);
  } catch (error) {
    // A home that is full or read-only stops no drill.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  }
}

function appendTo(path: string, line: string): void {
  mkdirSync(dirname(path), privateFolder);
  const file = openSync(path, appendHere, privateFile.mode);
  writeSync(file, `${line}\n`);
  closeSync(file);
}

/** In the state folder, if there is one, for when the workspace is deleted. */
function copyOf(out: string, job: string): string[] {
  return [copyPathOf(jobFile(out, job), process.env) ?? []].flat();
}

/** For a job that has left nothing. */
export function forgetJob(out: string, job: string): void {
  for (const copy of copyOf(out, job)) rmSync(copy, { force: true });
}

/** Empty if the job has started nothing. */
export async function readJob(out: string, job: string): Promise<JobRecord> {
  const texts = await Promise.all([...copyOf(out, job), jobFile(out, job)].map((file) => textOrEmpty(file, maxBytes)));
  const lines = [...new Set(texts.flatMap((text) => text.split("\n")))].map((line) => line.split(" "));
  return {
    processes: lines.flatMap((line) => {
      const { data } = processSchema.safeParse(line);
      return data?.[1] === hostname() ? [{ pid: data[2], startTime: data[3] }] : [];
    }),
    runs: lines.flatMap(([type, run = ""]) => (type === "run" && isRunId(run) ? [run] : [])),
  };
}
