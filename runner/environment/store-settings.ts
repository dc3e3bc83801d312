import { z } from "zod";
import { awsSchema } from "./aws-settings.ts";
import { keys, optionalText } from "./keys.ts";

const bucketUrl = /^s3:\/\/([a-z\d][a-z\d.-]{1,61}[a-z\d])((?:\/(?!\.\.?(?:\/|$))[\w.=+@-]+)*)\/?$/;

const bucketSchema = z.strictObject({
  url: z
    .string()
    .regex(bucketUrl, { error: "give s3://bucket/prefix" })
    .describe("`s3://bucket/prefix`")
    .register(keys, { is: "address", proxy: "always" }),
  region: optionalText.describe("The region of the bucket; by default S3 is asked").register(keys, { is: "plain" }),
  endpoint: z
    .url({ protocol: /^https?$/ })
    .optional()
    .describe("The address of an S3-compatible server")
    .register(keys, { is: "address", proxy: "always" }),
  profile: optionalText.describe("An AWS CLI profile for the store alone").register(keys, { is: "plain" }),
  credentials: awsSchema.shape.credentials.unwrap().optional().describe("An access key for the store alone"),
  encryption: z
    .enum(["AES256", "aws:kms", "aws:kms:dsse"])
    .optional()
    .describe("The server-side encryption that each write asks for, if the bucket's policy requires that")
    .register(keys, { is: "plain" }),
  kmsKeyId: optionalText
    .describe("The KMS key that each write names; `encryption` is then `aws:kms` by default")
    .register(keys, { is: "plain" }),
});

export const storeSchema = z.union(
  [
    // A relative folder would be another one in each checkout.
    z.string().refine((text) => text.startsWith("/") || bucketUrl.test(text), {
      error: "give s3://bucket/prefix, or the absolute path of a shared folder",
    }),
    bucketSchema.refine(({ encryption, kmsKeyId }) => encryption !== "AES256" || kmsKeyId === undefined, {
      path: ["kmsKeyId"],
      error: "AES256 uses no KMS key; remove this, or set encryption to aws:kms",
    }),
  ],
  {
    error:
      "give s3://bucket/prefix, the absolute path of a shared folder, or { url, region, endpoint, profile, credentials: { accessKeyId, secretAccessKey }, encryption, kmsKeyId }",
  },
);

export const defaultLockFolder = "/var/lib/firedrill";

export const sshLockSchema = z.strictObject({
  host: z
    .string()
    .regex(/^\w[\w.-]*$|^[\da-f]*:[\da-f]*:[\da-f:]*$/i, { error: "give a name or an address, without user or port" })
    .describe("One of `machines`, or any host that `ssh` can reach; best one that no drill hits")
    .register(keys, { is: "address", proxy: "never", sshArgument: true }),
  folder: z
    .string()
    .regex(/^\//, { error: "give an absolute path" })
    .default(defaultLockFolder)
    .describe("The folder on that host. Users without passwordless `sudo` there need it to be writable for their group")
    .register(keys, { is: "plain" }),
  user: optionalText
    .describe("The login user; by default that of `reach.ssh`")
    .register(keys, { is: "plain", sshArgument: true }),
  port: z
    .int()
    .min(1)
    .max(65_535)
    .optional()
    .describe("The port; by default that of `reach.ssh`")
    .register(keys, { is: "plain" }),
});

type BucketAccess = Omit<z.output<typeof bucketSchema>, "url">;

export interface StoreBucket {
  /** Without a slash at the end. */
  readonly url: string;
  readonly bucket: string;
  /** Empty, or with a slash at the end. */
  readonly prefix: string;
  readonly access: BucketAccess;
}

interface WithStore {
  readonly store?: z.output<typeof storeSchema> | undefined;
  readonly aws?: BucketAccess | undefined;
}

/**
 * The bucket of an environment's store; undefined if it has none, or a folder. It is reached as `aws` says, unless it
 * has an endpoint of its own: another server must not get those credentials.
 */
export function storeBucket({ store = "", aws }: WithStore): StoreBucket | undefined {
  const { url, ...own }: z.output<typeof bucketSchema> = typeof store === "string" ? { url: store } : store;
  const [, bucket, path] = bucketUrl.exec(url) ?? [];
  if (bucket === undefined) return undefined;
  const { region, endpoint, profile, credentials } = (own.endpoint === undefined && aws) || {};
  const identity = own.profile === undefined && !own.credentials && { profile, credentials };
  return {
    url: `s3://${bucket}${path}`,
    bucket,
    prefix: `${path}/`.slice(1),
    access: { region, endpoint, ...identity, ...own },
  };
}
