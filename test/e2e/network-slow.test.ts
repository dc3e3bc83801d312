import assert from "node:assert/strict";
import { once } from "node:events";
import networkSlow from "../../runner/faults/machines/network-slow/network-slow.ts";
import { addresses, twoMachines, type TwoMachines } from "./two-machines.ts";

const port = 7000;
/** Prints each connection's byte count and duration when it closes. */
const listener = `
require('net').createServer((socket) => {
  const from = performance.now();
  let bytes = 0;
  socket.on('data', (chunk) => (bytes += chunk.length)).on('end', () => console.log(bytes, Math.round(performance.now() - from)));
}).listen(${port}, () => console.log('up'))`;

describe("network-slow", () => {
  let machines: TwoMachines;
  beforeEach(async () => {
    machines = await twoMachines();
    assert.ok(machines.can("here", `ip route add default via ${addresses.there}`));
  });
  afterEach(() => machines.end());

  const isAsBefore = (): boolean =>
    machines.can(
      "here",
      'test -z "$(nft list tables)" && ! tc qdisc show | grep -q htb && ! test -e /run/firedrill-faults',
    );
  const connects = (withinSeconds: number): boolean =>
    machines.can("here", `timeout ${withinSeconds} bash -c ': < /dev/tcp/${addresses.there}/${port}'`);

  it("limits bandwidth, and observes the queued packets", async () => {
    const child = machines.start("there", process.execPath, "-e", listener);
    await once(child.stdout!, "data");
    const one = machines.underTest(networkSlow);
    const plan = await one.plan({ select: { names: ["here"] }, bandwidth: "2mbit" });
    assert.deepEqual(plan.objections, []);
    await one.inject(plan);
    assert.deepEqual(
      (await one.observe(plan)).map(({ took }) => took),
      [false],
      "nobody has sent anything",
    );
    assert.ok(machines.can("here", `head -c 500000 /dev/zero | bash -c 'cat > /dev/tcp/${addresses.there}/${port}'`));
    const [, bytes, ms] = /^(\d+) (\d+)/.exec(String((await once(child.stdout!, "data"))[0]))!;
    assert.equal(Number(bytes), 500_000);
    assert.ok(Number(ms) > 1_500, `half a megabyte takes two seconds, not ${ms} ms`);
    assert.deepEqual(
      (await one.observe(plan)).map(({ took }) => took),
      [true],
    );
    await one.undo(plan);
    assert.ok(isAsBefore());
  });

  for (const [ports, gets] of [
    [[port], false],
    [[port + 1], true],
  ] as const) {
    it(`loses packets to and from the peers on the ports that it is given: ${gets ? "others" : "these"}`, async () => {
      const child = machines.start("there", process.execPath, "-e", listener);
      await once(child.stdout!, "data");
      const one = machines.underTest(networkSlow);
      const plan = await one.plan({ select: { names: ["here"] }, peers: { names: ["there"] }, loss: "100%", ports });
      assert.deepEqual(plan.objections, []);
      await one.inject(plan);
      assert.equal(connects(gets ? 10 : 1), gets);
      assert.deepEqual(
        (await one.observe(plan)).map(({ took }) => took),
        [!gets],
        "it only takes effect if the platform uses those ports",
      );
      await one.undo(plan);
      assert.ok(isAsBefore());
    });
  }

  it("drops packets between the platform's machines, even off the default route", async () => {
    assert.ok(
      machines.can(
        "here",
        "ip link add wan type veth peer name isp && ip addr add 10.8.0.1/24 dev wan && ip link set isp up && ip link set wan up && ip route replace default via 10.8.0.2",
      ),
    );
    await once(machines.start("there", process.execPath, "-e", listener).stdout!, "data");
    assert.ok(connects(10));
    const one = machines.underTest(networkSlow, undefined, { six: "2001:db8::9", gone: "gone.invalid" });
    const plan = await one.plan({ select: { names: ["here"] }, loss: "100%" });
    assert.deepEqual(plan.objections, []);
    await one.inject(plan);
    assert.ok(
      !JSON.stringify(plan.undo).includes(addresses.there),
      "it is still the fault that was approved once another machine has been replaced",
    );
    assert.ok(machines.can("here", `bash -c 'for n in {1..100}; do echo stray > /dev/udp/10.8.0.2/${port}; done'`));
    assert.ok(!connects(1));
    const [{ took, says } = assert.fail()] = await one.observe(plan);
    assert.ok(took);
    assert.ok(Number(/(\d+) packet/.exec(says)![1]) < 100, `strays are no proof: ${says}`);
    await one.undo(plan);
    assert.ok(isAsBefore());
  });

  it("says in the plan that there is no default route, and what to do", async () => {
    assert.ok(machines.can("here", "ip route del default"));
    const one = machines.underTest(networkSlow);
    const select = { names: ["here"] };
    assert.deepEqual((await one.plan({ select, loss: "20%" })).objections, [
      "here: it has no default route: name the peers in the drill, such as peers: { role: etcd }",
    ]);
    assert.deepEqual((await one.plan({ select, loss: "20%", peers: { names: ["there"] } })).objections, []);
  });

  it("doesn't slow firedrill's own SSH connection", async () => {
    const one = machines.underTest(networkSlow, addresses.there);
    const child = machines.start("here", process.execPath, "-e", listener.replace(String(port), "22"));
    await once(child.stdout!, "data");
    const plan = await one.plan({ select: { names: ["here"] }, loss: "100%" });
    await one.inject(plan);
    assert.ok(machines.can("there", `timeout 5 bash -c ': < /dev/tcp/${addresses.here}/22'`));
    await one.undo(plan);
  });

  it("refuses to replace a custom queueing discipline", async () => {
    assert.ok(machines.can("here", "tc qdisc add dev eth0 root handle 1: tbf rate 1gbit burst 100k latency 50ms"));
    const plan = await machines.underTest(networkSlow).plan({ select: { names: ["here"] }, loss: "10%" });
    assert.match(
      plan.objections.join(),
      /^here: eth0 has a custom qdisc, tbf 1:, which would be lost; remove it first, with: tc qdisc del dev eth0 root$/,
    );
  });
});
