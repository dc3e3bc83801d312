import assert from "node:assert/strict";
import { join } from "node:path";
import { followPage, type Reader } from "../e2e/follow-page.ts";
import { pagesOnRigs } from "../e2e/reference-examples.ts";
import { confirmed, typed } from "../how-to/adapt.ts";
import { addresses, startDatabase, startHosts, startRedis, type Hosts } from "./platform/index.ts";
import { postgresPassword } from "./platform/layout.ts";

function follow(page: string, hosts: Hosts, reader: Reader = {}): Promise<string> {
  return followPage(page, {
    ...reader,
    onlyWithOutput: page === pagesOnRigs.database,
    shell: [join(hosts.folder, "on"), "laptop", "bash"],
    // In place of ~/.ssh/config, which ssh doesn't look for in $HOME.
    programs: { ssh: `/usr/bin/ssh -F '${hosts.sshConfig}'`, python3: "/usr/bin/python3" },
    variables: { BANK_PASSWORD: postgresPassword, LEDGER_PASSWORD: postgresPassword },
    replace: {
      "app-1.example.com": addresses.m1,
      "db-1.example.com": addresses.m1,
      "db-2.example.com": addresses.m2,
      "db-3.example.com": addresses.m3,
      "db-{1,2,3}.example.com": `{${addresses.m1},${addresses.m2},${addresses.m3}}`,
      "db.example.com": addresses.app,
      // The rig's PostgreSQL has no certificate.
      "tls: {}": "tls: false",
      "tls: { ca: ca.pem }": "tls: false",
      ...reader.replace,
    },
  });
}

describe("the examples on hosts", function () {
  this.timeout("15m");

  it("the systemd service is back in time once it restarts sooner", async () => {
    await follow("examples/systemd/README.md", await startHosts());
  });

  it("Redis loses payments until the API waits for a replica", async () => {
    await follow("examples/redis/README.md", await startRedis());
  });

  it("the database loses rows until its replication is synchronous", async () => {
    // Debian 12 has Patroni 3.0.2, whose `etcd3` the page warns of.
    const bank = await startDatabase("asynchronous", "etcd");
    await follow("examples/database/README.md", bank);
    assert.deepEqual(await bank.psql("select tablename from pg_tables where schemaname = 'public'"), ["payments"]);
  });

  it("the reference's failover loses no row", async () => {
    await follow(pagesOnRigs.database, await startDatabase("synchronous", "etcd"));
  });

  it("the how-to's service is restarted after a crash", async () => {
    const ssh = `ssh root@${addresses.m1}`;
    await follow("docs/how-to/machines.md", await startHosts(), {
      // The page sends its reader to the systemd example for an environment file.
      before: typed(
        `sed s/RestartSec=30/RestartSec=1/ examples/systemd/hello.service | ${ssh} 'cat >/run/systemd/system/payments.service'`,
        `${ssh} 'systemctl daemon-reload && systemctl start payments'`,
        `until (: </dev/tcp/${addresses.m1}/8000) 2>/dev/null; do sleep 0.1; done`,
        "install -D examples/systemd/staging.yaml environments/default.yaml && firedrill trust --yes",
      ),
      replace: { "https://pay.example.com/health": `http://${addresses.m1}:8000/`, ...confirmed("run process-kill") },
    });
  });

  it("the how-to's primary is cut off, and loses no row", async () => {
    await follow("docs/how-to/failover.md", await startDatabase("synchronous", "etcd"), {
      files: ["staging.yaml"],
      replace: {
        "10.0.0.": addresses.m1.replace(/\d+$/, ""),
        "user: drills": "user: root",
        "firedrill@": "bank@",
        "/drills\n": "/bank\n",
        ...confirmed("run primary-cut-off"),
      },
    });
  });
});
