import assert from "node:assert/strict";
import { deleteLeftLeases } from "../../../runner/recovery/sweep.ts";
import type { World } from "../../../runner/platform/world.ts";
import { FakeAws } from "../faults/fake-aws.ts";
import { failure } from "../faults/fake-kubernetes.ts";

const nowMs = Date.parse("2026-11-23T10:00:00Z");

describe("the Leases that probes of dead runs have left", () => {
  let aws: FakeAws;
  let world: World;
  const lease = (name: string, annotations: Record<string, string>, renewTime = "2026-11-23T09:59:00.000000Z"): void =>
    void aws.kubernetes.put("leases", { metadata: { name, namespace: "shop", annotations }, spec: { renewTime } });
  const left = (): string[] =>
    [...aws.kubernetes.objects.keys()].filter((key) => key.startsWith("leases ")).map((key) => key.split("/")[1]!);
  const own = { "firedrill.dev/run": "run-1", "firedrill.dev/environment": "staging" };
  beforeEach(() => {
    aws = new FakeAws();
    world = aws.world();
    own["firedrill.dev/environment"] = world.environment.name;
  });

  it("are deleted, and no others: not the lock, not those of other tools, environments and live runs", async () => {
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

  it("are looked for in the namespaces that these credentials may read, and it is said which, or that there is none", async () => {
    lease("firedrill-run-1-api", own);
    aws.kubernetes.readable = ["shop"];
    assert.deepEqual(await deleteLeftLeases(world, nowMs), {
      leases: [{ name: "firedrill-run-1-api", namespace: "shop", run: "run-1" }],
      only: ["shop"],
    });
    aws.kubernetes.readable = [];
    assert.match(String(await deleteLeftLeases(aws.world(), nowMs)), /403 Forbidden/);
  });

  it("are told with the reason where they cannot be deleted", async () => {
    lease("firedrill-run-1-api", own);
    const client = await world.kubernetes();
    const stuck = {
      ...world,
      kubernetes: async () => ({ ...client, remove: async () => Promise.reject(failure(403, "Forbidden")) }),
    };
    assert.deepEqual(await deleteLeftLeases(stuck, nowMs), {
      leases: [{ name: "firedrill-run-1-api", namespace: "shop", run: "run-1", failure: "said 403 Forbidden" }],
    });
  });
});
