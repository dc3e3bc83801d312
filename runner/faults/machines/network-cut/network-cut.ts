import { z } from "zod";
import { ExpectedError } from "../../../core/index.ts";
import { changesMachines } from "../changes/change.ts";
import {
  currentAddresses,
  neverOnNetwork,
  peersOf,
  peersSchema,
  peersShape,
  portsSchema,
} from "../network/network-peers.ts";
import {
  checksDefaultRoute,
  checksNames,
  checksRules,
  countsHits,
  hitsInWords,
  knocksAt,
  makesRules,
  onAnyOf,
  onPorts,
  removesRules,
  type PacketEffects,
} from "../network/packet-rules.ts";

const directions = ["both", "in", "out"] as const;

const drop = ["counter drop"];

/** What is dropped. With `in` or `out`, the other direction still works, so open connections hang half-open. */
function effectsOf(direction: (typeof directions)[number]): PacketEffects {
  return { ...(direction === "out" ? {} : { arriving: drop }), ...(direction === "in" ? {} : { leaving: drop }) };
}

const ways = { both: "both ways", in: "incoming packets only", out: "outgoing packets only" };

export default changesMachines({
  name: "network-cut",
  summary: "cuts machines off from others, in one direction or both",
  description:
    "Packets to or from the peers' addresses are dropped on the machines themselves, including those of open connections and containers. The SSH connection of firedrill is not affected.",
  undoneBy: "removing the nftables rules that drop packets",
  involves: ({ select = {}, peers }) => (typeof peers === "object" ? [select, peers] : [select]),
  example: { for: "20s", select: { leader: true }, peers: { role: "etcd" }, direction: "in" },
  schema: z.strictObject({
    peers: z
      .union([peersSchema, z.literal("everything")])
      .optional()
      .describe(
        "The machines to cut them off from, with the same keys as `select`; defaults to the environment's other machines. Machines that are selected together stay connected. `everything` needs `reach.ssh`. It drops all traffic on the interfaces that have a default route or lead to the environment's other machines",
      ),
    direction: z
      .enum(directions)
      .default("both")
      .describe("`in` drops packets from the peers, `out` drops packets to them"),
    ports: portsSchema.optional().describe("Only traffic to or from these ports; defaults to all traffic"),
  }),
  wording: { participle: "cut off" },
  traits: { cutsOffPeers: true },
  settings: z.object({ direction: z.enum(directions), ...peersShape }),
  silences: ({ hosts, ports }) => hosts === undefined && ports === undefined,

  async prepare({ peers, direction, ports, ...spec }, context, targets) {
    if (peers === "everything" && !context.world.environment.reach?.ssh)
      throw ExpectedError.ofFault(
        spec.id,
        "a machine that is cut off from everything can only be reached by SSH; add reach: { ssh: { user: <user> } } to the environment file, in place of any other way",
      );
    const others = peers === "everything" ? undefined : peersOf(spec, peers, targets, context);
    return { settings: { direction, ports, ...others }, current: await currentAddresses(others, targets, context) };
  },

  scripts: (cut, { key }) => ({
    // The check is given the drill's own settings.
    check: `${checksRules(effectsOf(cut.direction))}${"peers" in cut && cut.peers === "everything" ? checksDefaultRoute("name the peers in the drill, such as peers: { role: etcd }") : ""}`,
    preflight: checksNames(cut.hosts),
    begin: makesRules(
      key,
      { hosts: cut.hosts ?? "everybody", known: cut.known, on: onPorts(cut.ports) },
      effectsOf(cut.direction),
    ),
    restore: removesRules(key),
    seen: `${countsHits(key, { absent: "nothing is cut off", knocks: knocksAt(cut.hosts ?? cut.known, cut.ports) })}
if [ "$hits" = 0 ]; then echo 'not no packet was exchanged with the peers${onAnyOf(cut.ports)}'; else echo "took ${hitsInWords("packet")} dropped"; fi`,
  }),

  ports: ({ ports }) => ports,

  objections: ({ hosts }, places) => neverOnNetwork(hosts, places),

  how: ({ peerNames = "everything", direction }) =>
    `from ${peerNames}${direction === "both" ? "" : `; ${ways[direction]}`}`,
  describe: ({ peerNames = "everything but the SSH connection of firedrill", direction, ports }, names) =>
    `cut ${names} off from ${peerNames}${ports ? ` on port ${ports.join(", ")}` : ""} (${ways[direction]}; undone by removing the rules, which the machine does itself if necessary)`,
});
