/** A drill's parameters: how they are declared, and how their values get into the drill. */
import { z } from "zod";
import { howToSet, setWord } from "./given-by.ts";
import { suggest } from "./nearest.ts";
import { identifier, parameterValue } from "./values.ts";
import { isMapping, pathText, type Path, type Report, type YamlTree } from "./yaml-tree.ts";

export const parameterSchema = z.strictObject({
  default: parameterValue.optional(),
  defaultFrom: z
    .enum(["topic", "broker-port"])
    .optional()
    .describe(
      "Takes its default from `events` in the environment file, if that has one: its first topic, or the brokers' port",
    ),
  description: z.string().min(1),
  formerly: identifier
    .optional()
    .describe("Its original name, if it was renamed: `--set` still accepts that one, and histories keep using it"),
  example: parameterValue
    .optional()
    .describe("Instead of a default: `validate` and `permissions` use it, but a run needs `--set`"),
  alternatives: z
    .array(identifier)
    .optional()
    .describe("Optional parameters that can be set instead; the keys that use this one are then left out"),
  optional: z
    .boolean()
    .optional()
    .describe("Without a value, or with `--set name=`, the keys that use it are left out"),
  requiredBy: z
    .array(identifier)
    .optional()
    .describe("Probes that are left out, with their SLOs, when this optional parameter has no value"),
  replaces: z
    .array(identifier)
    .optional()
    .describe("Probes that are left out, with their SLOs, when this optional parameter has a value"),
  names: z
    .enum([
      "namespace",
      "workload",
      "daemonset",
      "service",
      "url",
      "proxy",
      "min-available",
      "node",
      "auto-scaling-group",
    ])
    .optional()
    .describe(
      "What its value names. A workload can then be given by its bare name, its namespace and Service follow from it, and `list drills --fits` tries what the platform has",
    ),
});

type Declaration = z.output<typeof parameterSchema>;
type Named = NonNullable<Declaration["names"]>;
export type Declarations = ReadonlyMap<string, Declaration>;

export const workloadTypes: readonly Named[] = ["workload", "daemonset"];
const isWorkload = (names: Named): boolean => workloadTypes.includes(names);

/** The valid declarations of a drill as it is written. */
export function declarationsOf(drill: unknown): Declarations {
  const written = isMapping(drill) && isMapping(drill.parameters) ? drill.parameters : {};
  return new Map(
    Object.entries(written).flatMap(([name, value]) => {
      const { data } = parameterSchema.safeParse(value);
      return data ? [[name, data]] : [];
    }),
  );
}

/** The parameter that names one of these. */
export function parameterFor(declarations: Declarations, ...what: readonly Named[]): string | undefined {
  return [...declarations].find(([, { names }]) => names && what.includes(names))?.[0];
}

type Given = Readonly<Record<string, string>>;

/** The name that a parameter has now, given that or its former one. */
export function currentName(declarations: Declarations, name: string): string {
  return declarations.has(name) ? name : ([...declarations].find(([, { formerly }]) => formerly === name)?.[0] ?? name);
}

export function underCurrentNames(declarations: Declarations, set: Given): Given {
  return Object.fromEntries(Object.entries(set).map(([name, value]) => [currentName(declarations, name), value]));
}

function isReplaced({ alternatives = [] }: Declaration, set: Given): boolean {
  return alternatives.some((other) => set[other]);
}

/** The parameters that only have an example, and so have to be set before the drill can run. */
export function missingParameters(declarations: Declarations, set: Given): string[] {
  return [...declarations]
    .filter(([, one]) => one.example !== undefined && one.default === undefined && !one.optional)
    .filter(([name, one]) => set[name] === undefined && !isReplaced(one, set))
    .map(([name]) => name);
}

/** The lab's names. They stand in where no platform is asked, as in `validate`; a run elsewhere never uses them. */
const examples: { readonly [K in Named]?: string } = {
  namespace: "shop",
  workload: "deployment/web",
  daemonset: "daemonset/agent",
  service: "web",
};

const shortKinds = { deployment: "deploy", statefulset: "sts", daemonset: "ds", replicaset: "rs", rollout: "ro" };

/** A kind as kubectl takes it (`deploy`, `Deployment`, `deployments.apps`), as selectors write it. */
export function workloadKindOf(word: string): string {
  const [bare = ""] = word.toLowerCase().split(".");
  return Object.entries(shortKinds).find(([kind, short]) => bare === short || bare === `${kind}s`)?.[0] ?? bare;
}

/** Only the cluster knows the kind of a workload with a bare name. Until it is asked, the drill gets the likely one. */
function provisional(value: string, names: Named): string {
  if (!isWorkload(names)) return value;
  const [name, kind = ""] = value.split("/").reverse();
  const known = /^[a-z][a-z0-9]*$/.exec(workloadKindOf(kind))?.[0];
  return `${known ?? (names === "daemonset" ? "daemonset" : "deployment")}/${name}`;
}

type Value = z.output<typeof parameterValue>;

export interface Substituted {
  readonly value: unknown;
  /** The paths where a parameter has no value; each has been reported. */
  readonly unresolved: ReadonlySet<string>;
  /** The paths that are left out, each with the optional parameter that has no value. */
  readonly unset: ReadonlyMap<string, string>;
  /** Those of them whose parameter is not one of several alternatives. */
  readonly widening: readonly { readonly path: Path; readonly name: string }[];
  readonly parameters: ReadonlyMap<string, { value: Value; usedAt: string[] }>;
  /** The probes that are left out, because an optional parameter has a value, or has none. */
  readonly omitted: ReadonlySet<string>;
}

export const reference = /^\$([A-Za-z_][\w-]*)$/;

/** A leading `$$` is an escaped `$`. The `parameters` section itself is left alone. */
export function substitute(tree: YamlTree, given: Given, report: Report): Substituted {
  const written = declarationsOf(tree.value);
  const set = underCurrentNames(written, given);
  const declared = isMapping(tree.value) && isMapping(tree.value.parameters) ? tree.value.parameters : {};
  const declarations: Declarations = new Map(
    [...written].map(([name, one]) => [name, isReplaced(one, set) ? { ...one, optional: true } : one]),
  );
  const parameters = valuesOf(declared, declarations, set, report);
  const unresolved = new Set<string>();
  const unset = new Map<string, string>();
  const widening: { path: Path; name: string }[] = [];
  const valueless = new Set<string>();
  const embedded = new Set<string>();
  const asText = new Map<string, string>();

  const replace = (value: unknown, path: Path): unknown => {
    if (path.length === 1 && path[0] === "parameters") return value;
    if (Array.isArray(value))
      return value.map((item, index) => replace(item, [...path, index])).filter((item) => item !== undefined);
    if (isMapping(value)) {
      const entries = Object.entries(value).map(([key, child]) => [key, replace(child, [...path, key])]);
      return Object.fromEntries(entries.filter(([, child]) => child !== undefined));
    }
    if (typeof value !== "string" || !value.includes("$")) return value;
    if (value.startsWith("$$")) return value.slice(1);
    for (const [, inside] of value.matchAll(/\$\{?([A-Za-z_][\w-]*)/g)) embedded.add(inside!);
    const name = reference.exec(value)?.[1];
    if (name === undefined) return value;
    const parameter = parameters.get(name);
    if (parameter) {
      parameter.usedAt.push(pathText(path));
      if (path.length <= 3 || path.at(-2) !== "headers") return parameter.value;
      // A header's value is text, even if it reads as a number.
      if (typeof parameter.value !== "string") asText.set(name, set[name] ?? String(parameter.value));
      return asText.get(name) ?? parameter.value;
    }
    if (declarations.get(name)?.optional) {
      valueless.add(name);
      if (typeof path.at(-1) !== "string") return undefined;
      unset.set(pathText(path), name);
      const standsIn = [...declarations.values()].some(({ alternatives }) => alternatives?.includes(name));
      if (!standsIn && !isReplaced(declarations.get(name)!, set)) widening.push({ path, name });
      return undefined;
    }
    unresolved.add(pathText(path));
    if (Object.hasOwn(declared, name)) valueless.add(name);
    else
      report(
        path,
        "value",
        `${pathText(path)} is $${name}, a parameter that this drill doesn't declare; ${suggest(name, Object.keys(declared), "parameters")}`,
      );
    return null;
  };
  const value = replace(tree.value, []);
  for (const [name, text] of asText) parameters.get(name)!.value = text;

  for (const name of Object.keys(declared)) {
    const path = ["parameters", name];
    const used = valueless.has(name) || (parameters.get(name)?.usedAt.length ?? 0) > 0;
    const remedy = embedded.has(name)
      ? `only whole values are replaced, so make $${name} the whole value, and move the text around it into the parameter`
      : `write $${name} where it belongs, or remove it`;
    if (!used) report(path, "key", `${pathText(path)} is not used; ${remedy}`);
    else if (!parameters.has(name) && !declarations.get(name)?.optional)
      report(path, "key", `${pathText(path)} has no value; give one with ${howToSet(name)}, or a default`);
  }
  checkDeclarations(declarations, isMapping(value) && isMapping(value.probes) ? Object.keys(value.probes) : [], report);
  const omitted = [...declarations].flatMap(([name, { requiredBy = [], replaces = [] }]) =>
    parameters.has(name) ? replaces : requiredBy,
  );
  return { value, unresolved, unset, widening, parameters, omitted: new Set(omitted) };
}

function checkDeclarations(declarations: Declarations, probes: readonly string[], report: Report): void {
  for (const [name, { names, requiredBy = [], replaces = [], alternatives = [] }] of declarations) {
    for (const other of alternatives.filter((one) => !declarations.has(one)))
      report(
        ["parameters", name, "alternatives"],
        "value",
        `parameters.${name}.alternatives has ${other}; ${suggest(other, [...declarations.keys()], "parameters")}`,
      );
    const first = names && parameterFor(declarations, ...(isWorkload(names) ? workloadTypes : [names]));
    if (first && first !== name)
      report(
        ["parameters", name, "names"],
        "value",
        `parameters.${first} already names the ${names}; keep names on only one of them`,
      );
    for (const [key, listed] of Object.entries({ requiredBy, replaces }))
      for (const probe of listed.filter((one) => !probes.includes(one)))
        report(
          ["parameters", name, key],
          "value",
          `parameters.${name}.${key} has ${probe}; ${suggest(probe, probes, "probes")}`,
        );
  }
}

function valuesOf(
  declared: Record<string, unknown>,
  declarations: Declarations,
  set: Readonly<Record<string, string>>,
  report: Report,
): Map<string, { value: Value; usedAt: string[] }> {
  const parameters = new Map<string, { value: Value; usedAt: string[] }>();
  for (const [name, parameter] of Object.entries(declared)) {
    const value = isMapping(parameter) ? parameter.default : undefined;
    if (["string", "number", "boolean"].includes(typeof value))
      parameters.set(name, { value: value as Value, usedAt: [] });
  }
  for (const [name, text] of Object.entries(set)) {
    if (Object.hasOwn(declared, name)) parameters.set(name, { value: valueOf(text), usedAt: [] });
    else
      report(
        ["parameters"],
        "key",
        `${setWord()} ${name} is for a parameter that this drill doesn't declare; ${suggest(name, Object.keys(declared), "parameters")}`,
      );
  }
  for (const name of missingParameters(declarations, set))
    parameters.set(name, { value: declarations.get(name)!.example!, usedAt: [] });
  for (const [name, { optional, names }] of declarations) {
    if (optional && set[name] === "") parameters.delete(name);
    const value = parameters.get(name)?.value ?? (names && !optional ? examples[names] : undefined);
    if (names && names !== "min-available" && value !== undefined)
      parameters.set(name, { value: provisional(String(value), names), usedAt: [] });
  }
  // In place of a URL, a Service is a whole address.
  const [service, namespace] = (["service", "namespace"] as const).map((what) =>
    parameters.get(parameterFor(declarations, what) ?? ""),
  );
  if (service && namespace && parameterFor(declarations, "url") && !String(service.value).includes("/"))
    service.value = `${namespace.value}/${service.value}`;
  return parameters;
}

/** Reads a command-line value as YAML would. */
export function valueOf(text: string): Value {
  if (text === "true" || text === "false") return text === "true";
  return /^-?(0|[1-9]\d{0,14})(\.\d+)?$/.test(text) ? Number(text) : text;
}
