import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createClusterCertificates } from "../../../lab/kubernetes/certificates.ts";
import { endOfCredentials } from "../../../runner/planning/doctor.ts";
import { scratchFolder } from "../scratch.ts";
import { worldOf } from "../platform/worlds.ts";
import { writeKubeconfig } from "../platform/kubernetes/server.ts";

const minuteMs = 60_000;

describe("a drill whose credentials may expire before it ends", () => {
  const folder = scratchFolder();
  let files: { readonly cert: string; readonly key: string };
  let data: object;
  /** When the certificate expires. */
  let endsMs: number;
  before(async () => {
    const { cert, key } = await createClusterCertificates(["127.0.0.1"], Date.now());
    files = { cert: join(folder, "cert.pem"), key: join(folder, "key.pem") };
    await writeFile(files.cert, cert);
    await writeFile(files.key, key);
    data = {
      "client-certificate-data": Buffer.from(cert).toString("base64"),
      "client-key-data": Buffer.from(key).toString("base64"),
    };
    endsMs = new X509Certificate(cert).validToDate.getTime();
  });

  /** The messages for a 30-minute drill that starts some minutes before the expiry. */
  async function said(
    part: { readonly user?: object; readonly tls?: object },
    minutesBefore = 10,
  ): Promise<{ readonly refused: string; readonly warned: string }> {
    const kubeconfig = writeKubeconfig({ server: "https://127.0.0.1:1" }, part.user);
    const etcd = part.tls && { endpoints: ["https://127.0.0.1:1"], clusterId: "1", prefix: "p/", tls: part.tls };
    const world = worldOf({ kubernetes: { kubeconfig, context: "c" }, etcd });
    const span = { wallMs: endsMs - minutesBefore * minuteMs, takesMs: 30 * minuteMs };
    const { shortcomings, warnings } = await endOfCredentials(world, span, {
      kubernetes: {} as never,
      etcd: {} as never,
    });
    return { refused: shortcomings.join("\n"), warned: warnings.join("\n") };
  }
  const tokenUntil = (exp: unknown): string =>
    ['{"alg":"none"}', JSON.stringify({ exp }), "x"].map((part) => Buffer.from(part).toString("base64url")).join(".");
  const none = { refused: "", warned: "" };

  it("is refused for a token or a certificate embedded in the kubeconfig", async () => {
    assert.match(
      (await said({ user: { token: tokenUntil(endsMs / 1_000) } })).refused,
      /^the token of context c in \S+ expires at .* UTC, and this may take until .* UTC: renew it, or shorten recovery.timeout$/,
    );
    assert.match((await said({ user: data })).refused, /^the client certificate of context c in /);
    assert.deepEqual(await said({ user: data }, 31), none);
  });

  it("is refused for a certificate file that wasn't renewed in time, including etcd's", async () => {
    const user = { "client-certificate": files.cert, "client-key": files.key };
    assert.match((await said({ user })).refused, /^the client certificate of context c in /);
    assert.match((await said({ tls: files })).refused, /^the client certificate for etcd in \S+cert\.pem expires at /);
  });

  it("may start if they are renewed externally, or have no known expiry", async () => {
    const token = tokenUntil(endsMs / 1_000);
    const exec = { apiVersion: "client.authentication.k8s.io/v1", command: "true", interactiveMode: "Never" };
    for (const user of [
      { exec },
      { token, tokenFile: "/t" },
      { token: "opaque" },
      { token: "a.b.c" },
      { token: tokenUntil("soon") },
      { token: tokenUntil(undefined) },
      { token: tokenUntil(endsMs), ...data },
    ]) {
      assert.deepEqual(await said({ user }), none, JSON.stringify(user));
    }
  });
});
