import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { readConfig } from "./config-snapshot.ts";
import { nearest } from "./nearest.ts";
import { ScenarioError } from "./problem.ts";
import { FileRefused, nearestPath, refuseWayOut, textOf } from "./read-file.ts";
import { sizeLimitBytes } from "./yaml-tree.ts";

export interface DrillFile {
  /** As messages name it: relative to the working folder when it is below that. */
  readonly file: string;
  readonly text: string;
  readonly bytes: Buffer;
  /** The name that its drill must have; undefined outside of the catalogue. */
  readonly catalogueName: string | undefined;
}

const mostNamed = 3;

/** The built package keeps the catalogue beside `dist`, at the same path as in the sources. */
const folder = fileURLToPath(
  new URL(
    import.meta.url.endsWith(".ts") ? "catalogue" : "../../scenarios/catalogue",
    import.meta.resolve("#own/scenarios/find.ts"),
  ),
);

/** The names of the built-in drills, sorted. */
export async function catalogue(): Promise<string[]> {
  const files = await readdir(folder);
  return files
    .filter((file) => file.endsWith(".yaml"))
    .map((file) => basename(file, ".yaml"))
    .sort();
}

/** Folders in the catalogue. Each has the drills that work differently where etcd or the nodes run on these, and not on EC2. */
export const variants = ["hosts", "pods"] as const;
export type DrillVariant = (typeof variants)[number];

/**
 * Finds a drill by catalogue name or path.
 * @param variant preferred for a name, if the catalogue has it
 * @throws ScenarioError if it is missing or unreadable
 */
export async function findDrill(nameOrPath: string, variant?: DrillVariant): Promise<DrillFile> {
  const folders = variant ? [join(folder, variant), folder] : [folder];
  const byName = /^[a-z][a-z0-9-]*$/.test(nameOrPath) ? folders.map((one) => join(one, `${nameOrPath}.yaml`)) : [];
  const path = byName.find((one) => existsSync(one)) ?? resolve(nameOrPath);
  const inCatalogue = folders.includes(dirname(path)) && path.endsWith(".yaml");
  const file = relative(".", path);
  try {
    await refuseWayOut(path);
    const bytes = await readConfig(path, sizeLimitBytes);
    return {
      file: file.startsWith("..") ? path : file,
      text: textOf(bytes),
      bytes,
      catalogueName: inCatalogue ? basename(path, ".yaml") : undefined,
    };
  } catch (error) {
    // Without its cause, or the command line would replace this suggestion with the nearest file of any kind.
    throw new ScenarioError(nameOrPath, [{ at: null, text: await whyNot(nameOrPath, error) }]);
  }
}

async function whyNot(nameOrPath: string, error: unknown): Promise<string> {
  if (!(error instanceof FileRefused)) throw error;
  if (error.code !== "ENOENT") return `the drill ${nameOrPath} ${error.message}`;
  const own = nearestPath(nameOrPath);
  const near =
    own && /\.(?:ya?ml|json)$/.test(own) ? [own] : nearestDrills(basename(nameOrPath, ".yaml"), await catalogue());
  return `there is no drill or file "${nameOrPath}"; ${near.length === 0 ? "give a path, or a name that firedrill list drills shows" : `did you mean ${near.join(" or ")}?`}`;
}

function nearestDrills(name: string, names: readonly string[]): string[] {
  const near = nearest(name, names);
  if (near !== undefined) return [near];
  const words = new Set(name.toLowerCase().split(/[^a-z]+/));
  const inCommon = (one: string): number => one.split("-").filter((word) => words.has(word)).length;
  return names
    .filter((one) => inCommon(one) > 0)
    .toSorted((a, b) => inCommon(b) - inCommon(a))
    .slice(0, mostNamed);
}
