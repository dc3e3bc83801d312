import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { MeshKind } from "../../../runner/core/index.ts";
import { fingerprint } from "../../../runner/planning/approval.ts";
import { refusalsFor, toleranceInWords } from "../../../runner/planning/index.ts";
import { makePlan } from "../../../runner/planning/plan.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { planning } from "../engine.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { FakeMesh } from "../faults/mesh/fake-mesh.ts";
import { bareWorld, drillOf, kinds, plainFaults, prepared, stopWith } from "./prepared.ts";

function builtIn(name: string, set: Record<string, string> = {}): Scenario {
  const text = readFileSync(new URL(`../../../scenarios/catalogue/${name}.yaml`, import.meta.url), "utf8");
  return loadScenario(text, { file: name, vocabulary: kinds, set: { namespace: "shop", workload: "web", ...set } });
}

/** A mesh with default settings, whose issuer has one pod, on the ninth node. */
function meshed(kind: MeshKind) {
  const aws = new FakeAws();
  const cluster = aws.kubernetes;
  const { webhook } = new FakeMesh(cluster, kind);
  webhook.failurePolicy = "Fail";
  const issuer = cluster.get("pods", kind === "linkerd" ? "identity" : "istiod", "system");
  return {
    cluster,
    issuer,
    setLifetime: (value: string) => (issuer.spec.containers[0].args = [`-identity-issuance-lifetime=${value}`]),
    proxyOf: (pod: string, namespace = "shop") => cluster.get("pods", pod, namespace).spec.containers[0],
    async plan(scenario: Scenario) {
      const [world, inventory] = [aws.world(), aws.inventory()];
      const plan = await makePlan({ scenario, world, kinds, inventory, seed: 1 });
      const identity = { accountId: undefined, etcdClusterId: undefined, clusterUid: "cluster-1" };
      const input = { scenario, environment: world.environment, identity };
      const refusals = refusalsFor({ ...input, inventory, before: inventory, faults: plan.faults, hit: [] });
      return {
        refusal: refusals.filter((one) => one.includes("tolerates")).join("\n"),
        says: plan.faults.flatMap((fault) => toleranceInWords(fault) ?? []).join("\n"),
        warnings: plan.faults.flatMap(({ warnings = [] }) => warnings).filter((one) => one.includes("certificates")),
        hash: fingerprint({ ...input, plan, seed: 1 }),
      };
    },
  };
}

describe("a fault that the platform only tolerates for a time", () => {
  const tolerance = { maxMs: 600_000, resumesMs: 5_000, why: "it leaks", setting: { name: "size", valueMs: 1 } };
  const leaking = stopWith(planning(plainFaults["stop"]!, { tolerance }));
  async function refusalsOf(...faults: object[]): Promise<readonly string[]> {
    const specs = faults.map((fault, at) => ({ id: `f${at}`, kind: "stop", at: 0, overlaps: true as const, ...fault }));
    const scenario = { ...drillOf(specs), recovery: { timeout: 900_000, stableFor: 1_000, undoTimeout: 100_000 } };
    return (await prepared(bareWorld(), { scenario, kinds: leaking })).refusals;
  }

  it("is refused unless its injection, a watchdog's takeover and its undo fit in too", async () => {
    // 600 s, less 30 s for the injection, 30 s for the takeover, 100 s for the undo and 5 s to catch up.
    assert.deepEqual(await refusalsOf({ for: 435_000 }), []);
    for (const fault of [{ for: 436_000 }, {}])
      assert.match(
        (await refusalsOf(fault)).join(),
        /only tolerates 10.min: it leaks; give the fault "for: 435s" or less$/,
      );
  });

  it("counts the minute that an overlap may add, and an earlier fault of the same sort", async () => {
    assert.match((await refusalsOf({ for: 435_000 }, { for: 10_000 })).join(), /^fault f0 .*"for: 375s" or less$/);
    assert.match((await refusalsOf({ for: 300_000 }, { at: 301_000, for: 300_000 })).join(), /^fault f1 .*"for: 134s"/);
  });
});

describe("a fault that takes away a mesh's certificate issuer", () => {
  for (const [kind, tolerated] of [
    ["linkerd", /tolerates 7.h.12.min: deployment\/identity in system issues Linkerd's .* 1d .* 30% of that left$/],
    ["istio", /tolerates 11.h.45.min.*: deployment\/istiod in system issues Istio's .* 1d .* 49% of that left$/],
    ["istio-ambient", /tolerates 12.h: /],
  ] as const)
    it(`is allowed with the defaults of ${kind}, and the plan says for how long`, async () => {
      const mesh = meshed(kind);
      for (const { metadata } of mesh.cluster.all("pods"))
        if (metadata.name.startsWith("ztunnel")) metadata.labels = { app: "ztunnel" };
      const { refusal, says, warnings } = await mesh.plan(builtIn("mesh-identity-down"));
      assert.deepEqual([refusal, warnings], ["", []]);
      assert.match(says, tolerated);
    });

  it("is refused if certificates last a minute, until they last as long as the refusal says", async () => {
    const { setLifetime, plan } = meshed("linkerd");
    const drill = builtIn("mesh-identity-down", { "down-for": "2m" });
    setLifetime("1m0s");
    const short = await plan(drill);
    const advice = /only tolerates 18.s: .* raise identity.issuer.issuanceLifetime .* to at least (\d+)m$/;
    assert.match(short.refusal, advice);
    const minutes = Number(advice.exec(short.refusal)![1]);
    setLifetime(`${minutes - 1}m`);
    assert.notEqual((await plan(drill)).refusal, "");
    setLifetime(`${minutes}m`);
    const long = await plan(drill);
    assert.deepEqual([long.refusal, long.hash], ["", short.hash]);
  });

  it("is refused well within the lifetime, and names the parameter's longest value", async () => {
    const { setLifetime, plan } = meshed("linkerd");
    setLifetime("1h0m0s");
    const refusalFor = async (time: string) =>
      (await plan(builtIn("mesh-identity-down", { "down-for": time }))).refusal;
    const [, most = ""] =
      /only tolerates 18.min: .*; use --set down-for=(\w+) or less$/.exec(await refusalFor("15m")) ?? [];
    assert.equal(await refusalFor(most), "");
    assert.notEqual(await refusalFor(`${most}1ms`), "");
  });

  const ofIssuer = { namespace: "system", owner: "deployment/identity" };
  const drillWith = (fault: object) => drillOf([{ id: "f", kind: "", at: 0, ...fault }]);
  const freeze = { kind: "container-signal", signal: "STOP", for: 120_000 };
  const faults: Record<string, [isRefused: boolean, fault: (instance: string) => object]> = {
    "scales it by name": [true, () => ({ kind: "deployment-scale", to: 0, for: 120_000, select: ofIssuer })],
    "freezes its pod": [true, () => ({ ...freeze, select: ofIssuer })],
    "stops its machine": [true, (id) => ({ kind: "instance-stop", for: 120_000, select: { names: [id] } })],
    "kills its pod, which is replaced": [false, () => ({ kind: "pod-kill", select: ofIssuer })],
    "freezes another pod": [false, () => ({ ...freeze, select: { ...ofIssuer, owner: "deployment/destination" } })],
  };
  for (const [what, [isRefused, fault]] of Object.entries(faults))
    it(`${isRefused ? "includes" : "is not"} one that ${what}`, async () => {
      const { cluster, setLifetime, plan } = meshed("linkerd");
      setLifetime("1m");
      const { instanceId } = cluster.cluster().nodes.find(({ name }) => name === "node-9")!;
      assert.equal((await plan(drillWith(fault(instanceId!)))).refusal !== "", isRefused);
    });

  it("has to hit all of its pods, alone or with other faults", async () => {
    const { cluster, issuer, setLifetime, plan } = meshed("linkerd");
    setLifetime("1m");
    const { labels, ownerReferences } = issuer.metadata;
    cluster.pod("identity-2", labels, 8, ownerReferences[0], { metadata: { namespace: "system" } });
    const both = ["a", "b"].map((id) => ({ ...freeze, id, at: 0, select: { ...ofIssuer, pick: 1 } }));
    assert.equal((await plan(drillOf(both.slice(1)))).says, "");
    assert.match((await plan(drillOf(both))).refusal, /^fault a .*\nfault b /);
  });

  it("goes by the Istio proxy whose certificate runs out first, in every drill that stops istiod", async () => {
    const { issuer, proxyOf, plan } = meshed("istio");
    proxyOf("web-3").env = [
      { name: "SECRET_TTL", value: "30m" },
      { name: "SECRET_GRACE_PERIOD_RATIO", value: "0.21" },
    ];
    for (const drill of ["mesh-identity-down", "mesh-injector-down"])
      assert.match((await plan(builtIn(drill))).refusal, /only tolerates 6.min: .* SECRET_TTL .* pod shop\/web-3 /);
    issuer.spec.containers[0].env = [{ name: "ENABLE_CA_SERVER", value: "false" }];
    assert.equal((await plan(builtIn("mesh-identity-down"))).says, "");
  });

  it("is planned with a warning if the lifetime can't be read", async () => {
    const linkerd = meshed("linkerd");
    linkerd.setLifetime("$(LIFETIME)");
    const fromMap = meshed("istio");
    fromMap.proxyOf("web-1").env = [{ name: "SECRET_TTL", valueFrom: { configMapKeyRef: { name: "c", key: "k" } } }];
    const forbidden = meshed("istio");
    forbidden.cluster.readable = ["shop", "system"];
    for (const [mesh, drill, why] of [
      [linkerd, builtIn("mesh-identity-down"), /pod system\/identity is \$\(LIFETIME\)/],
      [fromMap, builtIn("mesh-identity-down"), /pod shop\/web-1 has no plain value for SECRET_TTL/],
      [forbidden, drillWith({ ...freeze, select: { ...ofIssuer, owner: "deployment/istiod" } }), /only shop, system/],
    ] as const) {
      const { refusal, warnings } = await mesh.plan(drill);
      assert.equal(refusal, "");
      assert.match(warnings.join(), why);
    }
  });
});
