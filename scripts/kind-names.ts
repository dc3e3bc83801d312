// Generic code asks a kind what it is, and never recognises it by name: a list of names leaves out every new kind.
import { kindAt } from "../runner/kinds/kind-files.ts";
import type { Violation } from "./import-rules.ts";

/** Where in the product kinds may be named; nowhere else. */
const NAMES_KINDS = [
  /^runner\/(?:faults|probes)\//,
  // The frozen table for older journals.
  /^runner\/core\/recorded-traits\.ts$/,
  // The frozen layouts of plans and undo records.
  /^runner\/kinds\/released\//,
  // They translate other tools' experiments.
  /^cli\/import\//,
  // They write the examples of `explain`, or recommend built-in drills, some of which are named like a kind.
  /^runner\/kinds\/example-drills\.ts$|^runner\/forecast\/risks\//,
];

/** These write default drills: they may give a `kind: "…"`, but not test for one. */
const WRITES_DRILLS = [
  "cli/during/scenario.ts",
  "runner/campaigns/survey/planning/zone-drill.ts",
  "runner/environment/entry-probes.ts",
  "runner/environment/policy-settings.ts",
];

/** Finds the names of kinds in generic code. The kinds are the files among `files` that the loader would find. */
export function checkKindNames(files: readonly { path: string; source: string }[]): Violation[] {
  const kinds = files.flatMap(({ path }) => kindAt(path) ?? []);
  return files
    .filter(
      ({ path }) => /^(?:scenarios|runner|reports|cli)\//.test(path) && !NAMES_KINDS.some((place) => place.test(path)),
    )
    .flatMap(({ path, source }) =>
      source.split("\n").flatMap((line, index, lines) => {
        if (/^\s*(?:\/\/|\/?\*)/.test(line) || lines[index - 1]?.includes("// Not a kind: ")) return [];
        const name = kindIn(WRITES_DRILLS.includes(path) ? line.replaceAll(/\bkind: "[\w-]+"/g, "") : line, kinds);
        if (name === undefined) return [];
        const message = `generic code may not know "${name}" by name; let the kind declare what is needed (runner/kinds/, runner/core/traits.ts), or say what else it is in the line above: // Not a kind: …`;
        return [{ file: path, line: index + 1, message }];
      }),
    );
}

function kindIn(line: string, kinds: readonly string[]): string | undefined {
  const isAboutKind = /\bkind(?: [!=]== "|\??\.startsWith\(")|\.(?:includes|has)\([\w.?!]*\bkind\)/.test(line);
  return [...line.matchAll(/"([a-z][\w-]*)"/g)]
    .map(([, text]) => text!)
    .find((text) =>
      text.endsWith("-")
        ? isAboutKind && kinds.some((kind) => kind.startsWith(text))
        : // A single word, such as "http" or "command", usually means something else.
          kinds.includes(text) && (text.includes("-") || isAboutKind || line.includes(`kind: "${text}"`)),
    );
}
