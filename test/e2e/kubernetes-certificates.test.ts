import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { whoAreWe } from "../../runner/platform/kubernetes/api.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import { tempFolder } from "../scratch.ts";
import { createAuthority } from "./certificates.ts";
import { openWire } from "./cut-connections.ts";
import { connectTo, withClient } from "./kubernetes-clients.ts";
import { expiredName, sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { eventually, patiently } from "../eventually.ts";

const expired = [-9, -2] as const;
const base64 = (pem: string): string => Buffer.from(pem).toString("base64");

describe("logging in to a real API server", () => {
  let server: LocalApiServer;
  let folder: string;
  beforeEach(async () => {
    server = await sharedApiServer();
    folder = tempFolder();
  });

  const issue = (name: string, days?: readonly [number, number]) =>
    server.issue(`O=system:masters, CN=${name}`, [name], days);
  const who = ({ connection }: KubernetesClient): Promise<string | undefined> => whoAreWe(connection);
  const written = ({ cert, key }: { cert: string; key: string }): string =>
    server.kubeconfigWith({ user: { "client-certificate-data": base64(cert), "client-key-data": base64(key) } });
  const given = ({ cert, key }: { cert: string; key: string }): object => ({
    clientCertificateData: cert,
    clientKeyData: key,
  });

  /** A kubeconfig whose plugin returns the next of these on each run. */
  async function plugin(...statuses: object[]): Promise<string> {
    const apiVersion = "client.authentication.k8s.io/v1";
    for (const [index, status] of statuses.entries())
      await writeFile(join(folder, String(index + 1)), JSON.stringify({ apiVersion, kind: "ExecCredential", status }));
    const command = join(folder, "plugin");
    await writeFile(command, '#!/bin/sh\ncd "$ANSWERS" && echo run >> runs && cat "$(wc -l < runs | tr -d " ")"\n', {
      mode: 0o755,
    });
    return server.kubeconfigWith({
      user: { exec: { apiVersion, command, interactiveMode: "Never", env: [{ name: "ANSWERS", value: folder }] } },
    });
  }
  const runsOfPlugin = async (): Promise<number> =>
    (await readFile(join(folder, "runs"), "utf8")).match(/run/g)!.length;

  const inContainer = (client: KubernetesClient): Promise<unknown> =>
    assert.rejects(client.exec({ namespace: "default", pod: "missing", container: "app", command: ["true"] }), {
      status: 404,
    });
  for (const [what, first, then] of [
    ["a request", who, inContainer],
    ["a command in a container", inContainer, who],
  ] as const) {
    it(`reruns a plugin when its certificate is refused for ${what}, and switches to the new one`, async () => {
      await withClient(
        await plugin(given(await issue("first", expired)), given(await issue("second"))),
        async (client) => {
          for (const ask of [first, then, first]) await ask(client);
          assert.deepEqual([await who(client), await runsOfPlugin()], ["second", 2]);
        },
      );
    });
  }

  it("reruns a plugin when its token is refused", async () => {
    await withClient(await plugin({ token: "revoked" }, { token: server.adminToken }), async (client) =>
      assert.deepEqual([await who(client), await runsOfPlugin()], ["admin", 2]),
    );
  });

  it("continues without a failure when a certificate expires on an open connection", async () => {
    const second = given(await issue("second"));
    await withClient(await plugin(given(await issue("first", [-1, 2 / 86_400])), second), async (client) => {
      await eventually("the new certificate", async () => (await who(client)) !== "first", patiently);
      assert.deepEqual([await who(client), await runsOfPlugin()], ["second", 2]);
    });
  });

  it("switches to a certificate that was renewed on disk, and keeps connections alive", async () => {
    const files = { "client-certificate": join(folder, "client.pem"), "client-key": join(folder, "client.key") };
    const renew = async (name: string): Promise<void> => {
      const { cert, key } = await issue(name);
      await Promise.all([writeFile(files["client-certificate"], cert), writeFile(files["client-key"], key)]);
    };
    await renew("first");
    const wire = await openWire(server.port);
    const client = await connectTo(
      server.kubeconfigWith({ user: files, cluster: { server: `https://127.0.0.1:${wire.port}` } }),
    );
    try {
      for (const name of ["first", "second", "third"]) {
        await renew(name);
        for (let n = 0; n < 3; n += 1) assert.equal(await who(client), name);
      }
    } finally {
      await client.close();
      await wire.close();
    }
    assert.ok(wire.connections() < 9, `${wire.connections()} connections for 9 requests`);
  });

  const refusals: [what: string, kubeconfig: () => Promise<string> | string, says: RegExp][] = [
    [
      "a token that is wrong",
      () => server.kubeconfigWith({ user: { token: "revoked" } }),
      /\(401\): the token is wrong or has expired/,
    ],
    [
      "a client certificate that has expired",
      async () => written(await issue("late", expired)),
      /\(401\): our certificate, client-certificate in the kubeconfig, expired at \d{4}-.* UTC: renew it/,
    ],
    [
      "a client certificate of another authority",
      async () => written(await (await createAuthority()).issue("CN=stranger", ["stranger"])),
      /\(401\): .*has to come from an authority that the API server trusts/,
    ],
    [
      "a server certificate that has expired",
      () => server.kubeconfigWith({ cluster: { "tls-server-name": expiredName } }),
      /TLS: the certificate of the API server expired at \d{4}-.* UTC: renew it/,
    ],
    [
      "a server certificate for other names",
      () => server.kubeconfigWith({ cluster: { "tls-server-name": "other.test" } }),
      /TLS: the certificate of the API server is for other names: 127\.0\.0\.1/,
    ],
  ];
  for (const [what, kubeconfig, says] of refusals) {
    it(`names ${what}`, async () => {
      await withClient(await kubeconfig(), async (client) => {
        await assert.rejects(client.nodes(), says);
        await assert.rejects(
          client.exec({ namespace: "default", pod: "missing", container: "app", command: ["true"] }),
          says,
        );
      });
    });
  }
});
