import { z } from "zod";
import type { AwsEnvironment } from "./link.ts";
import { ignoring, type AwsHooks } from "./sdk.ts";
import { openDescribed } from "./described-service.ts";

export interface BucketAccess {
  /** Its policy, as it was parsed; undefined where it has none. */
  readonly policy: unknown;
  /** Its four settings by name; undefined where it has none. */
  readonly publicAccessBlock: Readonly<Record<string, boolean>> | undefined;
}

interface S3Client {
  /** @throws an error with the code `NoSuchBucket` if there is no such bucket */
  access(bucket: string, signal?: AbortSignal): Promise<BucketAccess>;
  close(): void;
}

const blocks = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];
const policyAnswer = z.object({ Policy: z.string().default("") });
const blockAnswer = z.object({
  Block: z.object(Object.fromEntries(blocks.map((name) => [name, z.boolean().exactOptional()]))).optional(),
});

/** Two calls of S3, each sent to the bucket's own region. */
export async function connectS3(aws: AwsEnvironment, hooks: AwsHooks): Promise<S3Client> {
  const clients = new Map([[aws.region, await connectInRegion(aws, hooks)]]);
  const regions = new Map<string, string>();
  return {
    async access(bucket, signal) {
      const asked = regions.get(bucket) ?? aws.region;
      try {
        return await clients.get(asked)!.access(bucket, signal);
      } catch (error) {
        const region = regionOf(error);
        if (region === undefined || region === asked) throw error;
        if (!clients.has(region)) clients.set(region, await connectInRegion({ ...aws, region }, hooks));
        regions.set(bucket, region);
        return clients.get(region)!.access(bucket, signal);
      }
    },
    close: () => clients.forEach((client) => client.close()),
  };
}

/** S3 refuses a request for a bucket of another region, with 301 or 400, and names that region. */
function regionOf(error: unknown): string | undefined {
  const region = (error as { $response?: { headers: Record<string, string> } } | undefined)?.$response?.headers[
    "x-amz-bucket-region"
  ];
  return /^[a-z]+(-[a-z]+)+-\d+$/.test(region ?? "") ? region : undefined;
}

async function connectInRegion(aws: AwsEnvironment, hooks: AwsHooks): Promise<S3Client> {
  const settings = { xmlNamespace: "http://s3.amazonaws.com/doc/2006-03-01/" };
  const { call, close } = await openDescribed(aws, hooks, { name: "s3", protocol: "restXml", settings });
  return {
    async access(Bucket, signal) {
      // S3 reports an unset setting as an error.
      const [policy, block] = await Promise.all([
        ignoring("NoSuchBucketPolicy", call("GetBucketPolicy GET /{Bucket}?policy", { Bucket }, policyAnswer, signal)),
        ignoring(
          "NoSuchPublicAccessBlockConfiguration",
          call("GetPublicAccessBlock GET /{Bucket}?publicAccessBlock", { Bucket }, blockAnswer, signal),
        ),
      ]);
      return { policy: policy && (JSON.parse(policy.Policy) as unknown), publicAccessBlock: block?.Block };
    },
    close,
  };
}
