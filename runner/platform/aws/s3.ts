import { codeOf } from "./codes.ts";
import type { AwsEnvironment } from "./link.ts";
import type { AwsHooks } from "./sdk.ts";
import { connectDescribed, inPath, text } from "./described-service.ts";

/** Who may use a bucket. */
export interface BucketAccess {
  /** Its policy, as it was parsed; undefined where it has none. */
  readonly policy: unknown;
  /** Its four settings by name; undefined where it has none. */
  readonly publicAccessBlock: Readonly<Record<string, boolean>> | undefined;
}

export interface S3Client {
  /** @throws an error with the code `NoSuchBucket` if there is no such bucket */
  access(bucket: string, signal?: AbortSignal): Promise<BucketAccess>;
  close(): void;
}

const namespace = "com.amazonaws.s3";
const flag = 2;
const blocks = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"];
/** Smithy's trait for a member that is the whole body. */
const body = (schema: unknown) => [schema, 16];

/** Two calls of S3, each sent to the bucket's own region. The SDK is loaded only when a bucket is watched. */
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
  const { AwsRestXmlProtocol } = await import("@aws-sdk/core/protocols");
  const s3 = await connectDescribed(aws, hooks, {
    name: "s3",
    id: "S3",
    namespace,
    protocol: AwsRestXmlProtocol,
    settings: { xmlNamespace: "http://s3.amazonaws.com/doc/2006-03-01/" },
  });
  const getPolicy = s3.operation<{ Bucket: string }, { Policy?: string }>(
    "GetBucketPolicy",
    { Bucket: inPath },
    { Policy: body(text) },
    ["GET", "/{Bucket}?policy"],
  );
  const block = [3, namespace, "PublicAccessBlockConfiguration", 0, blocks, blocks.map(() => flag)];
  const getBlock = s3.operation<{ Bucket: string }, { PublicAccessBlockConfiguration?: Record<string, boolean> }>(
    "GetPublicAccessBlock",
    { Bucket: inPath },
    { PublicAccessBlockConfiguration: body(block) },
    ["GET", "/{Bucket}?publicAccessBlock"],
  );
  return {
    async access(Bucket, signal) {
      const [policy, publicAccessBlock] = await Promise.all([
        orNone(
          "NoSuchBucketPolicy",
          async () => JSON.parse((await getPolicy({ Bucket }, signal)).Policy ?? "") as unknown,
        ),
        orNone(
          "NoSuchPublicAccessBlockConfiguration",
          async () => (await getBlock({ Bucket }, signal)).PublicAccessBlockConfiguration,
        ),
      ]);
      return { policy, publicAccessBlock };
    },
    close: () => s3.close(),
  };
}

/** S3 reports an unset setting as an error. */
async function orNone<T>(code: string, ask: () => Promise<T>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (codeOf(error) === code) return undefined;
    throw error;
  }
}
