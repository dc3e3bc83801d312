import { stringify } from "yaml";
import { formatDuration } from "../../scenarios/duration.ts";
import { reference, type Vocabulary } from "../../scenarios/load.ts";
import { withSecretsAsParameters } from "../../runner/environment/index.ts";
import { isMapping, type Path } from "../../scenarios/yaml-tree.ts";
import { parameterIn } from "./configuration.ts";
import {
  identifierOf,
  isOverAtOnce,
  recoversWithinMs,
  stableForMs,
  type Experiment,
  type Piece,
  type Step,
} from "./experiment.ts";
import type { Fate, Note } from "./fields.ts";

const fateWords: Readonly<Record<Fate, string>> = {
  differs: "differs",
  left: "not carried over",
  assumed: "assumed",
  irrelevant: "irrelevant",
  invalid: "not understood",
};

export function noteText({ fate, path, why }: Note): string {
  return `${fateWords[fate]}: ${path === "" ? "" : `${path}: `}${why}`;
}

/** The drill's file. It begins with a comment for each field of the original that was not simply kept. */
export function drillText({ source, name, title, why, tags, faults, probes }: Experiment, kinds: Vocabulary): string {
  const watched =
    probes.length > 0
      ? probes
      : [...new Map(faults.map(({ piece }) => watching(piece)).map((one) => [one.name, one])).values()];
  const names = distinct(watched.map((one) => identifierOf(one.name, "probe")));
  const ids = distinct(faults.map((one) => identifierOf(one.name, one.piece.kind)));
  const titles = distinct(watched.map((one) => one.name));
  const lengthsMs = faults.map(lengthOf);
  const withinMs = recoversWithinMs + Math.max(...lengthsMs);
  // Other tools make their final checks once the faults are over.
  const finalCheck = {
    recoversWithin: formatDuration(withinMs),
    ...(faults.some(({ piece }) => !isOverAtOnce(piece)) && { outageUntilUndo: "expected" }),
  };
  const drill = {
    probes: Object.fromEntries(watched.map(({ piece }, index) => [names[index], piece])),
    baseline: { for: "10s" },
    faults: faults.map(({ piece: { kind, ...rest }, atMs, repeat }, index) => ({
      id: ids[index],
      kind,
      ...(atMs > 0 && { at: formatDuration(atMs) }),
      ...(lengthsMs[index]! > 0 && { for: formatDuration(lengthsMs[index]!) }),
      // In other tools, a fault may hit what another has hit. Repeats may do so anyway.
      ...(repeat === undefined ? faults.length > 1 && { overlaps: true } : { repeat }),
      ...rest,
    })),
    slos: watched.map((one, index) => ({
      name: titles[index],
      probe: names[index],
      ...("objective" in one && one.objective ? one.objective : finalCheck),
    })),
    recovery: { timeout: formatDuration(withinMs + recoversWithinMs), stableFor: formatDuration(stableForMs) },
  };
  const comment = source
    .notes()
    .map((note) => `# ${noteText(note).replaceAll(/\s+/g, " ")}\n`)
    .join("");
  const parameters: Record<string, object> = {};
  const rest = asTexts(drill, parameters) as object;
  const head = asTexts({ name, title, why, ...(tags.length > 0 && { tags }) }, {}) as object;
  const { parameters: all, ...body } = withSecretsAsParameters({ parameters, ...rest }, kinds, isNotSent).drill;
  return `${comment}${stringify({ ...head, ...(Object.keys(all).length > 0 && { parameters: all }), ...body }, { lineWidth: 0 })}`;
}

/** The drill is meant to be committed, so what it would send becomes a parameter. The rest says what it tests. */
function isNotSent(setting: Path): boolean {
  return (
    setting.includes("expect") ||
    !setting.some((key) => /url|path|body|headers|quer|pass|secret|token|key/i.test(String(key)))
  );
}

function lengthOf({ piece, lastsMs = 0 }: Step): number {
  return isOverAtOnce(piece) ? 0 : lastsMs;
}

/**
 * Escapes foreign strings so that none is read as a drill parameter, except the marked ones: those are added to
 * `parameters`.
 */
function asTexts(value: unknown, parameters: Record<string, object>): unknown {
  if (typeof value === "string") {
    const name = parameterIn(value);
    if (name === undefined) return value.startsWith("$$") || reference.test(value) ? `$${value}` : value;
    parameters[name] = { description: "from the experiment's configuration" };
    return `$${name}`;
  }
  if (Array.isArray(value)) return value.map((item) => asTexts(item, parameters));
  return isMapping(value)
    ? Object.fromEntries(Object.entries(value).map(([key, item]) => [key, asTexts(item, parameters)]))
    : value;
}

/** The default probe for such a fault, used when none of the experiment's probes could be carried over. */
function watching({ kind, select = {} }: Piece): { name: string; piece: Piece } {
  const { namespace, labels, owner } = select;
  const where = parameterIn(String(namespace)) === undefined ? ` in ${String(namespace)}` : "";
  if (namespace !== undefined)
    return {
      name: `pods${where} are ready`,
      piece: {
        kind: "pods-ready",
        select: { namespace, ...(owner === undefined ? {} : { owner }), ...(labels === undefined ? {} : { labels }) },
      },
    };
  if (kind.startsWith("node-")) return { name: "nodes are ready", piece: { kind: "nodes-ready" } };
  return { name: "instances run", piece: { kind: "instances-running" } };
}

function distinct(names: readonly string[]): string[] {
  const seen = new Map<string, number>();
  return names.map((name) => {
    const before = seen.get(name) ?? 0;
    seen.set(name, before + 1);
    return before === 0 ? name : `${name}-${before + 1}`;
  });
}
