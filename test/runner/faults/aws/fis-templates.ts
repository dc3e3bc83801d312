import { sampleAws } from "../../sample-platform.ts";
import type { FakeAccount, FakeInstance } from "./fake-account.ts";
import type { RawTarget } from "./fake-fis-actions.ts";
import { arnOf, sampleTemplate, type RawTemplate } from "./fake-fis.ts";

export const launcher = "arn:aws:iam::123456789012:role/nodes/karpenter";

type Part = readonly [actionId: string, parameters: Record<string, string>, target: RawTarget, startAfter?: string[]];

/** Each action has a target of its own name. */
export function templateOf(parts: Readonly<Record<string, Part>>, emptyTargetResolutionMode = "fail"): RawTemplate {
  const all = Object.entries(parts);
  return {
    id: sampleTemplate.id,
    actions: Object.fromEntries(
      all.map(([name, [actionId, parameters, , startAfter]]) => [
        name,
        { actionId, parameters, targets: { Resources: name }, ...(startAfter && { startAfter }) },
      ]),
    ),
    targets: Object.fromEntries(all.map(([name, [, , target]]) => [name, target])),
    experimentOptions: { accountTargeting: "single-account", emptyTargetResolutionMode },
  };
}

/** The actions, parameters, tags and filters of AWS's scenario "AZ Availability: Power Interruption". */
export function powerInterruption(zone: string, duration = "PT30M") {
  const tagged = (type: string, AzImpairmentPower: string, more: Partial<RawTarget> = {}): RawTarget => ({
    resourceType: `aws:${type}`,
    resourceTags: { AzImpairmentPower },
    selectionMode: "ALL",
    ...more,
  });
  const filter = (path: string, value: string) => ({ path, values: [value] });
  const stop = (tag: string): Part => [
    "aws:ec2:stop-instances",
    { completeIfInstancesTerminated: "true", startInstancesAfterDuration: duration },
    tagged("ec2:instance", tag, {
      filters: [filter("State.Name", "running"), filter("Placement.AvailabilityZone", zone)],
    }),
  ];
  const capacity = { availabilityZoneIdentifiers: zone, duration, percentage: "100" };
  const parameters = { availabilityZoneIdentifier: zone };
  return {
    stop: stop("StopInstances"),
    stopMembers: stop("IceAsg"),
    launches: [
      "aws:ec2:api-insufficient-instance-capacity-error",
      capacity,
      { resourceType: "aws:iam:role", resourceArns: [launcher] },
    ],
    scaling: ["aws:ec2:asg-insufficient-instance-capacity-error", capacity, tagged("ec2:autoscaling-group", "IceAsg")],
    network: [
      "aws:network:disrupt-connectivity",
      { duration: "PT2M", scope: "all" },
      tagged("ec2:subnet", "DisruptSubnet", { filters: [filter("AvailabilityZone", zone)] }),
    ],
    database: [
      "aws:rds:failover-db-cluster",
      {},
      tagged("rds:cluster", "DisruptRds", { parameters: { writerAvailabilityZoneIdentifiers: zone } }),
    ],
    cache: [
      "aws:elasticache:replicationgroup-interrupt-az-power",
      { duration },
      tagged("elasticache:replicationgroup", "DisruptElasticache", { parameters }),
    ],
    disk: [
      "aws:ebs:pause-volume-io",
      { duration },
      tagged("ec2:ebs-volume", "ApiPauseVolume", {
        parameters,
        selectionMode: "COUNT(1)",
        filters: [filter("Attachments.DeleteOnTermination", "false")],
      }),
      ["stop", "stopMembers"],
    ],
  } as const satisfies Record<string, Part>;
}

/** In place of the usual one, in an environment that has opted the launcher's role in. */
export function useTemplate(aws: FakeAccount, template: RawTemplate): void {
  aws.fis.templates.set(template.id, template);
  aws.fis.environment = { aws: { ...sampleAws, fis: { roles: ["karpenter"] } } };
}

/** By what `allow` calls their targets: actions that hit one machine. */
export function aimedAt({ id, volumes, subnet }: FakeInstance) {
  const named = (type: string, path: string): RawTarget => ({
    resourceType: `aws:ec2:${type}`,
    resourceArns: [arnOf("").replace("instance/", path)],
  });
  const duration = "PT30M";
  return {
    "spot-instances": [
      "aws:ec2:send-spot-instance-interruptions",
      { durationBeforeInterruption: "PT2M" },
      named("spot-instance", `instance/${id}`),
    ],
    volumes: ["aws:ebs:pause-volume-io", { duration }, named("ebs-volume", `volume/${volumes[0]!.id}`)],
    subnets: ["aws:network:disrupt-connectivity", { duration, scope: "all" }, named("subnet", `subnet/${subnet}`)],
  } as const satisfies Record<string, Part>;
}

export function aimAt(aws: FakeAccount, id: string, hits: keyof ReturnType<typeof aimedAt>): void {
  const machine = aws.instances.get(id)!;
  if (hits === "spot-instances") machine.isSpot = true;
  useTemplate(aws, templateOf({ hit: aimedAt(machine)[hits] }));
}
