import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readlinkSync, renameSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { requireEnvironment } from "../../cli/platform/environment-file.ts";
import { thisHost } from "../../cli/run/record.ts";
import { runDrill } from "../../runner/execution/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { eventually, settlesAt } from "../eventually.ts";
import { afterTest, listen, put, setVariable, tempFolder, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { openWire } from "./cut-connections.ts";
import { startFiredrill } from "./firedrill.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { killWatchdogsOf } from "./watchdogs.ts";

type Input = Parameters<typeof runDrill>[0];

const id = "20260102T030405Z-set-up-0001";
const about = { name: "set-up", title: "Get ready", why: "To see what is left.", baseline: { for: "200ms" } };
const recovery = { timeout: "30s", stableFor: "200ms" };

describe("a run whose set-up fails", function () {
  this.timeout("3m");
  let api: LocalApiServer;
  let folder: string;
  let openConnections: () => number;
  let settings: object;
  beforeEach(async () => {
    api = await sharedApiServer();
    folder = tempFolder();
    setVariable("FIREDRILL_RUNTIME_DIR", tempFolder());
    const wire = await openWire(api.port);
    afterTest(() => wire.close());
    openConnections = () => wire.openSockets();
    const labels = { chaos: "allowed", "topology.kubernetes.io/zone": "a" };
    const status = { conditions: [{ type: "Ready", status: "True" }] };
    for (const name of ["n1", "n2", "n3"])
      await api.call("POST", "/api/v1/nodes", { metadata: { name, labels }, status });
    await api.call("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    await api.call("POST", "/api/v1/namespaces/shop/pods", {
      metadata: { name: "web", labels },
      spec: { nodeName: "n1", containers: [{ name: "web", image: "web" }] },
    });
    const { metadata } = (await api.call("GET", "/api/v1/namespaces/kube-system")) as { metadata: { uid: string } };
    const kubeconfig = api.kubeconfigWith({ cluster: { server: `https://127.0.0.1:${wire.port}` } });
    settings = {
      name: "staging",
      kubernetes: { kubeconfig, context: "local", clusterUid: metadata.uid },
      lock: { lease: { namespace: "default" } },
      optIn: { labels: { chaos: "allowed" } },
      limits: { nodes: 1, pods: 1 },
      allowLoss: ["pod/shop/web"],
      traffic: { hosts: ["127.0.0.1"], maxRate: "50/s", maxRequests: 100_000 },
      observers: { namespace: "default", startWithin: "3s" },
    };
  });

  async function start(input: Partial<Input>, drill: object = {}, more: object = {}) {
    const env = put(folder, "env.yaml", JSON.stringify({ ...settings, ...more }));
    const { environment } = await requireEnvironment({ env }, "to drill");
    const kinds = await loadKinds();
    const text = JSON.stringify({
      ...about,
      probes: { api: { kind: "kube-api" } },
      faults: [{ id: "drain", kind: "node-drain", force: true, select: { node: "n1", pick: 1 } }],
      slos: [{ name: "it answers", probe: "api", longestOutage: "20s" }],
      recovery,
      ...drill,
    });
    return runDrill({
      scenario: loadScenario(text, { file: "drill.yaml", vocabulary: kinds }),
      source: "drill.yaml",
      kinds,
      environment,
      seed: 1,
      id,
      out: join(folder, "runs"),
      command: "firedrill run drill.yaml",
      by: { user: "ci", host: "runner" },
      drillFile: { path: "drill.yaml", sha256: "0" },
      // Keeps what it is told, until the run closes its pipe.
      watchdog: ["sh", "-c", `cd ${folder}; tr -d . > hearing; mv hearing heard`],
      interrupt: new AbortController().signal,
      confirm: async () => {},
      onEntry() {},
      say() {},
      host: thisHost(),
      ...input,
    });
  }

  const itemsAt = async (path: string) =>
    (
      (await api.call("GET", path)) as {
        items: { metadata: { name: string; ownerReferences?: object[] }; spec?: { holderIdentity?: string } }[];
      }
    ).items;
  const namesAt = async (path: string) => (await itemsAt(path)).map(({ metadata }) => metadata.name);
  const secrets = "/api/v1/namespaces/default/secrets";

  /** As the API server, the wire to it and the kernel see it. */
  async function held() {
    const leases = await itemsAt("/apis/coordination.k8s.io/v1/namespaces/default/leases");
    return {
      lock: leases.flatMap(({ spec }) => spec?.holderIdentity || []),
      jobs: await namesAt("/apis/batch/v1/jobs"),
      // Those of observers go with their Job, but this cluster has no garbage collector.
      secrets: (await itemsAt(secrets)).filter(({ metadata }) => !metadata.ownerReferences),
      pods: await namesAt("/api/v1/namespaces/default/pods"),
      connections: openConnections(),
      files: readdirSync("/proc/self/fd").filter((fd) => targetOf(fd).startsWith(folder)),
      isWatchdogRunning: existsSync(join(folder, "hearing")),
    };
  }
  const nothing = { lock: [], jobs: [], secrets: [], pods: [], connections: 0, files: [], isWatchdogRunning: false };
  const heard = () =>
    eventually("the watchdog's end", () => existsSync(join(folder, "heard")) && textAt(folder, "heard"));
  const fail = (): never => assert.fail("it fails here");
  const block = (name: string): void => void mkdirSync(join(folder, "runs", id, name), { recursive: true });

  const refusals: Record<string, [RegExp, () => Promise<unknown>]> = {
    "its target hasn't opted in": [/n1/, () => start({}, {}, { optIn: { labels: { chaos: "other" } } })],
    "the plan isn't the approved one": [/the plan is now /, () => start({ approved: "other" })],
    "earlier runs can't be read": [/it fails here/, () => start({ expect: fail })],
    "the user declines": [/it fails here/, () => start({ confirm: fail })],
    "the journal can't be made": [/can't be made/, () => start({ confirm: async () => block("journal.ndjson") })],
    "the watchdog can't be started": [/watchdog\.log/, () => start({ confirm: async () => block("watchdog.log") })],
  };
  for (const [when, [message, attempt]] of Object.entries(refusals))
    it(`leaves nothing if ${when}`, async () => {
      await assert.rejects(attempt(), message);
      await settlesAt(nothing, held);
    });

  it("removes the watchdog's Job if the journal can't be made", async () => {
    const job = { namespace: "default", image: "firedrill", serviceAccount: "watchdog" };
    const failing = assert.rejects(
      start({ confirm: async () => block("journal.ndjson") }, {}, { watchdog: { job } }),
      /can't be made/,
    );
    const name = await Promise.race([failing, eventually("the Job", async () => (await held()).jobs[0], 60_000)]);
    const { lock, connections } = await held();
    assert.deepEqual([lock, connections > 0], [[id], true]);
    await api.call("PATCH", `${secrets}/${String(name)}`, { stringData: { ready: "1" } });
    await failing;
    await settlesAt(nothing, held);
  });

  it("leaves nothing if an observer doesn't start", async () => {
    const web = { kind: "http", url: "http://127.0.0.1:9/", rate: "1/s", observers: { pods: 1 } };
    const running = start({}, { probes: { api: { kind: "kube-api" }, web } });
    await Promise.race([running, eventually("the observer", async () => (await held()).jobs[0], 60_000)]);
    assert.match(verdictText((await running).verdict), /Cause: .*observer/);
    assert.equal(await heard(), "done");
    await settlesAt(nothing, held);
  });

  it("leaves nothing if its second probe can't be opened", async () => {
    const kinds = await loadKinds();
    const probes = { ...kinds.probes, "nodes-ready": { ...kinds.probes["nodes-ready"]!, open: fail } };
    const { verdict } = await start(
      { kinds: { ...kinds, probes } },
      { probes: { api: { kind: "kube-api" }, nodes: { kind: "nodes-ready" } } },
    );
    assert.match(verdictText(verdict), /it fails here/);
    assert.equal(await heard(), "done");
    await settlesAt(nothing, held);
  });

  it("hands the lock to the watchdog, and closes the rest, after a defect in the run itself", async () => {
    await assert.rejects(start({ onEntry: ({ type }) => void (type === "plan" && fail()) }), /it fails here/);
    assert.equal(await heard(), "");
    await settlesAt({ ...nothing, lock: [id] }, held);
  });
});

/** The descriptor that listed them is closed by now. */
function targetOf(fd: string): string {
  return existsSync(`/proc/self/fd/${fd}`) ? readlinkSync(`/proc/self/fd/${fd}`) : "";
}

describe("a run whose folder store hangs", function () {
  this.timeout("3m");

  it("undoes its fault, says that the lock stays, and exits with its verdict", async () => {
    const [folder, store] = [tempFolder(), tempFolder()];
    afterTest(() => killWatchdogsOf(folder));
    const server = createServer((_, response) => response.end());
    const url = `http://127.0.0.1:${await listen(server)}/`;
    afterTest(() => server.close());
    const environment = {
      name: "shop",
      store,
      traffic: { hosts: ["127.0.0.1"], maxRate: "50/s", maxRequests: 100_000 },
      commands: {
        cut: {
          run: ["touch", "cut"],
          undo: ["rm", "-f", "cut"],
          inForce: ["test", "-e", "cut"],
          hits: { external: ["service"] },
        },
      },
      limits: { external: 1 },
    };
    const drill = {
      ...about,
      probes: { web: { kind: "http", url, rate: "5/s", timeout: "10s" } },
      faults: [{ id: "cut", kind: "command", run: "cut", for: "5s" }],
      slos: [{ name: "it answers", probe: "web", longestOutage: "20s" }],
      recovery,
    };
    put(folder, "env.yaml", JSON.stringify(environment));
    put(folder, "drill.yaml", JSON.stringify(drill));
    const env = { ...process.env, FIREDRILL_RUNTIME_DIR: tempFolder() };
    const { child, ended } = startFiredrill(["run", "drill.yaml", "--env", "env.yaml", "--yes"], { cwd: folder, env });
    afterTest(() => child.kill("SIGKILL"));
    await eventually("the fault", () => existsSync(join(folder, "cut")), 60_000);
    // Opening a pipe without a writer blocks a thread for good, as a call on a dead mount does.
    execFileSync("mkfifo", [join(store, "pipe")]);
    renameSync(join(store, "pipe"), join(store, "locks/shop.hold"));
    const { code, stdout, stderr } = await ended;
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /the lock could not be released/);
    assert.ok(!existsSync(join(folder, "cut")));
  });
});
