import assert from "node:assert/strict";
import { stringify } from "yaml";
import { writeCertificates } from "../e2e/certificates.ts";
import { expectAnswer } from "../e2e/in-process.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import {
  addresses,
  etcdEndpoints,
  etcdMetricsAddress,
  etcdTls,
  members,
  newUser,
  paymentsUrl,
  startDatabase,
  type Database,
} from "./platform/index.ts";
import { gateways, questions, type Question } from "./questions.ts";

const healthUrl = new URL("/health", paymentsUrl).href;
const plugin = `import { defineProbe, z } from "firedrill/plugin";
export default defineProbe({
  name: "bank-health",
  schema: z.object({}),
  async check(_settings: object, { signal }) {
    return (await fetch("${healthUrl}", { signal })).ok ? { value: "good" } : { value: "bad", why: "unhealthy" };
  },
});`;

function fileOf(folder: string, { drill }: Question, replica: string): string {
  if (typeof drill === "string") return drill;
  return put(folder, "question.json", JSON.stringify(typeof drill === "function" ? drill(replica) : drill));
}

describe("a database team can write down its question:", () => {
  for (const [name, question] of Object.entries(questions)) {
    it(name, async () => {
      const folder = tempFolder();
      put(folder, "env.yaml", stringify({ name: "bank", plugins: [put(folder, "plugin.ts", plugin)] }));
      await expectAnswer(0, ["validate", fileOf(folder, question, "m1"), "--env", "env.yaml"], folder);
    });
  }
});

describe("a database team gets an answer:", () => {
  let bank: Database;
  before(async () => {
    bank = await startDatabase();
    await startGateways(bank);
    await startPrometheus(bank);
  });
  after(() => bank.stop());

  for (const [name, question] of Object.entries(questions)) {
    const { answer, timesOutage, command = (file) => ["run", file] } = question;
    if (!answer) continue;
    it(name, async () => {
      await bank.reset("asynchronous");
      const user = newUser(bank, environmentOf(bank));
      const primary = await bank.primary();
      const replica = members.find((member) => member !== primary)!;
      const typed = command(fileOf(user.home, question, replica));
      const args = typed.toSpliced(
        1,
        0,
        ...(typed[0] === "during" ? [] : ["--yes"]),
        "--env",
        "environments/default.yaml",
      );
      const { stdout, stderr } = await user.expectExit(answer.exit, ...args);
      assert.match(stdout + stderr, answer.says);
      if (answer.note) {
        const notes = user.runs.report().notes.map(({ text }) => text);
        assert.match(notes.join("\n"), answer.note);
      }
      if (!timesOutage) return;
      const times = (await bank.acknowledged()).map(({ atMs }) => atMs);
      const gapMs = Math.max(...times.slice(1).map((atMs, index) => atMs - times[index]!));
      const { bestMs } = user.runs.report().slos[0]!.times![0]!;
      // The API logs when it answers, which is up to the probe's timeout after a request was sent.
      assert.ok(Math.abs(bestMs - gapMs) < 2_500, `firedrill says ${bestMs} ms, and the API's log ${gapMs} ms`);
    });
  }
});

function environmentOf({ folder, environment }: Database): object {
  const power = (action: string): string[] => [`${folder}/power`, action, "$names"];
  const [ca, cert, key] = ["ca", "cert", "key"].map((name) => `${folder}/${name}.pem`);
  return {
    plugins: [put(folder, "plugin.ts", plugin)],
    prometheus: { url: `http://${addresses.app}:9090` },
    traffic: { ...(environment["traffic"] as object), ca, maxRequests: 1_000_000 },
    credentials: {
      [etcdEndpoints[0]!]: { tls: etcdTls(), allow: ["* /**"] },
      [gateways.clientCertificate]: { tls: { ca, cert, key }, allow: ["* /**"] },
      [gateways.token]: { tokenCommand: ["date", "--date=10 seconds", "+%s"], tokenLifetime: "8s", allow: ["* /**"] },
    },
    roleLookups: {
      ...(environment["roleLookups"] as object),
      writable: { among: { role: "db" }, command: "in-recovery", output: "f" },
    },
    commands: {
      "power-off": { run: power("off"), undo: power("on"), inForce: power("is-off") },
      "in-recovery": {
        use: "lookup",
        run: ["psql", "-XAt", "-U", "postgres", "-h", "$address", "-c", "select pg_is_in_recovery()"],
      },
      "smoke-test": { use: "probe", readOnly: true, run: ["curl", "--fail", "--silent", healthUrl] },
    },
  };
}

/** Three more ways into the payments API. A token is the time at which it expires. */
async function startGateways(bank: Database): Promise<void> {
  const { folder } = bank;
  await writeCertificates(folder, [addresses.app]);
  const pair = put(folder, "pair.pem", textAt(folder, "cert.pem") + textAt(folder, "key.pem"));
  const config = `listen api
  mode http
  bind ${new URL(gateways.privateCa).host} ssl crt ${pair}
  bind ${new URL(gateways.clientCertificate).host} ssl crt ${pair} ca-file ${folder}/ca.pem verify required
  bind ${new URL(gateways.token).host}
  http-request set-var(txn.now) date
  http-request deny deny_status 401 unless { ssl_fc } || { http_auth_bearer,sub(txn.now) -m int gt 0 }
  server api ${new URL(paymentsUrl).host}
`;
  await bank.sh("app", `systemd-run haproxy -db -n 100 -f ${put(folder, "gateways.cfg", config)}`);
  await bank.until("laptop", `curl --silent --include --oauth2-bearer 1 ${gateways.token} | grep 401`);
}

async function startPrometheus(bank: Database): Promise<void> {
  const rules = { groups: [{ name: "etcd", rules: [{ alert: "EtcdMemberDown", expr: "up == 0", for: "2s" }] }] };
  const config = {
    global: { scrape_interval: "2s", evaluation_interval: "1s" },
    rule_files: [put(bank.folder, "rules.yaml", stringify(rules))],
    scrape_configs: [{ job_name: "etcd", static_configs: [{ targets: members.map(etcdMetricsAddress) }] }],
  };
  const file = put(bank.folder, "prometheus.yaml", stringify(config));
  await bank.sh("app", `systemd-run prometheus --config.file ${file} --storage.tsdb.path /var/lib/prometheus`);
  await bank.until("app", "curl --silent 127.0.0.1:9090/api/v1/query?query=up | grep instance");
}
