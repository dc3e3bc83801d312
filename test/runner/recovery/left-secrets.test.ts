import assert from "node:assert/strict";
import type { KubernetesRequest } from "../../../runner/platform/index.ts";
import type { World } from "../../../runner/platform/world.ts";
import { deleteLeftSecrets } from "../../../runner/recovery/sweep.ts";
import { sharedSecret } from "../../../runner/recovery/watchdog/secret.ts";
import { FakeAws } from "../faults/fake-aws.ts";
import { failure } from "../faults/fake-kubernetes.ts";

const lease = { namespace: "ops", name: "firedrill" };

describe("the Secrets that watchdogs of dead runs have left", () => {
  let aws: FakeAws;
  let world: World;
  const left = (): string[] => aws.kubernetes.all("secrets").map(({ metadata }) => metadata.name as string);

  /** As a harness makes it. */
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

  it("are deleted, and no others: not those of other tools, environments, locks and namespaces", async () => {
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

  it("go with the Job of a watchdog that has nothing left to undo; one that was deleted meanwhile is none", async () => {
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

  it("are looked for only where watchdogs are in the cluster, and it is said where that is not allowed", async () => {
    aws.kubernetes.readable = [];
    assert.match(String(await deleteLeftSecrets(world)), /403 Forbidden/);
    assert.deepEqual(await deleteLeftSecrets(aws.world()), []);
  });

  it("are told with the reason where they cannot be deleted", async () => {
    await secret("firedrill-watchdog-1", { name: world.environment.name, lock: { lease } }, "run-1");
    const client = await world.kubernetes();
    const stuck = {
      ...world,
      kubernetes: async () => ({ ...client, remove: async () => Promise.reject(failure(403, "Forbidden")) }),
    };
    assert.deepEqual(await deleteLeftSecrets(stuck), [
      { namespace: "ops", name: "firedrill-watchdog-1", run: "run-1", failure: "said 403 Forbidden" },
    ]);
  });
});
