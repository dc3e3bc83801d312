import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** Where a program is, also in the folders that ordinary users' paths leave out; undefined when it isn't installed. */
export function findProgram(name: string): string | undefined {
  const folders = [...(process.env.PATH ?? "").split(delimiter), "/usr/bin", "/bin", "/usr/sbin", "/sbin"];
  return folders.map((folder) => join(folder, name)).find((path) => existsSync(path));
}
