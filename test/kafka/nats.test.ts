// The same drills on NATS. The witness is each server's own monitoring port.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { addresses, bootHosts, members, newUser, service, type Hosts, type User } from "../hosts/platform/index.ts";
import { put } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";

const stream = JSON.stringify({ name: "orders", subjects: ["orders.>"], num_replicas: 3 });

async function startNats(): Promise<Hosts> {
  const routes = members.map((name) => `nats-route://${addresses[name]}:6222`).join();
  const hosts = await bootHosts({
    roles: ["nats"],
    member: (name) => ({
      ...service(
        "nats",
        `/usr/sbin/nats-server -c /var/config/nats.conf --name nats-${name} --http_port 8222 --cluster_name events --cluster nats://${addresses[name]}:6222 --routes ${routes}`,
      ),
      "nats.conf": "port: 4222\njetstream { store_dir: /var/lib/nats }\n",
    }),
  });
  const request = `CONNECT {}\r\nSUB reply 1\r\nPUB $JS.API.STREAM.CREATE.orders reply ${stream.length}\r\n${stream}\r\n`;
  const send = `curl -sN -m 2 telnet://${addresses.m1}:4222 <${put(hosts.folder, "request", request)}`;
  await hosts.until("laptop", `${send} | grep -q '"leader"'`);
  return hosts;
}

describe("drills on NATS, after init", () => {
  let hosts: Hosts;
  let user: User;
  const groupSeenBy = (name: (typeof members)[number], filter: string): Promise<string> =>
    hosts.until(
      name,
      `curl -s '127.0.0.1:8222/jsz?streams=1' | jq -er '.account_details[0].stream_detail[0].cluster | ${filter}'`,
    );
  const leader = async () => (await groupSeenBy("m1", ".leader")).replace("nats-", "") as (typeof members)[number];

  beforeEach(async () => {
    hosts = await startNats();
    put(hosts.folder, "bin/ssh", `#!/bin/sh\nexec /usr/bin/ssh -F '${hosts.sshConfig}' "$@"\n`, 0o755);
    user = newUser(hosts, {}, { PATH: `${hosts.folder}/bin:${process.env["PATH"]}` });
    rmSync(join(user.home, "environments/default.yaml"));
    const servers = members.map((name) => `${addresses[name]}:4222`).join();
    const { stdout } = await user.expectExit(
      0,
      "init",
      "--nats",
      servers,
      "--topic",
      "orders.drills",
      "--ssh",
      "root@",
    );
    assert.match(stdout, /next +firedrill plan broker-/);
  });

  it("broker-kill hits a stream's leader, and holds once that is current again", async () => {
    const before = await leader();
    await user.expectExit(0, "run", "broker-kill", "--yes");
    assert.equal(await hosts.sh(before, "systemctl show --value --property NRestarts nats"), "1");
    assert.equal(await groupSeenBy(await leader(), ".replicas | map(select(.current)) | length"), "2");
    const { verdict, targets } = user.runs.report();
    assert.ok(targets.some(({ before }) => before.some((one) => one.code === "in-sync" && !one.isIndirect)));
    assert.deepEqual(
      verdict.unchecked?.map(({ code }) => code),
      ["controllers"],
    );
  });

  it("broker-kill doesn't hold if the server comes back without JetStream", async () => {
    const before = await leader();
    await hosts.sh(before, "sed -i /jetstream/d /var/config/nats.conf");
    await user.expectExit(4, "run", "broker-kill", "--yes", "--recovery-timeout", "45s");
    assert.match(
      verdictText(user.runs.report().verdict),
      new RegExp(`nats-${before} (is not in sync on orders|has not rejoined)`),
    );
  });
});
