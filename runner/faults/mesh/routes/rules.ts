// How a fault is written into the rules of a route, and taken out again. Pure.
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";

const backendSchema = z.looseObject({
  name: z.string(),
  kind: z.string().optional(),
  namespace: z.string().optional(),
  port: z.number().optional(),
  weight: z.number().optional(),
});
/** An entry of an HTTPRoute's `rules`, or of a VirtualService's `http`. */
export const ruleSchema = z.looseObject({
  backendRefs: z.array(backendSchema).optional(),
  filters: z.array(z.looseObject({ type: z.string() })).optional(),
  fault: z.unknown().optional(),
});
export type Backend = z.output<typeof backendSchema>;
export type Rule = z.output<typeof ruleSchema>;

/** Without a delay, the requests fail. */
export interface Disruption {
  readonly percent: number;
  readonly delayMs?: number | undefined;
}

/** What the Gateway API prescribes for a backend that doesn't exist. */
export const errorStatus = 500;
/** The slow backend has one port for each real one, from here on. */
export const firstSlowPort = 8000;

/** With the API server's defaults, so that it reads back as it was written. */
export function backendOf(name: string, port: number, weight = 1): Backend {
  return { group: "", kind: "Service", name, port, weight };
}

/** @param parent where a rule without backends sends its requests, if anywhere */
function backendsOf({ backendRefs = [], filters = [] }: Rule, parent: Backend | undefined): Backend[] {
  if (filters.some(({ type }) => type === "RequestRedirect")) return [];
  return backendRefs.length === 0 && parent ? [parent] : backendRefs;
}

const weightOf = ({ weight = 1 }: Backend): number => weight;
const keyOf = ({ namespace, name, port }: Backend): string => `${namespace}/${name}:${port}`;
const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));

/** The backends that get requests, each once. */
export function upstreamsOf(rules: readonly Rule[], parent: Backend | undefined): Backend[] {
  const used = rules.flatMap((rule) => backendsOf(rule, parent)).filter(weightOf);
  return [...new Map(used.map((one) => [keyOf(one), one])).values()];
}

interface Detour extends Disruption {
  /** Of the Service that gets the share. For errors, it doesn't exist. */
  readonly name: string;
  readonly parent: Backend | undefined;
  readonly upstreams: readonly Backend[];
}

/** Diverts the same share from each backend of an HTTPRoute's rule, so that a canary keeps its part. */
export function withDetour(rule: Rule, { name, parent, upstreams, percent, delayMs }: Detour): Rule {
  const backends = backendsOf(rule, parent);
  const total = backends.reduce((sum, one) => sum + weightOf(one), 0);
  if (total === 0) return rule;
  const slow = (one: Backend): Backend => {
    const { namespace: _namespace, ...settings } = one;
    const port = firstSlowPort + upstreams.findIndex((other) => keyOf(other) === keyOf(one));
    return { ...settings, ...backendOf(name, port, weightOf(one) * percent) };
  };
  const all = [
    ...backends.map((one) => ({ ...one, weight: weightOf(one) * (100 - percent) })),
    ...(delayMs === undefined
      ? [backendOf(name, firstSlowPort, total * percent)]
      : backends.filter(weightOf).map(slow)),
  ];
  const divisor = all.map(weightOf).reduce(gcd);
  return { ...rule, backendRefs: all.map((one) => ({ ...one, weight: weightOf(one) / divisor })) };
}

/** For a VirtualService's rule. Istio rejects a fault beside a redirect. */
export function withFault(rule: Rule, { percent, delayMs }: Disruption): Rule {
  if (!rule["route"]) return rule;
  const percentage = { value: percent };
  const fault =
    delayMs === undefined
      ? { abort: { httpStatus: errorStatus, percentage } }
      : { delay: { fixedDelay: `${delayMs / 1_000}s`, percentage } };
  return { ...rule, fault };
}

export interface Edit {
  readonly before: readonly Rule[];
  readonly after: readonly Rule[];
}

/** Whether the rules still disrupt what they were written to. */
export function isInForce(live: readonly Rule[], { after }: Edit): boolean {
  const essence = (rules: readonly Rule[]) => rules.map(({ backendRefs, fault }) => [backendRefs, fault]);
  return isDeepStrictEqual(essence(live), essence(after));
}

/**
 * Takes the fault out of the live rules, and keeps whatever others have changed, added or reordered.
 *
 * @param name of the detour's Service
 * @throws Error if their change can't be told from the fault
 */
export function withoutFault(live: readonly Rule[], { before, after }: Edit, name: string): Rule[] {
  return live.map((rule, position) => {
    const { fault, backendRefs, ...rest } = rule;
    if (fault !== undefined) return after.some((one) => isDeepStrictEqual(one.fault, fault)) ? rest : rule;
    if (!backendRefs?.some((one) => one.name === name)) return rule;
    const candidates = [after.findIndex((one) => isDeepStrictEqual(one, rule)), position, ...after.keys()];
    const index = [...(isDeepStrictEqual(after[position], rule) ? [position] : []), ...candidates].find((at) =>
      isDeepStrictEqual(after[at]?.backendRefs, backendRefs),
    );
    const original = index === undefined ? undefined : before[index];
    if (original) return { ...rest, ...(original.backendRefs && { backendRefs: original.backendRefs }) };
    // Weights are relative, so the split that they have set stays as it is.
    const theirs = backendRefs.filter((one) => one.name !== name);
    if (!theirs.some(weightOf))
      throw new Error(`somebody has changed its backends, and none but ${name} has a weight; restore it by hand`);
    return { ...rest, backendRefs: theirs };
  });
}
