// What runs on each host. The files are in /var/config there, and each service logs to /var/log/<name>.log.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { sshServer } from "../../e2e/ssh-keys.ts";
import { addresses, etcdTls, members, postgresPassword, postgresUrl, type Member } from "./layout.ts";

export type Files = Record<string, string>;

/** Patroni's names for versions 2 and 3 of etcd's API. */
export type Dcs = "etcd" | "etcd3";

/** @param more lines for the section `[Service]` */
export const service = (name: string, command: string, more = ""): Files => ({
  [`${name}.service`]: `[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=${command}
Restart=always
RestartSec=1
StandardOutput=append:/var/log/${name}.log
${more}
`,
});

/** What starts the services among `files` at boot. */
export const targets = (files: Files): Files => ({
  "host.target": `[Unit]\nAllowIsolate=yes\nWants=${Object.keys(files)
    .filter((name) => name.endsWith(".service"))
    .join(" ")}\n`,
  // Every service and timer requires it.
  "sysinit.target": "[Unit]\nDefaultDependencies=no\n",
});

export const sshFiles = (): Files => service("ssh", `${sshServer("/var/ssh").join(" ")} -D -e`, "KillMode=process");

export function patroniFiles(name: Member, dcs: Dcs): Files {
  return {
    ...service(
      "patroni",
      "/usr/bin/patroni /var/config/patroni.yaml",
      "User=postgres\nStateDirectory=postgresql\nRuntimeDirectory=postgresql\nRuntimeDirectoryPreserve=yes\nKillMode=process",
    ),
    "patroni.yaml": stringify(patroniSettings(name, dcs), { version: "1.1" }),
  };
}

export function appFiles(): Files {
  return {
    ...service("haproxy", "/usr/sbin/haproxy -db -f /var/config/haproxy.cfg"),
    ...service(
      "payments",
      `"${process.execPath}" "${join(import.meta.dirname, "payments-api.ts")}" ${postgresUrl}`,
      `Environment=PGPASSWORD=${postgresPassword}`,
    ),
    "haproxy.cfg": `global
  maxconn 400
listen primary
  bind :5432
  timeout connect 2s
  timeout client 10m
  timeout server 10m
  timeout check 3s
  option httpchk OPTIONS /primary
  default-server check port 8008 inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
${members.map((name) => `  server ${name} ${addresses[name]}:5432\n`).join("")}`,
  };
}

function patroniSettings(name: Member, dcs: Dcs): object {
  const address = addresses[name];
  const { ca, cert, key } = etcdTls(name);
  const version = Math.max(...readdirSync("/usr/lib/postgresql").map(Number));
  return {
    scope: "bank",
    name,
    restapi: { listen: `${address}:8008`, connect_address: `${address}:8008` },
    [dcs]: { hosts: ["127.0.0.1:2379"], use_proxies: true, protocol: "https", cacert: ca, cert, key },
    bootstrap: {
      dcs: {
        // A primary that is cut off steps down after 2.5 times retry_timeout, which has to be well before ttl.
        ttl: 15,
        loop_wait: 1,
        retry_timeout: 4,
        maximum_lag_on_failover: 2 ** 30,
        postgresql: { use_pg_rewind: true, parameters: { shared_buffers: "16MB", wal_retrieve_retry_interval: "1s" } },
      },
      initdb: ["no-sync", { locale: "C" }, { encoding: "UTF8" }],
    },
    postgresql: {
      listen: `${address}:5432`,
      connect_address: `${address}:5432`,
      data_dir: "/var/lib/postgresql/data",
      bin_dir: `/usr/lib/postgresql/${version}/bin`,
      authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
      basebackup: { checkpoint: "fast" },
      remove_data_directory_on_rewind_failure: true,
      pg_hba: [
        "local all all trust",
        "host all bank all scram-sha-256",
        "host all all all trust",
        "host replication all all trust",
      ],
    },
    watchdog: { mode: "off" },
    tags: { nofailover: false },
  };
}
