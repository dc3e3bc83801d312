import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Document, parse, visit } from "yaml";
import type { DrawnLife } from "./life.ts";

/** A life that has revealed a bug, reduced to what that needs. */
interface FoundLife {
  readonly shows: string;
  readonly life: DrawnLife;
}

type Part = Record<string, unknown>;
const file = join(import.meta.dirname, "found.yaml");

/** What a row of the table leaves out. Times stay in the rows: draw-life.ts varies them in their order. */
const usual: Readonly<Record<string, Part>> = {
  platform: { membersByZone: [1, 1, 1], hasLearner: false, unhealed: [], deletesDisks: [] },
  drill: {
    name: "drawn",
    title: "A drill by chance",
    why: "To see what must always be true.",
    baseline: { for: "2s", within: "2m" },
    limits: { quorumLoss: "refuse", bystanders: ["etcd", "worker"], podsOfWorkload: "all" },
    recovery: { timeout: "4m", stableFor: "2s" },
  },
  weather: {
    answersWithinMs: 50,
    slowShare: 0,
    throttledShare: 0,
    lostShare: 0,
    expiresAtMs: Infinity,
    expiredForMs: 0,
  },
};

const rows = parse(readFileSync(file, "utf8")) as Record<string, Part>[];

export function foundLives(): FoundLife[] {
  return structuredClone(rows).map(({ shows, ...row }) => {
    const parts = Object.entries(structuredClone(usual)).map(([name, part]) => {
      const keys = Object.entries({ ...part, ...row[name] });
      return [name, Object.fromEntries(keys.filter(([, value]) => value !== null))];
    });
    return {
      shows,
      life: { hasWatchdog: false, accidents: [], ...row, ...Object.fromEntries(parts) },
    } as unknown as FoundLife;
  });
}

/** Adds a row to the table. A usual key that the life lacks is written as null. */
export function keepLife({ shows, life }: FoundLife): void {
  const row: Part = { shows, ...life };
  for (const [name, part] of Object.entries(usual)) {
    const own = row[name] as Part;
    const keys = [...new Set([...Object.keys(own), ...Object.keys(part)])].filter(
      (key) => !isDeepStrictEqual(own[key], part[key]),
    );
    row[name] = keys.length === 0 ? undefined : Object.fromEntries(keys.map((key) => [key, own[key] ?? null]));
  }
  for (const key of ["hasWatchdog", "hasRealClients"]) if (!row[key]) delete row[key];
  if (life.accidents.length === 0) delete row["accidents"];
  const table = new Document([row], { aliasDuplicateObjects: false });
  // Short and deeply nested parts take one line each.
  visit(table, {
    Collection(_, node, path) {
      node.flow = path.length > 6 || (path.length > 4 && JSON.stringify(node).length < 120);
    },
  });
  appendFileSync(file, `\n${table.toString({ lineWidth: 0 })}`);
}
