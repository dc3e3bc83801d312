import type { FakeInstance } from "../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { zones } from "../runner/sample-platform.ts";

/** As the environment file finds them: the tag `role`. */
export const vaultRole = "vault";

/** A security group that lets everybody in. */
export const openGroup = "sg-open";

export function addVault(aws: FakeAws): void {
  aws.securityGroups.set(openGroup, { id: openGroup, name: "launch-wizard-1", vpc: "vpc-1", tags: {} });
  const members = zones.slice(0, 2).map((zone, index) => {
    const id = `i-v${index + 1}`;
    const machine: FakeInstance = {
      id,
      name: `vault-${index + 1}`,
      zone,
      subnet: `subnet-${zone.at(-1)}`,
      state: "running",
      address: `10.201.1.${index + 1}`,
      tags: { role: vaultRole },
      volumes: [],
    };
    aws.instances.set(id, machine);
    aws.interfaces.set(`eni-v${index + 1}`, {
      id: `eni-v${index + 1}`,
      instance: id,
      vpc: "vpc-1",
      groups: ["sg-etcd"],
    });
    return { instanceId: id, zone, lifecycle: "InService", healthy: true };
  });
  const many = members.length;
  aws.groups.set(vaultRole, {
    name: vaultRole,
    min: many,
    max: many,
    desired: many,
    zones: zones.slice(0, 2),
    tags: { role: vaultRole },
    members,
    suspended: [],
    launchTemplate: { id: "lt-1", version: "$Default" },
  });
}

/**
 * The output of the connection-test script: machines with the open group are reachable. Undefined for other scripts.
 */
export function knockedOn(aws: FakeAws, script: string): string | undefined {
  const tries = [...script.matchAll(/^try (\d+) (\S+) \d+ &$/gm)];
  if (tries.length === 0) return undefined;
  const isOpen = (address: string | undefined): boolean =>
    [...aws.instances.values()].some(
      (machine) =>
        machine.address === address &&
        machine.state === "running" &&
        [...aws.interfaces.values()].some(
          ({ instance, groups }) => instance === machine.id && groups.includes(openGroup),
        ),
    );
  return tries.map(([, index, host]) => `${index} ${isOpen(host) ? "open" : "shut"}`).join("\n");
}
