/** What the rows of all kinds share: their shape, and what the forecast and the guard say in advance. */
import { rate as rateSchema } from "../../../../scenarios/values.ts";
import type { Inventory, Labels, PlannedFault, Target, LostDependency } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { lossOf } from "../../../forecast/index.ts";
import { optInCommandsFor, targetPolicyRefusals } from "../../../planning/index.ts";
import type { FailureId, ForecastOutage, SkipReason, SurveyService } from "../result.ts";
import { maxOwnRate } from "./entry-urls.ts";
import type { Place } from "./exemptions.ts";
import type { Settings } from "./settings.ts";

/** A service that was found, before it has an id and settings. */
export interface Candidate {
  /** Its possible ids, shortest first. */
  readonly names: readonly string[];
  /** Its annotations or tags. */
  readonly marks: Labels;
  /** Where somebody may have put an `exempt` by mistake. */
  readonly nearby?: readonly Place[];
  plan(id: string, settings: Settings): Row | Promise<Row>;
}

export interface Row {
  readonly service: SurveyService;
  readonly ready: number;
  readonly cells: readonly DraftCell[];
  /** Its pods also start on cordoned nodes. */
  readonly ignoresCordons?: boolean;
  /** What is wrong with its settings. Such a service is left alone. */
  readonly problem?: string | undefined;
}

export interface DraftCell {
  readonly failure: FailureId;
  readonly losesDependency?: LostDependency;
  readonly drill: string;
  readonly set: Readonly<Record<string, string | number | undefined>>;
  readonly undoEarly?: false;
  readonly estimatedMs: number;
  /** A reason that says more than the forecast does. */
  readonly excluded?: SkipReason | undefined;
  readonly forecast?: ForecastOutage | undefined;
  /** A reason that only matters if it would run otherwise. */
  readonly obstacle?: SkipReason | undefined;
  /** What it would leave broken. Like a cell with a forecast, it only runs with `--include-outages`. */
  readonly warning?: string | undefined;
}

/** A name as an id that a suite or a drill accepts. */
export function idFrom(name: string): string {
  const id = name.toLowerCase().replace(/[^a-z0-9]+/g, "-");
  return /^[a-z]/.test(id) ? id : `service-${id}`;
}

export interface View {
  readonly environment: Environment;
  readonly inventory: Inventory;
}

/** What `deny` and `optIn` say about these targets. The guard of each run has the last word. */
export function policyReason(targets: readonly Target[], { environment, inventory }: View): SkipReason | undefined {
  if (targets.length === 0) return undefined;
  const fault: PlannedFault = { id: "", kind: "", when: "", says: "", undo: null, objections: [], targets };
  const refusalIn = (one: Environment): string | undefined =>
    targetPolicyRefusals(fault, one, inventory, "it would hit", { withCommands: false })[0];
  const detail = refusalIn(environment);
  if (detail === undefined) return undefined;
  const denied = refusalIn({ ...environment, optIn: undefined });
  if (denied !== undefined) return { code: "refused", detail: denied };
  const command = optInCommandsFor(fault, environment, inventory).join("\n");
  return { code: "not-opted-in", detail, ...(command && { command }) };
}

/** @param max what the limit comes to, if it isn't a plain number */
export function limitReason(
  { name, limits }: Environment,
  key: Exclude<keyof Environment["limits"], "exemptWorkloads">,
  taken: number,
  what: string,
  max = Number(limits[key]),
): SkipReason | undefined {
  if (limits[key] === undefined || taken <= max) return undefined;
  const remedy = key === "podsOfWorkload" ? "raise it, or set it to all" : "raise it";
  const detail = `it would take ${taken} of ${what}, but limits.${key} is ${limits[key]} in environment ${name}; to allow that, ${remedy}`;
  return { code: "over-limits", detail, limit: key };
}

interface Replica {
  readonly zone: string;
  readonly node?: string | undefined;
}

export function zonesOf(replicas: readonly Replica[]): string[] {
  return [...new Set(replicas.map(({ zone }) => zone).filter(Boolean))].sort();
}

/** How many of them the fullest zone has. */
export function maxPerZone(replicas: readonly Replica[]): number {
  return Math.max(0, ...[...Map.groupBy(replicas, ({ zone }) => zone).values()].map(({ length }) => length));
}

/** Whether the forecast says that losing a zone leaves none of these. One node is in one zone, even if that is unknown. */
export function zoneOutage(replicas: readonly Replica[]): ForecastOutage | undefined {
  if (replicas.length === 1) return { code: "one-replica" };
  const places = replicas.map(({ zone, node = "" }) => ({ kind: "node" as const, name: node, zone }));
  const fallsWith = (kind: "zone" | "node", name: string): boolean =>
    name !== "" && lossOf({ replicas: places, needs: 1 }, [{ kind, name }]).state === "down";
  const { zone = "", node = "" } = replicas[0] ?? {};
  if (fallsWith("zone", zone)) return { code: "one-zone", zone };
  return fallsWith("node", node) ? { code: "one-node", node } : undefined;
}

/** As in the drills. */
const defaultRate = 50;
/** With fewer requests a second for each replica, one that hangs could go unasked for long enough to seem avoided. */
export const minRatePerReplica = 4;

/** The requests a second, and the drill's parameter unless its default will do. */
export function requestRate({ rate }: Settings, replicas: number, environment: Environment) {
  if (rate !== undefined) return { perSecond: rateSchema.parse(rate), rate };
  const perSecond = Math.min(Math.max(defaultRate, minRatePerReplica * replicas), maxOwnRate(environment));
  return { perSecond, rate: perSecond === defaultRate ? undefined : `${Math.floor(perSecond * 60)}/m` };
}

/**
 * The parameters for requests on new connections, and for half as many on kept ones. Both are lowered to fit the limit.
 *
 * @param minPerSecond of those on new connections, even if that leaves none for kept ones
 */
export function bothRates(settings: Settings, replicas: number, environment: Environment, minPerSecond = 0) {
  const { perSecond, rate } = requestRate(settings, replicas, environment);
  const max = maxOwnRate(environment);
  const perMinute = (some: number): string => `${Math.floor(some * 60)}/m`;
  // The guard refuses a rate that is set above the limit.
  if (1.5 * perSecond <= max || perSecond > max) return { rate, "kept-rate": perMinute(perSecond / 2) };
  if (max / 1.5 < minPerSecond) return { rate, "kept-rate": undefined };
  return { rate: perMinute(max / 1.5), "kept-rate": perMinute(max / 3) };
}
