// The witness is redis-cli, which gives each server's PID.
import assert from "node:assert/strict";
import { bootHosts } from "./platform/hosts.ts";
import { addresses, members, newUser, type Hosts } from "./platform/index.ts";
import { service } from "./platform/services.ts";

const ports = [6379, 6380];
const env = ["--env", "environments/default.yaml"];

/** Two servers on each host. The only master is m2's second one. */
async function startServers(): Promise<Hosts> {
  const server = (name: string, port: number) =>
    service(
      `redis-${port}`,
      `/usr/bin/redis-server --port ${port} --protected-mode no --dir /var/lib --dbfilename ${port}.rdb` +
        (name === "m2" && port === 6380 ? "" : ` --replicaof ${addresses.m2} 6380`),
    );
  const hosts = await bootHosts({
    roles: ["db"],
    member: (name) => ({ ...server(name, 6379), ...server(name, 6380) }),
  });
  for (const name of members) for (const port of ports) await hosts.until(name, `redis-cli -e -p ${port} role`);
  return hosts;
}

const pidsOnM2 = (hosts: Hosts): Promise<string[]> =>
  Promise.all(ports.map((port) => hosts.until("m2", `redis-cli -p ${port} info server | grep process_id`)));

function userWith(hosts: Hosts, run: string[], lookup: object = {}) {
  const user = newUser(hosts, {
    commands: { role: { use: "lookup", run } },
    roleLookups: {
      primary: {
        among: { role: "db" },
        command: "role",
        matches: "^master",
        timeout: "10s",
        failbackWithin: "0s",
        ...lookup,
      },
    },
  });
  const drill = user.drill({
    probes: { primaries: { kind: "role-holders", role: "primary", every: "1s", timeout: "10s" } },
    baseline: { for: "1s" },
    faults: [{ id: "kill", kind: "process-kill", process: { port: 6379 }, select: { role: "primary" } }],
    slos: [{ name: "one primary at most", probe: "primaries", always: true }],
    recovery: { timeout: "2m", stableFor: "2s" },
  });
  return { user, drill };
}

describe("a role on hosts that run two Redis servers each", () => {
  it("is only hit in the server that holds it", async () => {
    const hosts = await startServers();
    const before = await pidsOnM2(hosts);

    const fixed = userWith(hosts, ["redis-cli", "-h", "$address", "-p", "6380", "role"]);
    const refused = await fixed.user.expectExit(3, "run", fixed.drill, ...env, "--yes");
    assert.match(refused.stderr, /redis-server on m2 is not the primary: .* give process: \{ port: 6380 \}/);
    assert.deepEqual(await pidsOnM2(hosts), before);

    // In hexadecimal, the command doesn't show its port.
    const hidden = userWith(hosts, ["sh", "-c", 'redis-cli -h "$0" -p $((0x18ec)) role', "$address"]);
    const planned = await hidden.user.expectExit(0, "plan", hidden.drill, ...env);
    assert.match(
      planned.stdout.replaceAll(/\s+/g, " "),
      /holds the role primary, but .* add ports to roleLookups.primary/,
    );

    const each = userWith(hosts, ["redis-cli", "-h", "$address", "-p", "$port", "role"], { ports });
    await each.user.expectExit(0, "run", each.drill, ...env, "--yes");
    const [replica, master] = await pidsOnM2(hosts);
    assert.equal(replica, before[0]);
    assert.notEqual(master, before[1]);
  });
});
