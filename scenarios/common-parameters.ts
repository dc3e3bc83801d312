/** The parameters that every drill takes without declaring them. A survey adapts the drills of its cells with them. */
import { kindNamed, type Vocabulary } from "./schema.ts";
import { formDefinitions, sloForms } from "./slo-forms.ts";
import { parseHeaders } from "./traffic.ts";
import { isMapping } from "./yaml-tree.ts";

export const commonParameters = {
  "entry-urls": "the environment's entry URLs to request as well, such as pay,cart",
  "http-method": "the method of its http probes",
  "http-headers": "more headers for its http probes, such as host: shop.example.com, accept: text/html",
  "http-any-status": "true if their path is a guess, so that a redirect or a steady 404 is good too",
};

export type CommonValues = { readonly [K in keyof typeof commonParameters]?: string };

type Mapping = Record<string, unknown>;

/** A drill's own parameter of the same name wins. */
export function splitCommon(set: Readonly<Record<string, string>>, drill: unknown) {
  const declared = isMapping(drill) && isMapping(drill.parameters) ? drill.parameters : {};
  const { common = [], own = [] } = Object.groupBy(Object.entries(set), ([name]) =>
    Object.hasOwn(commonParameters, name) && !Object.hasOwn(declared, name) ? "common" : "own",
  );
  const given = common.filter(([, value]) => value !== "");
  return { common: Object.fromEntries(given) as CommonValues, own: Object.fromEntries(own) };
}

const copiedForms = sloForms.filter((form) => formDefinitions[form].coversEntryUrls);

/**
 * Applies them to a drill as it is written, which the loader then checks as usual. The probes of entry URLs get the
 * timeout, SLOs and stop conditions of the drill's first client probe, even if that is left out, or else those of its
 * first SLO's probe.
 *
 * @param entryProbes by name
 */
export function withCommon(
  drill: unknown,
  values: CommonValues,
  entryProbes: Readonly<Record<string, Mapping>>,
  vocabulary: Vocabulary,
): unknown {
  if (Object.keys(values).length === 0 || !isMapping(drill) || !isMapping(drill.probes)) return drill;
  const { probes, slos, abort = [] } = drill;
  if (!Array.isArray(slos) || !Array.isArray(abort)) return drill;
  const specOf = (name: unknown): Mapping => (isMapping(probes[String(name)]) ? (probes[String(name)] as Mapping) : {});
  const isHttp = (spec: unknown): spec is Mapping =>
    isMapping(spec) && "method" in (kindNamed(vocabulary.probes, spec.kind)?.schema.shape ?? {});
  const judged = slos.filter(isMapping).map(({ probe }) => probe);
  const model = judged.find((name) => kindNamed(vocabulary.probes, specOf(name).kind)?.isClient) ?? judged[0];
  const ofModel = (all: unknown[]): Mapping[] => all.filter(isMapping).filter(({ probe }) => probe === model);
  // Only the service's own requests tell whether a dependency is hard or soft.
  const limits = ofModel(slos).filter((slo) => !slo.exercises && copiedForms.some((form) => form in slo));
  const names = Object.keys(entryProbes);
  const { timeout = "2s" } = isHttp(specOf(model)) ? specOf(model) : {};
  return {
    ...drill,
    probes: Object.fromEntries([
      ...Object.entries(probes).map(([name, spec]) => [name, isHttp(spec) ? withRequest(spec, values) : spec]),
      ...names.map((name) => [name, { timeout, ...entryProbes[name] }]),
    ]),
    slos: [...slos, ...names.flatMap((probe) => limits.map((slo) => sloFor(probe, slo)))],
    abort: [...abort, ...names.flatMap((probe) => ofModel(abort).map((one) => ({ ...one, probe })))],
  };
}

function sloFor(probe: string, { name, formerly: _formerly, observers: _observers, ...limit }: Mapping): Mapping {
  return { ...limit, name: `${probe}: ${String(name)}`, probe };
}

function withRequest(spec: Mapping, values: CommonValues): Mapping {
  const { "http-method": method, "http-headers": headers, "http-any-status": anyStatus } = values;
  return {
    ...spec,
    ...(method && { method }),
    ...(headers && { headers: { ...(isMapping(spec.headers) && spec.headers), ...parseHeaders(headers) } }),
    ...(anyStatus === "true" && { anyStatus: true }),
  };
}
