import assert from "node:assert/strict";
import type { JudgedRun } from "../../../../runner/judging/index.ts";
import { defineProbe } from "../../../../runner/kinds/index.ts";
import { EtcdFailure, type EtcdFleet, type EtcdMemberClient } from "../../../../runner/platform/index.ts";
import etcdWrite from "../../../../runner/probes/etcd/etcd-write/etcd-write.ts";
import type { Scenario } from "../../../../scenarios/schema.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service, serviceKinds } from "../../engine.ts";
import { outagesOf } from "../../judging/partial/scene.ts";

type Trouble = "hangs" | "rejects writes" | "is killed" | "is on a dead machine" | "is starting";

const failures: Partial<Record<Trouble, EtcdFailure>> = {
  "rejects writes": new EtcdFailure("answered", "etcdserver: too many requests"),
  "is killed": new EtcdFailure("refused", "connection refused", { unsent: true }),
  "is starting": new EtcdFailure("silent", "no answer", { unsent: true }),
};

/** The second of three members has each of these troubles for 15 s, while the others accept writes. */
async function watch(troubles: readonly Trouble[], drill: Partial<Scenario> = {}): Promise<JudgedRun> {
  const service = new Service();
  const ping = defineProbe({
    ...serviceKinds(service).probes["ping"]!,
    open(_spec, context) {
      const { clock } = context;
      const fromMs = clock.now() + 10_000;
      const member = (name: string): Partial<EtcdMemberClient> => {
        const trouble = () => (name === "m2" ? troubles[Math.floor((clock.now() - fromMs) / 15_000)] : undefined);
        return {
          name,
          async put(_key, _value, timeoutMs) {
            const now = trouble();
            await clock.sleep(now && !failures[now] ? timeoutMs : 2);
            if (now) throw failures[now] ?? new EtcdFailure("silent", "no answer");
          },
          takesConnections: async () => trouble() !== "is killed" && trouble() !== "is on a dead machine",
          deletePrefix: async () => {},
        };
      };
      const fleet = { members: ["m1", "m2", "m3"].map(member), warm: async () => {} } as unknown as EtcdFleet;
      const world = { ...context.world, environment: { etcd: { prefix: "/f/" } }, etcd: async () => fleet };
      const registerCleanup = async () => () => {};
      return etcdWrite.open({ kind: "etcd-write", via: "any" }, { ...context, registerCleanup, world: world as never });
    },
  });
  const watching: Partial<Scenario> = {
    probes: { p: { kind: "ping", every: 100, timeout: 1_000 } },
    faults: [],
    observe: 50_000,
    slos: [{ name: "s", probe: "p", longestOutage: 10_000 }],
  };
  return judge((await runDrill(service, { ...watching, ...drill }, { probes: { ping } })).entries);
}

describe("etcd-write, while one member takes no writes", () => {
  for (const troubles of [["hangs"], ["rejects writes"], ["hangs", "is killed"]] as const)
    it(`reports an outage for the clients of a member that ${troubles.join(", until it ")}`, async () => {
      const run = await watch(troubles);
      const [outage, ...others] = outagesOf(run);
      assert.deepEqual([run.verdict.exitCode, outage!.partial?.clients, others], [1, ["member m2"], []]);
      const { min, max } = outage!.length;
      assert.ok(min <= 15_000 && max >= 15_000 && max - min < 4_000, `${min} to ${max} ms`);
    });

  for (const trouble of ["is killed", "is on a dead machine", "is starting"] as const)
    it(`fails over from a member that ${trouble}`, async () => {
      const run = await watch([trouble], { slos: [{ name: "s", probe: "p", always: true }] });
      assert.equal(run.verdict.exitCode, 0, run.verdict.headline);
    });

  it("fails over from a member that hangs in a drill with faults, which may have hit it", async () => {
    const run = await watch(["hangs"], { observe: undefined, faults: [{ id: "f", kind: "stop", at: 0, for: 40_000 }] });
    assert.deepEqual([run.verdict.exitCode, outagesOf(run)], [0, []]);
  });
});
