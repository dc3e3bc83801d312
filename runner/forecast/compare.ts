import { exitCodes, type ExitCode } from "../core/index.ts";
import type { Cell } from "./effect.ts";
import type { ServiceForecast } from "./forecast.ts";
import type { Forecast } from "./report.ts";
import type { Risk } from "./risk.ts";
import type { Part } from "./snapshot.ts";

/** One difference between two forecasts, as a sentence without a full stop. */
export interface Difference {
  readonly service: string;
  readonly says: string;
}

export interface Comparison {
  /** When the earlier forecast was read, in UTC. */
  readonly before: string;
  readonly worse: readonly Difference[];
  readonly better: readonly Difference[];
  readonly newRisks: readonly Risk[];
  readonly goneRisks: readonly Risk[];
}

/**
 * Compares two forecasts. What only one of them knows is not a difference. A risk that has only become more severe is
 * not a difference either.
 */
export function compareForecasts(before: Forecast, after: Forecast): Comparison {
  const was = new Map(before.services.map((service) => [service.id, service]));
  const [worse, better]: [Difference[], Difference[]] = [[], []];
  const note = (service: string, change: number, says: string): void =>
    void (change > 0 ? worse : better).push({ service, says });
  for (const service of after.services) {
    const old = was.get(service.id);
    if (!old || old.unknown !== undefined || service.unknown !== undefined) continue;
    for (const [what, then, now] of cellsOf(old, service, before, after)) {
      const [was, is] = [stateOf(then), stateOf(now)];
      // Losing different replicas than before is not a regression.
      if (was === "unknown" || is === "unknown" || isBad(was) === isBad(is)) continue;
      note(service.name, isBad(is) ? 1 : -1, `with ${what} lost it was ${was}, and is now ${is}`);
    }
    const [fewest, least] = [fewestOf(old), fewestOf(service)];
    if (fewest !== least)
      note(
        service.name,
        fewest - least,
        `${thingsText(fewest)} had to fail to take it down; now it takes ${thingsText(least)}`,
      );
  }
  return {
    before: before.seenAt,
    worse,
    better,
    newRisks: missingIn(before, after.risks),
    goneRisks: missingIn(after, before.risks),
  };
}

/** The risks that a forecast doesn't have, although it read the parts that would show them. */
export function missingIn({ risks, unread, unasked = [] }: Forecast, others: readonly Risk[]): Risk[] {
  const ids = new Set(risks.map(({ id }) => id));
  return others.filter(
    ({ id, part }) => !ids.has(id) && (part === undefined || (unread[part] === undefined && !unasked.includes(part))),
  );
}

type Compared = Pick<Cell, "state"> & { readonly cutOff?: true };

function stateOf({ state, cutOff }: Compared): Cell["state"] | "cut off" {
  return cutOff ? "cut off" : state;
}

const isBad = (state: ReturnType<typeof stateOf>): boolean => state === "down" || state === "cut off";

type CellPair = [what: string, then: Compared, now: Compared];

function pairOf(what: string, then: Compared | undefined, now: Compared | undefined): CellPair[] {
  return then && now ? [[what, then, now]] : [];
}

function cellsOf(old: ServiceForecast, now: ServiceForecast, before: Forecast, after: Forecast): CellPair[] {
  const one = pairOf("its worst machine", old.worst, now.worst);
  const control = pairOf("a majority of the control plane", old.withoutApi, now.withoutApi);
  const mesh = pairOf("the mesh daemon on one node", old.withoutMesh, now.withoutMesh);
  const roles = after.roles.flatMap((role, index) =>
    pairOf(`one machine of role ${role}`, old.roles[before.roles.indexOf(role)], now.roles[index]),
  );
  const zones = after.zones.flatMap((zone, index) =>
    pairOf(zone, old.zones[before.zones.indexOf(zone)], now.zones[index]),
  );
  // The loss of one machine also shows up as the loss of a role, and as all pods being on one node: report it once.
  const isTold = one.some(([, then, is]) => isBad(then.state) !== isBad(is.state));
  return [...one, ...control, ...(isTold ? [] : [...roles, ...mesh]), ...zones];
}

/** How many things must fail at once; one more than the search limit if no set was found. */
export function fewestOf({ smallest }: Pick<ServiceForecast, "smallest">): number {
  return Math.min(4, ...smallest.map(({ things }) => things.length));
}

function thingsText(count: number): string {
  return count > 3
    ? "more than three things"
    : count === 1
      ? "one thing"
      : `${["none", "", "two", "three"][count]} things`;
}

type FailOn = "down" | "risk" | "worse";

/** Parts that can reveal risks, but never a service that is down. */
const risksAlone: readonly Part[] = ["subnets", "certificates"];

/** Parts that take rights which a read-only role need not have. It is said if they were not read. */
export const optionalParts: readonly Part[] = ["webhooks", "autoscalers", "mesh certificates"];

/**
 * The exit code of a forecast in CI: 1 if it finds what `--fail-on` forbids, 4 if it can't be sure because something
 * could not be read.
 *
 * @param compared needed for `worse`
 */
export function exitCodeOf(
  { risks, services, unread }: Forecast,
  failOn: FailOn | undefined,
  compared?: Comparison,
): ExitCode {
  if (failOn === undefined) return exitCodes.held;
  const isWrong = {
    down: () => risks.some((risk) => risk.takesDown && risk.open),
    risk: () => risks.some(({ open }) => open),
    worse: () => (compared?.worse.length ?? 0) > 0 || compared?.newRisks.some(({ open }) => open) === true,
  }[failOn]();
  if (isWrong) return exitCodes.broken;
  const missed = (Object.keys(unread) as Part[]).filter(
    (part) => !optionalParts.includes(part) && (failOn !== "down" || !risksAlone.includes(part)),
  );
  const isBlind =
    missed.length > 0 || services.some(({ unknown, incomplete }) => unknown !== undefined || incomplete !== undefined);
  return isBlind ? exitCodes.inconclusive : exitCodes.held;
}
