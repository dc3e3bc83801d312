import { randomUUID } from "node:crypto";
import { messageOf } from "../errors.ts";
import type { Cloud } from "./cloud.ts";
import type { LoadBalancer, ZonalShift } from "./load-balancing/state.ts";
import { AwsError } from "./protocol/errors.ts";

export type Asked = Readonly<Record<string, string | undefined>>;

const notFound = (): AwsError => new AwsError("ResourceNotFoundException", "The specified resource was not found", 404);
const invalid = (reason: string, message: string): AwsError =>
  new AwsError("ValidationException", message, 400, { reason });
const conflict = (reason: string, message: string, zonalShiftId: string): AwsError =>
  new AwsError("ConflictException", message, 409, { reason, zonalShiftId });

/** Only load balancers that allow it are known here. */
function managedAt({ state }: Cloud, arn: string | undefined): LoadBalancer {
  const found = state.balancing.balancers.get(arn ?? "");
  if (found?.attributes.get("zonal_shift.config.enabled") === "true") return found;
  throw notFound();
}

const unitMinutes: Readonly<Record<string, number>> = { m: 1, h: 60 };
const mostMinutes = 72 * 60;

function endOf(expiresIn = ""): number {
  const [, amount, unit = ""] = /^([1-9]\d*)([mh])$/.exec(expiresIn) ?? [];
  const minutes = Number(amount) * (unitMinutes[unit] ?? Number.NaN);
  if (!(minutes <= mostMinutes))
    throw invalid("InvalidExpiresIn", "The expiresIn value must be a number of minutes or hours, up to 72 hours");
  return Date.now() + minutes * 60_000;
}

export function statusOf({ cancelled, endsAtMs }: ZonalShift): "ACTIVE" | "EXPIRED" | "CANCELED" {
  return cancelled ? "CANCELED" : Date.now() >= endsAtMs ? "EXPIRED" : "ACTIVE";
}

export function shiftOf({ state }: Cloud, { arn }: Pick<LoadBalancer, "arn">): ZonalShift | undefined {
  return [...state.balancing.shifts.values()].find((shift) => shift.resource === arn && statusOf(shift) === "ACTIVE");
}

const view = (shift: ZonalShift): object => ({
  zonalShiftId: shift.id,
  resourceIdentifier: shift.resource,
  awayFrom: shift.awayFrom,
  comment: shift.comment,
  startTime: shift.startedAtMs / 1_000,
  expiryTime: shift.endsAtMs / 1_000,
  status: statusOf(shift),
});

const zoneIdsOf = ({ state }: Cloud, { nodes }: LoadBalancer): string[] =>
  nodes.map(({ subnetId }) => state.subnets.get(subnetId)!.zoneId);

function shiftAt({ state }: Cloud, id: string | undefined): ZonalShift {
  const found = state.balancing.shifts.get(id ?? "");
  if (!found) throw notFound();
  const status = statusOf(found);
  if (status !== "ACTIVE")
    throw conflict("ZonalShiftStatusNotActive", `The zonal shift is not active: ${status}`, found.id);
  return found;
}

export const zonalShiftActions = {
  StartZonalShift(cloud, { resourceIdentifier, awayFrom = "", expiresIn, comment }) {
    if (comment === undefined || comment.length > 128)
      throw invalid("MissingValue", "A comment of up to 128 characters is required");
    const balancer = managedAt(cloud, resourceIdentifier);
    const endsAtMs = endOf(expiresIn);
    if (!zoneIdsOf(cloud, balancer).includes(awayFrom))
      throw invalid("InvalidAz", `The resource is not in the Availability Zone ${awayFrom}`);
    const before = shiftOf(cloud, balancer);
    if (before)
      throw conflict("ZonalShiftAlreadyExists", "There is already an active zonal shift for this resource", before.id);
    const shift: ZonalShift = {
      id: randomUUID(),
      resource: balancer.arn,
      awayFrom,
      comment,
      startedAtMs: Date.now(),
      endsAtMs,
      cancelled: false,
    };
    cloud.state.balancing.shifts.set(shift.id, shift);
    return view(shift);
  },
  CancelZonalShift(cloud, { zonalShiftId }) {
    const next = { ...shiftAt(cloud, zonalShiftId), cancelled: true };
    cloud.state.balancing.shifts.set(next.id, next);
    return view(next);
  },
  ListZonalShifts({ state }, { status, resourceIdentifier }) {
    const all = [...state.balancing.shifts.values()].filter(
      (shift) =>
        (status === undefined || statusOf(shift) === status) &&
        (resourceIdentifier === undefined || shift.resource === resourceIdentifier),
    );
    return { items: all.map((shift) => ({ ...view(shift), shiftType: "ZONAL_SHIFT" })) };
  },
  GetManagedResource(cloud, { resourceIdentifier }) {
    const balancer = managedAt(cloud, resourceIdentifier);
    const shift = shiftOf(cloud, balancer);
    return {
      arn: balancer.arn,
      name: balancer.name,
      zonalAutoshiftStatus: "DISABLED",
      autoshifts: [],
      appliedWeights: Object.fromEntries(zoneIdsOf(cloud, balancer).map((id) => [id, id === shift?.awayFrom ? 0 : 1])),
      zonalShifts: shift ? [{ ...view(shift), appliedStatus: "APPLIED", shiftType: "ZONAL_SHIFT" }] : [],
    };
  },
} satisfies Readonly<Record<string, (cloud: Cloud, asked: Asked) => object>>;

type Name = keyof typeof zonalShiftActions;

const routes: readonly {
  readonly method: string;
  readonly path: RegExp;
  readonly name: Name;
  readonly status?: number;
}[] = [
  { method: "POST", path: /^\/zonalshifts$/, name: "StartZonalShift", status: 201 },
  { method: "GET", path: /^\/zonalshifts$/, name: "ListZonalShifts" },
  { method: "DELETE", path: /^\/zonalshifts\/(?<zonalShiftId>[^/]+)$/, name: "CancelZonalShift" },
  { method: "GET", path: /^\/managedresources\/(?<resourceIdentifier>[^/]+)$/, name: "GetManagedResource" },
];

interface Routed {
  readonly name: Name;
  readonly status: number;
  readonly asked: Asked;
}

/** @param text the body, or the query string of a `GET` */
export function routeOf(method: string, url: string, text: string): Routed {
  const path = url.split("?", 1)[0]!;
  for (const route of routes) {
    const found = route.method === method ? route.path.exec(path) : null;
    if (!found) continue;
    const inPath = Object.fromEntries(
      Object.entries(found.groups ?? {}).map(([key, value]) => [key, decodeURIComponent(value)]),
    );
    const rest = method === "GET" ? Object.fromEntries(new URLSearchParams(text)) : readBody(text);
    return { name: route.name, status: route.status ?? 200, asked: { ...rest, ...inPath } };
  }
  throw new AwsError("UnknownOperationException", `There is no ${method} ${path} here`, 404);
}

function readBody(text: string): Asked {
  try {
    return JSON.parse(text === "" ? "{}" : text) as Asked;
  } catch (error) {
    throw new AwsError("SerializationException", messageOf(error));
  }
}
