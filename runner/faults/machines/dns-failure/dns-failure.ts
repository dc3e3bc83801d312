import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { positiveDuration } from "../../../../scenarios/values.ts";
import { changesMachines } from "../changes/change.ts";
import {
  checksDefaultRoute,
  checksLanes,
  checksRules,
  countsHits,
  hitsInWords,
  countsLate,
  endsLanes,
  makesRules,
  removesRules,
  slowEffects,
  startsLanes,
  type PacketEffects,
  type Packets,
} from "../network/packet-rules.ts";

const answerKinds = ["none", "error", "nothing"] as const;

const settingsSchema = z.object({ answers: z.enum(answerKinds).optional(), delay: z.number().optional() });
type Settings = z.output<typeof settingsSchema>;

/** Port 53, and 853 for DNS over TLS. */
const answers = ["udp sport 53", "tcp sport { 53, 853 }"];
const questions = ["udp dport 53", "tcp dport { 53, 853 }"];

/**
 * Rewrites a response: overwrites its response code and sets its record count to 0; resolvers ignore the trailing
 * bytes. A checksum of 0 means "no checksum", which only IPv4 allows, so responses over TCP and IPv6 are dropped
 * instead.
 */
const answersBy = (code: number): readonly string[] => [
  `meta nfproto ipv4 meta l4proto udp counter @th,80,16 set ${0x8180 + code} @th,112,16 set 0 @th,48,16 set 0 accept`,
  "counter drop",
];

function effectsOf(key: string, { answers: kind = "none", delay }: Settings): PacketEffects {
  if (delay !== undefined) return slowEffects(key, { delay });
  return { arriving: { none: ["counter drop"], error: answersBy(2), nothing: answersBy(3) }[kind] };
}

function packetsOf({ delay }: Settings): Packets {
  return { hosts: delay === undefined ? "itself" : "everybody", on: delay === undefined ? answers : questions };
}

const words = {
  none: "queries get no response",
  error: "every query fails (SERVFAIL)",
  nothing: "no name exists (NXDOMAIN)",
};

/** DNS responses are changed in transit; the name servers and the caches of programs keep working. */
export default changesMachines({
  name: "dns-failure",
  summary: "makes DNS fail or slow on machines",
  description:
    "It affects lookups on port 53 and TCP port 853, including those that the machine routes for containers. Names that programs have cached, and those in /etc/hosts, still resolve.",
  undoneBy: "removing the packet rules",
  example: { for: "1m", select: { zone: "any" }, answers: "error" },
  schema: z.strictObject({
    answers: z
      .enum(answerKinds)
      .optional()
      .describe(
        "How lookups fail. With `none`, the default, they get no answer and time out. With `error`, they get SERVFAIL. With `nothing`, they get NXDOMAIN, as if the name didn't exist. Over TCP or IPv6, all three time out",
      ),
    delay: positiveDuration
      .optional()
      .describe(
        "Delays queries by this long, instead of making them fail. It applies to network interfaces that have a default route",
      ),
  }),
  sparesZone: true,
  wording: { clause: "DNS was disrupted on {targets}" },
  settings: settingsSchema,

  scripts(settings, { key }) {
    const { delay } = settings;
    const effects = effectsOf(key, settings);
    return {
      check: `${checksRules(effects)}${delay === undefined ? "" : `${checksDefaultRoute("the key answers needs none")}${checksLanes(key, { delay }, "the key answers does not need it")}`}`,
      begin: `${makesRules(key, packetsOf(settings), effects)}${delay === undefined ? "" : `\n${startsLanes(key, { delay }, undefined)}`}`,
      restore: `${removesRules(key)}\n${delay === undefined ? "" : endsLanes(key)}`,
      seen: `${countsHits(key, { absent: "names resolve", knocks: "timeout 1 getent ahosts firedrill.invalid.", ...(delay !== undefined && { more: countsLate(key) }) })}
if [ "$hits" = 0 ]; then echo 'not no DNS lookup has been made yet'; else echo "took ${hitsInWords("response")} delayed, changed or dropped"; fi`,
    };
  },

  how: failureInWords,
  describe: (settings, names) =>
    `make DNS fail on ${names}: ${failureInWords(settings)} (undone by removing the rules, which the machine does itself if necessary)`,

  objections: ({ answers: kind, delay }) =>
    kind !== undefined && delay !== undefined ? ["give answers or delay, not both"] : [],
});

function failureInWords({ answers: kind = "none", delay }: Settings): string {
  return delay === undefined ? words[kind] : `responses are delayed by ${formatDuration(delay)}`;
}
