import { readFileSync } from "node:fs";

/**
 * firedrill's version.
 * @returns {string}
 */
export function version() {
  return JSON.parse(readFileSync(new URL(import.meta.resolve("#own/package.json")), "utf8")).version;
}
