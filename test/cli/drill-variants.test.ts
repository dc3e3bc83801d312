import assert from "node:assert/strict";
import { chooseDrill } from "../../cli/drills/drill.ts";
import { candidates } from "../../cli/gameday/drills.ts";
import { environmentSchema } from "../../runner/environment/environment.ts";
import { measureOf } from "../../runner/history/baseline.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { drillFingerprint } from "../../runner/planning/approval.ts";

const kinds = await loadKinds();
const etcd = { endpoints: ["http://127.0.0.1:2379"], clusterId: "cafe" };
const aws = { region: "eu-west-1", accountId: "123456789012" };
const kubernetes = { kubeconfig: "/etc/kubeconfig", context: "staging" };
const hosts = { reach: { ssh: {} }, machines: [{ name: "m1" }] };
const environment = (keys: object) => environmentSchema.parse({ name: "here", etcd, ...keys });
const load = async (name: string, keys?: object, ...set: string[]) =>
  (await chooseDrill(name, kinds, { set }, keys && environment(keys))).scenario;

describe("the basic etcd drills", () => {
  it("keep their released baselines and approvals on EC2", async () => {
    const released = {
      "etcd-leader-loss": ["cd667e7145b3", "a341cb865ed345e7"],
      "etcd-member-loss": ["3f67c14a7d77", "58393e3105f399d9"],
      "etcd-quorum-loss": ["32aa986f5288", "1b45e294a4ca2295"],
    };
    for (const [name, hashes] of Object.entries(released)) {
      const drill = await load(name, { aws });
      assert.deepEqual([measureOf(drill), drillFingerprint(drill, environment({ aws })).slice(-16)], hashes);
    }
  });

  for (const [where, keys, kind] of [
    ["in a temporary lab", undefined, "instance-terminate"],
    ["on AWS, whatever else there is", { aws, kubernetes, ...hosts }, "instance-terminate"],
    ["on hosts", hosts, "process-pause"],
    ["on hosts beside Kubernetes", { kubernetes, ...hosts }, "process-pause"],
    ["in pods", { kubernetes }, "container-signal"],
    ["in pods on AWS", { aws, kubernetes, etcd: { ...etcd, runsOn: "pods" } }, "container-signal"],
  ] as const)
    it(`take the quorum with ${kind} ${where}`, async () =>
      assert.equal((await load("etcd-quorum-loss", keys)).faults[0]!.kind, kind));

  it("accept a variant's parameter in validate, but not on another platform", async () => {
    await load("etcd-quorum-loss", undefined, "continues-after=5s");
    await assert.rejects(load("etcd-quorum-loss", { aws }, "continues-after=5s"), /doesn't declare/);
  });
});

describe("the drills on nodes and on the control plane", () => {
  const etcdOn = (runsOn: string) => ({ etcd: { ...etcd, runsOn } });
  for (const [where, keys, ofNode, ofQuorum] of [
    ["on AWS", { aws, ...hosts }, "node-loss", "instance-terminate"],
    ["on hosts", hosts, "network-cut", "process-pause"],
    ["on hosts without etcd", { ...hosts, etcd: undefined }, "network-cut", "process-pause"],
    ["on hosts, with etcd in pods", { ...hosts, ...etcdOn("pods") }, "network-cut", "instance-terminate"],
    ["on AWS, with etcd on hosts", { aws, ...hosts, ...etcdOn("hosts") }, "node-loss", "process-pause"],
  ] as const)
    it(`use ${ofNode} and ${ofQuorum} ${where}`, async () => {
      const variantFor = environment({ kubernetes, ...keys });
      const drills = ["node-loss", "control-plane-quorum-loss"].map((name) => chooseDrill(name, kinds, { variantFor }));
      const used = (await Promise.all(drills)).map(({ scenario }) => scenario.faults[0]!.kind);
      assert.deepEqual(used, [ofNode, ofQuorum]);
    });
});

describe("a parameter with an example", () => {
  it("has to be set for a run", () =>
    assert.rejects(load("process-kill", hosts, "machine=m1"), /needs --set unit=… --set url=…\n.*or set port/));

  it("is reported as mistyped, not as missing", () =>
    assert.rejects(load("process-kill", hosts, "machin=m1"), /did you mean machine/));

  it("gives way to an alternative", async () => {
    const { faults } = await load("process-kill", hosts, "machine=m1", "url=http://127.0.0.1/", "port=80");
    assert.deepEqual(faults[0]!["process"], { port: 80 });
  });

  it("keeps its drill out of a game day's draw", async () => {
    const drawn = (await candidates(kinds, environment(hosts))).map(({ drill }) => drill);
    assert.deepEqual([drawn.includes("etcd-leader-loss"), drawn.includes("process-kill")], [true, false]);
  });
});
