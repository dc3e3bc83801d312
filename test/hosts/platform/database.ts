import { startHosts, type Hosts } from "./hosts.ts";
import { addresses, members, paymentsUrl, postgresPassword, postgresUrl, type Member } from "./layout.ts";
import type { Dcs } from "./services.ts";

/** `nofailover` is asynchronous, and no replica may be promoted. */
export type Mode = "asynchronous" | "synchronous" | "nofailover";

export interface Database extends Hosts {
  /** Waits for one primary with two streaming replicas in this mode, and forgets all payments. */
  reset(mode: Mode): Promise<void>;
  /** Waits until HAProxy leads to a server that accepts writes. */
  primary(): Promise<Member>;
  /** Asks the database `bank` with psql, through HAProxy. @returns a line for each row */
  psql(query: string): Promise<string[]>;
  /** The API's own log of the payments that it answered with 201. */
  acknowledged(): Promise<{ id: string; atMs: number }[]>;
}

const psql = (query: string, database = "bank"): string =>
  `psql -XAtq -v ON_ERROR_STOP=1 -h ${addresses.app} -U postgres ${database} <<'SQL'\n${query}\nSQL\n`;
const lines = (text: string): string[] => text.split("\n").filter(Boolean);
const curl = "curl --silent --show-error --fail --max-time 10";
const patroni = (name: Member): string => `http://${addresses[name]}:8008`;
const acknowledgedLog = "/var/log/acknowledged.ndjson";

/** The hosts with Patroni and PostgreSQL, and HAProxy and the payments API on a fourth. */
export async function startDatabase(firstMode: Mode = "asynchronous", dcs: Dcs = "etcd3"): Promise<Database> {
  const hosts = await startHosts({ postgres: true, dcs });
  const primary = async (): Promise<Member> => {
    const query = psql("select inet_server_addr() where not pg_is_in_recovery()", "postgres");
    const address = await hosts.until("laptop", `(${query}) | grep .`);
    return members.find((name) => addresses[name] === address)!;
  };
  const reset = async (mode: Mode): Promise<void> => {
    const leader = await primary();
    const isSynchronous = mode === "synchronous";
    const config = JSON.stringify({ synchronous_mode: isSynchronous, synchronous_mode_strict: isSynchronous });
    await hosts.until("laptop", `${curl} -X PATCH -d '${config}' ${patroni(leader)}/config`);
    for (const name of members) {
      const tag = `nofailover: ${mode === "nofailover" && name !== leader}`;
      const edit = `sed -i 's/nofailover: .*/${tag}/' /var/config/patroni.yaml`;
      await hosts.until(name, `${edit}; ${curl} -X POST ${patroni(name)}/reload`);
    }
    const count = (condition: string): string => `(map(select(${condition})) | length)`;
    const settled = [
      `${count('.state == "running" or .state == "streaming"')} == 3`,
      `${count(".tags.nofailover")} == ${mode === "nofailover" ? 2 : 0}`,
      `${count('.role == "sync_standby"')} == ${Number(isSynchronous)}`,
    ];
    await hosts.until(
      "laptop",
      `${curl} ${patroni(leader)}/cluster | jq '.members | ${settled.join(" and ")}' | grep true`,
    );
    const replicas = psql("select sync_state from pg_stat_replication where state = 'streaming' order by 1");
    await hosts.until("laptop", `(${replicas}) | xargs | grep -x 'async ${isSynchronous ? "sync" : "async"}'`);
    await hosts.until("app", `${psql("delete from payments")}${curl} ${paymentsUrl}; : >${acknowledgedLog}`);
  };

  await primary();
  const schema = `create user bank password '${postgresPassword}';
create database bank owner bank;
\\connect bank
set role bank;
create table payments (id text not null, key text unique);`;
  await hosts.sh("laptop", psql(schema, "postgres"));
  await reset(firstMode);
  return {
    ...hosts,
    environment: {
      ...hosts.environment,
      postgres: { bank: { url: postgresUrl, tls: false, password: postgresPassword } },
      roleLookups: { primary: { among: { role: "db" }, url: "http://{address}:8008/primary" } },
    },
    reset,
    primary,
    psql: async (query) => lines(await hosts.sh("laptop", psql(query))),
    acknowledged: async () =>
      lines(await hosts.sh("app", `cat ${acknowledgedLog}`)).map(
        (line) => JSON.parse(line) as { id: string; atMs: number },
      ),
  };
}
