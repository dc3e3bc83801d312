import assert from "node:assert/strict";
import { once } from "node:events";
import networkCut from "../../runner/faults/machines/network-cut/network-cut.ts";
import { addresses, twoMachines, type Machine, type TwoMachines } from "./two-machines.ts";
import { eventually, patiently } from "../eventually.ts";

const port = 7000;
/** Accepts connections, and prints the datagrams that arrive. */
const listener = `
require('net').createServer((socket) => socket.end()).listen(${port});
require('dgram').createSocket('udp4').on('message', (text) => console.log(String(text))).bind(${port}, () => console.log('up'))`;

const select = { names: ["here"] };
const other = (machine: Machine): Machine => (machine === "here" ? "there" : "here");

describe("network-cut", () => {
  let machines: TwoMachines;
  const heard = { here: [] as string[], there: [] as string[] };
  /** Connections that should fail get a shorter timeout. */
  const connects = (from: Machine, withinSeconds = 10): boolean =>
    machines.can(from, `timeout ${withinSeconds} bash -c ': < /dev/tcp/${addresses[other(from)]}/${port}'`);
  /** Sends a datagram each way. */
  const send = (text: string): void => {
    for (const from of ["here", "there"] as const)
      machines.can(from, `bash -c 'echo ${text} > /dev/udp/${addresses[other(from)]}/${port}'`);
  };
  /** Waits for a datagram that comes after all others. */
  const hear = async (last: string): Promise<void> => {
    await eventually(
      "the last datagram on both sides",
      () => heard.here.includes(last) && heard.there.includes(last),
      patiently,
    );
  };

  beforeEach(async () => {
    machines = await twoMachines();
    for (const machine of ["here", "there"] as const) {
      heard[machine] = [];
      const child = machines.start(machine, process.execPath, "-e", listener);
      child.stdout!.on("data", (text: Buffer) => heard[machine].push(...String(text).trim().split("\n")));
      await once(child.stdout!, "data");
    }
  });
  afterEach(() => machines.end());

  it("drops packets both ways, observes that, and leaves nothing behind", async () => {
    const one = machines.underTest(networkCut);
    assert.ok(connects("here") && connects("there"));
    const plan = await one.plan({ select });
    assert.deepEqual(plan.objections, []);
    assert.match(plan.says, /^cut here off from there \(both ways; /);
    await one.inject(plan);
    const [seen] = await one.observe(plan);
    assert.match(
      seen!.says,
      /^here: (1 packet was|([2-9]|[1-9]\d+) packets were) dropped$/,
      "though nobody else has sent anything",
    );
    assert.ok(!connects("here", 1) && !connects("there", 1));
    await one.undo(plan);
    assert.ok(connects("here") && connects("there"));
    assert.ok(machines.can("here", 'test -z "$(nft list tables)" && ! test -e /run/firedrill-faults'));
  });

  it("also cuts off a peer's addresses that the environment doesn't list", async () => {
    assert.ok(
      machines.can("here", "ip addr add 10.8.0.1/24 dev eth0 && ip addr add 172.17.0.1/32 dev eth0") &&
        machines.can("there", "ip addr add 10.8.0.2/24 dev eth0 && ip addr add 172.17.0.1/32 dev eth0"),
    );
    const byOther = (withinSeconds: number): boolean =>
      machines.can("there", `timeout ${withinSeconds} bash -c ': < /dev/tcp/10.8.0.1/${port}'`);
    assert.ok(byOther(10));
    const one = machines.underTest(networkCut, undefined, undefined, "there");
    const plan = await one.plan({ select });
    await one.inject(plan);
    assert.ok(!byOther(1));
    assert.ok(
      !machines.can("here", "nft list ruleset | grep -q 172.17.0.1"),
      "what both have, as a bridge for containers, is left alone",
    );
    await one.undo(plan);
    assert.ok(byOther(10));
  });

  for (const [direction, deaf] of [
    ["in", "here"],
    ["out", "there"],
  ] as const) {
    it(`lets one side be heard with direction: ${direction}`, async () => {
      const one = machines.underTest(networkCut);
      const plan = await one.plan({ select, direction });
      await one.inject(plan);
      send("during");
      assert.ok(!connects("here", 1), "no answer comes through");
      assert.ok((await one.observe(plan))[0]!.took);
      await one.undo(plan);
      send("after");
      await hear("after");
      assert.deepEqual(
        heard[deaf].filter((text) => text === "during"),
        [],
      );
      assert.ok(heard[other(deaf)].includes("during"));
    });
  }

  it("refuses to cut a machine off from itself under another name", async () => {
    assert.ok(machines.can("here", "ip addr add 10.9.0.3/32 dev lo"));
    const one = machines.underTest(networkCut, undefined, { also: "10.9.0.3" });
    const plan = await one.plan({ select });
    assert.deepEqual(
      plan.targets.map(({ name }) => name),
      ["here", "also"],
    );
    assert.deepEqual(plan.objections, [
      "here is the same computer as also, so traffic between them never reaches a network; run the drill where they are separate computers",
    ]);
    assert.deepEqual((await one.plan({ select, peers: { names: ["there"] } })).objections, []);
  });

  it("cuts only the given ports, and has no effect until the platform uses one", async () => {
    const one = machines.underTest(networkCut);
    const plan = await one.plan({ select, ports: [port + 1] });
    await one.inject(plan);
    assert.ok(connects("here") && connects("there"));
    const [unused] = await one.observe(plan);
    assert.equal(unused!.took, false);
    assert.equal(unused!.says, `here: no packet was exchanged with the peers on port ${port + 1}`);
    machines.can("there", `bash -c 'echo hello > /dev/udp/${addresses.here}/${port + 1}'`);
    assert.ok((await one.observe(plan))[0]!.took);
    await one.undo(plan);
  });

  it("cuts off the machine that firedrill connects from, except for its SSH connection", async () => {
    const one = machines.underTest(networkCut, addresses.there);
    const plan = await one.plan({ select });
    const ssh = machines.start(
      "here",
      process.execPath,
      "-e",
      `require('net').createServer((socket) => socket.end()).listen(22, () => console.log('up'))`,
    );
    await once(ssh.stdout!, "data");
    await one.inject(plan);
    assert.ok(!connects("there", 1) && !connects("here", 1));
    assert.ok(machines.can("there", `timeout 10 bash -c ': < /dev/tcp/${addresses.here}/22'`));
    assert.deepEqual(
      (await one.observe(plan)).map(({ took }) => took),
      [true],
    );
    await one.undo(plan);
  });

  it("is over once somebody flushes its rules", async () => {
    const one = machines.underTest(networkCut);
    const plan = await one.plan({ select });
    await one.inject(plan);
    assert.deepEqual(
      (await one.observe(plan)).map(({ took, inForce }) => [took, inForce]),
      [[true, true]],
    );
    assert.ok(machines.can("here", "nft flush ruleset"));
    assert.deepEqual(
      (await one.observe(plan)).map(({ took, inForce }) => [took, inForce]),
      [[false, false]],
    );
    await one.undo(plan);
  });
});
