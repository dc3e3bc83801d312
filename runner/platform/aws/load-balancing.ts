import type { TargetGroup as SdkTargetGroup } from "@aws-sdk/client-elastic-load-balancing-v2";
import { exitCodes, ExpectedError, messageOf, type HealthCheck } from "../../core/index.ts";
import { codeOf } from "./api.ts";
import type { AwsEnvironment } from "./link.ts";
import { actionIn, allPages, openService, tagsOf, wasAnswered, type AwsHooks, type Service } from "./sdk.ts";

export interface TargetGroup {
  readonly arn: string;
  readonly name: string;
  /** What its targets are: `instance`, `ip`, `lambda` or `alb`. */
  readonly targetType: string;
  /** A group of Lambda functions has none. */
  readonly vpc?: string;
  /** The ARNs of the load balancers that send to it. */
  readonly balancers: readonly string[];
  /** Its health check, without the port; omitted if it isn't reported, or isn't TCP-based. */
  readonly check?: Omit<HealthCheck, "port">;
  /** How long a target may be down before it is reported unhealthy, in milliseconds; omitted if unknown. */
  readonly noticedMs?: number;
}

export interface LoadBalancer {
  readonly arn: string;
  readonly name: string;
  /** `application`, `network` or `gateway` */
  readonly type: string;
  readonly zones: readonly string[];
  readonly dnsName?: string;
}

export interface RegisteredTarget {
  /** `i-…`, or an address. */
  readonly id: string;
  readonly port?: number;
  readonly checkPort?: number;
  /** Only reported for IP targets; `all` for one outside the VPC. */
  readonly zone?: string;
  /** `initial`, `healthy`, `unhealthy`, `unused`, `draining`, `unavailable`, … */
  readonly state: string;
  /** Why it is not healthy: `Target.Timeout`. */
  readonly reason?: string;
  /** The same in words: `Health checks failed with these codes: [500]`. */
  readonly description?: string;
}

export type LoadBalancingClient = Awaited<ReturnType<typeof connectLoadBalancing>>;

/** The service's own limit. */
const PageSize = 400;

/** Elastic Load Balancing, version 2: application, network and gateway load balancers. All calls are read-only. */
export async function connectLoadBalancing(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-elastic-load-balancing-v2");
  const service = await openService(sdk.ElasticLoadBalancingV2Client, "elasticloadbalancing", aws, hooks);
  const send: Service["send"] = (command, signal) =>
    service.send(command, signal).catch((error: unknown) => {
      signal?.throwIfAborted();
      if (error instanceof ExpectedError || !wasAnswered(error)) throw error;
      // An emulator at `aws.endpoint` may support EC2 but not load balancers: it then answers with an error.
      const message = `AWS ${actionIn(command)}: ${messageOf(error)} (${codeOf(error)})`;
      throw new ExpectedError(message, exitCodes.inconclusive, { cause: error });
    });
  return {
    targetGroups: (signal?: AbortSignal) =>
      allPages<TargetGroup>(async (Marker) => {
        const page = await send(new sdk.DescribeTargetGroupsCommand({ PageSize, Marker }), signal);
        const found = (page.TargetGroups ?? []).map((group) => ({
          arn: group.TargetGroupArn ?? "",
          name: group.TargetGroupName ?? "",
          targetType: group.TargetType ?? "instance",
          balancers: group.LoadBalancerArns ?? [],
          ...(group.VpcId && { vpc: group.VpcId }),
          ...healthCheckOf(group),
        }));
        return [found, page.NextMarker];
      }),
    balancers: (signal?: AbortSignal) =>
      allPages<LoadBalancer>(async (Marker) => {
        const page = await send(new sdk.DescribeLoadBalancersCommand({ PageSize, Marker }), signal);
        const found = (page.LoadBalancers ?? []).map((balancer) => ({
          arn: balancer.LoadBalancerArn ?? "",
          name: balancer.LoadBalancerName ?? "",
          type: balancer.Type ?? "application",
          zones: (balancer.AvailabilityZones ?? []).flatMap(({ ZoneName }) => ZoneName ?? []),
          ...(balancer.DNSName && { dnsName: balancer.DNSName }),
        }));
        return [found, page.NextMarker];
      }),
    /** The targets of one group, by its ARN; none if it has been deleted. */
    async targets(TargetGroupArn: string, signal?: AbortSignal): Promise<RegisteredTarget[]> {
      const answer = await send(new sdk.DescribeTargetHealthCommand({ TargetGroupArn }), signal).catch(
        (error: unknown) => {
          if (!codeOf((error as Error).cause).startsWith("TargetGroupNotFound")) throw error;
        },
      );
      return (answer?.TargetHealthDescriptions ?? []).map(({ Target, TargetHealth, HealthCheckPort }) => ({
        id: Target?.Id ?? "",
        state: TargetHealth?.State ?? "unknown",
        ...(TargetHealth?.Reason && { reason: TargetHealth.Reason }),
        ...(TargetHealth?.Description && { description: TargetHealth.Description }),
        ...(Target?.Port !== undefined && { port: Target.Port, checkPort: Number(HealthCheckPort) || Target.Port }),
        ...(Target?.AvailabilityZone !== undefined && { zone: Target.AvailabilityZone }),
      }));
    },
    /** The attributes of a target group or a load balancer, such as `load_balancing.cross_zone.enabled`. */
    async attributes(arn: string, signal?: AbortSignal): Promise<ReadonlyMap<string, string>> {
      const { Attributes } = arn.includes(":targetgroup/")
        ? await send(new sdk.DescribeTargetGroupAttributesCommand({ TargetGroupArn: arn }), signal)
        : await send(new sdk.DescribeLoadBalancerAttributesCommand({ LoadBalancerArn: arn }), signal);
      return new Map(Object.entries(tagsOf(Attributes)));
    },
    async tags(arn: string, signal?: AbortSignal): Promise<Readonly<Record<string, string>>> {
      const { TagDescriptions = [] } = await send(new sdk.DescribeTagsCommand({ ResourceArns: [arn] }), signal);
      return tagsOf(TagDescriptions.flatMap(({ Tags = [] }) => Tags));
    },
    close: service.close,
  };
}

function healthCheckOf({
  ProtocolVersion = "HTTP1",
  HealthCheckProtocol: by,
  HealthCheckPath: path = "/",
  Matcher,
  ...check
}: SdkTargetGroup): Pick<TargetGroup, "check" | "noticedMs"> {
  const {
    HealthCheckIntervalSeconds: every,
    HealthCheckTimeoutSeconds: timeout = 5,
    UnhealthyThresholdCount: failures = 2,
  } = check;
  // HTTP/2 and gRPC checks need a client that speaks them, so we settle for checking that the port is open.
  const isHttp = by?.startsWith("HTTP") && ProtocolVersion === "HTTP1";
  const isTcp = by !== undefined && (by.startsWith("HTTP") || by === "TCP" || by === "TLS");
  return {
    ...(isTcp && {
      check: {
        timeoutMs: timeout * 1_000,
        ...(isHttp && { http: { isTls: by === "HTTPS", path, ...(Matcher?.HttpCode && { codes: Matcher.HttpCode }) } }),
      },
    }),
    ...(every !== undefined && { noticedMs: (every * failures + timeout) * 1_000 }),
  };
}
