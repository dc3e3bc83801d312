/**
 * A private file for each injection by a plugin. It stands in for ownership tags, and has what must not come from a
 * journal: which code to run, and secrets.
 */
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { hashOf, jsonOf, privateFolder, readOwn, replaceFile, type UndoRecord } from "../../../core/index.ts";
import { platformKey } from "../../../environment/index.ts";
import type { World } from "../../../platform/index.ts";
import type { FaultContext } from "../../fault-context.ts";
import type { FaultDescription } from "../protocol.ts";
import { keptPath, type PluginCode } from "./code.ts";

export interface Marker {
  readonly run: FaultContext["run"];
  /** On the wall clock. */
  readonly sinceMs: number;
  readonly record: UndoRecord;
  readonly code: PluginCode;
  readonly description: FaultDescription;
  readonly secrets: Readonly<Record<string, string>>;
  /** The process that calls `inject`. */
  readonly injector: { readonly pid: number; readonly startTime?: number | undefined };
  readonly wasUndoTried?: true;
}

/** What stays of a marker, for a journal that doesn't know yet. */
export const undone = "undone";

const prefixOf = (world: World): string => keptPath(`fault-${platformKey(world.environment)}-`, world);

export function markerPath(record: UndoRecord, { world, run }: Pick<FaultContext, "world" | "run">): string {
  return `${prefixOf(world)}${hashOf([run.id, record["fault"]]).slice(0, 32)}.json`;
}

export function writeMarker(path: string, marker: Marker | typeof undone): void {
  mkdirSync(dirname(path), privateFolder);
  replaceFile(path, JSON.stringify(marker));
}

export async function readMarker(path: string): Promise<Marker | typeof undone | undefined> {
  return jsonOf((await readOwn(path)) ?? "") as Marker | typeof undone | undefined;
}

/** What plugins have injected into this platform from this machine, and not undone. */
export async function openMarkers(world: World): Promise<(Marker & { readonly path: string })[]> {
  const prefix = prefixOf(world);
  const names = existsSync(dirname(prefix)) ? readdirSync(dirname(prefix)) : [];
  const found = [];
  for (const name of names.filter((one) => one.startsWith(basename(prefix)))) {
    const path = join(dirname(prefix), name);
    const marker = await readMarker(path);
    if (typeof marker === "object") found.push({ ...marker, path });
  }
  return found;
}
