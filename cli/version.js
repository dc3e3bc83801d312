import { readFileSync } from "node:fs";

/**
 * firedrill's version, from the package file, which is one folder up in a checkout and two in the package.
 * @returns {string}
 */
export function version() {
  for (const place of ["../package.json", "../../package.json"]) {
    const url = new URL(place, import.meta.url);
    try {
      const { name, version: found } = JSON.parse(readFileSync(url, "utf8"));
      if (name === "firedrill") return found;
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "ENOENT")) throw error;
    }
  }
  throw new Error("the package file of firedrill is missing");
}
