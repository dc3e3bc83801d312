import { count, parseNamespacedName, parseWorkloadId } from "../../core/index.ts";
import { deadlocked, isDownWith, webhooksIn, type Webhook } from "../admission.ts";
import { placeAsThing, zoneOf, type Thing } from "../places.ts";
import { identify, type Finding, type Seen } from "../risk.ts";

const spread = "Run at least two replicas of it, on nodes in different zones.";

export function webhooksThatBlock({ outlook: { room } }: Seen): Finding[] {
  const blocking = webhooksIn(room).filter(({ failurePolicy, replicas }) => failurePolicy === "Fail" && replicas);
  const stuck = deadlocked(blocking);
  // One Service often serves several webhooks that differ only in their selectors.
  return [...Map.groupBy(blocking, ({ service }) => service!)].flatMap(([service, webhooks]): Finding[] => {
    const webhook = webhooks.find((one) => stuck.includes(one)) ?? webhooks[0]!;
    const { name, configuration, servedBy, replicas = [] } = webhook;
    const covered = count(new Set(webhooks.flatMap(({ covers }) => [...covers])).size, "workload");
    const workloads = webhooks.some(({ conditional }) => conditional) ? `up to ${covered}` : covered;
    const base = {
      part: "webhooks",
      evidence: [
        { object: configuration, field: "failurePolicy", value: "Fail" },
        { object: `Service ${service}`, field: "ready endpoints", value: String(replicas.length) },
      ],
    } as const;
    if (replicas.length === 0)
      return [
        {
          ...base,
          ...identify("webhook-down", service),
          severity: "high",
          says: `the admission webhook ${name} is down`,
          leads: `No pod of ${workloads} can be created.`,
          fix: "Start its pods, or delete the configuration if nothing needs it any more.",
        },
      ];
    const failure = singleFailureOf(webhook);
    if (stuck.includes(webhook)) {
      const own = deadlocked(webhooks).length > 0;
      const other = stuck.find((one) => one.service !== service && one.covers.has(servedBy[0]!));
      const isClose = failure && deadlocked(blocking.filter((one) => isDownWith(one, [failure]))).includes(webhook);
      const lost = isClose ? `${failure.name} is` : own ? "all its pods are" : "the pods of both are";
      return [
        {
          ...base,
          ...identify("webhook-deadlock", service),
          severity: isClose ? "high" : "medium",
          says: `the admission webhook ${name} ${own || !other ? "blocks its own replacement" : `can't be replaced without ${other.name}, which can get stuck`}`,
          leads: `If ${lost} lost, no pod of ${workloads} can be created until somebody removes the webhook.`,
          fix: `Exclude the namespace ${parseNamespacedName(service).namespace} in the namespaceSelector of ${own || !other ? "the webhook" : other.name}.${failure ? ` ${spread}` : ""}`,
        },
      ];
    }
    if (!failure) return [];
    return [
      {
        ...base,
        ...identify("webhook-single", service),
        ...(failure.kind === "zone" && { lostZone: failure.name }),
        severity: "medium",
        says: `the admission webhook ${name} goes down if ${failure.name} is lost`,
        leads: `Until it is back, no pod of ${workloads} can be created, not even to replace those lost with it.`,
        fix: spread,
      },
    ];
  });
}

export function injectorsThatFailOpen({ snapshot: { meshes = [] }, outlook: { room } }: Seen): Finding[] {
  const open = webhooksIn(room).filter(({ failurePolicy }) => failurePolicy === "Ignore");
  return meshes.flatMap(({ title, injector = "", workloads }): Finding[] => {
    const webhook = open.find(({ servedBy }) => servedBy.includes(injector));
    const example = workloads.find((id) => webhook?.covers.has(id) && id !== injector);
    if (!webhook || example === undefined) return [];
    const { namespace, ref } = parseWorkloadId(example);
    return [
      {
        ...identify("injector-fails-open", webhook.service),
        severity: "medium",
        part: "webhooks",
        says: `pods start without their ${title} proxy while the injector is down`,
        evidence: [{ object: webhook.configuration, field: "failurePolicy", value: "Ignore" }],
        leads: "They look healthy, and run without mTLS and the mesh's policies until somebody replaces them.",
        fix: "Set failurePolicy to Fail, with replicas of the injector in several zones.",
        proof: { drill: "mesh-injector-down", set: { namespace, workload: ref } },
      },
    ];
  });
}

/** The node that has all its pods, or else the zone. */
function singleFailureOf(webhook: Webhook): Thing | undefined {
  const place = webhook.replicas![0]!;
  return [placeAsThing(place), ...zoneOf(place)].find((thing) => isDownWith(webhook, [thing]));
}
