import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { recoveryWords } from "../../reports/words/endings.ts";
import { noticeWords } from "../../reports/words/live.ts";
import { visible } from "../../reports/words/untrusted.ts";
import { realClock, type UndoRecord } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { tellWhatIsLeft } from "../../runner/notifying/index.ts";
import {
  cleanUp,
  findCopy,
  orphanedRuns,
  pathInCopy,
  withCopiedFiles,
  type CleanUpInput,
} from "../../runner/recovery/index.ts";
import { withWorld } from "../platform/connect.ts";
import { notifyLost } from "../platform/notify.ts";
import { queueUpload } from "../platform/upload-queue.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";
import { mask } from "../terminal/output.ts";
import { version } from "../version.js";

type UndoInput = Pick<CleanUpInput, "run" | "by" | "onUndone" | "refused" | "say"> & {
  readonly environment: Environment;
};

/** Connects, and calls {@link cleanUp}. The run is uploaded when the command ends. */
export async function undoRun(input: UndoInput): Promise<boolean> {
  const { run, by, say } = input;
  const copy = findCopy(run.folder, process.env);
  const environment = copy ? withCopiedFiles(input.environment, copy.path) : input.environment;
  const kinds = await loadKinds();
  const isDone = await withWorld(
    environment,
    (world) =>
      cleanUp({
        ...input,
        world,
        kinds,
        clock: realClock,
        words: recoveryWords,
        notifyLeft: (now) =>
          tellWhatIsLeft(now, environment, { mask, version: version(), variables: process.env, noticeWords }),
        notifyLost: (now) => notifyLost(now, by, environment, say),
      }),
    run.started.run,
  );
  queueUpload(environment, dirname(copy?.folder ?? run.folder), run.started.run);
  return isDone;
}

/** How to read the environment file that a run was started with, even if it is gone; undefined if the run has no copy. */
export function platformOfCopy(folder: string): { env: string; envCopy: string | undefined } | undefined {
  const { path, environmentFile: env } = findCopy(folder, process.env) ?? {};
  if (path === undefined || env === undefined) return undefined;
  return { env, envCopy: existsSync(env) ? undefined : pathInCopy(path, env) };
}

/** Lets `--env` name a file that was deleted with the checkout of a run. */
export async function withEnvironmentCopy<T extends NamedPlatform>(options: T): Promise<T> {
  const { env } = options;
  if (env === undefined || existsSync(env)) return options;
  const [orphan] = await orphanedRuns(process.env, ({ environmentFile }) => environmentFile === resolve(env));
  return { ...options, ...(orphan && platformOfCopy(orphan.folder)) };
}

/** Unlike the description next to it, this is what an undo actually follows. */
export function recordText({ marks: _marks, fault: _fault, lastsMs: _lastsMs, ...record }: UndoRecord): string {
  return visible(JSON.stringify(record));
}
