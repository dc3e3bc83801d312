import { z } from "zod";
import { codeOf } from "./codes.ts";
import type { AwsEnvironment } from "./link.ts";
import type { AwsHooks } from "./sdk.ts";
import { allPages, anything, connectDescribed, inPath, text } from "./described-service.ts";

/** A shift of a load balancer's traffic away from a zone, which ends by itself when it expires. */
export interface ZonalShift {
  readonly id: string;
  /** The ARN of the load balancer. */
  readonly resource: string;
  /** The id of the zone, such as `euw1-az3`: its name differs from account to account. */
  readonly awayFrom: string;
  readonly comment: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  /** When it ends by itself. */
  readonly endsAt: string;
}

export interface NewZonalShift extends Pick<ZonalShift, "resource" | "awayFrom" | "comment"> {
  /** From 1 to 4320, which is three days. */
  readonly minutes: number;
}

export interface ZonalShiftClient {
  /**
   * The ids of the zones that traffic is currently shifted away from, whether by people, a practice run or AWS itself.
   *
   * @returns undefined where traffic can't be moved: the load balancer doesn't allow it, or is gone
   */
  movedFrom(resource: string, signal?: AbortSignal): Promise<string[] | undefined>;
  /** @returns its id. @throws an error with the code `ConflictException` if this resource already has one */
  start(shift: NewZonalShift, signal?: AbortSignal): Promise<string>;
  /** The active shifts, of one resource or of all. */
  active(resource?: string, signal?: AbortSignal): Promise<ZonalShift[]>;
  /**
   * @returns false if it had already ended. @throws an error with the code `ResourceNotFoundException` if there is no
   *   such shift
   */
  cancel(id: string, signal?: AbortSignal): Promise<boolean>;
  close(): void;
}

const seconds = z.number().transform((value) => new Date(value * 1_000).toISOString());
const shift = z
  .object({
    zonalShiftId: z.string(),
    resourceIdentifier: z.string(),
    awayFrom: z.string(),
    comment: z.string(),
    startTime: seconds,
    expiryTime: seconds,
  })
  .transform(
    ({
      zonalShiftId: id,
      resourceIdentifier: resource,
      startTime: startedAt,
      expiryTime: endsAt,
      ...rest
    }): ZonalShift => ({ id, resource, startedAt, endsAt, ...rest }),
  );
const listed = z.object({ items: z.array(shift).nullish(), nextToken: z.string().nullish() });
const moved = z.array(z.object({ awayFrom: z.string(), appliedStatus: z.string() })).nullish();
const managed = z.object({ zonalShifts: moved, autoshifts: moved });

const inQuery = (name: string) => [text, { httpQuery: name }];

/**
 * The zonal shifts of AWS's Application Recovery Controller, which speaks REST. Loads the SDK: only when traffic is to
 * be moved.
 */
export async function connectZonalShift(aws: AwsEnvironment, hooks: AwsHooks): Promise<ZonalShiftClient> {
  const { AwsRestJsonProtocol } = await import("@aws-sdk/core/protocols");
  const arc = await connectDescribed(aws, hooks, {
    name: "arc-zonal-shift",
    id: "ARC Zonal Shift",
    namespace: "com.amazonaws.arczonalshift",
    protocol: AwsRestJsonProtocol,
  });
  const one = { zonalShiftId: text };
  const get = arc.operation<object, object>(
    "GetManagedResource",
    { resourceIdentifier: inPath },
    { zonalShifts: anything, autoshifts: anything },
    ["GET", "/managedresources/{resourceIdentifier}"],
  );
  const start = arc.operation<object, { zonalShiftId?: string }>(
    "StartZonalShift",
    { resourceIdentifier: text, awayFrom: text, expiresIn: text, comment: text },
    one,
    ["POST", "/zonalshifts"],
  );
  const list = arc.operation<object, object>(
    "ListZonalShifts",
    { status: inQuery("status"), resourceIdentifier: inQuery("resourceIdentifier"), nextToken: inQuery("nextToken") },
    { items: anything, nextToken: text },
    ["GET", "/zonalshifts"],
  );
  const cancel = arc.operation<object, object>("CancelZonalShift", { zonalShiftId: inPath }, one, [
    "DELETE",
    "/zonalshifts/{zonalShiftId}",
  ]);
  return {
    async movedFrom(resourceIdentifier, signal) {
      try {
        const { zonalShifts, autoshifts } = managed.parse(await get({ resourceIdentifier }, signal));
        return [...(zonalShifts ?? []), ...(autoshifts ?? [])].flatMap(({ awayFrom, appliedStatus }) =>
          appliedStatus === "APPLIED" ? [awayFrom] : [],
        );
      } catch (error) {
        if (codeOf(error) === "ResourceNotFoundException") return undefined;
        throw error;
      }
    },
    async start({ resource: resourceIdentifier, awayFrom, comment, minutes }, signal) {
      const { zonalShiftId } = await start({ resourceIdentifier, awayFrom, comment, expiresIn: `${minutes}m` }, signal);
      return z.string().parse(zonalShiftId);
    },
    active: (resourceIdentifier, signal) =>
      allPages(async (nextToken) => {
        const page = listed.parse(await list({ status: "ACTIVE", resourceIdentifier, nextToken }, signal));
        return { found: page.items ?? [], next: page.nextToken };
      }),
    async cancel(zonalShiftId, signal) {
      try {
        await cancel({ zonalShiftId }, signal);
        return true;
      } catch (error) {
        if (codeOf(error) === "ConflictException") return false;
        throw error;
      }
    },
    close: () => arc.close(),
  };
}
