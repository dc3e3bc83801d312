import type { LoadBalancer } from "../../../../runner/platform/aws/load-balancing.ts";
import type { ZonalShift, ZonalShiftClient } from "../../../../runner/platform/aws/zonal-shift.ts";
import { tagsOfShift } from "../../../../runner/undoing/untaggable.ts";
import { zones } from "../../sample-platform.ts";
import { awsError } from "../fake-errors.ts";

/** A load balancer in all zones that allows zonal shifts. */
export const front: LoadBalancer = {
  arn: "arn:aws:elasticloadbalancing:eu-west-1:123456789012:loadbalancer/app/front/1a2b",
  name: "front",
  type: "application",
  zones,
  dnsName: "front-1.eu-west-1.elb.amazonaws.com",
};

export const eksCluster = {
  name: "staging",
  arn: "arn:aws:eks:eu-west-1:123456789012:cluster/staging",
  endpoint: "https://API.example.com",
  tags: {},
};

export const zoneIds: Readonly<Record<string, string>> = Object.fromEntries(
  zones.map((zone, index) => [zone, `euw1-az${index + 1}`]),
);

/** The nodes of every load balancer, by zone. */
export const nodes = zones.map((zone, index) => ({ zone, address: `192.0.2.${index + 1}` }));

/** Zonal shifts, with the states and errors of AWS's documentation. */
export class FakeShifts {
  readonly shifts = new Map<string, ZonalShift & { status: "ACTIVE" | "CANCELED" | "EXPIRED" }>();
  /** Resources that allow no shifts. */
  readonly closed = new Set<string>();
  /** Shifts are reported as active but have no effect. */
  isIgnored = false;
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  readonly #resources: () => readonly { readonly arn?: string }[];

  constructor(
    resources: () => readonly { readonly arn?: string }[],
    change: (what: string, effect: () => void) => Promise<void>,
  ) {
    this.#resources = resources;
    this.#change = change;
  }

  /** The active shifts, whoever started them. */
  state(): unknown {
    return this.inForce().map((shift) => [shift.resource, shift.awayFrom, tagsOfShift(shift)]);
  }

  addressesOf(resource: string): string[] {
    return nodes.flatMap(({ zone, address }) => (zone === this.leftBy(resource) ? [] : [address]));
  }

  /** The zone that traffic is moved away from. */
  leftBy(resource: string): string | undefined {
    const shift = this.isIgnored ? undefined : this.inForce().find((one) => one.resource === resource);
    return zones.find((zone) => zoneIds[zone] === shift?.awayFrom);
  }

  inForce() {
    return [...this.shifts.values()].filter(({ status }) => status === "ACTIVE");
  }

  client(): ZonalShiftClient {
    return {
      movedFrom: async (resource) =>
        this.closed.has(resource)
          ? undefined
          : this.inForce().flatMap((shift) => (shift.resource === resource ? [shift.awayFrom] : [])),
      start: async ({ resource, awayFrom, comment }) => {
        if (!this.#resources().some(({ arn }) => arn === resource))
          throw awsError("ResourceNotFoundException", "The specified resource was not found");
        if (this.inForce().some((shift) => shift.resource === resource))
          throw awsError("ConflictException", "There is already an active zonal shift for this resource");
        const id = `shift-${this.shifts.size + 1}`;
        await this.#change(
          `StartZonalShift ${resource}`,
          () =>
            void this.shifts.set(id, {
              id,
              resource,
              awayFrom,
              comment,
              startedAt: "2026-01-02T03:04:05.000Z",
              endsAt: "2026-01-02T04:04:05.000Z",
              status: "ACTIVE",
            }),
        );
        return id;
      },
      active: async (resource) =>
        this.inForce().flatMap(({ status: _status, ...shift }) =>
          resource === undefined || shift.resource === resource ? [shift] : [],
        ),
      cancel: async (id) => {
        const shift = this.shifts.get(id);
        if (!shift) throw awsError("ResourceNotFoundException", "The specified resource was not found");
        if (shift.status !== "ACTIVE") return false;
        await this.#change(`CancelZonalShift ${id}`, () => void (shift.status = "CANCELED"));
        return true;
      },
      close: () => {},
    };
  }
}
