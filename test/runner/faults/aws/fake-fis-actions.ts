// What the actions of AWS FIS choose and do in the fake account, following its user guide.
import { zones } from "../../sample-platform.ts";
import type { Group, Volume } from "../../../../runner/core/index.ts";
import type { Ec2Instance } from "../../../../runner/platform/index.ts";
import { zoneIds, type FakeShifts } from "./fake-shifts.ts";

type Tags = Record<string, string>;

export interface RawTarget {
  readonly resourceType: string;
  readonly resourceArns?: readonly string[];
  readonly resourceTags?: Readonly<Record<string, string>>;
  readonly filters?: readonly { readonly path: string; readonly values: readonly string[] }[];
  readonly parameters?: Readonly<Record<string, string>>;
  readonly selectionMode?: string;
}

/** The parts of the account that FIS reads and changes. */
export interface FisAccount {
  readonly instances: ReadonlyMap<string, Omit<Ec2Instance, "state"> & { state: string }>;
  readonly volumes: ReadonlyMap<string, Volume>;
  readonly groups: ReadonlyMap<string, Omit<Group, "roles">>;
  readonly acls: Map<string, { id: string; tags: Tags; ties: Tags }>;
  readonly subnetTags: Readonly<Record<string, Tags>>;
  readonly failedLaunches: Set<string>;
  readonly shifts: FakeShifts;
  readonly fis: { readonly pausedVolumes: Set<string> };
  newId(prefix: string): string;
  change(what: string, effect: () => void): Promise<void>;
}

const ec2 = "arn:aws:ec2:eu-west-1:123456789012";

function candidates(
  aws: FisAccount,
  { resourceType, resourceArns = [] }: RawTarget,
): { arn: string; tags?: Readonly<Tags> | undefined; zone?: string; paths?: Tags }[] {
  switch (resourceType) {
    case "aws:ec2:instance":
    case "aws:ec2:spot-instance":
      return [...aws.instances.values()]
        .filter(({ isSpot }) => isSpot ?? resourceType === "aws:ec2:instance")
        .map(({ id, tags, state, zone }) => ({
          arn: `${ec2}:instance/${id}`,
          tags,
          paths: { "State.Name": state, "Placement.AvailabilityZone": zone },
        }));
    case "aws:ec2:ebs-volume":
      return [...aws.instances.values()].flatMap(({ volumes, zone }) =>
        volumes.map(({ id, deleteOnTermination }) => ({
          arn: `${ec2}:volume/${id}`,
          tags: aws.volumes.get(id)?.tags,
          zone,
          paths: { "Attachments.DeleteOnTermination": String(deleteOnTermination) },
        })),
      );
    case "aws:ec2:autoscaling-group":
      return [...aws.groups.values()].map(({ name, tags }) => ({
        arn: `arn:aws:autoscaling:eu-west-1:123456789012:autoScalingGroup:1f:autoScalingGroupName/${name}`,
        tags,
      }));
    case "aws:ec2:subnet":
      return zones.map((zone) => ({
        arn: `${ec2}:subnet/subnet-${zone.at(-1)}`,
        tags: aws.subnetTags[`subnet-${zone.at(-1)}`],
        zone,
        paths: { AvailabilityZone: zone },
      }));
    default:
      return resourceArns.map((arn) => ({ arn }));
  }
}

/** The ARNs that FIS chooses: the last ones, where it has a choice. */
export function resolveTarget(aws: FisAccount, target: RawTarget): string[] {
  const { resourceArns, resourceTags = {}, filters = [], parameters = {}, selectionMode = "ALL" } = target;
  const all = candidates(aws, target).filter(
    ({ arn, tags = {}, zone, paths = {} }) =>
      (resourceArns?.includes(arn) ?? true) &&
      Object.entries(resourceTags).every(([key, value]) => tags[key] === value) &&
      (zone === undefined || [zone, zoneIds[zone]].includes(parameters["availabilityZoneIdentifier"] ?? zone)) &&
      filters.every(({ path, values }) => values.includes(paths[path] ?? "")),
  );
  const [, word, amount = "100"] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(selectionMode) ?? [];
  const size = word === "COUNT" ? Number(amount) : Math.floor((all.length * Number(amount)) / 100);
  return all.slice(Math.max(0, all.length - size)).map(({ arn }) => arn);
}

/** @returns what FIS does when the action ends */
export function applyAction(
  aws: FisAccount,
  actionId: string,
  arn: string,
  parameters: Tags,
): (() => unknown) | undefined {
  const id = arn.split("/").at(-1)!;
  switch (actionId) {
    case "aws:ec2:stop-instances": {
      const machine = aws.instances.get(id)!;
      machine.state = "stopped";
      return () => {
        if ("startInstancesAfterDuration" in parameters && machine.state === "stopped") machine.state = "running";
      };
    }
    case "aws:ec2:send-spot-instance-interruptions":
      aws.instances.get(id)!.state = "terminated";
      return undefined;
    case "aws:ec2:asg-insufficient-instance-capacity-error":
      if (aws.groups.get(id)!.members.some(({ instanceId }) => aws.instances.get(instanceId)?.state !== "running"))
        aws.failedLaunches.add(id);
      return () => aws.failedLaunches.delete(id);
    case "aws:ebs:pause-volume-io":
      aws.fis.pausedVolumes.add(id);
      return () => aws.fis.pausedVolumes.delete(id);
    case "aws:network:disrupt-connectivity": {
      const original = [...aws.acls.values()].find(({ ties }) => id in ties)!;
      const { [id]: tie, ...others } = original.ties;
      const clone = { ...original, id: aws.newId("acl"), tags: { managedByFIS: "true" }, ties: { [id]: tie! } };
      original.ties = others;
      aws.acls.set(clone.id, clone);
      return () => {
        Object.assign(original.ties, clone.ties);
        aws.acls.delete(clone.id);
      };
    }
    case "aws:arc:start-zonal-autoshift": {
      const awayFrom = zoneIds[parameters["availabilityZoneIdentifier"]!]!;
      aws.shifts.shifts.set(id, {
        id,
        resource: arn,
        awayFrom,
        comment: "",
        startedAt: "",
        endsAt: "",
        status: "ACTIVE",
      });
      return () => aws.shifts.shifts.delete(id);
    }
    default:
      return undefined;
  }
}
