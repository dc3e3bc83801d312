import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { globSync } from "node:fs";
import { createServer } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import type { JudgedRun, Outage } from "../../runner/judging/index.ts";
import { eventually, patiently } from "../eventually.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { createAuthority } from "./certificates.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { startLocalApiServer, type LocalApiServer } from "./local-api-server.ts";
import { pauseProcess } from "./local-etcd.ts";

const run = promisify(execFile);
const timeoutMs = 2_000;

interface Write {
  readonly ip: string;
  readonly sentMs: number;
  readonly endedMs: number;
  readonly isGood: boolean;
}

describe("a Kubernetes API that fails for some of its clients", function () {
  this.timeout("5m");
  let api: LocalApiServer;
  let ca: string;

  before(async () => {
    api = await startLocalApiServer("etcd", {}, 3);
    ca = put(tempFolder(), "ca.pem", api.ca);
  });
  after(() => api.close());

  /** Writes with curl through the server at this address. */
  async function write(ip: string, client: number): Promise<Write> {
    const sentMs = Date.now();
    const name = `witness-${client}`;
    const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { at: String(sentMs) } };
    const args = [
      ["--silent", "--fail", "--noproxy", "*", "--max-time", String(timeoutMs / 1000), "--cacert", ca],
      ["--connect-to", `::${ip}:`, "--header", `Authorization: Bearer ${api.adminToken}`],
      ["--request", "PATCH", "--header", "Content-Type: application/apply-patch+yaml", "--data", JSON.stringify(body)],
      `${api.url}/api/v1/namespaces/default/configmaps/${name}?fieldManager=curl`,
    ];
    const isGood = await run("curl", args.flat()).then(
      () => true,
      () => false,
    );
    return { ip, sentMs, endedMs: Date.now(), isGood };
  }

  /** Does `act` while firedrill watches the API, beside a witness with one client for each of these addresses. */
  async function watch(exitCode: number, seconds: number, ips: readonly string[], act: () => Promise<void>) {
    const cwd = tempFolder();
    assert.ok((await write("127.0.0.1", 0)).isGood, "the witness can write");
    const uid = await api.kubectl(["get", "namespace", "kube-system", "--output", "jsonpath={.metadata.uid}"]);
    const kubernetes = { kubeconfig: api.kubeconfig, context: "local", clusterUid: uid };
    put(cwd, "env.yaml", JSON.stringify({ name: "local", kubernetes }));
    const drill = {
      name: "api",
      title: "Watch the API",
      why: "Some of its clients will fail.",
      probes: { api: { kind: "kube-api", every: "250ms", timeout: `${timeoutMs}ms` } },
      baseline: { for: "2s" },
      faults: [],
      observe: `${seconds}s`,
      slos: [{ name: "the API is never down for long", probe: "api", longestOutage: "8s" }],
      recovery: { timeout: "60s", stableFor: "2s" },
    };
    put(cwd, "drill.yaml", JSON.stringify(drill));
    const args = ["run", "drill.yaml", "--env", "env.yaml", "--yes"];
    const running = startFiredrill(args, { cwd });
    const writes: Write[] = [];
    let isOver = false;
    const clients = ips.map(async (ip, client) => {
      while (!isOver) {
        writes.push(await write(ip, client));
        await sleep(250);
      }
    });
    try {
      const isMeasuring = (): boolean =>
        globSync("runs/*/journal.ndjson", { cwd }).some((file) => textAt(cwd, file).includes('"fault.intent"'));
      await Promise.race([running.ended, eventually("the measurement", isMeasuring, patiently)]);
      await sleep(1_000);
      await act();
      await running.ended;
    } finally {
      isOver = true;
      await Promise.all(clients);
    }
    const { stdout } = expectEnded(exitCode, args, await running.ended);
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stdout);
    const report = JSON.parse(textAt(cwd, globSync("runs/*/report.json", { cwd })[0]!)) as JudgedRun;
    return { report, writes };
  }

  const longestOf = ({ probes }: JudgedRun, stream: string): Outage =>
    probes[0]!.streams.find(({ name }) => name === stream)!.outages.reduce((a, b) => (b.lengthMs > a.lengthMs ? b : a));

  /** The witness's own margin is a timeout at each end: a client sends nothing while it waits. */
  function assertAgrees({ length }: Outage, writes: readonly Write[]): void {
    const failed = writes.filter(({ isGood }) => !isGood).toSorted((a, b) => a.sentMs - b.sentMs);
    const min = failed.at(-1)!.sentMs - failed[0]!.sentMs;
    const max = failed.at(-1)!.endedMs - failed[0]!.sentMs + timeoutMs;
    const said = `firedrill: ${length.min} to ${length.max} ms; witness: ${min} to ${max} ms, ${failed.length} of ${writes.length} failed`;
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(said);
    assert.ok(length.min <= max && min <= length.max, said);
  }

  it("is down for as long as etcd's former leader hangs, though most writes succeed", async () => {
    const { stdout } = await run("etcdctl", ["--endpoints", api.etcd.endpoints.join(), "endpoint", "status"]);
    const line = stdout.split("\n").find((one) => one.split(", ")[4] === "true")!;
    const leader = api.etcd.endpoints.findIndex((endpoint) => line.startsWith(`${endpoint},`));
    let period = { fromMs: 0, toMs: 0 };
    const { report, writes } = await watch(1, 35, Array<string>(4).fill("127.0.0.1"), async () => {
      await api.etcd.pause(leader);
      period = { fromMs: Date.now(), toMs: Date.now() + 25_000 };
      await sleep(25_000);
      api.etcd.resume(leader);
    });
    const served = writes.filter((one) => one.isGood && one.sentMs > period.fromMs && one.endedMs < period.toMs);
    assert.ok(served.length > 5, `${served.length} writes succeeded during the hang`);
    const outage = longestOf(report, "api/write");
    assert.ok(outage.partial, JSON.stringify(outage));
    assertAgrees(outage, writes);
  });

  describe("with a second API server", () => {
    const second = "127.0.0.2";
    let peer: ReturnType<LocalApiServer["startPeer"]>;

    /** Directly in etcd, since the API rejects loopback addresses. */
    const publish = async (...ips: string[]): Promise<void> => {
      const slice = {
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: "kubernetes", namespace: "default", uid: "slice", creationTimestamp: "2026-01-01T00:00:00Z" },
        addressType: "IPv4",
        endpoints: ips.map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
        ports: [{ name: "https", port: api.port, protocol: "TCP" }],
      };
      await api.store.put("/registry/endpointslices/default/kubernetes").value(JSON.stringify(slice));
    };

    before(async () => {
      peer = api.startPeer(second);
      const serves = async (): Promise<boolean> => (await write(second, 0)).isGood;
      await eventually("the second server", serves, {
        withinMs: 90_000,
        everyMs: 500,
        show: peer.apiServer().lastWords,
      });
    });
    after(() => peer.close());

    it("is down for the clients of the one that hangs, though the kubeconfig leads to the other", async () => {
      await publish("127.0.0.1", second);
      const { report, writes } = await watch(1, 20, ["127.0.0.1", second], async () => {
        await pauseProcess(peer.apiServer().child.pid!);
        await sleep(15_000);
        peer.apiServer().child.kill("SIGCONT");
      });
      const outage = longestOf(report, "api/servers");
      assert.deepEqual(outage.partial?.clients, [`API server ${second}:${api.port}`]);
      assertAgrees(outage, writes);
    });

    it("holds when one is killed, and lists those that it can't reach or verify as not tested", async () => {
      const received: unknown[] = [];
      const strangers = [
        { ip: "127.0.0.4", tls: await (await createAuthority()).issue("CN=kube-apiserver", ["127.0.0.1"]) },
        { ip: "127.0.0.5", tls: await api.issue("CN=kubelet", ["127.0.0.5"]) },
      ].map(({ ip, tls }) => createServer(tls, ({ url }) => void received.push(url)).listen(api.port, ip));
      try {
        await Promise.all(strangers.map((server) => once(server, "listening")));
        await publish("127.0.0.1", second, "127.0.0.3", "127.0.0.4", "127.0.0.5");
        const { report } = await watch(0, 12, [], () => peer.close());
        assert.deepEqual(received, []);
        const { outages } = report.probes[0]!.streams.find(({ name }) => name === "api/servers")!;
        assert.ok(
          outages.every(({ late }) => late),
          `no write failed: ${JSON.stringify(outages)}`,
        );
        for (const ip of ["127.0.0.3", "127.0.0.4", "127.0.0.5"])
          assert.ok(report.verdict.notChecked?.includes(`${ip}:${api.port}`), report.verdict.notChecked);
      } finally {
        for (const server of strangers) server.close();
      }
    });
  });
});
