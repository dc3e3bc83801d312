import assert from "node:assert/strict";
import { requestFor, resources, type KubernetesClient } from "../../runner/platform/index.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { afterTest, textAt } from "../scratch.ts";
import { createAuthority } from "./certificates.ts";
import { openWire } from "./cut-connections.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

const lease = (name: string) => ({ resource: resources.leases, namespace: "default", name });
const exec = ({ connection }: KubernetesClient, pod: string, deadlineMs = 20_000) =>
  connection.exec({ namespace: "default", pod, container: "app", command: ["true"] }, { deadlineMs });
const create = ({ connection }: KubernetesClient, name: string, deadlineMs = 20_000) =>
  connection.request({ ...requestFor("create", lease(name)), body: { metadata: { name } } }, { deadlineMs });

describe("the client's settings, against a real API server", function () {
  this.timeout("3m");
  let server: LocalApiServer;
  before(async () => void (server = await sharedApiServer()));

  async function connect(cluster: object = {}): Promise<KubernetesClient> {
    const client = await connectTo(server.kubeconfigWith({ cluster }));
    afterTest(() => client.close());
    return client;
  }
  /** How many requests for an object of this name are in the audit log. */
  const audited = (name: string): number => {
    const lines = textAt(server.auditLog).split("\n");
    return new Set(
      lines.filter((line) => line.includes(`"name":"${name}"`)).map((line) => /"auditID":"[^"]+/.exec(line)![0]),
    ).size;
  };
  const freezeEtcd = (): Promise<void> => (afterTest(() => server.etcd.resume(0)), server.etcd.pause(0));

  it("without etcd, no read or list is answered from the server's cache", async () => {
    const client = await connect();
    await create(client, "stored");
    await freezeEtcd();
    const options = { deadlineMs: 1_000 };
    await assert.rejects(client.connection.request(requestFor("get", lease("stored")), options), { status: 0 });
    await assert.rejects(
      client.all(resources.leases, { namespace: "default" }, (one) => one, options),
      { status: 0 },
    );
    await server.call("GET", "/apis/coordination.k8s.io/v1/namespaces/default/leases?resourceVersion=0");
  });

  it("a request whose connection breaks is not sent again", async () => {
    const wire = await openWire(server.port);
    afterTest(() => wire.close());
    const client = await connect({ server: `https://127.0.0.1:${wire.port}` });
    await freezeEtcd();
    const failed = Promise.all(
      (["get", "delete"] as const).map((verb) =>
        assert.rejects(client.connection.request(requestFor(verb, lease("cut"))), { status: 0 }),
      ),
    );
    // By the time that a later request has timed out, the server has these.
    await assert.rejects(create(client, "later", 2_000));
    wire.cut();
    server.etcd.resume(0);
    await failed;
    await settlesAt(2, async () => audited("cut"));
  });

  it("a write or a command that timed out before it was sent isn't carried out when the server wakes up", async () => {
    const client = await connect();
    afterTest(() => server.resume());
    await server.pause();
    await assert.rejects(create(client, "late-write", 500), { status: 0 });
    await assert.rejects(exec(client, "late-command", 500), { status: 0 });
    server.resume();
    await create(client, "next");
    await assert.rejects(exec(client, "next"), { status: 404 });
    await eventually("the audit log", () => audited("next") === 2);
    assert.deepEqual([audited("late-write"), audited("late-command")], [0, 0]);
  });

  it("requests and commands verify the CA, the address and tls-server-name", async () => {
    const wire = await openWire(server.port, "127.0.0.2");
    afterTest(() => wire.close());
    const elsewhere = { server: `https://127.0.0.2:${wire.port}` };
    for (const cluster of [
      { "certificate-authority-data": btoa((await createAuthority()).ca) },
      { server: `https://localhost:${server.port}`, "tls-server-name": "other.test" },
      elsewhere,
    ]) {
      const client = await connect(cluster);
      await assert.rejects(create(client, "unverified"), /TLS: the certificate/);
      await assert.rejects(exec(client, "unverified"), /TLS: the certificate/);
    }
    const client = await connect({ ...elsewhere, "tls-server-name": "localhost" });
    await create(client, "verified");
    await assert.rejects(exec(client, "verified"), { status: 404 });
    await settlesAt([2, 0], async () => [audited("verified"), audited("unverified")]);
  });
});
