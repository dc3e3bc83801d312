/** The drill that takes one zone away. Each service brings the probes and SLOs of its `zone-lost` cell. */
import { stringify } from "yaml";
import { splitCommon, withCommon } from "../../../../scenarios/common-parameters.ts";
import { formatDuration, parseDuration } from "../../../../scenarios/duration.ts";
import { findDrill } from "../../../../scenarios/find.ts";
import { substitute } from "../../../../scenarios/parameters.ts";
import { rate as rateSchema } from "../../../../scenarios/values.ts";
import { readYaml, sizeLimitBytes } from "../../../../scenarios/yaml-tree.ts";
import { uniqueName } from "../../../core/index.ts";
import { eachValue, entryProbesOf, type Environment } from "../../../environment/index.ts";
import { loadKinds } from "../../../kinds/index.ts";
import type { PlannedCell, SuiteEntry } from "../result.ts";
import type { Owners } from "../zone-cells.ts";
import { idFrom, minRatePerReplica } from "./row.ts";

/** As a drill is written. */
interface Written {
  readonly parameters: Readonly<Record<string, { readonly default?: string }>>;
  readonly probes: Readonly<Record<string, { readonly rate?: string }>>;
  readonly slos: readonly { readonly name: string; readonly probe: string; readonly recoversWithin?: string }[];
  readonly abort: readonly { readonly probe: string }[];
  readonly recovery: { readonly timeout: string; readonly stableFor: string };
}

interface ZoneDrill {
  readonly zone: string;
  readonly cells: readonly PlannedCell[];
  /** `shop/deployment/web` */
  readonly workloads: readonly string[];
  readonly instances: readonly string[];
  readonly includeOutages: boolean;
}

/** How long the zone stays away after the longest failover that a service is allowed. */
const marginMs = 15_000;
const baselineWithinMs = 60_000;
/** For the injection, and for a fault that waits for the other one. */
const slackMs = 120_000;

const longest = (durations: readonly string[]): number => Math.max(...durations.map((one) => parseDuration(one)!));

/** The drill is loaded again, and a body that begins with `$` is no parameter. */
const escaped = (drill: unknown): unknown =>
  eachValue(drill, (value) => (typeof value === "string" && value.startsWith("$") ? `$${value}` : value));

/** Undefined if it would be larger than a drill may be. */
export async function zoneDrill(
  { zone, cells, workloads, instances, includeOutages }: ZoneDrill,
  environment: Environment,
): Promise<{ text: string; awayMs: number; owners: Owners } | undefined> {
  const names = [...new Set(cells.map(({ entry }) => entry!.drill))];
  const trees = new Map(
    await Promise.all(names.map(async (one) => [one, readYaml((await findDrill(one)).text)] as const)),
  );
  const valueOf = ({ drill, set }: SuiteEntry, key: string): string =>
    String(set[key] ?? (trees.get(drill)!.value as Written).parameters[key]!.default);
  const awayMs = longest(cells.map(({ entry }) => valueOf(entry!, "served-again-within"))) + marginMs;

  const kinds = await loadKinds();

  const serviceIds = new Set<string>();
  const partOf = (cell: PlannedCell) => {
    const [entry, prefix] = [cell.entry!, `${uniqueName(idFrom(cell.service).replace(/-$/, ""), serviceIds)}--`];
    const tree = trees.get(entry.drill)!;
    const set = {
      ...Object.fromEntries(Object.entries(entry.set).map(([key, value]) => [key, String(value)])),
      // Replicas that can only run in the zone get their usual time once it is back.
      "recovers-within": formatDuration(awayMs + parseDuration(valueOf(entry, "recovers-within"))!),
    };
    // Loading the whole drill reports any problem.
    const { common, own: declared } = splitCommon(set, tree.value);
    const { value, omitted } = substitute(tree, declared, () => {});
    const shared = common["entry-urls"] ? entryProbesOf(common["entry-urls"], environment) : {};
    const { probes, slos, abort, recovery } = escaped(withCommon(value, common, shared, kinds)) as Written;
    // An entry URL is requested once, and judged by the limit of each service.
    const nameOf = (probe: string): string => (Object.hasOwn(shared, probe) ? probe : prefix + probe);
    const own = <T extends { readonly probe: string }>(all: readonly T[]): T[] =>
      all.filter(({ probe }) => !omitted.has(probe)).map((one) => ({ ...one, probe: nameOf(one.probe) }));
    const waitingForZone = (tree.value as Written).slos.filter((slo) => slo.recoversWithin === "$recovers-within");
    const kept = Object.entries(probes).filter(([name]) => !omitted.has(name));
    const renamed = (some: typeof kept) => some.map(([name, spec]) => [nameOf(name), spec] as const);
    const unshared = kept.filter(([name]) => !Object.hasOwn(shared, name));
    return {
      cell: cell.id,
      probes: renamed(kept),
      ownProbes: renamed(unshared),
      probeOwners: unshared.map(([name]) => [nameOf(name), { cell: cell.id, name }] as const),
      slos: own(
        slos.map((slo) => ({
          ...slo,
          name: `${cell.service}: ${slo.name}`,
          ...(waitingForZone.some(({ name }) => name === slo.name) && { outageUntilUndo: "expected" }),
        })),
      ),
      abort: own(abort),
      recovery,
    };
  };
  const parts: ReturnType<typeof partOf>[] = [];
  let minSizeBytes = 0;
  for (const cell of cells) {
    const part = partOf(cell);
    parts.push(part);
    // Writing out hundreds of services would take most of a plan's time. As YAML, these are longer still.
    minSizeBytes += JSON.stringify([part.ownProbes, part.slos, part.abort]).replaceAll("\\", "").length;
    if (minSizeBytes > sizeLimitBytes) return undefined;
  }

  const timeoutMs = longest(parts.map(({ recovery }) => recovery.timeout));
  const probes = [...new Map(parts.flatMap((part) => part.probes))];
  const fault = { at: "0s", for: formatDuration(awayMs) };
  const drill = {
    name: "survey-zone-outage",
    title: `Take ${zone} away from the surveyed services`,
    why: "The other zones must serve on their own, and every service must be complete again once the zone is back.",
    tags: ["survey"],
    probes: Object.fromEntries(withinTraffic(probes, baselineWithinMs + awayMs + timeoutMs + slackMs, environment)),
    baseline: { for: "3s", within: formatDuration(baselineWithinMs) },
    faults: [
      instances.length > 0 && {
        id: "machines",
        kind: "zone-power-loss",
        ...fault,
        machines: "stop",
        select: { zone, names: instances },
      },
      workloads.length > 0 && { id: "pods", kind: "node-drain", ...fault, kill: true, workloads, select: { zone } },
    ].filter(Boolean),
    slos: parts.flatMap(({ slos }) => slos),
    abort: parts.flatMap(({ abort }) => abort),
    limits: {
      zones: 1,
      instances: instances.length,
      etcdMembersDown: 1,
      ...(includeOutages && { podsOfWorkload: "all" }),
    },
    recovery: {
      timeout: formatDuration(timeoutMs),
      stableFor: formatDuration(longest(parts.map(({ recovery }) => recovery.stableFor))),
    },
  };
  const owners = {
    probes: new Map(parts.flatMap(({ probeOwners }) => probeOwners)),
    slos: new Map(parts.flatMap(({ cell, slos }) => slos.map(({ name }) => [name, cell] as const))),
  };
  const text = stringify(drill, { aliasDuplicateObjects: false });
  return text.length > sizeLimitBytes ? undefined : { text, awayMs, owners };
}

type Probes = readonly (readonly [name: string, spec: Written["probes"][string]])[];

/** Lowers all rates, but none so far that it would show nothing: the guard then refuses the run. */
function withinTraffic(probes: Probes, longestMs: number, { traffic }: Environment): Probes {
  const rateOf = ({ rate }: Probes[number][1]): number => (rate === undefined ? 0 : rateSchema.parse(rate));
  const floorOf = (spec: Probes[number][1]): number => Math.min(rateOf(spec), minRatePerReplica);
  const sumOf = (of: typeof rateOf): number => probes.reduce((sum, [, spec]) => sum + of(spec), 0);
  const allowed = traffic ? Math.min(traffic.maxRate, (1_000 * traffic.maxRequests) / longestMs) : Infinity;
  if (sumOf(rateOf) <= allowed) return probes;
  const share = Math.max(0, allowed - sumOf(floorOf)) / (sumOf(rateOf) - sumOf(floorOf));
  return probes.map(([name, spec]) => {
    const perSecond = floorOf(spec) + share * (rateOf(spec) - floorOf(spec));
    return [name, perSecond < rateOf(spec) ? { ...spec, rate: `${Math.floor(perSecond * 60)}/m` } : spec];
  });
}
