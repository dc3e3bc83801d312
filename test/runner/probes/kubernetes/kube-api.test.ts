import assert from "node:assert/strict";
import { KubernetesFailure } from "../../../../runner/platform/kubernetes/failure.ts";
import kubeApi from "../../../../runner/probes/kubernetes/kube-api/kube-api.ts";
import type { World } from "../../../../runner/platform/world.ts";
import { refused } from "../../fake-kubernetes-api.ts";
import { openOnCluster } from "./sample-cluster.ts";
import { check, undoContext } from "../aws/sample-fleet.ts";

describe("kube-api", () => {
  it("reads and writes its own Lease as two streams, and removes it at the end", async () => {
    const { open, api, close, clock } = await openOnCluster(kubeApi);
    assert.deepEqual(
      open.streams.map(({ name }) => name),
      ["mine/read", "mine/write"],
    );
    for (const stream of open.streams) assert.equal((await clock.until(check(stream))).value, "good");
    await close();
    const made = api.requests.filter(({ resource }) => resource === "leases");
    assert.deepEqual(
      made.map(({ verb }) => verb),
      ["create", "get", "patch", "delete"],
    );
    assert.ok(made.every(({ namespace, name }) => namespace === "shop" && name === "firedrill-run-1-mine"));
  });

  it("changes the Lease with each write, since a write that changes nothing is not stored", async () => {
    const { open, api, close, clock } = await openOnCluster(kubeApi);
    for (let write = 0; write < 3; write += 1) await clock.until(check(open.streams[1]!));
    const bodies = api.requests.filter(({ verb }) => verb === "patch").map(({ body }) => JSON.stringify(body));
    assert.equal(new Set(bodies).size, 3);
    await close();
  });

  it("is bad, with a short reason, when the API refuses or is unreachable", async () => {
    const { open, api, close, clock } = await openOnCluster(kubeApi);
    const write = () => clock.until(check(open.streams[1]!));
    api.down = new KubernetesFailure("patch leases: gave up", { status: 504, reason: "Timeout", exitCode: 4 });
    assert.deepEqual(await write(), { value: "bad", why: "504 Timeout" });
    api.down = refused();
    assert.deepEqual(await write(), { value: "bad", why: "ECONNREFUSED" });
    await close();
  });

  it("says what to delete if it couldn't clean up", async () => {
    const { api, context, close } = await openOnCluster(kubeApi);
    api.down = refused();
    await close();
    assert.match(
      context.notes.join(),
      /kubectl --kubeconfig \/k --context c -n shop delete lease firedrill-run-1-mine/,
    );
    assert.equal(context.lefts[0]!.cleaned, false);
  });

  it("records its Lease before creating it, so that recover can delete it", async () => {
    const { clock, api, context, close } = await openOnCluster(kubeApi);
    const record = { namespace: "shop", lease: "firedrill-run-1-mine" };
    assert.deepEqual(context.lefts, [{ record, cleaned: false }]);
    const undone = kubeApi.undo!(record, undoContext(context));
    assert.equal(await clock.until(undone), "deleted the Lease firedrill-run-1-mine in namespace shop");
    assert.deepEqual(
      api.requests.filter(({ resource }) => resource === "leases").map(({ verb }) => verb),
      ["create", "delete"],
    );
    assert.deepEqual(kubeApi.byHand!(record, context.world.environment), [
      "kubectl --kubeconfig /k --context c -n shop delete lease firedrill-run-1-mine",
    ]);
    await close();
    assert.equal(context.lefts[0]!.cleaned, true);
  });

  it("removes its Lease even if the creation got no answer", async () => {
    const verbsWhen = async (error: Error): Promise<string[]> => {
      const verbs: string[] = [];
      const request = async ({ verb }: { verb: string }): Promise<object> => {
        verbs.push(verb);
        if (verb === "create") throw error;
        return {};
      };
      await assert.rejects(
        openOnCluster(
          kubeApi,
          {},
          { world: { kubernetes: async () => ({ connection: { request } }) } as unknown as Partial<World> },
        ),
        /probe mine: /,
      );
      return verbs;
    };
    assert.deepEqual(await verbsWhen(refused()), ["create", "delete"]);
    assert.deepEqual(
      await verbsWhen(new KubernetesFailure("gave up", { status: 504, reason: "Timeout", exitCode: 4 })),
      ["create", "delete"],
    );
    assert.deepEqual(await verbsWhen(new KubernetesFailure("no", { status: 403, reason: "Forbidden", exitCode: 2 })), [
      "create",
    ]);
  });
});
