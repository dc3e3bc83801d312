import assert from "node:assert/strict";
import { takeIn } from "../runner/recovery/lock/any-store.ts";
import { lockOf } from "../runner/recovery/lock/contenders.ts";
import { useMoto } from "./moto.ts";

describe("a store in a hardened bucket", function () {
  this.timeout("5m");
  const moto = useMoto();

  it("keeps the lock under Object Lock, encrypted with the named key", async () => {
    const { region, endpoint, credentials } = moto.aws;
    const Bucket = "drills";
    const CreateBucketConfiguration = { LocationConstraint: region };
    await moto.boto3("s3", "create_bucket", { Bucket, CreateBucketConfiguration, ObjectLockEnabledForBucket: true });
    const Rule = { DefaultRetention: { Mode: "COMPLIANCE", Days: 1 } };
    const ObjectLockConfiguration = { ObjectLockEnabled: "Enabled", Rule };
    await moto.boto3("s3", "put_object_lock_configuration", { Bucket, ObjectLockConfiguration });
    const store = { url: "s3://drills", region, endpoint, credentials, kmsKeyId: "alias/drills" };

    const lock = await takeIn(lockOf({ store }), "run-1");
    await assert.rejects(takeIn(lockOf({ store }), "run-2"), /is in progress/);
    await lock.release();
    const head = await moto.boto3<Record<string, unknown>>("s3", "head_object", { Bucket, Key: "locks/staging.json" });
    assert.deepEqual(
      [head["ObjectLockMode"], head["ServerSideEncryption"], head["SSEKMSKeyId"]],
      ["COMPLIANCE", "aws:kms", "alias/drills"],
    );
  });
});
