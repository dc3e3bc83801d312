import assert from "node:assert/strict";
import dnsFailure from "../../runner/faults/machines/dns-failure/dns-failure.ts";
import networkSlow from "../../runner/faults/machines/network-slow/network-slow.ts";
import { clientOf, type MachinesClient } from "../../runner/platform/machines/client.ts";
import { realTime } from "./fault-here.ts";
import { ownKernelFor, startOwnMachine, type OwnMachine } from "./own-kernel.ts";
import { addresses, onTwoMachines } from "./two-machines.ts";
import { withTools } from "../toolsets.ts";

const dnsPort = 53;
const otherPort = 7000;
const delayMs = 800;
/** For longer than a test may take, so that only the undo ends it. */
const onMachine = { select: { names: ["here"] }, for: 3_600_000 };
const delayed = { ...onMachine, delay: `${delayMs}ms` };

/** Sends each UDP packet back. It goes into the background once it listens. */
const echoServer = `$socket = IO::Socket::INET->new(Proto => "udp", LocalPort => shift) or die $!;
fork and exit;
$socket->send($text) while $socket->recv($text, 512)`;

/** Prints the milliseconds until a packet is back so many times: the fastest of three, as a busy machine delays some. */
const echoClient = `alarm 60;
$socket = IO::Socket::INET->new(Proto => "udp", PeerAddr => shift) or die $!;
for (1 .. 3) {
  $start = time;
  $socket->send("hello");
  $socket->recv($text, 512) // die $! for 1 .. $ARGV[0];
  push @times, 1000 * (time - $start);
}
print((sort { $a <=> $b } @times)[0])`;

/** A machine whose only neighbour, a network namespace, echoes on both ports. */
async function startMachine(...more: string[]): Promise<OwnMachine> {
  const machine = await startOwnMachine({ modules: ["bridge", "veth", "nf_tables", "sch_htb", ...more] });
  await machine.sh(`set -e
ip netns add there
ip link add eth0 type veth peer name eth0 netns there
ip link add br0 up type bridge
ip link set eth0 master br0 up
ip addr add ${addresses.here}/24 dev br0
ip -n there addr add ${addresses.there}/24 dev eth0
ip -n there link set eth0 up
ip route add default via ${addresses.there}
echo 'nameserver ${addresses.there}\noptions timeout:1 attempts:1' > /run/resolv.conf
[ ! -e /etc/resolv.conf ] || mount --bind /run/resolv.conf /etc/resolv.conf
for port in ${dnsPort} ${otherPort}; do ip netns exec there perl -MIO::Socket::INET -e '${echoServer}' $port; done
mkdir /run/bridged
printf '#!/bin/sh\\n%s "$@" | sed s/br0/eth0/\\n' "$(command -v ip)" > /run/bridged/ip
chmod +x /run/bridged/ip`);
  return machine;
}

/**
 * Debian's User-mode Linux has nftables only for bridges. So the faults' rules go into that family, and `ip` names the
 * bridge's port as the route's device. The rules and the tc commands are unchanged; network-slow.test.ts covers `inet`.
 */
function bridged(machine: OwnMachine): MachinesClient {
  return clientOf({
    run: (_target, script) =>
      machine.exec(
        ["sh", "-s"],
        withTools(`PATH=/run/bridged:$PATH\n${script.replaceAll(/(table|element) inet /g, "$1 bridge ")}`),
      ),
  });
}

// Only with a separate kernel can a test choose whether there is netem.
if (ownKernelFor("packet delay, jitter and duplicates")) {
  let machine: OwnMachine;
  const rules = (): Promise<string> => machine.sh("nft list ruleset && tc qdisc show");
  const roundTripMs = async (port: number, copies = 1): Promise<number> =>
    Number(
      await machine.sh(
        `perl -MIO::Socket::INET -MTime::HiRes=time -e '${echoClient}' ${addresses.there}:${port} ${copies}`,
      ),
    );
  const isDelayed = async (port: number): Promise<boolean> => (await roundTripMs(port)) > 0.9 * delayMs;

  describe("on a kernel with netem", () => {
    before(async () => void (machine = await startMachine("sch_netem", "nft_limit")));
    after(() => machine.end());

    for (const [title, fault, spec, delaysOthers] of [
      ["network-slow delays all packets", networkSlow, { ...delayed, jitter: "10ms", bandwidth: "1gbit" }, true],
      ["dns-failure delays only DNS packets", dnsFailure, delayed, false],
    ] as const) {
      it(`${title}, until it is undone`, async () => {
        const before = await rules();
        const one = onTwoMachines(fault, bridged(machine), realTime());
        const plan = await one.plan(spec);
        assert.deepEqual(plan.objections, []);
        await one.inject(plan);
        assert.deepEqual([await isDelayed(dnsPort), await isDelayed(otherPort)], [true, delaysOthers]);
        assert.equal((await one.observe(plan))[0]?.took, true);
        await one.undo(plan);
        assert.equal(await isDelayed(dnsPort), false);
        assert.equal(await rules(), before);
      });
    }

    it("network-slow duplicates packets", async () => {
      const one = onTwoMachines(networkSlow, bridged(machine), realTime());
      const plan = await one.plan({ ...onMachine, duplicates: "100%" });
      await one.inject(plan);
      await assert.doesNotReject(roundTripMs(otherPort, 2), "each packet comes back twice");
      await one.undo(plan);
    });
  });

  describe("on a kernel without netem", () => {
    before(async () => void (machine = await startMachine()));
    after(() => machine.end());

    for (const [kind, fault, instead] of [
      ["network-slow", networkSlow, "loss and bandwidth work without it"],
      ["dns-failure", dnsFailure, "the key answers does not need it"],
    ] as const) {
      it(`${kind} refuses a delay, names an alternative, and leaves nothing if it is injected anyway`, async () => {
        const before = await rules();
        const one = onTwoMachines(fault, bridged(machine), realTime());
        const plan = await one.plan(delayed);
        assert.deepEqual(plan.objections, [
          `here: this kernel has no netem, which delay, jitter and duplicates need; ${instead}`,
        ]);
        await assert.rejects(one.inject(plan), /Specified qdisc kind is unknown/);
        assert.equal(await rules(), before);
      });
    }
  });
}
