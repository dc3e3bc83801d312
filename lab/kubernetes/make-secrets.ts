import { generateKeyPairSync, randomBytes } from "node:crypto";
import { createClusterCertificates } from "./certificates.ts";
import { apiAddress, apiHost, clusterDomain, users, type ClusterUser } from "./names.ts";
import type { ClusterSecrets } from "./secrets.ts";

/** The names of the API servers: through the load balancer, on their own machine, and from pods. */
const serverNames = [
  ...[apiHost, `*.${clusterDomain}`, "localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc"],
  ...[apiAddress, "127.0.0.1", "172.20.0.1"],
];

export async function makeSecrets(): Promise<ClusterSecrets> {
  const { ca, cert, key } = await createClusterCertificates(serverNames);
  return {
    ca,
    serverCertificate: cert,
    serverKey: key,
    tokens: Object.fromEntries(Object.keys(users).map((user) => [user, randomBytes(24).toString("hex")])) as Record<
      ClusterUser,
      string
    >,
    serviceAccountKeys: generateKeyPairSync("ec", {
      namedCurve: "P-256",
      privateKeyEncoding: { type: "pkcs8", format: "pem" },
      publicKeyEncoding: { type: "spki", format: "pem" },
    }),
  };
}
