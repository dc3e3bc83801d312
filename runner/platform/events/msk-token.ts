import { Sha256Node } from "@smithy/core/checksum";
import { SignatureV4 } from "@smithy/signature-v4";
import type { AwsLink } from "../aws/index.ts";

/** MSK accepts no older token. */
const lifeSeconds = 900;

/**
 * The token that proves an IAM identity to MSK, for SASL OAUTHBEARER: the URL of a signed request for
 * `kafka-cluster:Connect`, which is never sent.
 */
export async function mskToken({
  region,
  credentials,
  userAgent,
}: {
  readonly region: string;
  readonly credentials: AwsLink["credentials"];
  readonly userAgent: string;
}): Promise<string> {
  const signer = new SignatureV4({ service: "kafka-cluster", region, credentials, sha256: Sha256Node });
  const hostname = `kafka.${region}.amazonaws.com`;
  const { query = {} } = await signer.presign(
    {
      method: "GET",
      protocol: "https:",
      hostname,
      path: "/",
      headers: { host: hostname },
      query: { Action: "kafka-cluster:Connect" },
    },
    { expiresIn: lifeSeconds },
  );
  const address = new URL(`https://${hostname}/`);
  for (const [key, value] of Object.entries({ ...query, "User-Agent": userAgent }))
    address.searchParams.set(key, String(value));
  return Buffer.from(address.href).toString("base64url");
}
