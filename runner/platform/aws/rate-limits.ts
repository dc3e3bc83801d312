/** How fast firedrill may call each service. */
import { isLook, type AwsService } from "./api.ts";

/** A token bucket. Actions with the same `bucket` share it. */
export interface RateLimit {
  readonly bucket: string;
  readonly burst: number;
  readonly perSecond: number;
}

/** Limits hold for the whole account, whose autoscalers and controllers need theirs most during a drill. */
const readShare = 0.5;
/** Our own choice, for each service whose guide gives no figure. */
const defaultLimit = { burst: 10, perSecond: 10 };

const limit = (bucket: string, burst: number, perSecond: number): RateLimit => ({ bucket, burst, perSecond });

const documented: Partial<Record<AwsService, (action: string) => RateLimit>> = {
  // https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-throttling.html; our listings are all paginated.
  ec2(action) {
    if (isLook(action)) return limit(action, 100, 20);
    if (action === "RunInstances" || action === "StartInstances") return limit(action, 5, 2);
    return action.endsWith("Tags") ? limit(action, 100, 10) : limit(action, 50, 5);
  },
  // https://docs.aws.amazon.com/elasticloadbalancing/latest/userguide/elb-api-throttling.html
  elasticloadbalancing: () => limit("reads", 40, 10),
  // https://docs.aws.amazon.com/AmazonECS/latest/APIReference/request-throttling.html
  ecs(action) {
    if (action === "StopTask") return limit(action, 100, 40);
    const category = /(Tasks|Services|Clusters)$/.exec(action)?.[0] ?? action;
    return limit(category, category === "Tasks" || category === "Services" ? 100 : 50, 20);
  },
  // https://docs.aws.amazon.com/waf/latest/developerguide/limits.html
  wafv2: (action) =>
    isLook(action) && !/^(GetWebACLForResource|ListResourcesForWebACL)$/.test(action)
      ? limit(action, 5, 5)
      : limit(action, 1, 1),
  // https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/cloudwatch_limits.html
  monitoring(action) {
    const perSecond = action === "DescribeAlarms" ? 9 : action.startsWith("GetMetric") ? 50 : 3;
    return limit(action, perSecond, perSecond);
  },
  // The API reference of LookupEvents.
  cloudtrail: (action) => limit(action, 2, 2),
};

/** Reads get a share of AWS's limit, and at least one call a second. Changes are few and urgent, and get all of it. */
export function rateLimitOf(service: AwsService, action: string): RateLimit {
  const found = documented[service]?.(action);
  if (!found) return { bucket: service, ...defaultLimit };
  const shareOf = (whole: number): number => (isLook(action) ? Math.max(1, whole * readShare) : whole);
  return limit(`${service} ${found.bucket}`, shareOf(found.burst), shareOf(found.perSecond));
}
