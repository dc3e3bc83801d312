import assert from "node:assert/strict";
import { mskToken } from "../../../../runner/platform/events/msk-token.ts";

it("an MSK token is a signed URL that is valid for 15 minutes", async () => {
  const credentials = { accessKeyId: "AKIDEXAMPLE", secretAccessKey: "secret", sessionToken: "session" };
  const token = await mskToken({ region: "eu-west-1", credentials, userAgent: "firedrill/0" });
  assert.match(token, /^[\w-]+$/);
  const { hostname, searchParams } = new URL(Buffer.from(token, "base64url").toString());
  const {
    "X-Amz-Date": date,
    "X-Amz-Signature": signature,
    "X-Amz-Credential": credential,
    ...rest
  } = Object.fromEntries(searchParams);
  assert.equal(hostname, "kafka.eu-west-1.amazonaws.com");
  assert.match(date!, /^\d{8}T\d{6}Z$/);
  assert.match(signature!, /^[\da-f]{64}$/);
  assert.equal(credential, `AKIDEXAMPLE/${date!.slice(0, 8)}/eu-west-1/kafka-cluster/aws4_request`);
  assert.deepEqual(rest, {
    Action: "kafka-cluster:Connect",
    "User-Agent": "firedrill/0",
    "X-Amz-Algorithm": "AWS4-HMAC-SHA256",
    "X-Amz-Expires": "900",
    "X-Amz-Security-Token": "session",
    "X-Amz-SignedHeaders": "host",
  });
});
