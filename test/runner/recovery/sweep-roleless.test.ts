import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { previewSweep, sweep } from "../../../runner/recovery/sweep.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { selecting, underTest } from "../faults/fault-under-test.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";

const kinds = await loadKinds();

describe("a sweep, in an environment where only some instances have a role", () => {
  /** Pauses a process on peer-2, which has these tags, and sweeps. Only peer-1 has a role. */
  async function sweepAfterPause(tags: Record<string, string>, keys: Record<string, unknown> = {}) {
    const [aws, clock] = [new FakeAws(), simulatedClock()];
    const instance = aws.instances.get("i-2")!;
    instance.tags = { ...instance.tags, ...tags };
    const pause = underTest(kinds.faults["process-pause"]!, aws, aws.world(), clock, {
      id: "pause",
      kind: "process-pause",
    });
    await pause.inject(await pause.plan({ ...selecting("peer-2"), process: { name: "etcd" } }), "run-1");

    const client = aws.machines.client();
    const visited = new Set<string>();
    const marks: typeof client.marks = (machine) => (visited.add(machine.id), client.marks(machine));
    const world = {
      ...aws.world(),
      environment: sampleEnvironment({ roles: { etcd: { role: "peer-1.etcd3" } }, reach: { ssh: {} }, ...keys }),
      machines: async () => ({ ...client, marks }),
    };
    const preview = await previewSweep({ world, kinds, clock });
    const { forHuman, skipped } = await clock.until(sweep({ world, kinds, clock, note() {}, onUndone() {} }));
    assert.deepEqual([forHuman, preview.skipped], [[], skipped]);
    return {
      isPaused: aws.machines.isChanged("i-2"),
      visited: [...visited],
      skipped: skipped?.map(({ what }) => what).join(),
    };
  }
  const drills = { drills: "allowed" };

  it("undoes a fault on one that has opted in, and logs in to no other", async () => {
    assert.deepEqual(await sweepAfterPause(drills, { optIn: { tags: drills } }), {
      isPaused: false,
      visited: ["i-1", "i-2"],
      skipped: undefined,
    });
  });

  it("takes the tag chaos: allowed without optIn, and names those that it hasn't searched", async () => {
    const { skipped, ...rest } = await sweepAfterPause({ chaos: "allowed" });
    assert.deepEqual(rest, { isPaused: false, visited: ["i-1", "i-2"] });
    assert.match(skipped!, /^7 instances without a role \(peer-3, .*peer-9\)$/);
  });

  const { aws } = sampleEnvironment();
  const kubernetes = { kubeconfig: "/etc/kubeconfig", context: "staging" };
  for (const [why, keys] of Object.entries({
    "it is denied": { optIn: { tags: drills }, deny: { names: ["peer-2"] } },
    "it is outside aws.scope": { optIn: { tags: drills }, aws: { ...aws, scope: { tags: { team: "shop" } } } },
    "only labels opt in": { optIn: { labels: drills }, kubernetes },
  }))
    it(`leaves one alone that no drill may hit, as ${why}`, async () => {
      assert.deepEqual(await sweepAfterPause(drills, keys), { isPaused: true, visited: ["i-1"], skipped: undefined });
    });
});
