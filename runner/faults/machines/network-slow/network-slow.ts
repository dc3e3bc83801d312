import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { share } from "../../../../scenarios/select.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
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
  bitRate,
  checksDefaultRoute,
  checksLanes,
  checksNames,
  checksRules,
  countsHits,
  hitsInWords,
  countsLate,
  endsLanes,
  knocksAt,
  makesRules,
  onAnyOf,
  onPorts,
  removesRules,
  slowEffects,
  startsLanes,
  type Slowness,
} from "../network/packet-rules.ts";

const usualDelayMs = 200;
const withDefault = ({ delay, jitter, loss, duplicates, bandwidth }: Slowness): Slowness =>
  (delay ?? jitter ?? loss ?? duplicates ?? bandwidth) === undefined
    ? { delay: usualDelayMs }
    : { delay, jitter, loss, duplicates, bandwidth };

/** Whether health checks, which by default time out after a second, and a node's heartbeats still get through. */
function isMild({ delay = 0, jitter = 0, loss = "0%", bandwidth = "" }: Slowness): boolean {
  return delay + jitter < 500 && Number.parseFloat(loss) <= 10 && !bandwidth.endsWith("kbit");
}

export default changesMachines({
  name: "network-slow",
  summary: "delays, drops, duplicates or throttles packets on machines",
  description:
    "It affects outgoing packets. `loss` and `bandwidth` also affect incoming ones. Container traffic is included. The SSH connection of firedrill is not affected.",
  undoneBy: "removing the queues and rules that it created",
  involves: ({ select = {}, peers }) => (peers ? [select, peers] : [select]),
  example: { for: "1m", select: { role: "etcd", zone: "any" }, loss: "10%" },
  schema: z.strictObject({
    delay: positiveDuration
      .optional()
      .describe(
        "How long each outgoing packet is delayed; `200ms` if no other effect is given. A request is delayed once for every round trip, including the TCP and TLS handshakes",
      ),
    jitter: positiveDuration.optional().describe("How much the delay varies, up and down"),
    loss: share.optional().describe("The share of packets to drop, in each direction"),
    duplicates: share.optional().describe("The share of packets to send twice"),
    bandwidth: bitRate.optional().describe("The bandwidth limit, such as `10mbit`, in each direction"),
    peers: peersSchema
      .optional()
      .describe(
        "Limits the fault to traffic between the selected machines and these peers. Traffic among the selected machines is then not affected. By default, the fault affects all traffic on the interfaces that have a default route or lead to the environment's other machines",
      ),
    ports: portsSchema.optional().describe("Only traffic to or from these ports; defaults to all traffic"),
  }),
  wording: { clause: "{targets} had {its|their} network degraded" },
  settings: z.object({
    delay: z.number().optional(),
    jitter: z.number().optional(),
    loss: share.optional(),
    duplicates: share.optional(),
    bandwidth: bitRate.optional(),
    ...peersShape,
  }),

  async prepare({ delay, jitter, loss, duplicates, bandwidth, ports, peers, ...spec }, context, targets) {
    const others = peers && peersOf(spec, peers, targets, context);
    return {
      settings: { delay, jitter, loss, duplicates, bandwidth, ports, ...others },
      current: await currentAddresses(others, targets, context),
    };
  },

  scripts({ hosts, known, ports, ...settings }, { key }) {
    const slowness = withDefault(settings);
    const effects = slowEffects(key, slowness);
    return {
      check: `${checksRules(effects)}${"peers" in settings ? "" : checksDefaultRoute("name the peers in the drill, such as peers: { role: etcd }")}\n${checksLanes(key, slowness, "loss and bandwidth work without it")}`,
      preflight: checksNames(hosts),
      begin: `${makesRules(key, { hosts: hosts ?? "everybody", known, on: onPorts(ports) }, effects)}\n${startsLanes(key, slowness, hosts)}`,
      restore: `${removesRules(key)}\n${endsLanes(key)}`,
      seen: `${countsHits(key, { absent: "the network is not slowed down", knocks: knocksAt(hosts ?? known, ports), more: countsLate(key) })}
if [ "$hits" = 0 ]; then echo 'not no packet has been affected yet${onAnyOf(ports)}'; else echo "took ${hitsInWords("packet")} affected"; fi`,
    };
  },

  ports: ({ ports }) => ports,
  sparesHosts: isMild,

  objections: ({ hosts }, places) => neverOnNetwork(hosts, places),

  how: (settings) =>
    `${packetsInWords(settings)}${settings.peerNames === undefined ? "" : `, only with ${settings.peerNames}`}`,
  describe({ peerNames, ports, ...settings }, names) {
    return `slow down the network of ${names}${peerNames === undefined ? "" : ` with ${peerNames}`}${ports ? ` on port ${ports.join(", ")}` : ""}: ${packetsInWords(settings)} (undone by removing queues and rules, which the machine does itself if necessary)`;
  },
});

function packetsInWords(settings: Slowness): string {
  const { delay, jitter, loss, duplicates, bandwidth } = withDefault(settings);
  const how = [
    delay !== undefined && `${formatDuration(delay)} late`,
    jitter !== undefined && `up to ${formatDuration(jitter)} early or late`,
    loss !== undefined && `${loss} lost`,
    duplicates !== undefined && `${duplicates} duplicated`,
    bandwidth !== undefined && `at most ${bandwidth}/s`,
  ].filter((one) => one !== false);
  return `packets ${how.join(", ")}`;
}
