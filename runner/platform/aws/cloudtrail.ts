import type { AwsEnvironment } from "./link.ts";
import { allPages, openService, type AwsHooks } from "./sdk.ts";

export async function connectCloudTrail(aws: AwsEnvironment, hooks: AwsHooks) {
  const sdk = await import("@aws-sdk/client-cloudtrail");
  const { send, close } = await openService(sdk.CloudTrailClient, "cloudtrail", aws, hooks);
  return {
    /** The request ids that CloudTrail has delivered so far for one action, such as `TerminateInstances`. */
    async requestIds(
      action: string,
      { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
      signal?: AbortSignal,
    ): Promise<ReadonlySet<string>> {
      const input = {
        LookupAttributes: [{ AttributeKey: "EventName" as const, AttributeValue: action }],
        StartTime: new Date(fromMs),
        EndTime: new Date(toMs),
        // The service's own limit.
        MaxResults: 50,
      };
      const ids = await allPages(async (NextToken) => {
        const { Events = [], ...page } = await send(new sdk.LookupEventsCommand({ ...input, NextToken }), signal);
        const events = Events.map(
          ({ CloudTrailEvent = "{}" }) => JSON.parse(CloudTrailEvent) as { requestID?: string },
        );
        return [events.flatMap(({ requestID }) => requestID ?? []), page.NextToken];
      });
      return new Set(ids);
    },
    close,
  };
}
