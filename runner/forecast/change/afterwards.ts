import { fewestOf, missingIn } from "../compare.ts";
import type { ServiceForecast } from "../forecast.ts";
import type { Forecast } from "../report.ts";
import { identify, severities, type Risk } from "../risk.ts";
import { afterwards, fallsOf } from "../risks/workloads.ts";
import { finding, type ChangeFinding, type EditsOf } from "./finding.ts";
import type { Edit, Revealed } from "./overlay.ts";

export interface Forecasts {
  readonly before: Forecast;
  readonly after: Forecast;
  readonly edits: readonly Edit[];
  readonly editsOf: EditsOf;
  /** The risks that only the change reveals. */
  readonly revealed: readonly Revealed[];
}

interface Differences {
  readonly worse: ChangeFinding[];
  readonly better: ChangeFinding[];
}

/** A service before and after a change. One of the two exists. */
export interface Pair {
  readonly old: ServiceForecast | undefined;
  readonly now: ServiceForecast | undefined;
}

/** Pairs services by id, or by the edit that replaces one with another, as with a group whose name is generated. */
export function pairsOf({ before, after, editsOf }: Forecasts): Pair[] {
  const unpaired = new Map(after.services.map((service) => [service.id, service]));
  const existing = new Set(before.services.map(({ id }) => id));
  const pairs = before.services.map((old): Pair => {
    const now =
      unpaired.get(old.id) ??
      editsOf(old.id)
        .flatMap(({ action, services }) => (action === "replace" ? services : []))
        .map((id) => unpaired.get(id))
        .find((one) => one?.kind === old.kind && !existing.has(one.id));
    if (now) unpaired.delete(now.id);
    return { old, now };
  });
  return [...pairs, ...[...unpaired.values()].map((now) => ({ old: undefined, now }))];
}

/** What is worse or better once the change has settled, and the weaknesses that are no regression. */
export function differencesOf(
  forecasts: Forecasts,
  pairs: readonly Pair[],
): Differences & { readonly weaknesses: ChangeFinding[] } {
  const { edits, revealed } = forecasts;
  const services = serviceDifferences(forecasts, pairs);
  const risks = riskDifferences(forecasts, pairs, new Set(services.worse.map(({ service }) => service)));
  const excused = new Set([
    ...revealed.filter(({ isOld }) => isOld).map(({ id }) => id),
    ...edits
      .flatMap((edit) => (edit.isStandalone ? edit.services : []))
      .flatMap((id) => ["one-machine", "one-zone", "no-readiness"].map((kind) => identify(kind, id).id)),
  ]);
  const found = [...services.worse, ...risks.worse];
  return {
    worse: found.filter(({ id }) => !excused.has(id)),
    weaknesses: found.filter(({ id }) => excused.has(id)),
    better: [...services.better, ...risks.better],
  };
}

/** These risks are compared by service: going from `one-machine` to `one-zone` is a new risk, but no regression. */
const fallKinds = new Set(["down", "one-machine", "one-zone", "etcd-down", "etcd-one-machine", "etcd-one-zone"]);
const isFall = ({ kind }: Risk): boolean => fallKinds.has(kind);

/** For each group and lone machine, whether the number of its machines changes in any zone. */
function movedIn(before: Forecast, after: Forecast): Map<string, boolean> {
  const [old, now] = [before, after].map(({ places }) => Map.groupBy(places, ({ group, name }) => group ?? name));
  const zonesOf = (places: Forecast["places"] = []): string =>
    places
      .map(({ zone = "" }) => zone)
      .sort()
      .join();
  return new Map(
    [...old!.keys(), ...now!.keys()].map((name) => [name, zonesOf(old!.get(name)) !== zonesOf(now!.get(name))]),
  );
}

/** If some edits move a service's machines, those that only update others in place are not to blame. */
function decisive(edits: readonly Edit[], moved: ReadonlyMap<string, boolean>): readonly Edit[] {
  const moves = ({ resources }: Edit): boolean =>
    resources.some((name) => moved.get(name)) && resources.every((name) => moved.get(name) !== false);
  return edits.some(moves) ? edits.filter((edit) => edit.action !== "update" || moves(edit)) : edits;
}

function serviceDifferences({ before, after, editsOf }: Forecasts, pairs: readonly Pair[]): Differences {
  const found: Differences = { worse: [], better: [] };
  const risks = Map.groupBy(after.risks.filter(isFall), ({ service }) => service);
  const moved = movedIn(before, after);
  for (const { old, now } of pairs) {
    const { id, name } = (now ?? old)!;
    const causes = decisive(editsOf(id, old?.id), moved);
    if (!now) {
      found.worse.push(
        finding(identify("removed", id), `${name} no longer runs`, causes, { severity: "high", service: id }),
      );
      continue;
    }
    if (now.unknown !== undefined) continue;
    const growth = fragilityOf(now) - (old ? fragilityOf(old) : 0);
    if (growth > 0) found.worse.push(...fallFindings(now, risks.get(id) ?? [], causes));
    else if (old && old.unknown === undefined) {
      const smaller = growth < 0 ? [improvement(old)] : smallerDifferences(old, now);
      for (const { kind, says, isWorse } of smaller) {
        // What is no longer known to go down has not got better.
        if (isWorse || doubtAbout(now) === undefined)
          found[isWorse ? "worse" : "better"].push(
            finding(identify(kind, id), `${name} ${says}`, causes, { service: id }),
          );
      }
    }
  }
  return found;
}

/** Why it isn't known what the loss of one machine or zone does to a service. */
export function doubtAbout({ unknown, incomplete, worst, zones }: ServiceForecast): string | undefined {
  return unknown ?? incomplete ?? [worst, ...zones].find((cell) => cell?.state === "unknown")?.why;
}

/** Zero if no single failure takes it down. Which zone does is of no account, but how many do is. */
function fragilityOf(service: ServiceForecast): number {
  const weights = { "one-zone": 1, "one-machine": 1_000, down: 2_000 };
  return fallsOf(service).reduce((sum, { kind }) => sum + weights[kind], 0);
}

/** They have the ids of the forecast's risks, so that one acceptance holds before and after the change is applied. */
function fallFindings(service: ServiceForecast, risks: readonly Risk[], causes: readonly Edit[]): ChangeFinding[] {
  const { id, name, works, wants } = service;
  const base = { severity: "high", service: id } as const;
  return fallsOf(service).map((fall, index) => {
    const risk = risks[index];
    const identity = risk ?? identify(fall.kind, id);
    if (fall.kind === "down")
      return finding(
        identity,
        `${name} is down, with ${works} of ${wants} ${replicaNouns[service.kind]}s working`,
        causes,
        base,
      );
    // Which machine it will be is up to the scheduler or the group.
    const lostZone = fall.kind === "one-zone" ? fall.name : undefined;
    const says = `${name} goes down if ${lostZone ?? "one machine"} is lost`;
    const advice = risk ? { leads: risk.leads, fix: risk.fix } : { leads: afterwards(fall.cell) };
    return finding(identity, says, causes, { ...base, ...advice, lostZone });
  });
}

export const replicaNouns = {
  etcd: "machine",
  group: "machine",
  workload: "pod",
  subset: "pod",
  targets: "target",
  topic: "replica",
} as const;

interface Difference {
  readonly kind: string;
  /** Follows the service's name. */
  readonly says: string;
  readonly isWorse: boolean;
}

function improvement(old: ServiceForecast): Difference {
  const { kind } = fallsOf(old)[0]!;
  const says = {
    down: "is no longer down",
    "one-machine": "survives the loss of any one machine",
    "one-zone": "survives the loss of a zone that took it down",
  }[kind];
  return { kind, says, isWorse: false };
}

/** Three or more count as enough, so that scaling a large service down is no regression. */
function fewestMachines({ smallest }: ServiceForecast): number {
  return Math.min(
    3,
    fewestOf({ smallest: smallest.filter(({ things }) => things.every(({ kind }) => kind !== "zone")) }),
  );
}

function smallerDifferences(old: ServiceForecast, now: ServiceForecast): Difference[] {
  const found: Difference[] = [];
  const [fewest, what] =
    fewestOf(old) === fewestOf(now) ? [fewestMachines, "machines"] : [fewestOf, "machines or zones"];
  const [was, is] = [fewest(old), fewest(now)];
  if (is < was)
    found.push({ kind: "weaker", says: `no longer survives the loss of ${is} ${what} at once`, isWorse: true });
  if (is > was) found.push({ kind: "stronger", says: `survives the loss of ${was} ${what} at once`, isWorse: false });
  if (now.worst?.back === "stays" && (old.worst?.back === "elsewhere" || old.worst?.back === "replaced"))
    found.push({ kind: "stays-down", says: "no longer comes back by itself if its machine is lost", isWorse: true });
  for (const [kind, cell, lost] of [
    ["needs-control-plane", "withoutApi", "a majority of the control plane"],
    ["needs-mesh-daemon", "withoutMesh", "the mesh daemon on one node"],
  ] as const) {
    if (fails(now[cell]) && !fails(old[cell])) found.push({ kind, says: `fails if ${lost} is lost`, isWorse: true });
  }
  return found;
}

function fails(cell: { readonly state: string; readonly cutOff?: true } | undefined): boolean {
  return cell?.state === "down" || cell?.cutOff === true;
}

/** @param worsened the services that got worse: their lesser risks are not gone, only overtaken */
function riskDifferences(
  { before, after, edits, editsOf, revealed }: Forecasts,
  pairs: readonly Pair[],
  worsened: ReadonlySet<string | undefined>,
): Differences {
  // A service that is renamed takes its risks along.
  const successors = new Map(pairs.map(({ old, now }) => [old?.id, now?.id]));
  const carried = before.risks.map((risk): Risk => {
    const successor = successors.get(risk.subject);
    return successor === undefined ? risk : { ...risk, ...identify(risk.kind, successor) };
  });
  const ranks = new Map(carried.map(({ id, severity }) => [id, severities.indexOf(severity)]));
  const causesOf = (risk: Revealed): readonly Edit[] => {
    if (risk.causes) return risk.causes;
    const own = editsOf(risk.subject, risk.listedAs, risk.service);
    const closest = own.filter(({ explains }) => explains?.includes(risk.kind));
    if (closest.length > 0) return closest;
    return own.length === 0 && edits.length === 1 ? edits : own;
  };
  const risen = after.risks.filter(
    (risk) => !isFall(risk) && severities.indexOf(risk.severity) < (ranks.get(risk.id) ?? Infinity),
  );
  const overtaken = new Set([...worsened, ...risen.map(({ subject }) => subject)]);
  return {
    worse: [...risen, ...revealed].map((risk: Revealed) => {
      const { says, severity, leads, fix, lostZone, restatesCause } = risk;
      return finding(risk, says, causesOf(risk), { severity, leads, fix, lostZone, restatesCause });
    }),
    better: missingIn(after, carried)
      .filter((risk) => !isFall(risk) && !overtaken.has(risk.subject))
      .filter((risk) => !causesOf(risk).some(({ action }) => action === "delete"))
      .map((risk) =>
        finding(risk, `it is no longer true that ${risk.says}`, causesOf(risk), { lostZone: risk.lostZone }),
      ),
  };
}
