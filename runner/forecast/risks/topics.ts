import { quoted } from "../../../scenarios/shell.ts";
import { lossOf } from "../effect.ts";
import { identify, type Finding, type Proof, type Seen } from "../risk.ts";
import type { Service } from "../services.ts";
import type { SeenTopic } from "../snapshot.ts";
import { afterwards, fallsOf, type Fall } from "./workloads.ts";

const withoutQuorum = "Without it, no topic can get over the loss of a broker.";

export function topicsThatFall({ snapshot: { topics = [], brokers = [] }, forecasts }: Seen): Finding[] {
  const byId = new Map(topics.map((topic) => [`${topic.kind}/${topic.name}`, topic]));
  const placeOf = new Map(brokers.map(({ name, on }) => [name, on]));
  const standingOn = (broker: string): string => {
    const on = placeOf.get(broker) ?? broker;
    return on === broker ? broker : `${broker} on ${on}`;
  };
  return forecasts.flatMap(({ service, forecast }): Finding[] => {
    const { id, name, works } = forecast;
    const topic = service.kind === "topic" ? byId.get(id) : undefined;
    if (!topic) return [];
    const { kind, copies, needs, inSync } = topic;
    const least = inSync.toSorted((a, b) => a.length - b.length)[0] ?? [];
    const wanted = {
      stream: { field: "num_replicas", value: String(copies) },
      topic: { field: "min.insync.replicas", value: `${needs}, of ${copies} copies` },
      quorum: { field: "voters", value: String(copies) },
    }[kind];
    const evidence = [
      { object: name, ...wanted },
      { object: name, field: "copies up to date", value: least.map(standingOn).join(", ") || "none" },
    ];
    // The quorum's own risk stands for all the topics that go down with it.
    const falls = fallsOf(forecast).filter(
      (fall) => fall.kind === "down" || lossOf({ ...service, quorum: undefined }, fall.cell.things).state === "down",
    );
    return falls.map((fall): Finding => {
      const base = { severity: "high", service: id, part: "topics", ...identify(fall.kind, id) } as const;
      if (fall.kind === "down") {
        const says =
          kind === "topic" && works === 0
            ? `${name} is down: a partition has no leader`
            : `${name} is down: ${works} of its ${copies} copies are up to date, and it needs ${needs}`;
        return {
          ...base,
          says,
          evidence,
          leads: kind === "quorum" ? withoutQuorum : "Nothing can be published to it now.",
          fix: "Bring its brokers back.",
        };
      }
      return {
        ...base,
        says: `${name} goes down if ${fall.name} is lost`,
        evidence,
        leads: `${kind === "quorum" ? withoutQuorum : "Nothing could be published to it."} ${afterwards(fall.cell)}`,
        fix: fixOf(topic),
        ...shownBy(topic, service, fall),
      };
    });
  });
}

function fixOf({ kind, name, copies, needs, inSync }: SeenTopic): string {
  if (needs < copies && inSync.some(({ length }) => length < copies))
    return "Get its other replicas back in sync: look for a broker that is down, slow or throttled.";
  if (kind === "quorum") return "Run three controllers, in different zones.";
  if (copies >= 3 && needs < copies) return "Put its brokers on nodes in different zones.";
  return kind === "stream"
    ? `nats stream edit ${quoted(name)} --replicas 3, with servers in different zones.`
    : "Keep three copies with min.insync.replicas=2, on brokers in different zones.";
}

function shownBy(
  { subject }: SeenTopic,
  { pod }: Service,
  fall: Exclude<Fall, { readonly kind: "down" }>,
): { proof?: Proof } {
  if (subject === undefined || !pod) return {};
  const set = { topic: subject, "output-topic": subject };
  if (fall.kind === "one-zone") return { proof: { drill: "broker-zone-loss", set: { zone: fall.name, ...set } } };
  return pod.workload === undefined
    ? {}
    : { proof: { drill: "broker-loss", set: { namespace: pod.namespace, workload: pod.workload, ...set } } };
}
