import assert from "node:assert/strict";
import instanceIsolate from "../../../../runner/faults/aws/instance-isolate/instance-isolate.ts";
import instanceReboot from "../../../../runner/faults/aws/instance-reboot/instance-reboot.ts";
import zonePartition from "../../../../runner/faults/aws/zone-partition/zone-partition.ts";
import type { MachineRef, RegisteredTarget, TcpResult, World } from "../../../../runner/platform/index.ts";
import type { Fault } from "../../../../runner/kinds/index.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import { FakeAws } from "./fake-aws.ts";
import { selecting, underTest } from "../fault-under-test.ts";

const peer4 = { select: { names: ["peer-4"], zone: "eu-west-1b" } };
const cluster = { kubernetes: { kubeconfig: "/etc/kubeconfig", context: "staging" } };

/** Nine machines without etcd. Tests say what the network does, whatever the fault asked of AWS. */
function platform(fault: Fault, environment: object = {}) {
  const aws = new FakeAws();
  for (const [index, one] of [...aws.instances.values()].entries())
    Object.assign(one, { address: `10.200.${Math.floor(index / 3)}.${index + 1}` });
  const network = {
    zoneB: "open" as TcpResult,
    elsewhere: "open" as TcpResult,
    ownAddress: "192.0.2.1",
    ranOn: new Set<string>(),
    target: undefined as Omit<RegisteredTarget, "id"> | undefined,
  };
  const dial = (host: string): TcpResult => (host.startsWith("10.200.1.") ? network.zoneB : network.elsewhere);
  const group = { arn: "web", name: "web", targetType: "instance", balancers: ["front"], noticedMs: 25_000 };
  const world = {
    ...aws.world(),
    environment: sampleEnvironment({ etcd: undefined, ...environment }),
    tcp: async () => ({ dial: async (host: string) => dial(host), sourceAddress: async () => network.ownAddress }),
    loadBalancing: async () => ({
      targetGroups: async () => [group],
      targets: async () => (network.target ? [{ id: "i-4", checkPort: 8080, ...network.target }] : []),
    }),
    machines: async () => ({
      async run({ id }: MachineRef, script: string) {
        network.ranOn.add(id);
        const tries = [...script.matchAll(/^try (\d+) (\S+) 8080 &$/gm)];
        const lines = tries.map(([, index, host]) => `${index} shut ${dial(host!)}`.replace("shut open", "open"));
        return { exitCode: 0, output: lines.join("\n") };
      },
    }),
  } as unknown as World;
  const inventory = aws.inventory.bind(aws);
  aws.inventory = () => ({ ...inventory(), etcd: undefined });
  const node = (n: number, status: string, bootID = "first") =>
    aws.kubernetes.put("nodes", {
      metadata: { name: `node-${n}` },
      spec: { providerID: `aws:///zone/i-${n}` },
      status: { conditions: [{ type: "Ready", status }], nodeInfo: { bootID } },
    });
  return { ...underTest(fault, aws, world), network, node };
}

describe("a fault's effect without etcd", () => {
  for (const [kind, fault, spec] of [
    ["zone-partition", zonePartition, { ...peer4, scope: "all" }],
    ["instance-isolate", instanceIsolate, peer4],
    ["instance-reboot", instanceReboot, peer4],
  ] as const) {
    it(`${kind} is seen when its port falls silent, and the port has to answer again`, async () => {
      const { network, ...one } = platform(fault);
      const plan = await one.plan({ ...spec, port: 8080 });
      assert.deepEqual([plan.verifiedBy, plan.unobservable], ["connecting from firedrill to port 8080", undefined]);
      await one.inject(plan);
      assert.deepEqual((await one.seen(plan))[0], [false, "peer-4 still answers firedrill on port 8080"]);
      network.zoneB = "timeout";
      assert.ok((await one.took(plan)).every(Boolean));
      assert.equal((await one.missing(plan))[0], "peer-4 no longer answers firedrill on port 8080");
      network.zoneB = "open";
      assert.deepEqual(await one.missing(plan), []);
    });

    it(`${kind} isn't proven by a runner that lost its network, or by machines that were terminated`, async () => {
      const { network, ...one } = platform(fault);
      const plan = await one.plan({ ...spec, port: 8080 });
      Object.assign(network, { zoneB: "timeout", elsewhere: "timeout" });
      assert.ok(!(await one.took(plan)).includes(true));
      await assert.rejects(one.missing(plan), /firedrill can't reach the machines that were not hit either/);
      network.elsewhere = "open";
      for (const { id } of plan.targets) one.aws.instances.get(id)!.state = "terminated";
      assert.ok((await one.observe(plan)).every(({ took, inForce }) => !took && inForce));
      assert.deepEqual(await one.missing(plan), []);
    });

    it(`${kind} says what to add, and nothing of etcd`, async () => {
      const { network, plan } = platform(fault);
      assert.match(
        (await plan(spec)).unobservable!,
        /^nothing can show that the machines [a-z ]+; give the fault a port .* 8080, or add reach to the environment file$/,
      );
      network.elsewhere = "timeout";
      assert.match((await plan({ ...spec, port: 80 })).unobservable!, /no other machine answers on port 80/);
      network.zoneB = "timeout";
      assert.match((await plan({ ...spec, port: 80 })).unobservable!, /can't connect to these machines on port 80/);
    });
  }

  it("doesn't take a crashed service for a partition", async () => {
    const { network, ...one } = platform(zonePartition);
    const plan = await one.plan({ ...peer4, scope: "all", port: 8080 });
    network.zoneB = "refused";
    assert.deepEqual(await one.took(plan), [false, false, false]);
  });

  it("checks a cut between zones from the runner only if that is in another zone", async () => {
    const { network, plan } = platform(zonePartition);
    assert.match((await plan({ ...peer4, port: 8080 })).unobservable!, /its own connections aren't cut; add reach/);
    network.ownAddress = "10.200.2.99";
    assert.equal((await plan({ ...peer4, port: 8080 })).unobservable, undefined);
  });

  it("checks from a machine in another zone that isn't denied, on the load balancer's port", async () => {
    const { network, ...one } = platform(zonePartition, { reach: { ssm: {} }, deny: { names: ["peer-1"] } });
    network.target = { state: "healthy" };
    const plan = await one.plan(peer4);
    assert.equal(plan.verifiedBy, "connecting from peer-2 (i-2) to port 8080");
    network.target = { state: "unhealthy" };
    assert.deepEqual(await one.took(plan), [false, false, false]);
    network.zoneB = "timeout";
    assert.deepEqual(await one.took(plan), [true, true, true]);
    assert.deepEqual([...network.ranOn], ["i-2"]);
  });

  it("goes by a load balancer's health checks, unless the machine answered them", async () => {
    const { network, ...one } = platform(instanceIsolate);
    network.target = { state: "healthy" };
    assert.match(
      (await one.plan({ ...peer4, for: 10_000 })).unobservable!,
      /can take 25s, and the fault only lasts 10s/,
    );
    const plan = await one.plan(peer4);
    assert.deepEqual([plan.verifiedBy, plan.unobservable], ["the health checks of target group web", undefined]);
    for (const [target, took] of [
      [{ state: "healthy" }, false],
      [{ state: "draining" }, false],
      [{ state: "unhealthy", reason: "Target.ResponseCodeMismatch" }, false],
      [{ state: "unhealthy", reason: "Target.Timeout" }, true],
    ] as const) {
      network.target = target;
      assert.deepEqual(await one.took(plan), [took], JSON.stringify(target));
    }
  });

  it("goes by a node's heartbeats, as long as other nodes send theirs", async () => {
    const one = platform(instanceIsolate, cluster);
    const plan = await one.plan(peer4);
    one.node(4, "False");
    assert.deepEqual(await one.took(plan), [false]);
    one.node(4, "Unknown");
    assert.deepEqual(await one.took(plan), [true]);
    for (let n = 1; n <= 9; n += 1) one.node(n, "Unknown");
    assert.deepEqual(await one.took(plan), [false]);
  });

  it("sees a reboot in a node's boot id, and doesn't infer that of another machine", async () => {
    const one = platform(instanceReboot, cluster);
    one.node(4, "True");
    const [alone, both] = [await one.plan(peer4), await one.plan(selecting("peer-4", "peer-5"))];
    assert.deepEqual(await one.seen(alone), [[false, "peer-4 has not restarted"]]);
    one.node(4, "True", "second");
    assert.deepEqual([alone.unobservable, await one.took(alone)], [undefined, [true]]);
    assert.deepEqual(await one.took(both), [true, false]);
  });
});
