import { z } from "zod";
import type { AwsEnvironment } from "./link.ts";
import { allPages, ignoring, type AwsHooks } from "./sdk.ts";
import { openDescribed, listOf } from "./described-service.ts";

/** A shift of a load balancer's traffic away from a zone, which ends by itself when it expires. */
export interface ZonalShift {
  readonly id: string;
  readonly resource: string;
  /** The id of the zone, such as `euw1-az3`: its name differs from account to account. */
  readonly awayFrom: string;
  readonly comment: string;
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly endsAt: string;
}

interface NewZonalShift extends Pick<ZonalShift, "resource" | "awayFrom" | "comment"> {
  /** From 1 to 4320, which is three days. */
  readonly minutes: number;
}

export type ZonalShiftClient = Awaited<ReturnType<typeof connectZonalShift>>;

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
const listed = z.object({ items: listOf(shift), nextToken: z.string().nullish() });
const moved = listOf(z.object({ awayFrom: z.string(), appliedStatus: z.string() }));
const managed = z.object({ zonalShifts: moved, autoshifts: moved });
const started = z.object({ zonalShiftId: z.string() });

export async function connectZonalShift(aws: AwsEnvironment, hooks: AwsHooks) {
  const { call, close } = await openDescribed(aws, hooks, { name: "arc-zonal-shift", protocol: "restJson" });
  return {
    /**
     * The ids of the zones that traffic is currently shifted away from, whether by people, a practice run or AWS
     * itself.
     *
     * @returns undefined if traffic can't be shifted: the load balancer doesn't allow it, or is gone
     */
    async movedFrom(resourceIdentifier: string, signal?: AbortSignal): Promise<string[] | undefined> {
      const get = "GetManagedResource GET /managedresources/{resourceIdentifier}";
      const found = await ignoring("ResourceNotFoundException", call(get, { resourceIdentifier }, managed, signal));
      if (!found) return undefined;
      const all = [...found.zonalShifts, ...found.autoshifts];
      return all.flatMap(({ awayFrom, appliedStatus }) => (appliedStatus === "APPLIED" ? [awayFrom] : []));
    },
    /** Returns its id. Fails with `ConflictException` if this resource already has one. */
    async start({ resource, awayFrom, comment, minutes }: NewZonalShift, signal?: AbortSignal): Promise<string> {
      const input = { resourceIdentifier: resource, awayFrom, expiresIn: `${minutes}m`, comment };
      return (await call("StartZonalShift POST /zonalshifts", input, started, signal)).zonalShiftId;
    },
    active: (resourceIdentifier?: string, signal?: AbortSignal) =>
      allPages<ZonalShift>(async (nextToken) => {
        const input = { status: "ACTIVE", resourceIdentifier, nextToken };
        const page = await call("ListZonalShifts GET /zonalshifts", input, listed, signal);
        return [page.items, page.nextToken];
      }),
    /** Returns false if it had already ended. Fails with `ResourceNotFoundException` if there is no such shift. */
    async cancel(zonalShiftId: string, signal?: AbortSignal): Promise<boolean> {
      const asked = call("CancelZonalShift DELETE /zonalshifts/{zonalShiftId}", { zonalShiftId }, z.object({}), signal);
      return (await ignoring("ConflictException", asked)) !== undefined;
    },
    close,
  };
}
