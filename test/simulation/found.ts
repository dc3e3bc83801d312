import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { DrawnLife } from "./life.ts";

/** A life that has shown a mistake, as small as it could be made. */
export interface FoundLife {
  readonly shows: string;
  readonly life: DrawnLife;
}

export const foundFolder = join(import.meta.dirname, "found");

/** Those that are kept as tests: `npm run simulate -- --seed <seed> --keep <what it shows>` adds one. */
export function foundLives(): FoundLife[] {
  return readdirSync(foundFolder)
    .sort()
    .map((file) => {
      const { shows, life } = JSON.parse(readFileSync(join(foundFolder, file), "utf8")) as FoundLife;
      // JSON has no word for never.
      return {
        shows,
        life: { ...life, weather: { ...life.weather, expiresAtMs: life.weather.expiresAtMs ?? Infinity } },
      };
    });
}
