import assert from "node:assert/strict";
import type { Instance, Pod } from "../../../../runner/core/inventory.ts";
import { MachineUnreachable } from "../../../../runner/platform/machines/way.ts";
import { clientOf } from "../../../../runner/platform/machines/client.ts";
import type { World } from "../../../../runner/platform/world.ts";
import separated from "../../../../runner/probes/security/separated/separated.ts";
import { sampleEnvironment, samplePlatform, samplePod } from "../../sample-platform.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, sampleContext, watching } from "../aws/sample-fleet.ts";
import type { HitTarget } from "../../../../runner/kinds/probe.ts";

/** Two shop pods in each of two zones, and one vault pod, which also has an IPv6 address. */
function samplePods(): Pod[] {
  const pod = (namespace: string, name: string, zone: string, address: string, addresses: string[] = []): Pod =>
    samplePod(name, { namespace, zone, address, addresses, node: `node-${zone}`, workload: `deployment/${namespace}` });
  return [
    ...["a", "b"].flatMap((zone) => [1, 2].map((n) => pod("shop", `web-${zone}${n}`, zone, `10.1.0.${n}`))),
    pod("vault", "vault-1", "a", "10.1.0.9", ["10.1.0.9", "fd00::9"]),
  ];
}

/** The sample machines: the first in each zone is the vault, which the others must not reach. */
async function setUp(spec: object = {}) {
  const clock = simulatedClock();
  const isVault = (n: number): boolean => n % 3 === 1;
  const view = {
    instances: samplePlatform({
      instance: (n) => ({ roles: [isVault(n) ? "vault" : "web"], addresses: [`fd00::${n}`, "a.name"] }),
    }).instances as Instance[],
    groups: [],
    askedMs: 0,
    seenMs: 0,
  };
  /** The `from host port` combinations that get through. */
  const holes = new Set<string>();
  const silent = new Set<string>();
  const never = new Set<string>();
  const asked: string[] = [];
  const tried: string[] = [];
  const answerAt = (id: string, script: string): string => {
    asked.push(id);
    const tries = [...script.matchAll(/^try(?:_name)? (\d+) (\S+) (\d+) &$/gm)];
    tried.push(...tries.map(([, , host, port]) => `${host} ${port}`));
    return tries
      .map(([, index, host, port]) => `${index} ${holes.has(`${id} ${host} ${port}`) ? "open" : "shut"}`)
      .join("\n");
  };
  const machines = clientOf({
    async run({ id, name }, script) {
      const output = answerAt(id, script);
      if (never.has(id)) return new Promise(() => {});
      if (silent.has(id)) throw new MachineUnreachable(`${name} can't be reached`);
      return { exitCode: 0, output };
    },
  });
  const pods = samplePods();
  const kubernetes = {
    cluster: async () => ({ pods }),
    exec: async ({ pod, command }: { pod: string; command: readonly string[] }) =>
      silent.has(pod) ? { exitCode: undefined, output: "" } : { exitCode: 0, output: answerAt(pod, command.at(-1)!) },
  };
  const platform = watching(view);
  const context = sampleContext(clock, { platform });
  const world = {
    environment: sampleEnvironment({ reach: { local: {} } }),
    machines: async () => machines,
    kubernetes: async () => kubernetes,
  } as unknown as World;
  const probe = await separated.open(
    { kind: "separated", select: { role: "web" }, to: { role: "vault" }, ports: [22, 5432], ...spec },
    { ...context, world },
  );
  return { ask: () => askOnce(probe, clock), holes, silent, never, asked, tried, pods, view, context, clock };
}

describe("separated", () => {
  it("is good while nothing gets through from one machine per zone, on any address or port", async () => {
    const { ask, asked } = await setUp();
    assert.equal((await ask()).value, "good");
    assert.deepEqual(asked, ["i-2", "i-5", "i-8"]);
  });

  it("names who reached whom on which port, also over IPv6 and while another source hangs", async () => {
    const { ask, holes, never } = await setUp();
    never.add("i-2");
    holes.add("i-8 fd00::1 5432");
    const { value, why, detail } = await ask();
    assert.deepEqual([value, why], ["bad", "peer-8 (10.200.1.18) reached peer-1 (fd00::1) on port 5432"]);
    assert.deepEqual(detail, { from: "peer-8 (10.200.1.18)", to: "peer-1", address: "fd00::1", port: 5432 });
  });

  it("checks from one pod per zone to every address of another pod, and names both", async () => {
    const { ask, asked, tried, holes, pods } = await setUp({
      select: { namespace: "shop" },
      to: { namespace: "vault" },
      ports: 8200,
    });
    assert.equal((await ask()).value, "good");
    assert.deepEqual(
      [asked, tried.slice(0, 2)],
      [
        ["web-a1", "web-b1"],
        ["10.1.0.9 8200", "fd00::9 8200"],
      ],
    );
    holes.add("web-b1 fd00::9 8200");
    assert.equal((await ask()).why, "web-b1 reached vault-1 (fd00::9) on port 8200");
    holes.clear();
    pods.push({ ...pods.at(-1)!, uid: "vault-2", name: "vault-2", address: "10.1.0.10", addresses: [] });
    holes.add("web-a1 10.1.0.10 8200");
    assert.equal((await ask()).why, "web-a1 reached vault-2 (10.1.0.10) on port 8200", "one that came later");
  });

  it("is unknown for a pod without a shell, and uses another one next time", async () => {
    const { ask, asked, silent } = await setUp({ select: { namespace: "shop" } });
    silent.add("web-a1");
    assert.deepEqual((await ask()).why, "web-a1 can't be checked: its image has no shell");
    assert.equal((await ask()).value, "good");
    assert.deepEqual(asked, ["web-b1", "web-a2", "web-b1"]);
  });

  it("checks from machines to pods, and from pods to machines", async () => {
    const toPods = await setUp({ to: { namespace: "vault" } });
    toPods.holes.add("i-4 10.1.0.9 5432");
    assert.equal((await toPods.ask()).value, "good", "the vault of machines is not on this side");
    toPods.holes.add("i-5 10.1.0.9 5432");
    assert.equal((await toPods.ask()).why, "peer-5 (10.200.1.15) reached vault-1 (10.1.0.9) on port 5432");
    const fromPods = await setUp({ select: { namespace: "shop" } });
    fromPods.holes.add("web-a1 10.200.1.17 22");
    assert.equal((await fromPods.ask()).why, "web-a1 reached peer-7 (10.200.1.17) on port 22");
  });

  it("also tries a load balancer by name, alone or with other targets", async () => {
    const host = "vault.elb.example.com";
    for (const to of [undefined, { role: "vault" }]) {
      const { ask, holes } = await setUp({ to, hosts: [host] });
      assert.equal((await ask()).value, "good");
      holes.add(`i-8 ${host} 5432`);
      const { why, detail } = await ask();
      assert.equal(why, `peer-8 (10.200.1.18) reached ${host} on port 5432`);
      assert.deepEqual(detail, { from: "peer-8 (10.200.1.18)", to: host, address: host, port: 5432 });
    }
  });

  it("tries a replacement at once, and the old address until then", async () => {
    const { ask, holes, view, context } = await setUp();
    const [vault] = view.instances;
    context.hits.push({ id: "i-1" } as HitTarget);
    view.instances = view.instances.slice(1);
    holes.add(`i-2 ${vault!.address} 22`);
    assert.equal((await ask()).why, "peer-2 (10.200.1.12) reached peer-1 (10.200.1.11) on port 22");
    holes.clear();
    view.instances.push({ ...vault!, id: "i-10", address: "10.200.1.99", state: "pending" });
    holes.add("i-2 10.200.1.99 22");
    assert.equal((await ask()).value, "bad");
  });

  it("is unknown for an unreachable source, and uses another machine next time", async () => {
    const { ask, silent, asked } = await setUp();
    silent.add("i-5");
    const { value, why } = await ask();
    assert.equal(value, "unknown");
    assert.match(why!, /^peer-5 \(10\.200\.1\.15\) can't be checked: peer-5\..* can't be reached$/);
    assert.equal((await ask()).value, "good");
    assert.deepEqual(asked.slice(3), ["i-2", "i-6", "i-8"]);
  });

  it("is unknown when AWS's machine list is stale, and doesn't check from killed machines", async () => {
    const { ask, asked, context, clock } = await setUp({ select: { role: "web", pick: "all" } });
    context.hits.push({ id: "i-5" } as HitTarget);
    assert.equal((await ask()).value, "good");
    assert.deepEqual(asked, ["i-2", "i-3", "i-6", "i-8", "i-9"]);
    await clock.advance(20_000);
    assert.deepEqual((await ask()).why, "the list of machines from AWS is out of date");
  });

  it("refuses a wall with an empty side, and one that would be a port scan", async () => {
    await assert.rejects(setUp({ to: undefined }), /say what must be out of reach/);
    await assert.rejects(setUp({ to: { role: "nosuch" } }), /matches nothing/);
    await assert.rejects(setUp({ select: { role: "vault" } }), /nothing to connect from/);
    await assert.rejects(
      setUp({ ports: Array.from({ length: 60 }, (_, index) => index + 1) }),
      /360 connections .* the maximum is 256/,
    );
  });
});
