import type { Bucket } from "./access.ts";
import type { Cloud } from "./cloud.ts";
import { AwsError } from "./protocol/errors.ts";
import { renderXml } from "./protocol/xml.ts";

export interface BucketCall {
  readonly method: string;
  readonly url: string;
  readonly body: string;
}

interface BucketAnswer {
  readonly status: number;
  readonly body: string;
}

const xmlns = "http://s3.amazonaws.com/doc/2006-03-01/";
const blocks = ["BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"] as const;
/** S3's defaults for a new bucket. */
const closed: Bucket = { policy: undefined, publicAccessBlock: Object.fromEntries(blocks.map((name) => [name, true])) };

const missing = (code: string, message: string): AwsError => new AwsError(code, message, 404);
const done: BucketAnswer = { status: 204, body: "" };

type Change = Partial<Bucket>;
type Operation = (bucket: Bucket, body: string) => BucketAnswer | Change;

/** Named as in IAM and CloudTrail; S3's own API has other names for some of them. */
const operations: Readonly<Record<string, Operation>> = {
  GetBucketPolicy({ policy }) {
    if (policy === undefined) throw missing("NoSuchBucketPolicy", "The bucket policy does not exist");
    return { status: 200, body: policy };
  },
  PutBucketPolicy: ({ publicAccessBlock }, body) => ({
    policy: checked(body, publicAccessBlock?.["BlockPublicPolicy"] === true),
  }),
  GetBucketPublicAccessBlock({ publicAccessBlock }) {
    if (!publicAccessBlock)
      throw missing("NoSuchPublicAccessBlockConfiguration", "The public access block configuration was not found");
    return { status: 200, body: renderXml("PublicAccessBlockConfiguration", publicAccessBlock, "member", xmlns) };
  },
  DeleteBucketPublicAccessBlock: () => ({ publicAccessBlock: undefined }),
};

const subresources: Readonly<Record<string, string>> = { policy: "Policy", publicAccessBlock: "PublicAccessBlock" };
const verbs: Readonly<Record<string, string>> = { GET: "Get", PUT: "Put", DELETE: "Delete" };

/** The lab's S3 has buckets and their access settings, but no objects. */
export const bucketActions = { CreateBucket: true, ...operations } as const;

export function bucketCallOf({ method, url }: BucketCall): { readonly action: string; readonly name: string } {
  const { pathname, searchParams } = new URL(url, "http://s3");
  const name = decodeURIComponent(pathname.slice(1).replace(/\/$/, ""));
  const subresource = Object.keys(subresources).find((one) => searchParams.has(one));
  const isPlain = [...searchParams.keys()].every((key) => key.startsWith("x-"));
  if (subresource !== undefined) return { action: `${verbs[method]}Bucket${subresources[subresource]}`, name };
  return {
    action: isPlain && method === "PUT" ? "CreateBucket" : `${method} ${url}`,
    name,
  };
}

export function answerBucketCall(
  {
    state: {
      access: { buckets },
    },
  }: Cloud,
  call: BucketCall,
): BucketAnswer {
  const { action, name } = bucketCallOf(call);
  const bucket = buckets.get(name);
  if (action === "CreateBucket") {
    if (!/^[a-z\d][a-z\d.-]{1,61}[a-z\d]$/.test(name))
      throw new AwsError("InvalidBucketName", "The specified bucket is not valid.");
    if (bucket)
      throw new AwsError(
        "BucketAlreadyOwnedByYou",
        "Your previous request to create the named bucket succeeded and you already own it.",
        409,
      );
    buckets.set(name, closed);
    return { status: 200, body: "" };
  }
  if (!Object.hasOwn(bucketActions, action))
    throw new AwsError("NotImplemented", "The lab has buckets and their policies, but no objects", 501);
  if (!bucket) throw missing("NoSuchBucket", "The specified bucket does not exist");
  const answer = operations[action]!(bucket, call.body);
  if ("status" in answer) return answer;
  buckets.set(name, { ...bucket, ...answer });
  return done;
}

function checked(text: string, blocksPublic: boolean): string {
  let policy: unknown;
  try {
    policy = JSON.parse(text);
  } catch (error) {
    throw new AwsError(
      "MalformedPolicy",
      `Policies must be valid JSON and the first byte must be '{': ${String(error)}`,
    );
  }
  const { Statement = [] } = policy as { Statement?: { Effect?: string; Principal?: unknown; Condition?: unknown }[] };
  const isPublic = [Statement]
    .flat()
    .some(
      ({ Effect, Principal, Condition }) =>
        Effect === "Allow" && !Condition && ['"*"', '{"AWS":"*"}'].includes(JSON.stringify(Principal)),
    );
  if (isPublic && blocksPublic)
    throw new AwsError(
      "AccessDenied",
      "User is not authorized to perform: s3:PutBucketPolicy because public policies are blocked by the BlockPublicPolicy block public access setting.",
      403,
    );
  return text;
}
