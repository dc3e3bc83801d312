// Real servers for stores, on loopback. Each ends with the test, or with the suite if a `before` hook starts it.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, rmSync } from "node:fs";
import { createServer, request, type IncomingMessage, type ServerResponse } from "node:http";
import { connect } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { forEachConcurrently } from "../../runner/core/index.ts";
import { eventually } from "../eventually.ts";
import { afterTest, freePort, listen, put, root, tempFolder, freePorts } from "../scratch.ts";
import { makeSshKeys, sshServer } from "./ssh-keys.ts";
import { pathWithTools } from "../toolsets.ts";

const keysOf = (name: string) => ({ accessKeyId: `key-of-${name}`, secretAccessKey: `secret-of-the-${name}` });
export const [writer, reader] = [keysOf("writer"), keysOf("reader")];

/** Starts a server, and waits until it listens. @returns its process id */
export async function serve(port: number, [program, ...args]: readonly string[]): Promise<number> {
  const child = spawn(program!, args, { stdio: ["ignore", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (text: Buffer) => (log = (log + text.toString()).slice(-2_000)));
  await once(child, "spawn");
  const ended = once(child, "exit");
  afterTest(() => (child.kill("SIGKILL"), ended));
  const isListening = async (): Promise<boolean> => {
    if (child.exitCode !== null) throw new Error(`${program} has ended: ${log}`);
    const socket = connect(port, "127.0.0.1");
    const [{ status }] = await Promise.allSettled([once(socket, "connect")]);
    socket.destroy();
    return status === "fulfilled";
  };
  await eventually(`${program} to listen`, isListening, 120_000);
  return child.pid!;
}

/** SeaweedFS with the bucket `team`. It checks signatures, but also lets in unsigned requests. @returns its address */
export async function startSeaweed(): Promise<string> {
  const folder = tempFolder();
  const ports = await freePorts(8);
  // It has no option for the place of these.
  afterTest(() => globSync(`/tmp/seaweedfs-*-grpc-{${ports.join()}}.sock`).forEach((socket) => rmSync(socket)));
  const identity = (keys: typeof writer, actions: string[]) => ({
    name: keys.accessKeyId,
    credentials: [{ accessKey: keys.accessKeyId, secretKey: keys.secretAccessKey }],
    actions,
  });
  const identities = [
    identity(writer, ["Read", "List", "Write"]),
    identity(reader, ["Read", "List"]),
    { name: "anonymous", actions: ["Admin"] },
  ];
  await serve(ports[0]!, [
    join(root, "test/programs/seaweedfs/bin/weed"),
    ...`-logtostderr server -s3 -ip=127.0.0.1 -master.peers=none -master.telemetry=false -s3.port.iceberg=0`.split(" "),
    ...`-master.volumeSizeLimitMB=64 -volume.max=32 -volume.minFreeSpace=0`.split(" "),
    `-dir=${folder}`,
    `-s3.config=${put(folder, "s3.json", JSON.stringify({ identities }))}`,
    ...["s3", "filer"].map((part) => `-${part}.localSocket=${join(folder, `${part}.sock`)}`),
    ...["s3", "master", "volume", "filer"].flatMap((part, index) => [
      `-${part}.port=${ports[2 * index]}`,
      `-${part}.port.grpc=${ports[2 * index + 1]}`,
    ]),
  ]);
  const url = `http://127.0.0.1:${ports[0]}`;
  await eventually("a bucket", async () => (await fetch(`${url}/team`, { method: "PUT" })).ok);
  await eventually(
    "a volume",
    async () => (await fetch(`${url}/team/ready`, { method: "PUT", body: "yes" })).ok,
    120_000,
  );
  return url;
}

/** Creates a bucket in which no version of an object can be changed or deleted for a day. */
export async function createLockedBucket(url: string): Promise<void> {
  await fetch(url, { method: "PUT", headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  const retention = "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule>";
  const body = `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>${retention}</ObjectLockConfiguration>`;
  assert.equal((await fetch(`${url}?object-lock`, { method: "PUT", body })).status, 200);
}

/** Writes objects below an address, without firedrill. */
export async function putObjects(url: string, objects: readonly { name: string; body: string }[]): Promise<void> {
  // SeaweedFS answers some of the first concurrent writes with 500.
  const failures = await forEachConcurrently(objects, 8, async ({ name, body }) => {
    await eventually(name, async () => (await fetch(`${url}/${name}`, { method: "PUT", body })).ok);
  });
  if (failures.length > 0) throw failures[0];
}

/**
 * A proxy in front of a server.
 *
 * @param intercept sees each request, and returns whether it has dealt with it
 * @returns its address
 */
export async function startFront(
  server: string,
  intercept: (incoming: IncomingMessage, response: ServerResponse) => unknown,
): Promise<string> {
  const front = createServer((incoming, response) => {
    if (intercept(incoming, response)) return;
    const { url, method, headers } = incoming;
    const onward = request(server + url, { method, headers }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
    );
    incoming.pipe(onward).on("error", () => incoming.destroy());
  });
  afterTest(() => front.close().closeAllConnections());
  return `http://127.0.0.1:${await listen(front)}`;
}

/** OpenSSH's server, which lets this user in. @returns what an environment needs to reach it as `bastion` */
export async function startSshd(): Promise<object> {
  const [folder, port] = [tempFolder(), await freePort()];
  const config = makeSshKeys(folder);
  if (process.getuid?.() === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
  await serve(port, [
    ...sshServer(folder),
    "-De",
    "-o",
    `ListenAddress=127.0.0.1:${port}`,
    "-o",
    "MaxStartups=50",
    "-o",
    `SetEnv="PATH=${pathWithTools()}"`,
  ]);
  return {
    machines: [{ name: "bastion", address: "127.0.0.1" }],
    reach: { ssh: { config, port, user: userInfo().username } },
  };
}
