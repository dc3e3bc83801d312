import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import dnsFailure from "../../runner/faults/dns-failure.ts";
import { addresses, twoMachines, type TwoMachines } from "./two-machines.ts";

/** Resolves every name. */
const server = `
const dns = require(${JSON.stringify(createRequire(import.meta.url).resolve("dns-packet"))});
const socket = require('dgram').createSocket('udp4');
socket.on('message', (bytes, from) => {
  const { id, questions } = dns.decode(bytes);
  const answers = questions[0].type === 'A' ? [{ type: 'A', name: questions[0].name, ttl: 1, data: '10.9.9.9' }] : [];
  socket.send(dns.encode({ type: 'response', id, flags: dns.RECURSION_AVAILABLE, questions, answers }), from.port, from.address);
}).bind(53, () => console.log('up'))`;

/** Resolves a name as programs with their own resolver do; prints the address or the error. */
const ask = `
const resolver = new (require('dns').promises.Resolver)({ timeout: 500, tries: 1 });
resolver.setServers(['${addresses.there}']);
resolver.resolve4('shop.example').then(([address]) => console.log(address), ({ code }) => console.log(code))`;

describe("dns-failure", function () {
  this.timeout("2m");
  let machines: TwoMachines;
  beforeEach(async () => {
    machines = await twoMachines();
    assert.ok(
      machines.can(
        "here",
        `ip route add default via ${addresses.there}
      echo 'nameserver ${addresses.there}\noptions timeout:1 attempts:1' > /run/resolv.conf && mount --bind /run/resolv.conf /etc/resolv.conf
      echo 'hosts: files dns' > /run/nsswitch.conf && mount --bind /run/nsswitch.conf /etc/nsswitch.conf`,
      ),
    );
    await once(machines.start("there", process.execPath, "-e", server).stdout!, "data");
  });
  afterEach(() => machines.end());

  /** Root of a user namespace may not change packets. */
  const rewrites = (): boolean => machines.can("there", `nft 'table inet try { chain try { udp checksum set 0; }; }'`);
  /** Through the system's resolver. */
  const resolves = (): boolean => machines.can("here", "getent ahosts shop.example | grep -q 10.9.9.9");
  const answer = async (): Promise<string> =>
    String((await once(machines.start("here", process.execPath, "-e", ask).stdout!, "data"))[0]).trim();

  for (const [answers, code] of [
    ["none", "ETIMEOUT"],
    ["error", "ESERVFAIL"],
    ["nothing", "ENOTFOUND"],
  ] as const) {
    it(`keeps names from resolving with answers: ${answers}`, async () => {
      assert.ok(resolves());
      const one = machines.underTest(dnsFailure);
      const plan = await one.plan({ select: { names: ["here"] }, answers });
      if (answers !== "none" && !rewrites()) {
        assert.match(
          plan.objections.join(),
          /^here: the kernel lacks an nftables feature that this needs: .*Operation not permitted/,
        );
        return;
      }
      assert.deepEqual(plan.objections, []);
      await one.inject(plan);
      assert.deepEqual(
        (await one.observe(plan)).map(({ took }) => took),
        [true],
        "though nobody else has asked for a name",
      );
      assert.ok(!resolves());
      assert.equal(await answer(), code);
      await one.undo(plan);
      assert.ok(resolves());
      assert.equal(await answer(), "10.9.9.9");
    });
  }

  it("delays answers if the kernel has netem, and says so if not", async () => {
    const hasNetem = machines.can("there", "tc qdisc add dev lo root netem delay 1ms");
    const one = machines.underTest(dnsFailure);
    const plan = await one.plan({ select: { names: ["here"] }, delay: "800ms" });
    assert.deepEqual(
      plan.objections,
      hasNetem
        ? []
        : ["here: this kernel has no netem, which delay, jitter and duplicates need; the key answers does not need it"],
    );
    if (!hasNetem) return;
    await one.inject(plan);
    assert.equal(await answer(), "ETIMEOUT", "this resolver waits for half a second");
    await one.undo(plan);
    assert.equal(await answer(), "10.9.9.9");
  });
});
