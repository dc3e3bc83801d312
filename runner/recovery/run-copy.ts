// CI wipes a workspace whenever it likes, and people edit it. So until a run has nothing left to undo, the user's state
// folder has a copy of it: its snapshot, the other files that its undo needs, and its journal.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { copyFile, mkdir, mkdtemp, rename, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { z } from "zod";
import { ConfigSnapshot, pathInSnapshot } from "../../scenarios/config-snapshot.ts";
import { writtenIn } from "../../scenarios/schema.ts";
import {
  copiesFolder,
  copyPathOf,
  jsonOf,
  messageOf,
  privateFile,
  privateFolder,
  replaceFile,
  type Clock,
} from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { journalFileName, openFile, type JournalSink } from "../journal/index.ts";
import { copyUndoFiles } from "./undo-files.ts";

type Variables = NodeJS.ProcessEnv;

const originFile = "origin.json";
const maxAgeMs = 30 * 24 * 3_600_000;

/** Absolute paths, which may no longer exist. `job`: the CI job that started it. */
const originSchema = z.object({
  folder: z.string(),
  environmentFile: z.string().optional(),
  job: z.string().optional(),
});

/** `path` is a run's folder like any other. */
export type RunCopy = z.output<typeof originSchema> & { readonly path: string };

export const hasJournal = (folder: string): boolean => existsSync(join(folder, journalFileName));

/** @param folder a run's own, or that of its copy */
function copyOf(folder: string, variables: Variables): RunCopy | undefined {
  const path = dirname(resolve(folder)) === copiesFolder(variables) ? resolve(folder) : copyPathOf(folder, variables);
  if (path === undefined || !existsSync(join(path, originFile))) return undefined;
  const { data } = originSchema.safeParse(jsonOf(readFileSync(join(path, originFile), "utf8")));
  return data && { ...data, path };
}

/** The copy of a run, if it has the journal. @param folder a run's own, or that of its copy */
export function findCopy(folder: string, variables: Variables): RunCopy | undefined {
  const copy = copyOf(folder, variables);
  return copy && hasJournal(copy.path) ? copy : undefined;
}

export type SavedSnapshot = RunCopy & { readonly environmentFile: string; readonly load: () => ConfigSnapshot };

/** The configuration that a run began with. It is kept until the run has nothing left to undo. */
export function snapshotOfRun(folder: string, variables: Variables): SavedSnapshot | undefined {
  const copy = copyOf(folder, variables);
  const { environmentFile } = copy ?? {};
  if (!copy || environmentFile === undefined || !existsSync(pathInSnapshot(copy.path, environmentFile)))
    return undefined;
  return { ...copy, environmentFile, load: () => new ConfigSnapshot(copy.path) };
}

/** The snapshots of all unfinished runs, newest first. */
export function savedSnapshots(variables: Variables): SavedSnapshot[] {
  return pathsIn(copiesFolder(variables))
    .flatMap((path) => snapshotOfRun(path, variables) ?? [])
    .sort((one, other) => basename(other.folder).localeCompare(basename(one.folder)));
}

/** The folder that has a run's journal now: its own, or else its copy. */
export function currentFolder(folder: string, variables: Variables): string {
  return hasJournal(folder) ? folder : (findCopy(folder, variables)?.path ?? folder);
}

/** A run's folder with this journal, in a new temporary folder. */
export async function temporaryRun(run: string, journal: string | Buffer): Promise<string> {
  const folder = join(await mkdtemp(join(tmpdir(), "firedrill-run-")), run);
  await mkdir(folder, privateFolder);
  await writeFile(join(folder, journalFileName), journal, { flag: "wx", ...privateFile });
  return folder;
}

/** The copies whose original was deleted. */
export function orphanedCopies(variables: Variables): RunCopy[] {
  return pathsIn(copiesFolder(variables))
    .flatMap((path) => findCopy(path, variables) ?? [])
    .filter(({ folder }) => !hasJournal(folder));
}

function pathsIn(copies: string | undefined): string[] {
  return copies !== undefined && existsSync(copies) ? readdirSync(copies).map((name) => join(copies, name)) : [];
}

export function removeCopy(path: string): void {
  rmSync(path, { recursive: true, force: true });
}

interface CopyInput {
  /** The run's, absolute. */
  readonly folder: string;
  readonly environment: Environment;
  /** Whether a fault may have to be undone. Otherwise the journal is not copied. */
  readonly mayLeave: boolean;
  readonly variables: Variables;
  readonly clock: Clock;
  /** A home that is full or read-only stops no drill. */
  say(remark: { readonly code: "no-copy"; readonly why: string }): void;
}

/** Begins a run's copy. Returns how to open its journal, so that each line goes to both. */
export function startCopy(input: CopyInput): (path: string) => Promise<JournalSink> {
  const { folder, environment, mayLeave, variables, clock, say } = input;
  const copy = copyPathOf(folder, variables);
  if (copy === undefined) return openFile;
  // A lab's faults end with it, and nothing could recover the copy of its journal then.
  const copiesJournal = mayLeave && !environment.enter;
  let hasFailed = false;
  const attempt = async <T>(work: () => Promise<T>): Promise<T | undefined> => {
    try {
      return hasFailed ? undefined : await work();
    } catch (error) {
      if (!hasFailed && mayLeave) say({ code: "no-copy", why: messageOf(error) });
      hasFailed = true;
      // One that lacks a fault would say that nothing is left.
      if (existsSync(copy)) removeCopy(copy);
      return undefined;
    }
  };
  const create = async (): Promise<void> => {
    for (const path of pathsIn(dirname(copy)))
      if (path === copy || clock.wall() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Infinity) > maxAgeMs)
        removeCopy(path);
    mkdirSync(copy, privateFolder);
    const file = writtenIn(environment.limits);
    const environmentFile = file && resolve(file);
    replaceFile(join(copy, originFile), JSON.stringify({ folder, environmentFile, job: variables["FIREDRILL_JOB"] }));
    if (environmentFile) await copyUndoFiles(environment, environmentFile, copy);
  };
  return async (path) => {
    const first = await openFile(path);
    if (basename(path) === journalFileName) await attempt(create);
    if (!copiesJournal) return first;
    const second = await attempt(() => openFile(join(copy, basename(path))));
    const both = async (call: (sink: JournalSink) => Promise<void>): Promise<void> =>
      void (await Promise.all([call(first), second && attempt(() => call(second))]));
    return {
      write: (text) => both((sink) => sink.write(text)),
      sync: () => both((sink) => sink.sync()),
      close: () => both((sink) => sink.close()),
    };
  };
}

/** Brings the copy up to date after an attempt to undo, which writes to one journal only. */
export async function refreshCopy(folder: string, variables: Variables): Promise<void> {
  const copy = findCopy(folder, variables);
  if (!copy || copy.path === resolve(folder)) return;
  const beside = join(copy.path, `.${journalFileName}`);
  await copyFile(join(folder, journalFileName), beside);
  await rename(beside, join(copy.path, journalFileName));
}

/** For a run that has nothing left to undo. Its copy only stays if it is all that there is to upload. */
export function releaseCopy(folder: string, { store }: Pick<Environment, "store">, variables: Variables): void {
  const copy = copyOf(folder, variables);
  if (copy && (store === undefined || hasJournal(copy.folder) || !hasJournal(copy.path))) removeCopy(copy.path);
}
