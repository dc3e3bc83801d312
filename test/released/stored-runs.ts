// Runs that 0.2.0 recorded, with the report.json that it wrote; they are never regenerated. `etcd-zone-plus-one` and
// `zones-split` ran in a lab, the others in simulated time.
import { globSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { put, root } from "../scratch.ts";

const folder = join(import.meta.dirname, "stored-0.2.0");

export const storedRuns = readdirSync(folder);

/** @returns the run's folder */
export function unpack(name: string, into: string): string {
  for (const file of readdirSync(join(folder, name)))
    put(into, join(name, basename(file, ".gz")), gunzipSync(readFileSync(join(folder, name, file))));
  return join(into, name);
}

/** The paths of all saved journals, of every version. */
export function savedJournals(unpackInto: string): string[] {
  return [
    ...globSync(join(root, "test/{journals/*,released/stored/*/journal}.ndjson")).sort(),
    ...storedRuns.map((name) => join(unpack(name, unpackInto), "journal.ndjson")),
  ];
}
