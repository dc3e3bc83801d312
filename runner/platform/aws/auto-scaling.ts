import type {
  Activity as SdkActivity,
  AutoScalingGroup,
  ScalingPolicy as SdkPolicy,
} from "@aws-sdk/client-auto-scaling";
import type { Group } from "../../core/index.ts";
import { codeOf } from "./api.ts";
import type { AwsEnvironment } from "./link.ts";
import { batchesOf } from "./list-limits.ts";
import { allPages, openService, tagList, tagsOf, type AwsHooks } from "./sdk.ts";

export interface Activity {
  readonly id: string;
  readonly group: string;
  /** `Successful`, `InProgress`, `Failed`, … */
  readonly status: string;
  readonly description: string;
  readonly cause: string;
  readonly statusMessage: string | undefined;
  /** The service's own clock: UTC milliseconds, whole seconds on the real one. */
  readonly startedAtMs: number;
  readonly endedAtMs: number | undefined;
}

interface ScalingPolicy {
  readonly name: string;
  readonly arn: string;
  /** Such a policy has an alarm for each direction. */
  readonly tracksTarget: boolean;
  /** Of any other policy: the sizes that it sets, or else what it adds. */
  readonly adjustments: readonly number[];
  readonly setsSize: boolean;
}

interface FailedRefresh {
  readonly id: string;
  /** `Failed`, `RollbackInProgress`, `RollbackSuccessful` or `RollbackFailed`. */
  readonly status: string;
  readonly reason: string | undefined;
  /** By the service's clock, in UTC milliseconds. */
  readonly failedAtMs: number;
}

/** By default, every group. */
interface GroupQuery {
  /** Names that don't exist are left out. */
  readonly names?: readonly string[];
  /** The service knows no wildcards, so a value with `*` returns all groups that have the key. */
  readonly tags?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal;
}

export type AutoScalingClient = Awaited<ReturnType<typeof connectAutoScaling>>;

/** The most records that the service returns in one response. */
const pageSize = 100;

export async function connectAutoScaling(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-auto-scaling");
  const { send, close } = await openService(sdk.AutoScalingClient, "autoscaling", aws, hooks);
  const onProcesses =
    (Command: typeof sdk.SuspendProcessesCommand | typeof sdk.ResumeProcessesCommand) =>
    async (group: string, processes: readonly string[], signal?: AbortSignal): Promise<void> => {
      // Naming no process means all of them.
      if (processes.length === 0) return;
      await send(new Command({ AutoScalingGroupName: group, ScalingProcesses: [...processes] }), signal);
    };
  const onTags =
    (Command: typeof sdk.CreateOrUpdateTagsCommand | typeof sdk.DeleteTagsCommand) =>
    async (groups: readonly string[], tags: Readonly<Record<string, string>>, signal?: AbortSignal): Promise<void> => {
      const each = tagList(tags).map((tag) => ({
        ...tag,
        ResourceType: "auto-scaling-group",
        PropagateAtLaunch: false,
      }));
      // A sweep needs all of a group's tags, so a failure between two calls must not leave a group with only some.
      for (const part of batchesOf("autoscaling tags", each))
        for (const some of batchesOf("autoscaling tags", groups, { weight: part.length })) {
          const Tags = some.flatMap((ResourceId) => part.map((tag) => ({ ResourceId, ...tag })));
          await send(new Command({ Tags }), signal);
        }
    };
  return {
    async groups({ names, tags = {}, signal }: GroupQuery = {}): Promise<Omit<Group, "roles">[]> {
      const found: Omit<Group, "roles">[] = [];
      for (const AutoScalingGroupNames of names
        ? batchesOf("autoscaling group names", [...new Set(names)])
        : [undefined]) {
        const input = { AutoScalingGroupNames, MaxRecords: pageSize, ...filtersOf(tags) };
        const some = await allPages(async (NextToken) => {
          const page = await send(new sdk.DescribeAutoScalingGroupsCommand({ ...input, NextToken }), signal);
          return [page.AutoScalingGroups?.map(toGroup) ?? [], page.NextToken];
        });
        found.push(...some);
      }
      return found;
    },
    /**
     * The latest activities, newest first, in one request: of one group, or of all, which is slow if there are many.
     */
    async activities({ group, signal }: { group?: string; signal?: AbortSignal | undefined }): Promise<Activity[]> {
      const input = { MaxRecords: pageSize, AutoScalingGroupName: group };
      const { Activities = [] } = await send(new sdk.DescribeScalingActivitiesCommand(input), signal);
      return Activities.map(toActivity);
    },
    /** The group's latest instance refresh, if it has failed or is rolled back. */
    async failedRefresh(group: string, signal?: AbortSignal): Promise<FailedRefresh | undefined> {
      const input = { AutoScalingGroupName: group, MaxRecords: 1 };
      const { InstanceRefreshes = [] } = await send(new sdk.DescribeInstanceRefreshesCommand(input), signal);
      const {
        InstanceRefreshId = "",
        Status = "",
        StatusReason,
        RollbackDetails,
        EndTime,
      } = InstanceRefreshes[0] ?? {};
      if (!/^(Failed|Rollback)/.test(Status)) return undefined;
      return {
        id: InstanceRefreshId,
        status: Status,
        reason: RollbackDetails?.RollbackReason ?? StatusReason,
        failedAtMs: (RollbackDetails?.RollbackStartTime ?? EndTime)?.getTime() ?? 0,
      };
    },
    /** The group's scaling policies that are enabled. */
    policies(group: string, signal?: AbortSignal): Promise<ScalingPolicy[]> {
      return allPages(async (NextToken) => {
        const page = await send(new sdk.DescribePoliciesCommand({ AutoScalingGroupName: group, NextToken }), signal);
        return [page.ScalingPolicies?.filter(({ Enabled }) => Enabled !== false).map(toPolicy) ?? [], page.NextToken];
      });
    },
    suspend: onProcesses(sdk.SuspendProcessesCommand),
    resume: onProcesses(sdk.ResumeProcessesCommand),
    /** Sets tags on groups; launches don't inherit them. If it fails, some groups may have them. */
    tag: onTags(sdk.CreateOrUpdateTagsCommand),
    untag: onTags(sdk.DeleteTagsCommand),
    async setLaunchTemplate(group: string, { id, version }: { id: string; version: string }, signal?: AbortSignal) {
      const LaunchTemplate = { LaunchTemplateId: id, Version: version };
      await send(new sdk.UpdateAutoScalingGroupCommand({ AutoScalingGroupName: group, LaunchTemplate }), signal);
    },
    /** Replaces the subnets that a group launches into, or the zones of a group without subnets. */
    async setPlacement(group: string, by: "subnets" | "zones", values: readonly string[], signal?: AbortSignal) {
      const placement = by === "subnets" ? { VPCZoneIdentifier: values.join(",") } : { AvailabilityZones: [...values] };
      await send(new sdk.UpdateAutoScalingGroupCommand({ AutoScalingGroupName: group, ...placement }), signal);
    },
    /** The orderly way, which the group learns of at once. Its desired size doesn't change. */
    async terminate(instance: string, signal?: AbortSignal) {
      const input = { InstanceId: instance, ShouldDecrementDesiredCapacity: false };
      try {
        await send(new sdk.TerminateInstanceInAutoScalingGroupCommand(input), signal);
      } catch (error) {
        // If the call was retried, the first attempt may already have started the termination.
        const isAgain = error instanceof sdk.AutoScalingServiceException && error.$metadata.attempts !== 1;
        if (codeOf(error) !== "ValidationError" || !isAgain) throw error;
      }
    },
    close,
  };
}

function filtersOf(tags: Readonly<Record<string, string>>) {
  const Filters = Object.entries(tags).map(([key, value]) =>
    value.includes("*") ? { Name: "tag-key", Values: [key] } : { Name: `tag:${key}`, Values: [value] },
  );
  return Filters.length === 0 ? {} : { Filters };
}

function toGroup(group: AutoScalingGroup): Omit<Group, "roles"> {
  return {
    name: group.AutoScalingGroupName ?? "",
    ...(group.AutoScalingGroupARN === undefined ? {} : { arn: group.AutoScalingGroupARN }),
    min: group.MinSize ?? 0,
    max: group.MaxSize ?? 0,
    desired: group.DesiredCapacity ?? 0,
    ...(group.TargetGroupARNs?.length ? { targetGroups: group.TargetGroupARNs } : {}),
    zones: group.AvailabilityZones ?? [],
    ...(group.VPCZoneIdentifier ? { subnets: group.VPCZoneIdentifier.split(",").map((id) => id.trim()) } : {}),
    ...(group.AvailabilityZoneDistribution?.CapacityDistributionStrategy === "balanced-only" && {
      isBalancedOnly: true,
    }),
    ...(group.AvailabilityZoneDistribution?.CapacityDistributionStrategy === "reservations-then-balanced" && {
      prefersReservations: true,
    }),
    ...healthChecksOf(group),
    ...(group.WarmPoolConfiguration && { hasWarmPool: true }),
    ...(group.Operator?.Principal ? { managedBy: group.Operator.Principal } : {}),
    tags: tagsOf(group.Tags),
    members: (group.Instances ?? []).map((member) => ({
      instanceId: member.InstanceId ?? "",
      zone: member.AvailabilityZone ?? "",
      lifecycle: member.LifecycleState ?? "unknown",
      healthy: member.HealthStatus === "Healthy",
      ...(member.ProtectedFromScaleIn && { isProtected: true as const }),
      ...(member.WeightedCapacity === undefined ? {} : { weight: Number(member.WeightedCapacity) }),
    })),
    suspended: (group.SuspendedProcesses ?? []).map((process) => process.ProcessName ?? ""),
    ...templateOf(group),
  };
}

function healthChecksOf({ HealthCheckType = "", TargetGroupARNs = [], LoadBalancerNames = [] }: AutoScalingGroup) {
  const isBalanced = HealthCheckType.includes("ELB");
  return {
    ...(isBalanced && { healthCheckedBy: TargetGroupARNs }),
    ...(isBalanced && LoadBalancerNames.length > 0 && { otherHealthCheck: "a Classic Load Balancer" as const }),
    ...(HealthCheckType.includes("VPC_LATTICE") && { otherHealthCheck: "VPC Lattice" as const }),
  };
}

function templateOf({
  LaunchTemplate,
  MixedInstancesPolicy,
}: AutoScalingGroup): Pick<Group, "launchTemplate" | "mixedTemplate"> {
  const mixedTemplate = MixedInstancesPolicy?.LaunchTemplate?.LaunchTemplateSpecification?.LaunchTemplateId;
  if (mixedTemplate) return { mixedTemplate };
  const { LaunchTemplateId: id, Version: version = "$Default" } = LaunchTemplate ?? {};
  return id === undefined ? {} : { launchTemplate: { id, version } };
}

function toPolicy(policy: SdkPolicy): ScalingPolicy {
  return {
    name: policy.PolicyName ?? "",
    arn: policy.PolicyARN ?? "",
    tracksTarget: policy.PolicyType === "TargetTrackingScaling",
    adjustments: [policy, ...(policy.StepAdjustments ?? [])].flatMap((one) => one.ScalingAdjustment ?? []),
    setsSize: policy.AdjustmentType === "ExactCapacity",
  };
}

function toActivity(activity: SdkActivity): Activity {
  return {
    id: activity.ActivityId ?? "",
    group: activity.AutoScalingGroupName ?? "",
    status: activity.StatusCode ?? "unknown",
    description: activity.Description ?? "",
    cause: activity.Cause ?? "",
    statusMessage: activity.StatusMessage,
    startedAtMs: activity.StartTime?.getTime() ?? 0,
    endedAtMs: activity.EndTime?.getTime(),
  };
}
