import { stripTypeScriptTypes } from "node:module";

export interface Import {
  specifier: string;
  /** Vanishes when the types are stripped: `import type`, or `import('…').Name` in a type. */
  typeOnly: boolean;
  /** `import()`: loaded when it is needed. */
  dynamic: boolean;
  /** The exported names in its braces; omitted if it has none. */
  names?: string[];
  /** From 1. */
  line: number;
}

// Statements start a line. The class between the keyword and `from` excludes quotes, brackets and `=`, so it can't run
// on.
const STATEMENT =
  /^[ \t]*(?:import|export)\b(?:(?:[\w\s{},*$]|\/\/[^\n]*\n|\/\*[^*]*\*\/)*?\bfrom)?\s*(['"])(?<specifier>[^'"\n]+)\1/gm;
const CALL = /\bimport\(\s*(['"`])(?<specifier>[^'"`\n]+)\1/g;

/**
 * Includes type imports.
 * @throws SyntaxError if the types can't be stripped
 */
export function readImports(source: string): Import[] {
  const values = new Map<string, number>();
  for (const { specifier } of scan(stripTypeScriptTypes(source)))
    values.set(specifier, (values.get(specifier) ?? 0) + 1);

  // Whatever disappears when the types are stripped was a type import. Of two imports of one module the first counts as
  // the type import, as that is how people write them.
  return scan(source)
    .reverse()
    .map(({ specifier, ...rest }) => {
      const left = values.get(specifier) ?? 0;
      values.set(specifier, left - 1);
      return { specifier, typeOnly: left <= 0, ...rest };
    })
    .reverse();
}

function scan(source: string): Omit<Import, "typeOnly">[] {
  const found: { specifier: string; index: number; dynamic: boolean; names?: string[] }[] = [];
  for (const pattern of [STATEMENT, CALL]) {
    for (const match of source.matchAll(pattern)) {
      const lineStart = source.lastIndexOf("\n", match.index) + 1;
      const inComment = /^\s*(\*|\/\/|\/\*)/.test(source.slice(lineStart, match.index + 1));
      const names = /\{([^}]*)\}/
        .exec(match[0])?.[1]!
        .split(",")
        .map((name) => name.trim().split(" as ")[0]!);
      if (!inComment)
        found.push({
          specifier: match.groups!.specifier!,
          index: match.index,
          dynamic: pattern === CALL,
          ...(names && { names }),
        });
    }
  }
  return found
    .sort((a, b) => a.index - b.index)
    .map(({ index, ...rest }) => ({ ...rest, line: source.slice(0, index).split("\n").length }));
}
