// Plain JavaScript, as cli/main.js is.
import { readFileSync } from "node:fs";
import module from "node:module";

const throughDoor = /^import (\{[^}]*\}) from "([^"]+\/index\.ts)";$/gm;
const reExported = /^export (\{[^}]*\}) from "([^"]+)";$/gm;

/** @type {Map<string, Map<string, string>>} what each room's door exports, with the file that has it */
const doors = new Map();

/**
 * The package is built without unused code, but a checkout loads whole files, and a room's door loads everything behind
 * it. This loads less: each import from a door is rewritten to import from the files that define its names. And of
 * zod's fifty locales, which take as long to load as everything else together, only English is loaded.
 */
export function loadLess() {
  module.registerHooks({
    resolve: (specifier, context, nextResolve) =>
      nextResolve(
        specifier === "../locales/index.js" && context.parentURL?.includes("/node_modules/zod/")
          ? "../locales/en.js"
          : specifier,
        context,
      ),
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (!url.endsWith(".ts") || !loaded.source) return loaded;
      return {
        ...loaded,
        source: String(loaded.source).replace(
          throughDoor,
          (whole, names, door) => pastDoor(names, new URL(door, url)) ?? whole,
        ),
      };
    },
  });
}

/**
 * @param {string} braces with the names in them
 * @param {URL} door
 * @returns {string | undefined} imports on the same number of lines; undefined where the door itself is needed
 */
function pastDoor(braces, door) {
  const files = behind(door);
  const imports = namesIn(braces).map((name) => ({ name, file: files.get(name.split(" as ")[0] ?? name) }));
  if (imports.some(({ file }) => !file)) return undefined;
  return (
    imports.map(({ name, file }) => `import { ${name} } from ${JSON.stringify(file)};`).join(" ") +
    braces.replace(/[^\n]+/g, "")
  );
}

/** @param {URL} door */
function behind(door) {
  let files = doors.get(door.href);
  if (!files) {
    const exports = [...readFileSync(door, "utf8").matchAll(reExported)];
    files = new Map(
      exports.flatMap(([, braces = "", file = ""]) => namesIn(braces).map((name) => [name, new URL(file, door).href])),
    );
    doors.set(door.href, files);
  }
  return files;
}

/**
 * Types are gone before anything runs.
 *
 * @param {string} braces
 */
function namesIn(braces) {
  return braces
    .slice(1, -1)
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "" && !name.startsWith("type "));
}
