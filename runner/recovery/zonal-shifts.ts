import type { Environment } from "../environment/index.ts";
import type { FaultContext, InjectContext } from "../kinds/index.ts";
import { codeOf, isDenied, isNotServed, type World, type ZonalShift } from "../platform/index.ts";
import { awsCommand, type Word } from "./by-hand.ts";
import { ownershipTagKeys } from "./ownership-tags.ts";

export const zonalShift = "zonal-shift";

/** A shift, as described by its comment. */
export interface SeenShift {
  readonly id: string;
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
}

/** AWS's limit for a comment, in characters. */
const longestComment = 128;

/**
 * The comment that ties a shift to a run: a shift can carry nothing else. Names that don't fit are truncated; a shift
 * whose comment is then unreadable still expires by itself.
 */
export function shiftComment(
  fault: string,
  { run, world, kind }: Pick<InjectContext, "run" | "world" | "kind">,
): string {
  return [beginOf(fault, { run }), encodeURIComponent(world.environment.name), kind, run.drill]
    .join(" ")
    .slice(0, longestComment);
}

const beginOf = (fault: string, { run }: Pick<FaultContext, "run">): string => `firedrill ${run.id} ${fault}`;

/** Whether a shift was started by this fault of this run. */
export function isShiftOf(
  { comment }: Pick<ZonalShift, "comment">,
  fault: string,
  context: Pick<FaultContext, "run">,
): boolean {
  return comment.startsWith(`${beginOf(fault, context)} `);
}

/** The tags that a shift would have if AWS let it have any. */
export function tagsOfShift({ comment, startedAt, endsAt, resource }: ZonalShift): Readonly<Record<string, string>> {
  const [, run, fault, environment, kind, drill] = /^firedrill (\S+) (\S+) (\S+) (\S+) (\S+)$/.exec(comment) ?? [];
  if (run === undefined)
    return comment.startsWith("firedrill ") ? { [ownershipTagKeys.run]: comment.split(" ")[1]! } : {};
  return {
    [ownershipTagKeys.run]: run,
    [ownershipTagKeys.drill]: drill!,
    [ownershipTagKeys.fault]: fault!,
    [ownershipTagKeys.expires]: endsAt,
    [ownershipTagKeys.undo]: JSON.stringify({
      v: 1,
      kind,
      environment: decodeURIComponent(environment!),
      since: startedAt,
      left: { balancer: resource },
    }),
  };
}

/** All active shifts. Credentials that can't list them can't have started any. */
export async function activeShifts(world: World): Promise<SeenShift[]> {
  try {
    const shifts = await (await world.zonalShift()).active();
    return shifts.map((shift) => ({
      id: shift.id,
      name: `${balancerName(shift.resource)} away from ${shift.awayFrom}`,
      tags: tagsOfShift(shift),
    }));
  } catch (error) {
    if (isDenied(error) || isNotServed(error) || codeOf(error).includes("NotFound")) return [];
    throw error;
  }
}

/** `edge`, of `arn:…:loadbalancer/app/edge/50dc6c495c0c9188`. */
export function balancerName(arn: string): string {
  return arn.split("/").at(-2) ?? arn;
}

/** The command to move the traffic back by hand. */
export function cancelShiftByHand(environment: Environment, id: Word): string {
  return awsCommand(environment, "arc-zonal-shift", "cancel-zonal-shift", "--zonal-shift-id", id);
}
