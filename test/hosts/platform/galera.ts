import { bootHosts } from "./hosts.ts";
import { addresses, members, paymentsUrl, type Member } from "./layout.ts";
import { paymentsApi, type Bank, type Reader } from "./payments.ts";
import { service, type Files } from "./services.ts";

const mariadb = (query: string): string => `mariadb --no-defaults --connect-timeout 10 -NBe "${query}"`;
const status = (name: string): string => `${mariadb(`show status like 'wsrep_${name}'`)} | cut -f2`;

const reader: Reader = {
  primaries: members.length,
  state: `${status("local_state_comment")} | sed 's/^Synced$/primary/; s/^Initialized$/outside/'`,
  position: `${status("cluster_conf_id")}; ${status("last_committed")}`,
  ids: mariadb("select id from bank.payments"),
};

export const galeraHealthChecks = {
  synced: { among: { role: "db" }, command: "state", matches: "Synced", timeout: "10s" },
};

/** MariaDB with Galera on each member, and the payments API on a fourth host. Galera only replicates InnoDB. */
export async function startGalera(engine: "InnoDB" | "MyISAM" = "InnoDB"): Promise<Bank> {
  const hosts = await bootHosts({ roles: ["db"], member: galeraFiles, app: paymentsApi("galera") });
  for (const name of members) await hosts.until(name, `${reader.state} | grep -x primary`);
  const schema = `create database bank;
create user bank;
grant all on bank.* to bank;
create table bank.payments (id varchar(64) primary key) engine ${engine}`;
  await hosts.sh("m1", mariadb(schema));
  await hosts.until("laptop", `curl -fsS -m 10 ${paymentsUrl}`);
  const query = "show status like 'wsrep_local_state_comment'";
  const commands = { state: { use: "lookup", run: ["mariadb", "-h", "$address", "-u", "bank", "-NBe", query] } };
  return { ...hosts, environment: { ...hosts.environment, commands }, reader };
}

const galeraFiles = (name: Member): Files => ({
  // As in Debian's unit, it has started once it has the cluster's state, which may take 15 minutes.
  ...service(
    "mariadb",
    "/bin/sh -e /var/config/mariadb.sh",
    "Type=notify\nTimeoutStartSec=900\nUser=mysql\nStateDirectory=mysql\nRuntimeDirectory=mysqld\nEnvironmentFile=-/run/mariadb.env",
  ),
  "mariadb.sh": `sleep "\${START_DELAY:-0}"
set -- --defaults-file=/var/config/my.cnf
if [ ${name} = m1 ] && [ ! -e /var/lib/mysql/mysql ]; then
  mariadb-install-db "$@" --skip-test-db --skip-name-resolve
  set -- "$@" --wsrep-new-cluster
fi
exec /usr/sbin/mariadbd "$@"
`,
  "my.cnf": `[mysqld]
datadir=/var/lib/mysql
skip_name_resolve
binlog_format=ROW
innodb_buffer_pool_size=32M
innodb_log_file_size=8M
innodb_use_native_aio=0
wsrep_on=ON
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options="gcache.size=16M"
wsrep_cluster_address=gcomm://${members.map((member) => addresses[member]).join()}
# A donor blocks its clients, and the API moves from m1 to m2. The comma allows others.
wsrep_sst_donor=m3,
wsrep_node_address=${addresses[name]}
`,
});
