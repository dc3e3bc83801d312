import { parseRef, parseWorkloadId } from "../../runner/core/workload-ref.ts";
import { advice } from "../../runner/core/advice.ts";
import { count, listed, listedInProse } from "../../runner/core/counts.ts";
import { inMinutes } from "../../runner/core/durations.ts";
import type { Cell, Downfall, Forecast, Risk, ServiceForecast } from "../../runner/forecast/index.ts";
import { hasShellCode, quoted } from "../../scenarios/shell.ts";
import { firstLabel } from "../words/sentences.ts";

/** Shortens machine names to their first label, where that is unique. IP addresses stay whole. */
export function shortNames({ places }: Pick<Forecast, "places">): (name: string) => string {
  const cut = (name: string): string => (/^[\d.]+$/.test(name) ? name : name.replace(/^([^. ]+)\.[^ ]+/, "$1"));
  const alike = Map.groupBy(places, ({ name }) => cut(name));
  return (name) => (alike.get(cut(name))?.length === 1 ? cut(name) : name);
}

export function cellText(
  { state, left, back, afterMs }: Pick<Cell, "state" | "left" | "back" | "afterMs">,
  wants: number,
): string {
  switch (state) {
    case "fine":
      return "fine";
    case "weaker":
      return `weaker ${left}/${wants}`;
    case "down":
      return back === "elsewhere" && afterMs !== undefined ? `down ~${inMinutes(afterMs)}` : "down";
    default:
      return "?";
  }
}

/** The sentences below the table. */
export function footnotes({ controlPlane, mesh, meshes = [], withoutPreStop, unjudged }: Forecast): string[] {
  return [
    ...(unjudged
      ? [
          `No service is known on ${listed(unjudged, 6)}, so the forecast does not say what is lost with ${unjudged.length === 1 ? "it" : "them"}`,
        ]
      : []),
    ...(controlPlane ? [controlPlaneText(controlPlane)] : []),
    ...meshes.map(installationText),
    ...(mesh ? [meshText(mesh)] : []),
    ...(withoutPreStop ? [preStopText(withoutPreStop)] : []),
  ];
}

/** @param id `bank/deployment/web` */
function drillOn(drill: string, id: string): string {
  const { namespace, ref } = parseWorkloadId(id);
  return advice("run", drill, "--set", `namespace=${namespace}`, "--set", `workload=${ref}`);
}

function installationText({
  title,
  namespace,
  workloads,
  anchor,
  issuer,
}: NonNullable<Forecast["meshes"]>[number]): string {
  const own = workloads.filter((id) => parseWorkloadId(id).namespace !== namespace);
  const dates = Object.entries({ "trust anchor": anchor, issuer }).flatMap(([name, validity]) =>
    validity ? [`; its ${name} is valid until ${validity.until.slice(0, 10)}`] : [],
  );
  return `${title}${namespace === undefined ? "" : ` (in ${namespace})`} meshes ${count(own.length, "workload")}${dates.join("")}`;
}

function preStopText(ids: readonly string[]): string {
  const names = ids.map(parseWorkloadId).map(({ namespace, name }) => `${namespace}/${name}`);
  return `No preStop hook in ${listed(names, 3)}: a rollout drops requests, unless the program keeps serving for some seconds after SIGTERM. To test it: ${drillOn("rollout-under-load", ids[0]!)}`;
}

function controlPlaneText({ nodes, needs }: NonNullable<Forecast["controlPlane"]>): string {
  return `control plane lost: ${count(Math.max(1, nodes.length - needs + 1), "node")} of ${nodes.join(", ")}. Running pods keep running, but nothing is replaced. To test it: ${advice("run", "control-plane-quorum-loss")}`;
}

export const daemonName = ({ daemon }: NonNullable<Forecast["mesh"]>): string => parseRef(daemon).name;

function meshText(mesh: NonNullable<Forecast["mesh"]>): string {
  const { namespace, daemon, missingOn, enrolled } = mesh;
  const now = missingOn.length === 0 ? "" : `. It is currently down on ${listed(missingOn, 3)}`;
  if (enrolled)
    return `${daemonName(mesh)} lost on one node: that node's meshed pods are cut off until it restarts, but stay ready${now}. To test it: ${drillOn("mesh-proxy-kill", enrolled[0]!)}`;
  return `${daemonName(mesh)} lost on one node: that node's pods can't reach other services until it restarts${now}. To test it: ${advice("run", "linkerd-kill-one-node", "--set", `namespace=${namespace}`, "--set", `daemon=${daemon}`)}`;
}

export function backText({ back, afterMs = 0, why }: Pick<Cell, "back" | "afterMs" | "why">): string {
  const because = why === undefined ? "" : ` (${why})`;
  switch (back) {
    case "elsewhere":
      return `started on another node after about ${inMinutes(afterMs)}`;
    case "replaced":
      return "back when its group has started a new machine";
    case "stays":
      return `down until the failure is fixed${because}`;
    default:
      return `may or may not come back by itself${because}`;
  }
}

/**
 * The smallest failure that takes a service down, and how many others are as small. A node counts as smaller than its
 * zone.
 */
export function leastFailure({
  smallest,
}: Pick<ServiceForecast, "smallest">): { readonly least: Downfall; readonly others: number } | undefined {
  const sizeOf = ({ things }: Downfall): number =>
    10 * things.length + things.filter(({ kind }) => kind === "zone").length;
  const size = Math.min(...smallest.map(sizeOf));
  const [least, ...others] = smallest.filter((one) => sizeOf(one) === size);
  return least && { least, others: others.length };
}

/** `any 2 of its 3 etcd machines`; undefined unless every set of that size is a smallest failure. */
function anyOfThem({ smallest }: Pick<ServiceForecast, "smallest">, places: Forecast["places"]): string | undefined {
  const size = Math.min(...smallest.map(({ things }) => things.length));
  const sets = smallest.filter(({ things }) => things.length === size && things.every(({ kind }) => kind !== "zone"));
  const names = new Set(sets.flatMap(({ things }) => things.map(({ name }) => name)));
  const many = Array.from({ length: size }, (_, index) => (names.size - index) / (index + 1)).reduce(
    (product, one) => product * one,
    1,
  );
  if (sets.length < 2 || sets.length !== Math.round(many)) return undefined;
  return `any ${size === 1 ? "" : `${size} `}of its ${names.size} ${kindOf([...names], places)}`;
}

/**
 * {@link leastFailure} in a few words.
 * @param short from {@link shortNames}
 */
export function smallestText(
  service: Pick<ServiceForecast, "smallest" | "unknown" | "incomplete">,
  short: (name: string) => string,
  places: Forecast["places"],
): string {
  const found = leastFailure(service);
  if (service.unknown !== undefined) return "?";
  if (!found) return service.incomplete === undefined ? "more than 3 at once" : "?";
  const {
    least: { things },
    others,
  } = found;
  if (things.length === 0) return "is down now";
  const names = things.map(({ name }) => short(name)).join(" + ");
  if (others === 0 && names.length > longNames && things.length > 1 && things.every(({ kind }) => kind !== "zone"))
    return `${things.length === 2 ? "both" : `all ${things.length}`} of its ${kindOf(
      things.map(({ name }) => name),
      places,
    )}`;
  return anyOfThem(service, places) ?? `${names}${others > 0 ? `, or ${count(others, "other way")}` : ""}`;
}

const longNames = 32;

function kindOf(names: readonly string[], places: Forecast["places"]): string {
  const own = places.filter(({ name }) => names.includes(name));
  const role = own[0]?.roles?.find((one) => own.every(({ roles = [] }) => roles.includes(one)));
  if (role !== undefined) return `${role} machines`;
  return own.every(({ kind }) => kind === "node") ? "nodes" : "machines";
}

/** Shortens a group's name to its first label, where that is unique. */
export function shortServiceNames({ services }: Pick<Forecast, "services">): (service: ServiceForecast) => string {
  const short = ({ id, name, kind }: ServiceForecast): string =>
    kind === "group" ? `group ${firstLabel(parseRef(id).name)}` : name;
  const alike = Map.groupBy(services, short);
  return (service) => (alike.get(short(service))?.length === 1 ? short(service) : service.name);
}

/** `claimed`, `confirmed by <run>`, `accepted until 2027-03-31: <why>` */
export function standing({ accepted, proven }: Risk): string {
  const shown = proven ? `${proven.as} by ${proven.run}` : "claimed";
  if (!accepted) return shown;
  return `${shown}; accepted ${accepted.isOver ? "only " : ""}until ${accepted.until}: ${accepted.why}`;
}

/** The claims that drills have settled. Surprises come first. */
export function settledClaims({ claims }: Forecast) {
  return claims
    .flatMap(({ says, proven }) => (proven ? [{ says, ...proven }] : []))
    .sort((a, b) => (a.as < b.as ? 1 : a.as > b.as ? -1 : 0));
}

export function drillCommand({ proof }: Risk): string | undefined {
  if (proof && Object.values(proof.set).some((value) => hasShellCode(String(value))))
    return `# ${quoted(proof.drill)}: no command is given, as one of the names contains shell characters`;
  const set = Object.entries(proof?.set ?? {}).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  return proof && advice("run", proof.drill, ...set);
}

export function headline({ services, risks, zones, unread, namespaces, unjudged }: Forecast): string {
  const known = services.filter(({ unknown }) => unknown === undefined);
  if (known.length === 0) return "No forecast: no service could be read";
  const now = known.filter(({ works, needs }) => works < needs);
  const one = known.filter((service) => !now.includes(service) && service.worst?.state === "down");
  const zone = known.filter(
    (service) =>
      !now.includes(service) && !one.includes(service) && service.zones.some(({ state }) => state === "down"),
  );
  const are = (some: readonly unknown[]): string =>
    `${count(some.length, "service")} ${some.length === 1 ? "is" : "are"}`;
  const stores = risks.filter(({ kind }) => kind === "single-zone").length;
  const parts = [
    ...(now.length > 0 ? [`${are(now)} down now`] : []),
    ...(one.length > 0 ? [`${are(one)} one machine away from being down`] : []),
    ...(zone.length > 0 ? [`${are(zone)} one zone away${one.length > 0 ? "" : " from being down"}`] : []),
    ...(stores > 0 ? [`${count(stores, "database or cache is", "databases or caches are")} in a single zone`] : []),
  ];
  const doubtful = services.length - known.length;
  const hidden = [
    ...(unread.nodes !== undefined && zones.length === 0 ? ["zones"] : []),
    ...(namespaces ? ["other namespaces"] : []),
  ];
  const rest = `${hidden.length > 0 ? `; ${hidden.join(" and ")} are unknown` : ""}${doubtful > 0 ? `; nothing is known about ${count(doubtful, "service")}` : ""}${risks.some(({ open }) => open) ? "" : `; no ${parts.length > 0 ? "other " : ""}risk was found`}`;
  const scope = unjudged
    ? `; this covers only ${known.length > 3 ? count(known.length, "service") : listedInProse(known.map(({ name }) => name))}, not what runs on ${count(unjudged.length, "other machine")}`
    : "";
  if (parts.length > 0) return `${parts.join(", ")}${rest}${scope}`;
  const isSure =
    !unjudged &&
    hidden.length === 0 &&
    services.every((service) =>
      [...service.zones, ...(service.worst ? [service.worst] : [])].every(({ state }) => state !== "unknown"),
    );
  return `${isSure ? "No service" : "As far as is known, no service"} goes down if one machine${zones.length > 0 ? " or one zone" : ""} is lost${rest}${scope}`;
}

const badness = { down: 0, unknown: 1, weaker: 2, fine: 3 } as const;

export function worstFirst(services: readonly ServiceForecast[]): ServiceForecast[] {
  const rankOf = ({ smallest, unknown, worst, zones }: ServiceForecast): number =>
    unknown !== undefined
      ? 1.5
      : 10 * Math.min(4, ...smallest.map(({ things }) => things.length)) +
        Math.min(4, ...[worst, ...zones].flatMap((cell) => (cell ? [badness[cell.state]] : [])));
  const ranks = new Map(services.map((service) => [service, rankOf(service)]));
  return services.toSorted((a, b) => ranks.get(a)! - ranks.get(b)!);
}
