import { dirname } from "node:path";
import { recoveryWords } from "../../reports/words/left-runs.ts";
import { noticeWords } from "../../reports/words/live.ts";
import { visible } from "../../reports/escaping/untrusted.ts";
import { realClock, type UndoRecord } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { tellWhatIsLeft } from "../../runner/notifying/index.ts";
import { cleanUp, snapshotOfRun, withCopiedFiles, type CleanUpInput } from "../../runner/recovery/index.ts";
import { withWorld } from "../platform/connect.ts";
import { endAnnotations, notifyLost } from "../platform/notify.ts";
import { queueUpload } from "../platform/upload-queue.ts";
import { mask } from "../terminal/output.ts";
import { version } from "../version.js";

type UndoInput = Pick<CleanUpInput, "run" | "by" | "onUndone" | "refused" | "say"> & {
  readonly environment: Environment;
};

/** Connects, and calls {@link cleanUp}. The run is uploaded when the command ends. */
export async function undoRun(input: UndoInput): Promise<boolean> {
  const { run, by, say } = input;
  const copy = snapshotOfRun(run.folder, process.env);
  const given = copy ? withCopiedFiles(input.environment, copy.path) : input.environment;
  // A colleague's file may have another name, and what the run left is marked with the run's.
  const { name } = run.started.environment;
  const environment = given.name === name ? given : { ...given, name };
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
        async notifyLeft(now) {
          await tellWhatIsLeft(now, environment, { mask, version: version(), variables: process.env, noticeWords });
          if (now.open.length === 0) await endAnnotations(now, environment, say);
        },
        notifyLost: (now) => notifyLost(now, by, environment, say),
      }),
    run.started.run,
  );
  queueUpload(environment, dirname(copy?.folder ?? run.folder), run.started.run);
  return isDone;
}

/** Unlike the description next to it, this is what an undo actually follows. */
export function recordText({ marks: _marks, fault: _fault, lastsMs: _lastsMs, ...record }: UndoRecord): string {
  return visible(JSON.stringify(record));
}
