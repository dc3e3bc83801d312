import type { FakeGroup, FakeInstance } from "../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { zones } from "../runner/sample-platform.ts";
import { isSpare } from "./fleet.ts";

/** A machine that is a node, or will be. */
export type Machine = Pick<FakeInstance, "id" | "zone" | "address">;

/** As the environment file finds them: the tag `role`. */
export const workerRole = "worker";
const inEachZone = 2;

export function addWorkers(aws: FakeAws): void {
  const members = zones.flatMap((zone, index) =>
    Array.from({ length: inEachZone }, (_, nth) => {
      const n = index * inEachZone + nth + 1;
      const id = `i-w${n}`;
      const machine: FakeInstance = {
        id,
        name: `worker-${n}.k8s.eu-west-1.i.staging.example.com`,
        zone,
        subnet: `subnet-${zone.at(-1)}`,
        state: "running",
        address: `10.200.2.${n}`,
        tags: { role: workerRole },
        volumes: [],
      };
      aws.instances.set(id, machine);
      aws.interfaces.set(`eni-w${n}`, { id: `eni-w${n}`, instance: id, vpc: "vpc-1", groups: ["sg-etcd"] });
      return { instanceId: id, zone, lifecycle: "InService", healthy: true };
    }),
  );
  const many = members.length;
  aws.groups.set(workerRole, {
    name: workerRole,
    min: many,
    max: many,
    desired: many,
    zones: [...zones],
    tags: { role: workerRole },
    members,
    suspended: [],
    launchTemplate: { id: "lt-1", version: "$Default" },
  });
}

/** The machine that a group has lost and not replaced yet. */
export function lostBy(group: FakeGroup, aws: FakeAws): FakeInstance | undefined {
  const own = [...aws.instances.values()].filter(
    ({ tags, zone }) =>
      tags["role"] === group.tags["role"] && (group.name === workerRole || group.zones.includes(zone)),
  );
  const living = new Set(own.flatMap(({ name, state }) => (state === "terminated" ? [] : [name])));
  return own.findLast(({ id, name }) => !isSpare(id) && !living.has(name));
}
