import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseAllDocuments, stringify } from "yaml";
import { labEnvironmentFile } from "../../lab/index.ts";
import { clusterOf, expectCluster } from "../e2e/cluster-state.ts";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit, root, startFiredrill, type Running } from "../e2e/firedrill.ts";
import { writeQuickDrill } from "../e2e/small-drill.ts";
import { eventually, patiently } from "../eventually.ts";

/** Each look starts kubectl. */
const slowly = { ...patiently, everyMs: 1_000 };
const namespace = "ops";
const scale = "id: f, kind: deployment-scale, for: 5m, to: 2, select: { namespace: shop, owner: deployment/web }";

describe("the watchdog as a Job in the cluster, in the lab", () => {
  const cluster = clusterUnderTest();
  let before: unknown;
  let env: string;
  beforeEach(async function () {
    this.timeout("3m");
    before = await clusterOf(cluster.lab);
    env = await environmentWithJob();
    const file = join(root, "deploy/watchdog.yaml");
    const objects = parseAllDocuments(readFileSync(file, "utf8")).map(
      (document) => document.toJSON() as { metadata: object },
    );
    await cluster.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
    await cluster.apply(...objects.map((object) => ({ ...object, metadata: { ...object.metadata, namespace } })));
    // What the undo needs.
    const { stdout } = await expectExit(
      0,
      "permissions",
      writeQuickDrill(cluster.runs, scale, probe),
      "--only",
      "kubernetes",
      "--json",
    );
    const roles = (JSON.parse(stdout) as { items: { kind: string; metadata: { name: string; namespace?: string } }[] })
      .items;
    const subjects = [{ kind: "ServiceAccount", name: "firedrill-watchdog", namespace }];
    const bindings = roles.map(({ kind, metadata }) => ({
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: `${kind}Binding`,
      metadata,
      subjects,
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind, name: metadata.name },
    }));
    await cluster.apply(...roles, ...bindings);
  });

  const probe = "kind: nodes-ready, every: 500ms, timeout: 10s";
  async function environmentWithJob(): Promise<string> {
    const environment = parse(readFileSync(await labEnvironmentFile(cluster.lab), "utf8")) as object;
    const file = join(cluster.runs.drills(), "environment.yaml");
    const job = { namespace, image: "firedrill/firedrill", serviceAccount: "firedrill-watchdog" };
    writeFileSync(file, stringify({ ...environment, lock: { lease: { namespace } }, watchdog: { job } }));
    return file;
  }
  const start = async (): Promise<Running> => {
    const run = startFiredrill([
      "run",
      writeQuickDrill(cluster.runs, scale, probe),
      "--env",
      env,
      "--out",
      cluster.runs.path,
    ]);
    await run.says(/fault f: injected/);
    return run;
  };
  const own = (): Promise<string> => cluster.kubectl("-n", namespace, "get", "jobs,secrets,leases", "-o", "name");

  it("puts everything back when the harness is killed", async () => {
    const run = await start();
    assert.match(await own(), /job\S*firedrill-watchdog-[^]*secret\/firedrill-watchdog-/);
    run.child.kill("SIGKILL");
    await run.ended;
    await eventually(
      "the Job's undo",
      async () =>
        (await cluster.kubectl("-n", "shop", "get", "deployment", "web", "-o", "jsonpath={.spec.replicas}")) !== "2",
      slowly,
    );
    await cluster.kubectl("-n", namespace, "wait", "--for=condition=complete", "--timeout=60s", "job", "--all");
    const log = await cluster.kubectl("-n", namespace, "logs", "-l", "app.kubernetes.io/component=watchdog");
    assert.match(log, /the process of run \S+ is gone; undoing f/);
    assert.match(log, /undone: fault f: /);
    await cluster.kubectl("-n", namespace, "delete", "jobs", "--all");
    // It holds the environment, with any credentials.
    await eventually("the Secret to be deleted", async () => !/secret\/firedrill/.test(await own()), slowly);
    await expectCluster(cluster.lab, before);
  });

  it("is removed when a run ends normally", async () => {
    const run = await start();
    run.child.kill("SIGINT");
    assert.equal((await run.ended).code, 130);
    await expectCluster(cluster.lab, before);
    assert.doesNotMatch(await own(), /firedrill/);
  });

  it("blocks all faults if it doesn't start", async () => {
    const environment = parse(readFileSync(env, "utf8")) as { watchdog: { job: object } };
    writeFileSync(
      env,
      stringify({ ...environment, watchdog: { job: { ...environment.watchdog.job, image: "nobody/knows-this" } } }),
    );
    const { stderr } = await expectExit(
      4,
      "run",
      writeQuickDrill(cluster.runs, scale, probe),
      "--env",
      env,
      "--out",
      cluster.runs.path,
    );
    assert.match(
      stderr,
      /the watchdog did not come up within 90 s; no fault was injected; look at:\s+kubectl --kubeconfig \S+ --context \S+ -n ops describe pods -l job-name=firedrill-watchdog-/,
    );
    await expectCluster(cluster.lab, before);
    assert.doesNotMatch(await own(), /firedrill/);
  });
});
