import assert from "node:assert/strict";
import { mkdir, readFile } from "node:fs/promises";
import { createServer as createPlainServer, type Server } from "node:http";
import { createSecureServer } from "node:http2";
import { join } from "node:path";
import { writeCertificates } from "../../e2e/certificates.ts";
import { worldOf } from "./worlds.ts";
import { scratchFolder } from "../scratch.ts";
import { listen, stop } from "../loopback.ts";
import { writeKubeconfig } from "./kubernetes/server.ts";

const time = "\\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d UTC";

describe("a TLS failure says why, and when a certificate expired", () => {
  const folder = scratchFolder();
  const servers: Server[] = [];
  const certificates: [
    name: string,
    ...(Parameters<typeof writeCertificates> extends [string, ...infer Rest] ? Rest : never),
  ][] = [
    ["good", ["127.0.0.1"]],
    ["expired", ["127.0.0.1"], { cert: [-9, -2] }],
    ["early", ["127.0.0.1"], { cert: [2, 9] }],
    ["elsewhere", ["elsewhere.test"]],
    ["authority", ["127.0.0.1"], { ca: [-9, -2] }],
  ];
  before(async () => {
    for (const [name, ...how] of certificates) {
      await mkdir(join(folder, name));
      await writeCertificates(join(folder, name), ...how);
    }
  });
  after(() => Promise.all(servers.map(stop)));

  const serve = async (name: string): Promise<string> => {
    const files =
      name === "none"
        ? undefined
        : await Promise.all(["cert", "key"].map((file) => readFile(join(folder, name, `${file}.pem`))));
    const server = files
      ? (createSecureServer({ cert: files[0]!, key: files[1]!, allowHTTP1: true }) as unknown as Server)
      : createPlainServer();
    servers.push(server);
    return `127.0.0.1:${await listen(server)}`;
  };

  const cases: [what: string, server: string, ca: string, says: string][] = [
    [
      "a certificate that has expired",
      "expired",
      "expired",
      `the certificate of the (member|API server) expired at ${time}: renew it`,
    ],
    [
      "one that is not valid yet",
      "early",
      "early",
      `the certificate of the .* is valid only from ${time}: check the clocks`,
    ],
    ["one of another name", "elsewhere", "elsewhere", "the certificate of the .* is for other names: elsewhere\\.test"],
    [
      "one by an authority that has expired",
      "authority",
      "authority",
      `comes from the authority authority \\d+, whose own certificate expired at ${time}`,
    ],
    [
      "one by another authority",
      "good",
      "expired",
      "the certificate of the .* is signed by authority \\d+, which is not in ",
    ],
    ["a server without TLS", "none", "good", "the .* does not use TLS: give an http address"],
  ];
  for (const [what, server, ca, says] of cases) {
    it(what, async () => {
      const address = await serve(server);
      const kubeconfig = writeKubeconfig({
        server: `https://${address}`,
        "certificate-authority": join(folder, ca, "ca.pem"),
      });
      const world = worldOf({
        etcd: { endpoints: [`https://${address}`], clusterId: "cafe", tls: { ca: join(folder, ca, "ca.pem") } },
        kubernetes: { kubeconfig, context: "c" },
      });
      try {
        await assert.rejects(
          (await world.etcd()).warm(20_000),
          new RegExp(`^ExpectedError: etcd can't be reached at ${address}: TLS: .*${says}`),
        );
        await assert.rejects(
          (await world.kubernetes()).nodes(),
          new RegExp(`^KubernetesFailure: Kubernetes: https://${address}: TLS: .*${says}`),
        );
      } finally {
        await world.close();
      }
    });
  }
});
