import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";

/** `import type { A, B as C } from './file.ts';`, and the same with `export`. */
const statement = /^(import|export)( type)? \{([^}]*)\} from "(\.[^"]+)";\n/gm;
const anyImport = /(?<=\bfrom |\bimport\()(['"])([^'"]+)\1/g;

interface Name {
  readonly name: string;
  readonly as: string;
}

/**
 * Only the declarations that the library's users can reach: imports bypass the index files, which export everything.
 * Includes zod's types, which the schemas use.
 * @returns the texts by path below `folder`
 */
export function declarations(folder: string, entries: readonly string[], zod: string): Map<string, string> {
  const found = new Map<string, string>();
  const follow = (file: string): void => {
    if (found.has(file)) return;
    found.set(file, "");
    const isOfZod = file.startsWith("zod/");
    const text = readFileSync(isOfZod ? join(zod, relative("zod", file)) : join(folder, file), "utf8");
    const led = isOfZod ? text : pastDoors(text, folder, file);
    found.set(
      file,
      led.replaceAll(anyImport, (_, quote: string, from: string) => {
        if (from.startsWith("node:")) return `${quote}${from}${quote}`;
        if (!from.startsWith(".") && from !== "zod")
          throw new Error(`the types of ${file} depend on those of ${from}, which firedrill's users don't have`);
        const to = from === "zod" ? "zod/index.d.ts" : join(dirname(file), declared(from));
        follow(to);
        return `${quote}${relativeTo(file, to)}${quote}`;
      }),
    );
  };
  for (const entry of entries) follow(entry);
  return found;
}

/** Imports each name from where it is declared. */
function pastDoors(text: string, folder: string, file: string): string {
  return text.replaceAll(statement, (_, word: string, type = "", names: string, from: string) =>
    namesIn(names)
      .map(({ name, as }) => {
        const source = sourceOf(folder, join(dirname(file), declared(from)), name);
        return `${word}${type} { ${source.name === as ? as : `${source.name} as ${as}`} } from '${relativeTo(file, source.file)}';\n`;
      })
      .join(""),
  );
}

function sourceOf(folder: string, file: string, name: string): { file: string; name: string } {
  const text = readFileSync(join(folder, file), "utf8");
  for (const [, word, , names = "", from = ""] of text.matchAll(statement)) {
    const passed = word === "export" ? namesIn(names).find(({ as }) => as === name) : undefined;
    if (passed) return sourceOf(folder, join(dirname(file), declared(from)), passed.name);
  }
  for (const [, from = ""] of text.matchAll(/^export (?:type )?\* from ["'](.+)["'];$/gm)) {
    const door = join(dirname(file), declared(from));
    const source = sourceOf(folder, door, name);
    if (source.file !== door) return source;
  }
  return { file, name };
}

function namesIn(list: string): Name[] {
  return list
    .split(",")
    .map((one) => one.trim().replace(/^type /, ""))
    .filter((one) => one !== "")
    .map((one) => {
      const [name = "", as = name] = one.split(" as ");
      return { name, as };
    });
}

const declared = (specifier: string): string => specifier.replace(/\.[jt]s$/, ".d.ts");

function relativeTo(file: string, other: string): string {
  const way = relative(dirname(file), other).replace(/\.d\.ts$/, ".js");
  return way.startsWith(".") ? way : `./${way}`;
}
