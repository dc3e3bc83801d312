import { z } from "zod";
import { changesMachines } from "../changes/change.ts";
import {
  neverOnNetwork,
  peersOf,
  peersSchema,
  peersShape,
  portsSchema,
  withOtherAddresses,
  type Peers,
  type PeersSelect,
} from "../network/network-peers.ts";
import {
  checksNames,
  checksRules,
  countsHits,
  hitsInWords,
  knocksAt,
  makesRules,
  onPorts,
  removesRules,
  type PacketEffects,
} from "../network/packet-rules.ts";

const directions = ["both", "in", "out"] as const;

interface Cut {
  readonly direction: (typeof directions)[number];
  readonly ports?: readonly number[];
}

const drop = ["counter drop"];

/** What is dropped. With `in` or `out`, the other direction still works, so open connections hang half-open. */
function effectsOf({ direction }: Cut): PacketEffects {
  return { ...(direction === "out" ? {} : { arriving: drop }), ...(direction === "in" ? {} : { leaving: drop }) };
}

const ways = { both: "both ways", in: "incoming packets only", out: "outgoing packets only" };

export default changesMachines<Cut & { peers?: PeersSelect }, Cut & Peers>({
  summary: "cuts machines off from others, in one direction or both",
  description:
    "Packets to or from the peers' addresses are dropped on the machines themselves, including those of open connections and containers. The SSH connection of firedrill is not affected.",
  undoneBy: "removing the nftables rules that drop packets",
  involves: ({ select = {}, peers }) => (peers ? [select, peers] : [select]),
  example: { for: "20s", select: { leader: true }, peers: { role: "etcd" }, direction: "in" },
  schema: z.strictObject({
    peers: peersSchema
      .optional()
      .describe(
        "The machines to cut them off from, with the same keys as `select`; defaults to the environment's other machines. Machines that are selected together stay connected",
      ),
    direction: z
      .enum(directions)
      .default("both")
      .describe("`in` drops packets from the peers, `out` drops packets to them"),
    ports: portsSchema.optional().describe("Only traffic to or from these ports; defaults to all traffic"),
  }),
  traits: { wording: { participle: "cut off" }, cutsOffPeers: true },
  settings: z.object({ direction: z.enum(directions), ports: portsSchema.exactOptional(), ...peersShape }),

  settle: ({ peers, direction, ports, ...spec }, context, targets) => ({
    direction,
    ...(ports && { ports }),
    ...peersOf(spec, peers, targets, context),
  }),

  around: async ({ hosts }, context, targets) => ({ hosts: await withOtherAddresses(hosts, targets, context) }),

  scripts: (cut, { key }) => ({
    check: checksRules(effectsOf(cut)),
    preflight: checksNames(cut.hosts),
    begin: makesRules(key, { hosts: cut.hosts ?? [], on: onPorts(cut.ports) }, effectsOf(cut)),
    restore: removesRules(key),
    seen: `${countsHits(key, { absent: "nothing is cut off", knocks: knocksAt(cut.hosts, cut.ports) })}
if [ "$hits" = 0 ]; then echo 'not there has been no packet to or from the peers to drop'; else echo "took ${hitsInWords("packet")} dropped"; fi`,
  }),

  ports: ({ ports }) => ports,

  objections: ({ hosts }, places) => neverOnNetwork(hosts, places),

  says: ({ peerNames, direction, ports }, names) =>
    `cut ${names} off from ${peerNames}${ports ? ` on port ${ports.join(", ")}` : ""} (${ways[direction]}; undone by removing the rules, which the machine does itself if necessary)`,
});
