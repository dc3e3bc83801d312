import { Document, visit } from "yaml";
import { z } from "zod";
import { laidOut } from "./layout.ts";
import { isMapping, reference } from "./parameters.ts";
import { scenarioSchema, type Scenario } from "./schema.ts";
import { faultSchema, kindNamed, probeSchema, type Kind, type Vocabulary } from "./vocabulary.ts";
import { withoutOddEnds, withoutQuotes } from "./yaml-slips.ts";
import { pathText, type Path } from "./yaml-tree.ts";

/** The drill with probes and faults that have been written as text already. */
const frame = scenarioSchema.omit({ parameters: true }).extend({
  probes: z.record(z.string(), z.unknown()),
  faults: z.array(z.unknown()),
  respond: z.array(z.unknown()).optional(),
});

/**
 * Writes a drill as YAML that loads to the same drill: durations with units, percentages, `any`, and its parameters,
 * with the values in use as their defaults.
 *
 * @throws Error when a kind of the drill is not in the vocabulary
 */
export function printScenario(scenario: Scenario, vocabulary: Vocabulary): string {
  const { parameters, ...rest } = scenario;
  const encodeFault = (fault: { readonly kind: string }): unknown =>
    encodePart(faultSchema(kindOf(vocabulary.faults, fault.kind)), fault);
  const written = z.encode(frame, {
    ...rest,
    probes: Object.fromEntries(
      Object.entries(scenario.probes).map(([name, probe]) => [
        name,
        encodePart(probeSchema(kindOf(vocabulary.probes, probe.kind)), probe),
      ]),
    ),
    faults: scenario.faults.map(encodeFault),
    ...(scenario.respond && { respond: scenario.respond.map(encodeFault) }),
  });
  const names = new Map(
    Object.entries(parameters).flatMap(([name, { usedAt }]) => usedAt.map((place) => [place, name])),
  );
  const { name, title, why, tags, ...others } = withReferences(written, [], names) as Record<string, unknown>;
  const declared = Object.entries(parameters).map(([key, { value, description }]) => [
    key,
    { default: value, description },
  ]);
  const document = new Document(
    { name, title, why, tags, ...(declared.length > 0 ? { parameters: Object.fromEntries(declared) } : {}), ...others },
    { schema: "core", aliasDuplicateObjects: false, keepUndefined: false },
  );
  visit(document, {
    // In a flow collection the printer would break some texts of several lines; in quotes it breaks none.
    Scalar: (_key, scalar) => {
      if (typeof scalar.value !== "string") return;
      if (scalar.value.includes("\n")) scalar.type = "QUOTE_DOUBLE";
      else if (withoutQuotes(withoutOddEnds(scalar.value)) !== scalar.value) scalar.type = "QUOTE_SINGLE";
    },
  });
  return laidOut(document);
}

function kindOf(kinds: Readonly<Record<string, Kind>>, name: string): Kind {
  const kind = kindNamed(kinds, name);
  if (!kind)
    throw new Error(`a drill of kind ${name} can't be printed; the vocabulary has ${Object.keys(kinds).join(", ")}`);
  return kind;
}

function encodePart(schema: z.ZodObject, part: unknown): unknown {
  return z.encode(schema, part as z.output<typeof schema>);
}

/** Puts `$name` back where a parameter was used, and escapes strings that would be mistaken for one. */
function withReferences(value: unknown, path: Path, names: ReadonlyMap<string, string>): unknown {
  const name = names.get(pathText(path));
  if (name !== undefined) return `$${name}`;
  if (Array.isArray(value)) return value.map((item, index) => withReferences(item, [...path, index], names));
  if (isMapping(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([key, child]) => [key, withReferences(child, [...path, key], names)]),
    );
  }
  return typeof value === "string" && (value.startsWith("$$") || reference.test(value)) ? `$${value}` : value;
}
