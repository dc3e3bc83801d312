// What a record says about the undo of a command. Its private arguments stay in the environment file and its snapshot.
import { basename } from "node:path";
import { pathInSnapshot } from "../../../../scenarios/config-snapshot.ts";
import { hasPrivateArguments } from "../../../../scenarios/private-values.ts";
import { writtenIn } from "../../../../scenarios/schema.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { slowHashOf } from "../../../core/index.ts";
import {
  isScriptName,
  snapshotOf,
  undoDigest,
  withTargets,
  type CommandSettings,
  type Environment,
} from "../../../environment/index.ts";
import { textOf, type Given } from "./commands.ts";

interface RecordedUndo {
  readonly undo: string;
  readonly undoDigest?: string | undefined;
  readonly argumentsDigest?: string | undefined;
}

/** The real command, without the folders of programs and scripts: each checkout has its own. */
function portable(text: string): string {
  return (text.match(/(?:'[^']*'|\\.|[^\s'\\])+/g) ?? [])
    .map((word, index) => {
      const name = basename(word.replaceAll("'", ""));
      return index === 0 || isScriptName(name) ? name : word;
    })
    .join(" ");
}

function realUndo({ undo = [] }: CommandSettings, targets: Given): string {
  return portable(withTargets(undo, targets).map(quoted).join(" "));
}

const slowDigest = (text: string): string => slowHashOf(text).slice(0, 16);

/** The digests of a command with private arguments are slow to compute, so that nobody can guess those from them. */
export function recordUndo(command: CommandSettings, targets: Given, environment: Environment): RecordedUndo {
  const { undo, inForce = [] } = command;
  const digest = undoDigest(command, environment);
  const isPrivate = undo !== undefined && [undo, inForce].some(hasPrivateArguments);
  return {
    undo: undo ? textOf(undo, targets) : "",
    ...(digest && { undoDigest: isPrivate ? slowDigest(digest) : digest }),
    ...(isPrivate && { argumentsDigest: slowDigest(realUndo(command, targets)) }),
  };
}

/** Whether this command undoes the fault as was recorded. Earlier versions recorded the real arguments. */
export function isRecordedUndo(
  record: RecordedUndo,
  command: CommandSettings,
  targets: Given,
  environment: Environment,
): boolean {
  const asRecorded = (text: string): string => (record.argumentsDigest === undefined ? text : slowDigest(text));
  const digest = undoDigest(command, environment);
  return (
    asRecorded(realUndo(command, targets)) === (record.argumentsDigest ?? portable(record.undo)) &&
    (record.undoDigest === undefined || digest === undefined || asRecorded(digest).startsWith(record.undoDigest))
  );
}

/** The undo as a line for a shell. If it has private arguments, a comment says where their values are. */
export function undoByHand(name: string, targets: Given, environment: Environment): string[] {
  const { folder, undo } = environment.commands?.[name] ?? {};
  if (!undo) return [];
  const line = `${folder === undefined ? "" : `cd ${quoted(folder)} && `}${textOf(undo, targets)}`;
  if (!hasPrivateArguments(undo)) return [line];
  const [file, copy] = [writtenIn(environment.limits), snapshotOf(environment)?.loadedFrom];
  // The file itself may have been edited or deleted since.
  const source = file === undefined ? "the environment" : copy === undefined ? file : pathInSnapshot(copy, file);
  return [`${line} # first replace each '***' with its value from commands.${name}.undo in ${source}`];
}
