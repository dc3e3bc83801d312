import { howToSet } from "../../scenarios/given-by.ts";
import { writtenIn, type Limits, type Scenario } from "../../scenarios/schema.ts";
import { advice, count, type BlastRadius } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";

type Shared = Exclude<keyof Environment["limits"], "quorumLoss" | "exemptWorkloads">;

/**
 * Says whose limit is exceeded (the drill's, the environment's or both), which file sets it, and how to change it.
 *
 * @param passes whether a given limit is exceeded
 * @returns `limits.zones is 0 in drill pod-kill (pod-kill.yaml); select less, or …`; undefined if none is exceeded
 */
export function passedLimits<K extends Shared>(
  { scenario, environment }: { readonly scenario: Scenario; readonly environment: Environment },
  key: K,
  passes: (limit: NonNullable<Limits[K]>) => boolean,
  remedy = "select less",
): string | undefined {
  const parameter = Object.entries(scenario.parameters).find(([, { usedAt }]) => usedAt.includes(`limits.${key}`))?.[0];
  const both = [
    {
      limits: scenario.limits as Pick<Limits, Shared>,
      of: `drill ${scenario.name}`,
      change:
        parameter === undefined
          ? "change the limit there or in a copy of the drill"
          : `set another one with ${howToSet(parameter)}`,
    },
    {
      limits: environment.limits as Pick<Limits, Shared>,
      of: `environment ${environment.name}`,
      change: "change the limit there",
    },
  ];
  const passed = both.flatMap(({ limits, of, change }) => {
    const limit = limits[key];
    if (limit === undefined || !passes(limit)) return [];
    const file = writtenIn(limits);
    return [{ says: `${String(limit)} in ${of}${file === undefined ? "" : ` (${file})`}`, change }];
  });
  if (passed.length === 0) return undefined;
  return `limits.${key} is ${passed.map(({ says }) => says).join(" and ")}; ${remedy}, or ${passed.length > 1 ? "change both limits" : passed[0]!.change}`;
}

/** The refusal when a limited quantity is unknown; undefined if no such limit is set. */
export function unknownFor(
  { scenario, environment }: Parameters<typeof passedLimits>[0],
  key: "zones" | "groupPercent" | "etcdMembersDown",
  says: string,
): string | undefined {
  const limit = scenario.limits[key] ?? environment.limits[key];
  return limit === undefined ? undefined : `${says}, and limits.${key} is ${limit}; look again: ${advice("plan")}`;
}

/** No other limit covers the external targets of plugins and commands, so an environment that doesn't mention them allows none. */
export function tooManyExternal(
  input: Parameters<typeof passedLimits>[0],
  { external: hit = 0 }: Pick<BlastRadius, "external">,
): string | undefined {
  const { name, limits } = input.environment;
  const passed =
    hit > 0 && limits.external === undefined
      ? `but environment ${name} doesn't say how many of them may be; add limits: { external: ${hit} } to its file`
      : passedLimits(input, "external", (limit) => hit > limit);
  return passed && `${count(hit, "external target")} would be hit, ${passed}`;
}

/**
 * The limits that apply to a drill in its environment: the tighter of the two, or both if that depends on the targets.
 */
export function limitsInForce(
  { limits: own }: Pick<Scenario, "limits">,
  { limits: { quorumLoss, podsOfOtherWorkloads: _, exemptWorkloads: _exempt, ...its } }: Pick<Environment, "limits">,
): Readonly<Record<string, unknown>> {
  const allowed = Object.entries(its).filter(([, limit]) => limit !== undefined);
  const both = allowed.map(([key, limit]) => [key, tighter(own[key as Shared], limit)]);
  return { ...own, ...Object.fromEntries(both), ...(quorumLoss === "never" && { quorumLoss: "refuse" }) };
}

function tighter(one: number | string | undefined, other: number | string): number | string {
  if (one === undefined || one === "all" || one === other) return other;
  if (other === "all") return one;
  if (typeof one !== typeof other) return `${one} and ${other}`;
  return Number.parseFloat(String(one)) < Number.parseFloat(String(other)) ? one : other;
}

type Bound = "limits" | "optIn";

/** Those that an environment leaves out. A lab needs none: nobody depends on it. */
export function missingBounds(environment: Environment): readonly Bound[] {
  const { enter, limits, optIn, aws, kubernetes, etcd, machines, plugins } = environment;
  if (enter) return [];
  const { quorumLoss: _, podsOfOtherWorkloads: _exemption, exemptWorkloads: _exempt, ...caps } = limits;
  // Without these, the only targets are those that a command's `hits` names, which opts them in.
  const listsTargets = (aws ?? kubernetes ?? etcd ?? machines ?? plugins) !== undefined;
  const missing: [Bound, boolean][] = [
    ["limits", Object.keys(caps).length === 0],
    ["optIn", optIn === undefined && listsTargets],
  ];
  return missing.flatMap(([bound, isMissing]) => (isMissing ? bound : []));
}
