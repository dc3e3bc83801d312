// Besides its snapshot, an undo may need files that were in a workspace which is gone: logins, and data that a command names.
import { constants, existsSync, readdirSync, statSync } from "node:fs";
import { copyFile, mkdir } from "node:fs/promises";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { pathInSnapshot } from "../../scenarios/config-snapshot.ts";
import { writtenIn } from "../../scenarios/schema.ts";
import { privateFolder } from "../core/index.ts";
import {
  eachValue,
  isInWorkspace,
  isScriptName,
  maxRecordedBytes,
  settingsIn,
  snapshotOf,
  type CommandSettings,
  type Environment,
} from "../environment/index.ts";

/** Settings with a file that no undo needs. */
const notForUndo = ["signingKey", "kubernetes.auditLog"];

function loginFiles(environment: Environment): string[] {
  return settingsIn(environment).flatMap(({ name, declared, value }) =>
    declared.is === "path" && !declared.literal && !notForUndo.includes(name) ? (value as string | string[]) : [],
  );
}

/** Saves the environment's snapshot, and adds the other files from the workspace. @param file absolute */
export async function copyUndoFiles(environment: Environment, file: string, copy: string): Promise<void> {
  snapshotOf(environment)?.save(copy);
  const commands = Object.values(environment.commands ?? {}).filter(({ undo }) => undo);
  const data = commands.flatMap(({ undo = [], inForce = [], folder = "." }) =>
    [...undo, ...inForce].map((word) => resolve(folder, word)),
  );
  for (const path of [...loginFiles(environment), ...data]) {
    const target = pathInSnapshot(copy, path);
    if (!isInWorkspace(path, file) || !isSmallFile(path) || existsSync(target)) continue;
    await mkdir(dirname(target), privateFolder);
    await copyFile(path, target, constants.COPYFILE_FICLONE);
  }
  for (const { folder } of commands) if (folder) await mkdir(pathInSnapshot(copy, folder), privateFolder);
}

function isSmallFile(path: string): boolean {
  const found = existsSync(path) ? statSync(path) : undefined;
  return found !== undefined && found.isFile() && found.size <= maxRecordedBytes;
}

/** Whether the originals in the workspace are all gone. A fault may remove one of them, but not the environment file too. */
function isWiped(copy: string, { limits }: Environment): boolean {
  const folder = dirname(resolve(writtenIn(limits)!));
  const root = pathInSnapshot(copy, folder);
  return readdirSync(root, { recursive: true, encoding: "utf8" }).every(
    (path) => statSync(join(root, path)).isDirectory() || !existsSync(join(folder, path)),
  );
}

/** The environment with the copy of each login file that is gone, and of each command's folder that is. */
export function withCopiedFiles(environment: Environment, copy: string): Environment {
  const orCopy = (path: string): string =>
    existsSync(path) || !existsSync(pathInSnapshot(copy, path)) ? path : pathInSnapshot(copy, path);
  const relocated = (command: CommandSettings): CommandSettings => {
    const { folder = ".", undo = [], inForce = [] } = command;
    // CI may empty a workspace and keep its folder. Only a lack of data is a reason to leave that: what the undo has to
    // remove may still be there.
    const lacksData = [...undo, ...inForce].some(
      (word) => !isAbsolute(word) && !isScriptName(word) && orCopy(resolve(folder, word)) !== resolve(folder, word),
    );
    const next = lacksData && isWiped(copy, environment) ? pathInSnapshot(copy, folder) : orCopy(folder);
    // The hashes of a command's scripts belong to the object.
    return next === folder ? command : { ...command, folder: next };
  };
  const { commands, ...rest } = environment;
  const gone = loginFiles(environment).filter((path) => orCopy(path) !== path);
  const isGone = (value: unknown): value is string => gone.includes(value as string);
  return {
    ...(gone.length === 0 ? rest : (eachValue(rest, (one) => (isGone(one) ? orCopy(one) : one)) as typeof rest)),
    // The snapshot belongs to this object.
    limits: environment.limits,
    ...(commands && {
      commands: Object.fromEntries(Object.entries(commands).map(([name, one]) => [name, relocated(one)])),
    }),
  };
}
