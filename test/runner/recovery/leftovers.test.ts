import assert from "node:assert/strict";
import { realClock, type Node } from "../../../runner/core/index.ts";
import type { KubernetesRequest, World } from "../../../runner/platform/index.ts";
import { reachByKubernetes } from "../../../runner/platform/machines/kubernetes.ts";
import type { WayOwner } from "../../../runner/platform/machines/way.ts";
import {
  deleteLeftLeases,
  deleteLeftPods,
  deleteLeftSecrets,
  findLeftKeys,
  sharedSecret,
} from "../../../runner/recovery/index.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { failure } from "../faults/kubernetes/fake-kubernetes.ts";

const lease = { namespace: "ops", name: "firedrill" };

async function stuck(world: World): Promise<World> {
  const client = await world.kubernetes();
  return { ...world, kubernetes: async () => ({ ...client, remove: () => Promise.reject(failure(403, "Forbidden")) }) };
}

describe("Secrets left by the watchdogs of dead runs", () => {
  let aws: FakeAws;
  let world: World;
  const left = (): string[] => aws.kubernetes.all("secrets").map(({ metadata }) => metadata.name as string);

  /** As firedrill creates it. */
  async function secret(name: string, environment: object, run = name, namespace = "ops"): Promise<void> {
    const request = async ({ body }: KubernetesRequest): Promise<never> => {
      const { stringData, ...object } = body as { stringData: Record<string, string>; metadata: object };
      aws.kubernetes.put("secrets", {
        ...object,
        data: Object.fromEntries(
          Object.entries(stringData).map(([key, text]) => [key, Buffer.from(text).toString("base64")]),
        ),
      });
      return undefined as never;
    };
    await sharedSecret({ namespace, name }, { request }, { "firedrill.dev/run": run }).create(run, environment);
  }

  beforeEach(() => {
    aws = new FakeAws();
    const plain = aws.world();
    world = {
      ...plain,
      environment: {
        ...plain.environment,
        lock: { lease },
        watchdog: { job: { namespace: "ops", image: "i", serviceAccount: "w" } },
      },
    };
  });

  it("are deleted, but not those of other tools, environments, locks or namespaces", async () => {
    const { name } = world.environment;
    await secret("firedrill-watchdog-1", { name, lock: { lease } }, "run-1");
    await secret("firedrill-watchdog-2", { name: "production", lock: { lease } });
    await secret("firedrill-watchdog-3", { name, lock: { lease: { ...lease, name: "another" } } });
    await secret("firedrill-watchdog-4", { name, lock: { lease } }, "run-4", "elsewhere");
    aws.kubernetes.put("secrets", {
      metadata: { name: "firedrill-watchdog-5", namespace: "ops" },
      data: { "environment.json": "e30=" },
    });
    aws.kubernetes.put("secrets", {
      metadata: { name: "password", namespace: "ops", annotations: { "firedrill.dev/run": "run-1" } },
      data: {},
    });
    assert.deepEqual(await deleteLeftSecrets(world), [
      { namespace: "ops", name: "firedrill-watchdog-1", run: "run-1" },
    ]);
    assert.deepEqual(left(), [
      "firedrill-watchdog-2",
      "firedrill-watchdog-3",
      "firedrill-watchdog-4",
      "firedrill-watchdog-5",
      "password",
    ]);
    assert.deepEqual(await deleteLeftSecrets(world), []);
  });

  it("are deleted with the Job of a finished watchdog; one that is already gone isn't listed", async () => {
    const asked: KubernetesRequest[] = [];
    const job = { name: "firedrill-watchdog-1", uid: "uid-1" };
    await sharedSecret(
      { namespace: "ops", name: job.name },
      { request: async (request) => (asked.push(request), undefined as never) },
    ).goWith(job);
    assert.deepEqual(
      asked.map(({ verb, body }) => [verb, body]),
      [["patch", { metadata: { ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", ...job }] } }]],
    );
    await sharedSecret(
      { namespace: "ops", name: job.name },
      { request: () => Promise.reject(failure(404, "NotFound")) },
    ).goWith(job);
  });

  it("are looked for only with in-cluster watchdogs, with a message if that is forbidden", async () => {
    aws.kubernetes.readable = [];
    assert.match(String(await deleteLeftSecrets(world)), /403 Forbidden/);
    assert.deepEqual(await deleteLeftSecrets(aws.world()), []);
  });

  it("are reported with the reason if they can't be deleted", async () => {
    await secret("firedrill-watchdog-1", { name: world.environment.name, lock: { lease } }, "run-1");
    assert.deepEqual(await deleteLeftSecrets(await stuck(world)), [
      { namespace: "ops", name: "firedrill-watchdog-1", run: "run-1", failure: "said 403 Forbidden" },
    ]);
  });
});

describe("privileged pods left by killed commands", () => {
  const way = { image: "busybox", namespace: "ops" };
  let aws: FakeAws;
  const left = (): string[] =>
    aws.kubernetes
      .all("pods")
      .flatMap(({ metadata }) => (metadata.namespace === "ops" ? (metadata.name as string) : []));
  beforeEach(() => (aws = new FakeAws()));

  /** As a command creates it, and is killed. */
  async function leavePod(name: string, owner: WayOwner, ageMs = 0): Promise<void> {
    const client = {
      ...(await aws.world().kubernetes()),
      nodes: async () => [{ name: "node-1" } as Node],
      async create(_resource: unknown, _namespace: unknown, pod: { metadata?: object }): Promise<never> {
        const creationTimestamp = new Date(Date.now() - ageMs).toISOString();
        const metadata = { ...pod.metadata, name, namespace: "ops", creationTimestamp };
        aws.kubernetes.put("pods", { ...pod, metadata, status: { phase: "Pending" } });
        throw new Error("killed");
      },
    };
    const reach = reachByKubernetes(way, { connect: async () => client, clock: realClock, owner });
    await assert.rejects(reach.run({ id: "node-1", name: "node-1" }, "true"), /killed/);
  }

  it("are deleted by a sweep, except for its own and those of other environments", async () => {
    await leavePod("of-a-plan", { environment: "staging", run: undefined });
    await leavePod("of-a-run", { environment: "staging", run: "run-1" });
    await leavePod("own", { environment: "staging", run: "sweep-1" });
    await leavePod("elsewhere", { environment: "production", run: undefined });
    const world = aws.world();
    await deleteLeftPods({ ...world, environment: { ...world.environment, reach: { kubernetes: way } } }, "sweep-1");
    assert.deepEqual(left(), ["own", "elsewhere"]);
  });

  it("are deleted by any later command once they are overdue, even if they never started", async () => {
    await leavePod("old", { environment: "production", run: undefined }, 3 * 3_600_000);
    await leavePod("new", { environment: "staging", run: undefined });
    assert.deepEqual(left(), ["new"]);
  });
});

describe("Leases left by the probes of dead runs", () => {
  const nowMs = Date.parse("2026-11-23T10:00:00Z");
  let aws: FakeAws;
  let world: World;
  const lease = (name: string, annotations: Record<string, string>, renewTime = "2026-11-23T09:59:00.000000Z"): void =>
    void aws.kubernetes.put("leases", { metadata: { name, namespace: "shop", annotations }, spec: { renewTime } });
  const left = (): string[] => aws.kubernetes.all("leases").map(({ metadata }) => metadata.name as string);
  const own = { "firedrill.dev/run": "run-1", "firedrill.dev/environment": "staging" };
  beforeEach(() => {
    aws = new FakeAws();
    world = aws.world();
  });

  it("are deleted, but not the lock, or those of other tools, environments or live runs", async () => {
    lease("firedrill-run-1-api", own);
    lease("firedrill-old-api", { "firedrill.dev/run": "old" }, "2026-11-22T10:00:00.000000Z");
    lease("firedrill-new-api", { "firedrill.dev/run": "new" });
    lease("firedrill-run-2-api", { ...own, "firedrill.dev/environment": "production" });
    lease("firedrill", { "firedrill.dev/lock": "{}" });
    lease("kube-scheduler", {});
    const deleted = await deleteLeftLeases(world, nowMs);
    assert.deepEqual(deleted, {
      leases: [
        { name: "firedrill-run-1-api", namespace: "shop", run: "run-1" },
        { name: "firedrill-old-api", namespace: "shop", run: "old" },
      ],
    });
    assert.deepEqual(left(), ["firedrill-new-api", "firedrill-run-2-api", "firedrill", "kube-scheduler"]);
    assert.deepEqual(await deleteLeftLeases(world, nowMs), { leases: [] });
  });

  it("are looked for in the readable namespaces, which are named, if there are any", async () => {
    lease("firedrill-run-1-api", own);
    aws.kubernetes.readable = ["shop"];
    assert.deepEqual(await deleteLeftLeases(world, nowMs), {
      leases: [{ name: "firedrill-run-1-api", namespace: "shop", run: "run-1" }],
      only: ["shop"],
    });
    aws.kubernetes.readable = [];
    assert.match(String(await deleteLeftLeases(aws.world(), nowMs)), /403 Forbidden/);
  });

  it("are reported with the reason if they can't be deleted", async () => {
    lease("firedrill-run-1-api", own);
    assert.deepEqual(await deleteLeftLeases(await stuck(world), nowMs), {
      leases: [{ name: "firedrill-run-1-api", namespace: "shop", run: "run-1", failure: "said 403 Forbidden" }],
    });
  });
});

describe("etcd keys left by the probes of dead runs", () => {
  it("are listed by run with the command that deletes them, without the markers of alarms", async () => {
    const aws = new FakeAws();
    const world = aws.world();
    const prefix = world.environment.etcd!.prefix;
    for (const key of ["run-1/writes/a", "run-1/writes/b", "run-2/history/x/y", "alarms/8e9e05c52164694d"])
      aws.etcd.keys.set(prefix + key, "{}");
    aws.etcd.keys.set("theirs/run-3/writes/a", "{}");
    const left = await findLeftKeys(world);
    assert.deepEqual(
      left.map(({ run, count }) => [run, count]),
      [
        ["run-1", 2],
        ["run-2", 1],
      ],
    );
    assert.match(left[0]!.todo, new RegExp(`^etcdctl .* del --prefix ${prefix}run-1/$`));
  });
});
