// The files in a workspace that an undo needs: the environment file, its commands' scripts, and how to log in.
import { constants, existsSync, readdirSync, statSync } from "node:fs";
import { copyFile, mkdir, readdir } from "node:fs/promises";
import { dirname, isAbsolute, join, resolve, sep } from "node:path";
import { privateFolder } from "../core/index.ts";
import { eachValue, isScriptName, settingsIn, type CommandSettings, type Environment } from "../environment/index.ts";

const maxFileBytes = 64 * 1024 * 1024;

/** Files keep their place relative to each other, so that a script finds its neighbours. */
export function pathInCopy(copy: string, original: string): string {
  return join(copy, "files", original);
}

/** Settings with a file that no undo needs. */
const notForUndo = ["signingKey", "kubernetes.auditLog"];

function namedFiles(environment: Environment): string[] {
  return settingsIn(environment).flatMap(({ name, declared, value }) =>
    declared.is === "path" && !declared.literal && !notForUndo.includes(name) ? (value as string | string[]) : [],
  );
}

/** Copies those that are in the working folder or that of the environment file. @param file absolute */
export async function copyUndoFiles(environment: Environment, file: string, copy: string): Promise<void> {
  const workspaces = [process.cwd(), dirname(file)];
  const isWanted = (path: string): boolean =>
    workspaces.some((folder) => path.startsWith(folder + sep)) && isSmallFile(path);
  const ofCommands = Object.values(environment.commands ?? {})
    .flatMap(({ undo, inForce = [], folder = "." }) =>
      undo ? [...undo, ...inForce].map((word) => resolve(folder, word)) : [],
    )
    .filter(isWanted);
  const neighbours = await Promise.all(
    [...new Set(ofCommands.map(dirname))].map(async (folder) =>
      (await readdir(folder)).filter(isScriptName).map((name) => join(folder, name)),
    ),
  );
  for (const path of new Set(
    [file, ...namedFiles(environment), ...ofCommands, ...neighbours.flat()].filter(isWanted),
  )) {
    await mkdir(dirname(pathInCopy(copy, path)), privateFolder);
    await copyFile(path, pathInCopy(copy, path), constants.COPYFILE_FICLONE);
  }
  for (const { undo, folder } of Object.values(environment.commands ?? {}))
    if (undo && folder) await mkdir(pathInCopy(copy, folder), privateFolder);
}

function isSmallFile(path: string): boolean {
  const found = existsSync(path) ? statSync(path) : undefined;
  return found !== undefined && found.isFile() && found.size <= maxFileBytes;
}

/** Whether the originals of all copies are gone. A fault may remove one of them, but not the environment file too. */
function isWiped(copy: string): boolean {
  const root = pathInCopy(copy, sep);
  return readdirSync(root, { recursive: true, encoding: "utf8" }).every(
    (path) => statSync(join(root, path)).isDirectory() || !existsSync(join(sep, path)),
  );
}

/** The environment with the copy of each file that is gone. What still exists is used, as somebody may have fixed it. */
export function withCopiedFiles(environment: Environment, copy: string): Environment {
  const orCopy = (path: string): string =>
    existsSync(path) || !existsSync(pathInCopy(copy, path)) ? path : pathInCopy(copy, path);
  const relocated = (command: CommandSettings): CommandSettings => {
    const { folder = ".", undo, inForce } = command;
    const isOnlyInCopy = (word: string): boolean => orCopy(resolve(folder, word)) !== resolve(folder, word);
    // Any other argument may be the very file that the fault has removed.
    const moved = (word: string, index: number): string =>
      (index === 0 ? word.includes("/") : isScriptName(word)) && isOnlyInCopy(word)
        ? orCopy(resolve(folder, word))
        : word;
    const words = { undo: undo?.map(moved), inForce: inForce?.map(moved) };
    // CI may empty a workspace and keep its folder. Only a lack of data is a reason to leave that: what the undo has to
    // remove may still be there.
    const lacksData =
      words.undo && [...words.undo, ...(words.inForce ?? [])].some((word) => !isAbsolute(word) && isOnlyInCopy(word));
    const next = {
      ...command,
      ...words,
      folder: lacksData && isWiped(copy) ? pathInCopy(copy, folder) : orCopy(folder),
    };
    // The hashes of a command's scripts belong to the object.
    return JSON.stringify(next) === JSON.stringify(command) ? command : next;
  };
  const { commands, ...rest } = environment;
  const gone = namedFiles(environment).filter((path) => orCopy(path) !== path);
  const isGone = (value: unknown): value is string => gone.includes(value as string);
  return {
    ...(gone.length === 0 ? rest : (eachValue(rest, (one) => (isGone(one) ? orCopy(one) : one)) as typeof rest)),
    ...(commands && {
      commands: Object.fromEntries(Object.entries(commands).map(([name, one]) => [name, relocated(one)])),
    }),
  };
}
