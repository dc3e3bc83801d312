import { readFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import type { Plugin } from "esbuild";

/** A placeholder for the path from a bundled file up to the bundle's root. */
const up = "<up>/";

/** Code for the URL of a file below the bundle's root, wherever that code ends up. */
export const urlOf = (place: string): string => `new URL(${JSON.stringify(up + place)}, import.meta.url).href`;

/** A bundled source that asks for its own location gets the one that it would have unbundled. */
export const ownPlaces = (root: string): Plugin => ({
  name: "own-places",
  setup({ onLoad }) {
    onLoad({ filter: /\.[jt]s$/, namespace: "file" }, ({ path }) => {
      const place = relative(root, path).replace(/\.ts$/, ".js");
      if (/^\.\.|^node_modules\//.test(place)) return null;
      const text = readFileSync(path, "utf8");
      if (!text.includes("import.meta.")) return null;
      const folder = `(import.meta.dirname + ${JSON.stringify(`/${up}${dirname(place)}`)})`;
      return {
        contents: joinedRequire(text)
          .replaceAll("import.meta.url", urlOf(place))
          .replaceAll("import.meta.dirname", folder),
        loader: path.endsWith(".ts") ? "ts" : "js",
      };
    });
  },
});

/** Packages that a source loads with its own `require` are bundled, too. */
const joinedRequire = (text: string): string =>
  text
    .replace(/^const require = createRequire\(createRequire\(.+$/m, "")
    .replace(/createRequire\(import\.meta\.url\)\((?=")/, "await import(");

/** @param file where the bundled text will be, below the bundle's root */
export function placed(text: string, file: string): string {
  return text.replaceAll(up, "../".repeat(file.split("/").length - 1));
}
