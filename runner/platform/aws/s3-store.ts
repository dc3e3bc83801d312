import { getFips, hash } from "node:crypto";
import { advice, ExpectedError, messageOf } from "../../core/index.ts";
import type { StoreBucket } from "../../environment/index.ts";
import { codeOf, isDenied } from "./api.ts";
import { configuredRegion, profileName } from "./config-files.ts";
import { linkToAws } from "./link.ts";
import { openS3 } from "./s3.ts";
import { ignoring, type AwsHooks } from "./sdk.ts";
import { conditionCheckKey, NoSuchStore, type SharedStore, type Store } from "../store.ts";

/** 412; 409, while another write is under way; and 404, if the object has been deleted since it was read. */
const conflicts = ["PreconditionFailed", "ConditionalRequestConflict", "NoSuchKey"];
const checkBody = Buffer.from("firedrill checks with this object that the server honours If-Match and If-None-Match\n");

/** A store in a bucket of S3, or of a compatible server that has conditional writes. */
export async function s3Store(
  {
    bucket: Bucket,
    prefix,
    access: { kmsKeyId, encryption = kmsKeyId ? "aws:kms" : undefined, ...access },
  }: StoreBucket,
  hooks: AwsHooks,
): Promise<Omit<SharedStore, "where"> & { close(): void }> {
  const { variables } = hooks;
  // Any region of AWS names the bucket's own, and most other servers ignore it.
  const region = access.region ?? (await configuredRegion(profileName(access, variables), variables)) ?? "us-east-1";
  const aws = { ...access, region, section: "store" };
  const link = await linkToAws(aws, hooks);
  // These calls are not part of a drill: they change nothing on the platform, and must not use up an undo's turns.
  const apart = { link: async () => link, turn: async () => {}, changed: () => {}, throttled: () => {} };
  const { sdk, send, close } = await openS3(aws, { ...hooks, ...apart });

  const get: Store["get"] = async (key, signal) => {
    try {
      const found = await ignoring("NoSuchKey", send(new sdk.GetObjectCommand({ Bucket, Key: prefix + key }), signal));
      return found && { body: Buffer.from(await found.Body!.transformToByteArray()), version: found.ETag! };
    } catch (error) {
      throw explain(
        error,
        Bucket,
        "s3:GetObject, and s3:ListBucket, without which S3 doesn't say that an object is missing",
      );
    }
  };
  /** @returns the code of the conflict, if there was one */
  const write = async (key: string, Body: Buffer, ifVersion: string | undefined, signal: AbortSignal) => {
    const headers = {
      ...(ifVersion === undefined ? { IfNoneMatch: "*" } : { IfMatch: ifVersion }),
      // Object Lock needs a checksum. Every server knows MD5, which Node lacks in FIPS mode. A bucket with Object Lock
      // keeps every renewal of the lock, about a kilobyte each, for its retention period.
      ...(getFips() ? { ChecksumSHA256: hash("sha256", Body, "base64") } : { ContentMD5: hash("md5", Body, "base64") }),
      ...(encryption && { ServerSideEncryption: encryption }),
      ...(kmsKeyId && { SSEKMSKeyId: kmsKeyId }),
    };
    try {
      await send(new sdk.PutObjectCommand({ Bucket, Key: prefix + key, Body, ...headers }), signal);
      return undefined;
    } catch (error) {
      if (conflicts.includes(codeOf(error))) return codeOf(error);
      const hint = `if the bucket's policy requires encryption, ${encryption ? "check" : "set"} store.encryption and store.kmsKeyId`;
      throw explain(error, Bucket, "s3:PutObject", hint);
    }
  };
  /** Some servers write whatever the headers say, which gives the lock to everyone. Others never let go of it. */
  const requireConditions = async (signal: AbortSignal): Promise<void> => {
    const conflict = (ifVersion?: string) => write(conditionCheckKey, checkBody, ifVersion, signal);
    const version = async () => (await get(conditionCheckKey, signal))?.version;
    if (!(await conflict()) && !(await conflict())) throw noConditions("ignores If-None-Match");
    if (!(await conflict(`"${"0".repeat(32)}"`))) throw noConditions("ignores If-Match");
    const current = await version();
    // Under KMS, another process's check changes the version.
    if (current && (await conflict(current)) === "PreconditionFailed" && (await version()) === current)
      throw noConditions("rejects a correct If-Match");
  };
  let isChecked = false;

  return {
    get,
    async list(folder, ContinuationToken, signal) {
      const Prefix = prefix + folder;
      try {
        const page = await send(
          new sdk.ListObjectsV2Command({ Bucket, Prefix, Delimiter: "/", ContinuationToken }),
          signal,
        );
        if (page.IsTruncated && !page.NextContinuationToken)
          throw new ExpectedError("its server truncates lists without saying how to continue them");
        const names = (page.Contents ?? []).flatMap(({ Key = "" }) => Key.slice(Prefix.length) || []);
        return { names, next: page.IsTruncated ? page.NextContinuationToken : undefined };
      } catch (error) {
        throw explain(error, Bucket, "s3:ListBucket");
      }
    },
    async put(key, body, ifVersion, signal) {
      // Runs are named after their content, so only locks depend on the conditions.
      if (!isChecked && key.startsWith("locks/")) {
        await requireConditions(signal);
        isChecked = true;
      }
      return (await write(key, body, ifVersion, signal)) === undefined;
    },
    close,
  };
}

function noConditions(how: string): ExpectedError {
  return new ExpectedError(`its server ${how}, so it can't keep a second run out; upgrade it, or use another store`);
}

function explain(error: unknown, bucket: string, rights: string, hint?: string): unknown {
  const expected = (text: string): ExpectedError => new ExpectedError(text, undefined, { cause: error });
  if (codeOf(error) === "NoSuchBucket")
    return new NoSuchStore(`there is no bucket ${bucket}; check its name, or create it`, undefined, { cause: error });
  if (codeOf(error) === "NotImplemented") return noConditions(`lacks a feature (${messageOf(error)})`);
  const { statusCode } = (error as { $response?: { statusCode?: number } }).$response ?? {};
  if (!isDenied(error))
    return statusCode === undefined ? error : expected(`HTTP ${statusCode}: ${messageOf(error).split("\n")[0]}`);
  const said = messageOf((error as Error).cause ?? error).replace(/\.$/, "");
  // No grant overrides an explicit deny.
  const grant = /explicit deny/.test(said)
    ? "change the policy that denies it"
    : `these credentials need ${rights}; see ${advice("permissions")}`;
  return expected([said, ...(hint ? [hint, `otherwise ${grant}`] : [grant])].join("; "));
}
