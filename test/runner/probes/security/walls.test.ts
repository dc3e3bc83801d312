import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { createServer, type AddressInfo, type Server } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { existsSync, symlinkSync } from "node:fs";
import { knockedIn, knockingScript, type FarEnd } from "../../../../runner/platform/machines/knocking.ts";
import { scratchFolder } from "../../scratch.ts";
import { freePort } from "../../../scratch.ts";
import { toolsets, withTools } from "../../../toolsets.ts";

const run = promisify(execFile);

/** A folder with only these programs, and those that the script itself needs. */
function folderWith(programs: readonly string[]): string {
  const folder = scratchFolder();
  for (const program of ["tail", ...programs]) {
    const path = ["/usr/bin", "/bin"].map((from) => join(from, program)).find(existsSync);
    if (path) symlinkSync(path, join(folder, program));
  }
  return folder;
}

describe("the script that tries connections @linux", () => {
  const servers: Server[] = [];

  let ends: FarEnd[];
  const knockWith = async (PATH: string) =>
    (await run("/bin/sh", ["-c", knockingScript(ends)], { env: { PATH } })).stdout;

  async function portsAt(host: string): Promise<[open: number, closed: number]> {
    const server = createServer((socket) => socket.end());
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, host, resolve));
    return [(server.address() as AddressInfo).port, await freePort()];
  }

  before(async () => {
    const hosts = ["127.0.0.1", "::1"];
    ends = (await Promise.all(hosts.map(portsAt))).flatMap((ports, index) =>
      ports.map((port) => ({ name: "vault", host: hosts[index]!, port })),
    );
  });
  after(() => servers.forEach((server) => server.close()));

  for (const tools of [["bash", "timeout"], ["nc"], ["curl"]]) {
    it(`distinguishes open from refused with ${tools[0]}, if installed, over IPv4 and IPv6`, async () => {
      const folder = folderWith(tools);

      const stdout = await knockWith(folder);
      const { open, doubt } = knockedIn(stdout, ends);
      const hasAll = tools.every((tool) => existsSync(join(folder, tool)));
      assert.deepEqual([open, doubt !== undefined], hasAll ? [[ends[0], ends[2]], false] : [[], true], stdout);
    });
  }

  for (const toolset of toolsets)
    it(`distinguishes open from refused on a machine with ${toolset}`, async () => {
      const { stdout } = await run("/bin/sh", ["-c", withTools(knockingScript(ends), toolset)]);
      assert.deepEqual(knockedIn(stdout, ends), { open: [ends[0], ends[2]], doubt: undefined });
    });

  for (const tools of [["bash", "timeout", "cat"], ["nc", "timeout", "sleep"], ["curl"]]) {
    it(`behind a mesh's proxy, takes only the far end's answer for a breach, with ${tools[0]}, if installed`, async () => {
      const replies = ["404 Not Found", "", "502 Bad Gateway", "403 Forbidden", "404 Not Found\r\nserver: envoy"];
      const far = await Promise.all(
        replies.map(async (reply) => {
          const server = createServer((socket) =>
            socket.once("data", () => socket.end(reply && `HTTP/1.1 ${reply}\r\n\r\n`)),
          );
          servers.push(server);
          await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
          return { name: "vault", host: "127.0.0.1", port: (server.address() as AddressInfo).port };
        }),
      );
      const PATH = folderWith(tools);
      const { stdout } = await run("/bin/sh", ["-c", knockingScript(far, true)], { env: { PATH } });
      assert.deepEqual(knockedIn(stdout, far).open, existsSync(join(PATH, tools[0]!)) ? [far[0]] : []);
      assert.doesNotMatch(stdout, /shut/);
    });
  }

  it("doesn't mistake a tool that starts too slowly for a wall", async () => {
    const folder = folderWith(["timeout", "sleep"]);

    await writeFile(join(folder, "bash"), "#!/bin/sh\nexec sleep 20\n", { mode: 0o755 });
    const stdout = await knockWith(folder);
    assert.deepEqual(
      [knockedIn(stdout, ends).open.length, knockedIn(stdout, ends).doubt !== undefined],
      [0, true],
      stdout,
    );
  });

  describe("to a name", () => {
    /** Tries an open port and a closed one. `scripts` stand in for programs. */
    async function knockAt(host: string, scripts: Record<string, string> = {}, tools: readonly string[] = []) {
      const PATH = folderWith(["bash", "timeout", "sleep", ...tools].filter((tool) => !(tool in scripts)));
      for (const [name, script] of Object.entries(scripts))
        await writeFile(join(PATH, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      const named = ends.slice(0, 2).map((end) => ({ ...end, host }));
      const { stdout } = await run("/bin/sh", ["-c", knockingScript(named)], { env: { PATH } });
      const { open, doubt } = knockedIn(stdout, named);
      return { open: open.map((end) => named.indexOf(end)), doubt };
    }

    it("distinguishes open from refused, with and without getent", async () => {
      for (const tools of [["getent"], []])
        assert.deepEqual(await knockAt("localhost", {}, tools), { open: [0], doubt: undefined });
    });

    it("finds the one address that is open", async () => {
      const getent = "printf '%s STREAM\\n' 127.0.0.2 127.0.0.1 127.0.0.1 127.0.0.3";
      assert.deepEqual(await knockAt("localhost", { getent }), { open: [0], doubt: undefined });
    });

    it("finds it if getent fails", async () => {
      assert.deepEqual(await knockAt("localhost", { getent: "exit 1" }), { open: [0], doubt: undefined });
    });

    it("doesn't mistake a lookup that hangs for a wall, with and without getent", async () => {
      const bash = "echo begun; exec sleep 20";
      const results = [knockAt("localhost", { bash }), knockAt("localhost", { bash, getent: "exec sleep 20" })];
      for (const { doubt } of await Promise.all(results)) assert.match(doubt!, /may be the name's lookup$/);
    });
  });

  it("doesn't mistake a missing tool or a missing line for a wall", async () => {
    const folder = folderWith([]);

    const stdout = await knockWith(folder);
    assert.match(
      knockedIn(stdout, ends).doubt!,
      /could not check whether vault is reachable on port \d+: bash, nc and curl are all missing/,
    );
    assert.match(knockedIn("0 shut", ends).doubt!, /it was not tried/);
  });
});
