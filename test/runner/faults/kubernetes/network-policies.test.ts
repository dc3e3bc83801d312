import assert from "node:assert/strict";
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { scriptOnNode } from "../../../../runner/faults/kubernetes/policies/network-policies.ts";
import { scratchFolder } from "../../scratch.ts";
import { listen } from "../../loopback.ts";

const uid = "0a1b2c3d-1111-2222-3333-444455556666";

describe("a connection that a node makes for a pod @linux", () => {
  let folder: string;
  let server: Server;
  let port: number;
  let pod: ChildProcess | undefined;

  beforeEach(async () => {
    folder = scratchFolder();
    server = createServer((socket) => socket.end());
    port = await listen(server);
  });
  afterEach(() => {
    pod?.kill("SIGKILL");
    server.close();
  });

  /**
   * Runs the script on a real shell. Control groups and namespaces need root, so one of our processes stands in for the
   * pod.
   */
  async function run(
    environment: Record<string, string>,
    to?: { host: string; port: number },
    isMeshed = false,
  ): Promise<{ code: number; output: string }> {
    pod = spawn("/bin/sh", ["-c", "echo begun; read -r nothing"], {
      env: environment,
      stdio: ["pipe", "pipe", "ignore"],
    });
    await once(pod.stdout!, "data");
    const program = (name: string, text: string): void =>
      writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    program("grep", `case "$*" in *'${uid}'*'${uid.replaceAll("-", "_")}'*) echo /proc/${pod.pid}/cgroup ;; esac`);
    program("nsenter", `[ "$1 $2 $3" = "-t ${pod.pid} -n" ] && shift 3 && exec "$@"`);
    return new Promise((resolve) => {
      execFile(
        "/bin/sh",
        ["-c", scriptOnNode(uid, to, isMeshed)],
        { cwd: folder, env: { PATH: `${folder}:${process.env["PATH"]}` } },
        (error, stdout) => resolve({ code: Number(error?.code ?? 0), output: stdout.trim() }),
      );
    });
  }

  it("goes to the API server as the pod knows it, or to another pod", async () => {
    assert.deepEqual(await run({ KUBERNETES_SERVICE_HOST: "127.0.0.1", KUBERNETES_SERVICE_PORT: String(port) }), {
      code: 0,
      output: "begun",
    });
    pod!.kill("SIGKILL");
    assert.deepEqual(await run({}, { host: "127.0.0.1", port }), { code: 0, output: "begun" });
  });

  it("doesn't count for a meshed pod if it is only accepted", async () => {
    assert.deepEqual(await run({}, { host: "127.0.0.1", port }, true), { code: 1, output: "begun" });
  });

  it("distinguishes failed from not tried", async () => {
    server.close();
    await once(server, "close");
    assert.deepEqual(await run({}, { host: "127.0.0.1", port }), { code: 1, output: "begun" });
    pod!.kill("SIGKILL");
    assert.deepEqual(await run({}), { code: 1, output: "the pod has no processes" });
  });

  for (const host of [
    "127.0.0.1 LD_PRELOAD=/evil.so",
    "$(touch evil)",
    "'; touch evil; '",
    "-x",
    "127.0.0.1/1; touch evil",
  ]) {
    it(`accepts only an address from the pod: ${host}`, async () => {
      assert.deepEqual(await run({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: String(port) }), {
        code: 1,
        output: "the pod has no processes",
      });
      assert.equal(existsSync(join(folder, "evil")), false);
    });
  }
});
