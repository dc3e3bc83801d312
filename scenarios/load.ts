import { z } from "zod";
import { howToSet, setWord } from "./given-by.ts";
import { commonParameters, splitCommon, withCommon, type CommonValues } from "./common-parameters.ts";
import { check, describe, describeOther, refusalOf } from "./problem.ts";
import { suggest } from "./nearest.ts";
import { substitute, type Substituted } from "./parameters.ts";
import { checkReferences } from "./references.ts";
import {
  belongsUnder,
  faultBase,
  faultSchema,
  kindNamed,
  kindsUnder,
  probeBase,
  probeSchema,
  rememberFile,
  responseBase,
  responseSchema,
  scenarioSchema,
  type Kind,
  type Parameter,
  type Scenario,
  type Vocabulary,
} from "./schema.ts";
import { selectSchema, type ZoneChoice } from "./select.ts";
import { isMapping, pathText, readYaml, type Finding, type Path, type Report, type YamlTree } from "./yaml-tree.ts";

export { reference, valueOf } from "./parameters.ts";
export { ScenarioError } from "./problem.ts";
export type { Vocabulary } from "./schema.ts";

interface LoadOptions {
  readonly file: string;
  /** Parameter values; each must be declared in the drill. */
  readonly set?: Readonly<Record<string, string>>;
  readonly vocabulary: Vocabulary;
  /** Whether the drill is for a lab, so that its `inLab` applies. */
  readonly isInLab?: boolean | undefined;
  /** The name that the drill must have, if it is in the catalogue. */
  readonly catalogueName?: string | undefined;
  /** The probes for a value of `entry-urls`, as a drill would write them. Without an environment, there are none. */
  readonly entryProbes?: ((names: string) => Record<string, Record<string, unknown>>) | undefined;
}

/** Leaves out what depends on a kind; those parts are checked one by one. */
const frame = scenarioSchema.extend({
  probes: z.record(scenarioSchema.shape.probes.keyType, z.unknown()),
  faults: z.array(z.unknown()),
  respond: z.array(z.unknown()).optional(),
});

/**
 * Reads a drill: parameters replaced, durations in milliseconds, percentages as ratios, defaults filled in.
 *
 * @throws ScenarioError with all problems, in file order; nothing else
 */
export function loadScenario(text: string, options: LoadOptions): Scenario {
  const { file, set = {}, vocabulary, isInLab = false, catalogueName, entryProbes } = options;
  const tree = readYaml(text);
  const findings: Finding[] = [...tree.findings];
  const fail = (): never => {
    throw refusalOf(file, tree, findings);
  };
  if (tree.value === undefined) return fail();

  const reportAt: Report = (path, of, message) => findings.push({ offset: tree.offsetOf(path, of), text: message });
  const { common, own } = splitCommon(set, tree.value);
  const labValues = labValuesOf(tree.value, reportAt);
  const substituted = substitute(tree, { ...(isInLab && labValues), ...own }, reportAt);
  const added = (common["entry-urls"] && entryProbes?.(common["entry-urls"])) || {};
  const drill = withCommon(substituted.value, common, added, vocabulary);
  const report = reportTo(reportAt, tree, substituted);
  if (!isMapping(drill)) {
    if (!tree.unreadable.has(""))
      report([], "value", `the drill is ${describeOther(drill)}; give a mapping with name, title, why and the rest`);
    return fail();
  }

  const checked = check({ schema: frame, value: drill, path: [], report, secret: isInHeaders });
  const probes = isMapping(drill.probes) ? drill.probes : {};
  const faults = Array.isArray(drill.faults) ? drill.faults : [];
  const readProbes = Object.entries(probes)
    .filter(([name]) => !substituted.omitted.has(name))
    .map(([name, probe]) => [
      name,
      labelZones(
        checkKind({ what: "probe", value: probe, path: ["probes", name], vocabulary, report }),
        ["probes", name],
        `probe ${name}`,
        substituted,
      ),
    ]);
  const readFaults = faults.map((fault: unknown, index) => {
    const read = checkKind({ what: "fault", value: fault, path: ["faults", index], vocabulary, report });
    return labelZones(read, ["faults", index], `fault ${isMapping(read) ? String(read.id) : index}`, substituted);
  });
  const readResponses = (Array.isArray(drill.respond) ? drill.respond : []).map((response: unknown, index) => {
    const read = checkKind({ what: "response", value: response, path: ["respond", index], vocabulary, report });
    return labelZones(read, ["respond", index], `response ${isMapping(read) ? String(read.id) : index}`, substituted);
  });
  checkReferences(drill, report, vocabulary);
  checkWidenedSelections(faults, substituted, reportAt);
  checkZones(readFaults, readResponses, report);
  if (catalogueName !== undefined && typeof drill.name === "string" && drill.name !== catalogueName) {
    report(["name"], "value", `name is ${describe(drill.name)}; give ${catalogueName}, the name of its file`);
  }
  if (findings.length > 0) return fail();
  const { respond, margin: _margin, inLab, ...read } = checked as z.output<typeof frame>;
  rememberFile(read.limits, file);
  const scenario = {
    ...read,
    ...(isInLab && inLab?.baseline !== undefined && { baseline: { ...read.baseline, for: inLab.baseline } }),
    parameters: { ...parametersOf(checked as z.output<typeof frame>, substituted), ...parametersOfCommon(common) },
    probes: Object.fromEntries(readProbes) as Scenario["probes"],
    faults: readFaults as Scenario["faults"],
    ...(respond && { respond: readResponses as Scenario["respond"] }),
  };
  const isKept = ({ probe }: { readonly probe?: string | undefined }): boolean => !substituted.omitted.has(probe ?? "");
  if (scenario.slos.length > 0 && !scenario.slos.some(isKept)) {
    reportAt(
      ["slos"],
      "key",
      `every SLO depends on an optional parameter that has no value; give one with ${setWord()}`,
    );
    return fail();
  }
  return { ...scenario, slos: scenario.slos.filter(isKept), abort: scenario.abort.filter(isKept) };
}

/** A selection without one of its keys matches more. Only a `pick` says how much of that the author meant to hit. */
function checkWidenedSelections(faults: readonly unknown[], { widening }: Substituted, report: Report): void {
  for (const { path, name } of widening) {
    const [section, index, key] = path;
    const fault = section === "faults" && key === "select" ? faults[index as number] : undefined;
    if (!isMapping(fault) || (isMapping(fault.select) && fault.select.pick !== undefined)) continue;
    report(
      path,
      "value",
      `${pathText(path)} is $${name}, which has no value, so the fault would hit all that the rest of its selection matches; give one with ${howToSet(name)}, or say how many to hit with select.pick`,
    );
  }
}

/** The values of `inLab.set`, as `--set` gives them. A name that the drill doesn't declare is reported anywhere. */
function labValuesOf(drill: unknown, report: Report): Record<string, string> {
  if (!isMapping(drill) || !isMapping(drill.inLab) || !isMapping(drill.inLab.set)) return {};
  const declared = Object.keys(isMapping(drill.parameters) ? drill.parameters : {});
  const values: Record<string, string> = {};
  for (const [name, value] of Object.entries(drill.inLab.set)) {
    if (declared.includes(name)) values[name] = String(value);
    else
      report(
        ["inLab", "set", name],
        "key",
        `inLab.set.${name} is a parameter that this drill doesn't declare; ${suggest(name, declared, "parameters")}`,
      );
  }
  return values;
}

/**
 * Drops follow-on errors of a problem that was already reported: an unreadable value, or a parameter without a value.
 */
function reportTo(report: Report, tree: YamlTree, { unresolved, unset, parameters }: Substituted): Report {
  const usedAt = new Map([...parameters].flatMap(([name, { usedAt: places }]) => places.map((place) => [place, name])));
  return (path, of, text) => {
    const place = pathText(path);
    if (tree.unreadable.has(place) || unresolved.has(place)) return;
    if (unset.has(place)) return report(path, of, `${text} (${howToSet(unset.get(place)!)})`);
    const parameter = usedAt.get(place);
    report(path, of, parameter === undefined ? text : text.replace(/(?=[;,] )|$/, ` (from $${parameter})`));
  };
}

function isInHeaders(path: Path): boolean {
  return path.lastIndexOf("headers") > 1;
}

interface KindInput {
  readonly what: "fault" | "response" | "probe";
  readonly value: unknown;
  readonly path: Path;
  readonly vocabulary: Vocabulary;
  readonly report: Report;
}

function checkKind({ what, value, path, vocabulary, report }: KindInput): unknown {
  const base = { fault: faultBase, response: responseBase, probe: probeBase }[what];
  const name = isMapping(value) ? value.kind : undefined;
  const named = kindNamed(what === "probe" ? vocabulary.probes : vocabulary.faults, name);
  const isElsewhere =
    what !== "probe" && named !== undefined && !belongsUnder(what === "fault" ? "faults" : "respond", named);
  const kind = isElsewhere ? undefined : named;
  if (!kind) {
    const where = [...path, "kind"];
    // Listing the kinds loads them all, so it is done only for an error message.
    const known = (): string[] =>
      Object.keys(
        what === "probe" ? vocabulary.probes : kindsUnder(what === "fault" ? "faults" : "respond", vocabulary),
      );
    if (isElsewhere)
      report(
        where,
        "value",
        `${pathText(where)} is ${describe(name)}; ${named.responds ? "it breaks nothing: put it under respond" : "it breaks something: put it under faults"}`,
      );
    else if (typeof name === "string")
      report(where, "value", `${pathText(where)} is ${describe(name)}; ${suggest(name, known(), `kinds of ${what}`)}`);
    return check({ schema: base.loose(), value, path, report });
  }
  const schema = { fault: faultSchema, response: responseSchema, probe: probeSchema }[what](kind);
  const problems = kind.validate?.(value as object, path) ?? [];
  for (const problem of problems) report(...problem);
  const reportOthers: Report = (at, of, text) => {
    if (!problems.some(([known]) => pathText(known) === pathText(at))) report(at, of, text);
  };
  return check({
    schema,
    value,
    path,
    report: reportOthers,
    secret: isInHeaders,
    unknownKey: (at, key) => selectKey(at, key, String(name), kind),
  });
}

function selectKey(path: Path, key: string, kindName: string, { selects }: Kind): string | undefined {
  if (path.at(-1) !== "select" || !Object.hasOwn(selectSchema.shape, key)) return undefined;
  return `does not apply to ${kindName}; ${selects.length > 0 ? `it selects by ${selects.join(", ")}` : "it selects nothing"}`;
}

/** Labels each `any`: those that come from one parameter are the same zone. */
function labelZones(part: unknown, path: Path, own: string, { parameters }: Substituted): unknown {
  if (!isMapping(part) || !isMapping(part.select)) return part;
  const select = part.select;
  const label = (key: "zone" | "notZone"): ZoneChoice => {
    const place = pathText([...path, "select", key]);
    const parameter = [...parameters].find(([, { usedAt }]) => usedAt.includes(place));
    return { any: parameter ? parameter[0] : own };
  };
  const labelled = (["zone", "notZone"] as const)
    .filter((key) => isMapping(select[key]))
    .map((key) => [key, label(key)]);
  return { ...part, select: { ...select, ...Object.fromEntries(labelled) } };
}

/** In a response, `any` must refer to a zone that a fault has drawn; otherwise it would draw a different one. */
function checkZones(faults: readonly unknown[], responses: readonly unknown[], report: Report): void {
  const drawn = (part: unknown): string[] => {
    const select = isMapping(part) && isMapping(part.select) ? part.select : {};
    return [select.zone, select.notZone].flatMap((zone) => (isMapping(zone) ? [String(zone.any)] : []));
  };
  const known = new Set(faults.flatMap(drawn));
  for (const [index, response] of responses.entries()) {
    if (drawn(response).some((zone) => !known.has(zone)))
      report(
        ["respond", index, "select", "zone"],
        "value",
        `respond[${index}].select.zone is any, and no fault draws that zone; use the same parameter as the fault, such as $zone`,
      );
  }
}

function parametersOfCommon(values: CommonValues): Record<string, Parameter> {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      { description: commonParameters[name as keyof CommonValues], value, usedAt: ["probes"] },
    ]),
  );
}

function parametersOf(drill: z.output<typeof frame>, { parameters }: Substituted): Record<string, Parameter> {
  return Object.fromEntries(
    Object.entries(drill.parameters).flatMap(([name, { description, formerly }]) =>
      parameters.has(name) ? [[name, { description, ...(formerly && { formerly }), ...parameters.get(name)! }]] : [],
    ),
  );
}
