import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { resolve } from "node:path";

/**
 * A folder with other people's programs, which the project doesn't fetch or build.
 *
 * @param readme the page that says where to get the files
 * @returns a function that gives the path of a file in it
 * @throws unless the variable names a folder with all these files
 */
export function givenFolder(variable: string, files: readonly string[], readme: string): (file: string) => string {
  const folder = process.env[variable];
  const advice = `set ${variable} to a folder with ${files.join(", ")}; ${readme} says where they come from`;
  assert.ok(folder, advice);
  for (const file of files) assert.ok(existsSync(resolve(folder, file)), `${folder} has no ${file}: ${advice}`);
  return (file) => resolve(folder, file);
}
