import { bootHosts } from "./hosts.ts";
import { addresses, members, paymentsUrl, type Member } from "./layout.ts";
import { paymentsApi, type Bank, type Reader } from "./payments.ts";
import { service, type Files } from "./services.ts";

export interface RedisSetup {
  /** The API only acknowledges a payment once a replica has it. */
  readonly waitsForReplica?: boolean;
  /** More lines for each redis.conf. */
  readonly settings?: Readonly<Partial<Record<Member, string>>>;
}

const reader: Reader = {
  primaries: 1,
  state: `case $(redis-cli role | xargs) in
  master*) echo primary ;;
  slave*' connected '*) echo replica ;;
  slave*) echo outside ;;
esac
redis-cli -p 26379 --json sentinel master bank | jq -r '.flags | select(. != "master")'`,
  position: "redis-cli -p 26379 sentinel get-master-addr-by-name bank; redis-cli hkeys payments | sort | cksum",
  ids: "redis-cli -e hkeys payments",
};

export const redisHealthChecks = {
  replication: {
    among: { role: "db" },
    command: "replication",
    matches: "role:master|master_link_status:up",
    timeout: "10s",
  },
};

/** Redis and a Sentinel on each member, with m1 as the master, and the payments API on a fourth host. */
export async function startRedis({ waitsForReplica = false, settings = {} }: RedisSetup = {}): Promise<Bank> {
  const hosts = await bootHosts({
    roles: ["db"],
    member: (name) => redisFiles(name, settings[name]),
    app: paymentsApi(waitsForReplica ? "redis-wait" : "redis"),
  });
  const sentinel = "redis-cli -p 26379 --json sentinel";
  for (const name of members) {
    await hosts.until(name, `${sentinel} sentinels bank | jq length | grep -x 2`);
    await hosts.until(name, `${sentinel} replicas bank | jq -r '.[]["master-link-status"]' | xargs | grep -x 'ok ok'`);
  }
  await hosts.until("laptop", `curl -fsS -m 10 ${paymentsUrl}`);
  const environment = {
    ...hosts.environment,
    commands: { replication: { use: "lookup", run: ["redis-cli", "-h", "$address", "info", "replication"] } },
    roleLookups: { primary: { among: { role: "db" }, command: "replication", matches: "role:master", timeout: "10s" } },
  };
  return { ...hosts, environment, reader };
}

const redisFiles = (name: Member, settings = ""): Files => ({
  ...service("redis-server", "/usr/bin/redis-server /var/config/redis.conf", "Type=notify\nStateDirectory=redis"),
  ...service("redis-sentinel", "/usr/bin/redis-sentinel /var/config/sentinel.conf"),
  "redis.conf": `supervised systemd
protected-mode no
dir /var/lib/redis
appendonly yes
repl-diskless-sync-delay 0
user replicator on >current +psync +replconf +ping
masteruser replicator
masterauth current
${name === "m1" ? "" : `replicaof ${addresses.m1} 6379`}
${settings}
`,
  "sentinel.conf": `sentinel monitor bank ${addresses.m1} 6379 2
sentinel down-after-milliseconds bank 3000
# After a split vote, the next one comes twice this much later.
sentinel failover-timeout bank 4000
`,
});
