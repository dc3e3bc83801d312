import type { Inventory, Workload } from "../../runner/core/index.ts";
import type { Snapshot } from "../../runner/forecast/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";

/** What drills can target on a platform. */
export interface ThingsHere {
  readonly groups: Inventory["groups"];
  readonly services: Snapshot["services"];
  readonly workloads: readonly Pick<Workload, "namespace" | "name" | "ref" | "ready">[];
  /** Where drills may hit pods; undefined: everywhere. */
  readonly namespaces: readonly string[] | undefined;
}

type Values = Readonly<Record<string, string>>;

/** Something that a drill may break, by the parameters that name it. */
interface Choice {
  readonly values: Values;
  /** It has a replica to spare, and a controller that replaces it. */
  readonly isGood: boolean;
}

/**
 * Values for the parameters by which a drill names what it breaks.
 *
 * @returns as `--set` takes them; none if the platform has the drill's default target, or nothing of that kind
 */
export function parametersHere(
  { parameters }: Pick<Scenario, "parameters">,
  { groups, services, workloads, namespaces }: ThingsHere,
): string[] {
  const isMeant = (namespace: string): boolean => namespaces?.includes(namespace) ?? !namespace.startsWith("kube-");
  const served = services.flatMap(({ namespace, name, ready, workloads: [workload, ...others] }): Choice[] =>
    workload === undefined
      ? []
      : [
          {
            values: { namespace, workload, service: name },
            isGood: ready > 1 && others.length === 0 && isMeant(namespace),
          },
        ],
  );
  // The plan then says that its Service is missing, which helps more than hearing that the drill's default names match
  // nothing.
  const unserved = workloads.map(({ namespace, name, ref, ready }): Choice => ({
    values: { namespace, workload: ref, service: name },
    isGood: ready > 1 && isMeant(namespace),
  }));
  const replaced = groups.map(({ name, desired }): Choice => ({
    values: { "auto-scaling-group": name },
    isGood: desired > 1,
  }));
  return [[...served, ...unserved], replaced].flatMap((choices) => {
    const isNamed = ({ values }: Choice): boolean =>
      Object.entries(values).every(([key, value]) => parameters[key]?.value === value);
    const { values = {} } = choices.find(({ isGood }) => isGood) ?? {};
    if (!Object.keys(values).every((key) => key in parameters) || choices.some(isNamed)) return [];
    return Object.entries(values).map(([key, value]) => `${key}=${value}`);
  });
}
