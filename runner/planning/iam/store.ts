import { storeBucket, type Environment } from "../../environment/index.ts";
import { conditionCheckKey, runsPrefix } from "../../platform/index.ts";
import { lockKeys, storedLockNames } from "../../recovery/index.ts";
import { partitionOf } from "./actions.ts";
import type { Statement } from "./policy.ts";

/** The rights for the lock and the runs in a bucket. They don't cover the other platforms in it. */
export function storeStatements(environment: Environment): Statement[] {
  const store = storeBucket(environment);
  if (!store) return [];
  const bucket = `arn:${partitionOf(store.access.region ?? "us-east-1")}:s3:::${store.bucket}`;
  // Holds and dead runs' locks may also be stored under the environment's name.
  const keys = [...new Set([...storedLockNames(environment), environment.name])].map(lockKeys);
  const { kmsKeyId = "" } = store.access;
  const readAndWrite = (Sid: string, keys: readonly string[]): Statement => ({
    Sid,
    Effect: "Allow",
    Action: ["s3:GetObject", "s3:PutObject"],
    Resource: keys.map((key) => `${bucket}/${store.prefix}${key}`),
  });
  return [
    environment.lock
      ? // A hold may be left from when the lock was in the store.
        {
          ...readAndWrite(
            "StoreHold",
            keys.map(({ hold }) => hold),
          ),
          Action: ["s3:GetObject"],
        }
      : readAndWrite("StoreLock", [...keys.flatMap(({ lock, hold }) => [lock, hold]), conditionCheckKey]),
    readAndWrite("StoreRuns", [`${runsPrefix(environment.name)}*`]),
    // It lists the runs. Without it, S3 also answers 403 for an object that doesn't exist.
    { Sid: "StoreList", Effect: "Allow", Action: ["s3:ListBucket"], Resource: bucket },
    // A policy can name a key only by its ARN.
    ...(/^arn:.*:key\//.test(kmsKeyId)
      ? [
          {
            Sid: "StoreKey",
            Effect: "Allow" as const,
            Action: ["kms:Decrypt", "kms:GenerateDataKey"],
            Resource: kmsKeyId,
          },
        ]
      : []),
  ];
}
