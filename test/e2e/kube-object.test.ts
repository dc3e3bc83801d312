import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { parseAllDocuments } from "yaml";
import { exitCodes } from "../../runner/core/index.ts";
import type { PreflightContext, ProbeContext } from "../../runner/kinds/probe.ts";
import type { World } from "../../runner/platform/index.ts";
import kubeObject from "../../runner/probes/kubernetes/kube-object/kube-object.ts";
import { eventually } from "../eventually.ts";
import { put, tempFolder } from "../scratch.ts";
import { worldFor } from "../world.ts";
import { expectExit } from "./firedrill.ts";
import { answers } from "./in-process.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

describe("the kube-object probe, beside kubectl", function () {
  this.timeout("4m");
  const main = { object: "database.example.com/main", namespace: "default" };
  const databases = "/apis/example.com/v1/namespaces/default/databases";
  const ready = { type: "Ready", status: "True" };
  let server: LocalApiServer;
  let world: World;
  let folder: string;

  const kubectl = (...args: string[]) =>
    spawnSync("kubectl", ["--kubeconfig", server.kubeconfig, "--context", "local", "--cache-dir", folder, ...args], {
      encoding: "utf8",
    });
  const setStatus = (status: object) => server.call("PATCH", `${databases}/main/status`, { status });
  const specOf = (keys: object) => ({ kind: "kube-object", object: "", ...kubeObject.schema.parse(keys) });
  async function open(keys: object, timeoutMs = 30_000): Promise<() => Promise<string>> {
    const { streams } = await kubeObject.open(specOf(keys), { world, name: "db", timeoutMs } as ProbeContext);
    return async () => Object.values(await streams[0]!.check(new AbortController().signal)).join(": ");
  }
  const check = async (keys: object) => (await open(keys))();
  const drill = (keys: object): string =>
    put(
      folder,
      "drill.yaml",
      JSON.stringify({
        name: "db",
        title: "A",
        why: "B",
        probes: { db: { kind: "kube-object", ...keys } },
        baseline: { for: "1s" },
        faults: [],
        observe: "1s",
        slos: [{ name: "ready", probe: "db", always: true }],
        recovery: { timeout: "1m", stableFor: "1s" },
      }),
    );

  before(async () => {
    folder = tempFolder();
    server = await sharedApiServer();
    world = worldFor({ kubernetes: { kubeconfig: server.kubeconfig, context: "local" } });
    for (const [kind, plural, scope, version, path] of [
      ["Database", "databases", "Namespaced", "v1", databases],
      ["Redis", "redises", "Cluster", "v1alpha1", "/apis/example.com/v1alpha1/redises"],
    ] as const) {
      const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
      const versions = [{ name: version, served: true, storage: true, schema, subresources: { status: {} } }];
      await server.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
        metadata: { name: `${plural}.example.com` },
        spec: { group: "example.com", scope, names: { kind, plural }, versions },
      });
      await eventually(plural, () => kubectl("get", plural).status === 0, 120_000);
      const metadata = { name: "main", labels: { "example.com/tier": "gold" } };
      await server.call("POST", path, {
        apiVersion: `example.com/${version}`,
        kind,
        metadata,
        spec: { password: "canary" },
      });
    }
    await server.call("PATCH", `${databases}/main`, { spec: { generation: "second" } });
  });
  beforeEach(() =>
    setStatus({
      conditions: [ready],
      observedGeneration: null,
      replicas: 2,
      members: [{ name: "a", role: "primary" }],
    }),
  );
  after(() => world.close());

  const stale = "unknown: its status is about an earlier generation (observedGeneration)";
  for (const [status, answer] of [
    [{ observedGeneration: 2 }, "good"],
    [{ observedGeneration: 1 }, stale],
    [{ conditions: [{ ...ready, observedGeneration: 1 }] }, stale],
    [{ conditions: [{ ...ready, status: "False", reason: "Failover" }] }, "bad: Ready is False: Failover"],
    [{ conditions: [{ ...ready, status: "Unknown" }] }, "bad: Ready is Unknown"],
    [{ conditions: null }, "bad: it has no condition Ready"],
  ] as const)
    it(`agrees with kubectl wait on ${JSON.stringify(status)}`, async () => {
      await setStatus(status);
      assert.equal(await check(main), answer);
      assert.equal(
        kubectl("wait", main.object, "--for=condition=Ready", "--timeout=0").status === 0,
        answer === "good",
      );
    });

  for (const [keys, path] of [
    [main, '.status.members[?(@.name=="a")].role'],
    [{ ...main, object: "Database.v1.example.com/main" }, ".status.members[0].name"],
    [{ ...main, object: "databases.example.com/main" }, ".status.replicas"],
    [{ object: "redis.example.com/main", resource: "redises" }, String.raw`.metadata.labels.example\.com/tier`],
    [{ object: "ns/default" }, ".status.phase"],
    [{ object: "crd/databases.example.com" }, ".spec.scope"],
  ] as const)
    it(`reads ${path} of ${keys.object} as kubectl does`, async () => {
      const equals = kubectl("get", keys.object, "-o", `jsonpath={${path}}`).stdout;
      assert.equal(await check({ ...keys, field: { path, equals } }), "good");
      assert.match(await check({ ...keys, field: { path, equals: "other" } }), /^bad/);
    });

  for (const [keys, answer] of [
    [{ field: { path: ".status.replicas", atLeast: 2, atMost: 2 } }, "good"],
    [{ condition: "Ready", field: { path: ".status.replicas", atLeast: 3 } }, "bad: .status.replicas is 2"],
    [{ field: { path: ".status.lag", atMost: 3 } }, "bad: .status.lag is not set"],
    [{ field: { path: ".spec.password", atMost: 3 } }, "bad: .spec.password has another value"],
    [{ condition: "Ready=False" }, "bad: Ready is True"],
    [{ object: "database.example.com/gone" }, "bad: database.example.com/gone does not exist"],
  ] as const)
    it(`answers ${answer}`, async () => assert.equal(await check({ ...main, ...keys }), answer));

  it("is unknown while the API doesn't answer", async () => {
    const ask = await open(main, 100);
    await server.pause();
    assert.equal(await ask().finally(() => server.resume()), "unknown: no answer");
  });

  for (const [keys, message] of [
    [{ object: main.object }, /is namespaced; give its namespace/],
    [{ ...main, object: "ns/default" }, /is cluster-scoped; remove namespace/],
    [{ ...main, object: "databse.example.com/main" }, /no type databse.*databases/],
    [{ ...main, object: "database.exmple.com/main" }, /no API group exmple.com.*example.com/],
    [{ object: "redis.example.com/main" }, /add resource: redises/],
    [{ ...main, object: "database.example.com/mian" }, /there is no .*mian in namespace default/],
  ] as const)
    it(`says what is wrong with ${JSON.stringify(keys)}`, () =>
      assert.rejects(
        async () => kubeObject.preflight!(specOf(keys), { world, name: "db" } as PreflightContext),
        message,
      ));

  it("can't read Secrets, however they are named", async () => {
    await server.call("POST", "/api/v1/namespaces/default/secrets", { metadata: { name: "login" } });
    for (const object of ["secret/login", "Secrets/login"])
      assert.match(
        (await answers(exitCodes.badInput, "validate", drill({ ...main, object }))).stderr,
        /can't read Secrets/,
      );
    for (const object of ["secrets.v1./login", "secrets.v1/login", "pods/../secrets/login"])
      await assert.rejects(check({ ...main, object }));
    assert.equal(await check({ ...main, object: "cm/login", resource: "secrets" }), "bad: cm/login does not exist");
  });

  it("holds a drill with only the rights that permissions prints", async () => {
    const { stdout } = await answers(0, "permissions", drill(main));
    assert.match(stdout, /kind: Role\n[^]*namespace: default[^]*example\.com\W+resources\W+databases\W+verbs\W+get\b/);
    for (const role of parseAllDocuments(stdout).map(
      (one) => one.toJS() as { kind?: string; metadata: { name: string } } | null,
    )) {
      if (!role?.kind?.endsWith("Role")) continue;
      const { kind, metadata } = role;
      const path = `/apis/rbac.authorization.k8s.io/v1/${kind === "Role" ? "namespaces/default/role" : "clusterrole"}`;
      await server.call("POST", `${path}s`, role);
      await server.call("POST", `${path}bindings`, {
        metadata,
        roleRef: { kind, name: metadata.name },
        subjects: [{ kind: "User", name: "nobody" }],
      });
    }
    const kubeconfig = server.kubeconfigWith({ user: { token: "token-of-nobody" } });
    const clusterUid = kubectl("get", "ns/kube-system", "-o", "jsonpath={.metadata.uid}").stdout;
    const env = put(
      folder,
      "env.yaml",
      JSON.stringify({
        name: "local",
        lock: { file: "lock" },
        kubernetes: { kubeconfig, context: "local", clusterUid },
      }),
    );
    const ended = await expectExit(0, "run", drill(main), "--env", env, "--out", tempFolder());
    assert.match(ended.stdout, /HELD[^]*Not tested [^]*only sees what Kubernetes reports/);
  });
});
