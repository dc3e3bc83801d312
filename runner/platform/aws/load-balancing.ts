import type { TargetGroup as SdkTargetGroup } from "@aws-sdk/client-elastic-load-balancing-v2";
import { exitCodes, ExpectedError, messageOf, type PodQuestion } from "../../core/index.ts";
import { codeOf } from "./codes.ts";
import type { AwsEnvironment } from "./link.ts";
import { awsConfig, calling, hookInto, type AwsHooks } from "./sdk.ts";

export interface TargetGroup {
  readonly arn: string;
  readonly name: string;
  /** What its targets are: `instance`, `ip`, `lambda` or `alb`. */
  readonly targetType: string;
  /** The ARNs of the load balancers that send to it. */
  readonly balancers: readonly string[];
  /** Its health check, without the port; omitted if it isn't reported, or isn't TCP-based. */
  readonly check?: Omit<PodQuestion, "port">;
  /** How long a target may be down before it is reported unhealthy, in milliseconds; omitted if unknown. */
  readonly noticedMs?: number;
}

export interface LoadBalancer {
  readonly arn: string;
  readonly name: string;
  /** `application`, `network` or `gateway` */
  readonly type: string;
  /** The zones that it has addresses in. */
  readonly zones: readonly string[];
  /** The name by which clients reach it. */
  readonly dnsName?: string;
}

export interface RegisteredTarget {
  /** `i-…`, or an address. */
  readonly id: string;
  readonly port?: number;
  /** The health check port. */
  readonly checkPort?: number;
  /** Only reported for IP targets; `all` for one outside the VPC. */
  readonly zone?: string;
  /** `initial`, `healthy`, `unhealthy`, `unused`, `draining`, `unavailable`, … */
  readonly state: string;
}

/** Elastic Load Balancing, version 2: application, network and gateway load balancers. All calls are read-only. */
export interface LoadBalancingClient {
  targetGroups(signal?: AbortSignal): Promise<TargetGroup[]>;
  balancers(signal?: AbortSignal): Promise<LoadBalancer[]>;
  /** The targets of one group, by its ARN; none if it has been deleted. */
  targets(group: string, signal?: AbortSignal): Promise<RegisteredTarget[]>;
  /**
   * The attributes of a target group or a load balancer, by its ARN: `load_balancing.cross_zone.enabled` and others.
   */
  attributes(arn: string, signal?: AbortSignal): Promise<ReadonlyMap<string, string>>;
  /** The tags of a target group or a load balancer, by its ARN. */
  tags(arn: string, signal?: AbortSignal): Promise<Readonly<Record<string, string>>>;
  close(): void;
}

/** The service's own limit. */
const PageSize = 400;

/** Loads the SDK: only when load balancers are looked at. */
export async function connectLoadBalancing(aws: AwsEnvironment, hooks: AwsHooks): Promise<LoadBalancingClient> {
  const sdk = await import("@aws-sdk/client-elastic-load-balancing-v2");
  const client = new sdk.ElasticLoadBalancingV2Client(await awsConfig(aws, hooks, "Elastic Load Balancing v2"));
  hookInto(client, hooks, "elasticloadbalancing");
  const ask = async <T>(action: string, signal: AbortSignal | undefined, work: Promise<T>): Promise<T> => {
    try {
      return await calling(aws, action, signal, work);
    } catch (error) {
      signal?.throwIfAborted();
      // An emulator at `aws.endpoint` may support EC2 but not load balancers: it then answers with an error.
      const wasAnswered =
        (error as { $metadata?: { httpStatusCode?: number } }).$metadata?.httpStatusCode !== undefined;
      if (error instanceof ExpectedError || !wasAnswered) throw error;
      throw new ExpectedError(`AWS ${action}: ${messageOf(error)} (${codeOf(error)})`, exitCodes.inconclusive, {
        cause: error,
      });
    }
  };
  return {
    async targetGroups(signal) {
      const collect = async (): Promise<TargetGroup[]> => {
        const found: TargetGroup[] = [];
        for await (const { TargetGroups = [] } of sdk.paginateDescribeTargetGroups(
          { client },
          { PageSize },
          { abortSignal: signal },
        )) {
          for (const group of TargetGroups) {
            const { TargetGroupArn = "", TargetGroupName = "", TargetType = "instance", LoadBalancerArns = [] } = group;
            found.push({
              arn: TargetGroupArn,
              name: TargetGroupName,
              targetType: TargetType,
              balancers: LoadBalancerArns,
              ...healthCheckOf(group),
            });
          }
        }
        return found;
      };
      return ask("DescribeTargetGroups", signal, collect());
    },
    async balancers(signal) {
      const collect = async (): Promise<LoadBalancer[]> => {
        const found: LoadBalancer[] = [];
        for await (const { LoadBalancers = [] } of sdk.paginateDescribeLoadBalancers(
          { client },
          { PageSize },
          { abortSignal: signal },
        )) {
          for (const {
            LoadBalancerArn = "",
            LoadBalancerName = "",
            Type = "application",
            AvailabilityZones = [],
            DNSName,
          } of LoadBalancers) {
            found.push({
              arn: LoadBalancerArn,
              name: LoadBalancerName,
              type: Type,
              zones: AvailabilityZones.flatMap(({ ZoneName }) => ZoneName ?? []),
              ...(DNSName && { dnsName: DNSName }),
            });
          }
        }
        return found;
      };
      return ask("DescribeLoadBalancers", signal, collect());
    },
    async targets(group, signal) {
      const collect = async (): Promise<RegisteredTarget[]> => {
        try {
          const { TargetHealthDescriptions = [] } = await client.send(
            new sdk.DescribeTargetHealthCommand({ TargetGroupArn: group }),
            { abortSignal: signal },
          );
          return TargetHealthDescriptions.map(({ Target, TargetHealth, HealthCheckPort }) => ({
            id: Target?.Id ?? "",
            state: TargetHealth?.State ?? "unknown",
            ...(Target?.Port !== undefined && { port: Target.Port, checkPort: Number(HealthCheckPort) || Target.Port }),
            ...(Target?.AvailabilityZone !== undefined && { zone: Target.AvailabilityZone }),
          }));
        } catch (error) {
          if (codeOf(error).startsWith("TargetGroupNotFound")) return [];
          throw error;
        }
      };
      return ask("DescribeTargetHealth", signal, collect());
    },
    async attributes(arn, signal) {
      const options = { abortSignal: signal };
      const { Attributes = [] } = arn.includes(":targetgroup/")
        ? await ask(
            "DescribeTargetGroupAttributes",
            signal,
            client.send(new sdk.DescribeTargetGroupAttributesCommand({ TargetGroupArn: arn }), options),
          )
        : await ask(
            "DescribeLoadBalancerAttributes",
            signal,
            client.send(new sdk.DescribeLoadBalancerAttributesCommand({ LoadBalancerArn: arn }), options),
          );
      return new Map(Attributes.map(({ Key = "", Value = "" }) => [Key, Value]));
    },
    async tags(arn, signal) {
      const { TagDescriptions = [] } = await ask(
        "DescribeTags",
        signal,
        client.send(new sdk.DescribeTagsCommand({ ResourceArns: [arn] }), { abortSignal: signal }),
      );
      return Object.fromEntries(
        TagDescriptions.flatMap(({ Tags = [] }) => Tags.map(({ Key = "", Value = "" }) => [Key, Value])),
      );
    },
    close: () => client.destroy(),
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
