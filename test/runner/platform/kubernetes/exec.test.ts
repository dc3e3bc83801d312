import assert from "node:assert/strict";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { WebSocketServer } from "ws";
import { isPassing, KubernetesFailure } from "../../../../runner/platform/kubernetes/failure.ts";
import { clientOn, type KubernetesClient } from "../../../../runner/platform/kubernetes/client.ts";
import { connects } from "../../../../runner/faults/kubernetes/policies/network-policies.ts";
import { lookInto } from "../../../../runner/faults/kubernetes/containers/container-processes.ts";
import { connectTo, kubeconfigFor } from "./server.ts";

/** The channel that carries a command's exit status. */
const errorChannel = 3;
const outputChannel = 1;
const container = { namespace: "shop", pod: "web-1", container: "app" };

describe("a command in a container", () => {
  let server: WebSocketServer;
  let client: KubernetesClient;

  let status: object;
  let protocol: string;
  beforeEach(() => {
    protocol = "v5.channel.k8s.io";
  });

  before(async () => {
    server = new WebSocketServer({ host: "127.0.0.1", port: 0, handleProtocols: () => protocol });
    server.on("connection", (socket, { url }) => {
      const end = (): void => {
        socket.send(Buffer.concat([Buffer.of(errorChannel), Buffer.from(JSON.stringify(status))]));
        socket.close(1000);
      };
      if (!url!.includes("stdin=true")) return end();
      // Like a slow command: it echoes its input after everything else from the client has arrived.
      socket.once("message", (data: Buffer) => {
        socket.ping();
        socket.once("pong", () => {
          socket.send(Buffer.concat([Buffer.of(outputChannel), data.subarray(1)]));
          end();
        });
      });
    });
    await once(server, "listening");
    const kubeconfig = kubeconfigFor(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    client = clientOn(await connectTo(kubeconfig));
  });
  after(async () => {
    await client.close();
    server.close();
  });

  const failed = (message: string): object => ({
    metadata: {},
    status: "Failure",
    message,
    reason: "InternalError",
    details: { causes: [{ message }] },
    code: 500,
  });

  for (const message of [
    "error dialing backend: dial tcp 10.0.1.5:10250: connect: connection refused",
    'unable to upgrade connection: container not found ("app")',
  ]) {
    it(`that could not be started fails in the API's own words, and may be tried again: ${message}`, async () => {
      status = failed(message);
      const told = `Kubernetes: create pods/exec web-1 in namespace shop: ${message} (500)`;
      await assert.rejects(
        client.exec({ ...container, command: ["/bin/sh"] }),
        (error) => error instanceof KubernetesFailure && isPassing(error) && error.message === told,
      );
      assert.deepEqual(await lookInto(client, container), { refused: told });
      assert.equal(await connects(client, container), told);
    });
  }

  it("doesn't take the processes of an exec probe for the application's", async () => {
    const output = "1 (pgbouncer) S 0 1\n7 (worker) S 1 1\n20 (sh) S 0 20\n21 (nc) S 20 20\n30 (sh) R 0 30\nself 30";
    const look = await lookInto({ ...client, exec: async () => ({ exitCode: 0, output }) }, container);
    assert.deepEqual("processes" in look && look.processes.map(({ name }) => name), ["pgbouncer", "worker"]);
  });

  it("blames the image when the runtime can't find the program", async () => {
    status = failed(
      'Internal error occurred: error executing command in container: failed to exec in container: failed to start exec "dedf5d38": ' +
        'OCI runtime exec failed: exec failed: unable to start container process: exec: "/bin/sh": stat /bin/sh: no such file or directory',
    );
    const look = await lookInto(client, container);
    assert.match("refused" in look ? look.refused : "", /^the image has no \/bin\/sh to send a signal with$/);
    assert.equal(await connects(client, container), "web-1 has no shell with nc, bash or curl");
  });

  for (const version of ["v4", "v5"]) {
    it(`gets its input and gives its output over protocol ${version}`, async () => {
      protocol = `${version}.channel.k8s.io`;
      status = { metadata: {}, status: "Success" };
      assert.deepEqual(await client.exec({ ...container, command: ["head", "-c", "5"], input: "hello" }), {
        exitCode: 0,
        output: "hello",
      });
    });
  }

  it("has its exit code if it started", async () => {
    status = {
      metadata: {},
      status: "Failure",
      message: "command terminated with non-zero exit code: command terminated with exit code 7",
      reason: "NonZeroExitCode",
      details: { causes: [{ reason: "ExitCode", message: "7" }] },
    };
    assert.equal((await client.exec({ ...container, command: ["/bin/sh"] })).exitCode, 7);
  });
});
