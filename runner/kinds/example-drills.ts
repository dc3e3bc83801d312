import { stringify } from "yaml";
import type { Environment } from "../environment/index.ts";
import type { Fault } from "./fault.ts";
import type { Kinds } from "./kinds.ts";
import type { Probe } from "./probe.ts";

interface Entry {
  readonly kind: string;
  readonly [key: string]: unknown;
}

/** A complete drill, as text, that uses this fault's example. */
export function drillWithFault({ faults }: Kinds, kind: string): string {
  const fault = faults[kind]!;
  if (fault.responds) return drillWithResponse(kind, fault);
  return drill(kind, { kind, ...fault.example }, watching(fault));
}

/** A response needs a fault to respond to. */
function drillWithResponse(kind: string, { example }: Fault): string {
  const { select, ...own } = example;
  const zone = select?.zone === undefined ? {} : { zone: "$zone" };
  const text = drill(
    kind,
    { kind: "zone-partition", for: "2m", select: { role: "etcd", zone: "$zone" } },
    { kind: "etcd-write" },
  );
  const response = { id: kind, kind, after: "zone-partition", at: "10s", ...own, select: { ...select, ...zone } };
  return text
    .replace("\nprobes:", `\nparameters:\n  zone: { default: any, description: the zone that fails }\nprobes:`)
    .replace(
      "\nslos:",
      `\nrespond:\n  - ${stringify(response, { collectionStyle: "flow", lineWidth: 0 }).trimEnd()}\nslos:`,
    );
}

/** A complete drill, as text, that uses this probe's example, with a fault that fits the environment. */
export function drillWithProbe({ faults, probes }: Kinds, kind: string, environment?: Environment): string {
  const probe = probes[kind]!;
  const fault = environment?.reach && !environment.kubernetes ? "process-kill" : breaking(probe);
  return drill(
    kind,
    { kind: fault, ...faults[fault]!.example },
    { kind, ...probe.example },
    probe.recordsHistory
      ? ["etcd stays consistent", "consistent: true"]
      : probe.followsEvents
        ? ["no event is lost", "lossless: true"]
        : probe.recordsWrites && !probe.recordsOnlyWith
          ? ["no write is lost", "lossless: true"]
          : undefined,
  );
}

function watching({ example, needs, raisesLoad }: Fault): Entry {
  const { select } = example;
  const requests = { kind: "http", url: "http://shop.example.com/health", rate: "10/s" };
  if (raisesLoad || "process" in example) return requests;
  if (select?.namespace !== undefined)
    return { kind: "pods-ready", select: { namespace: select.namespace, owner: select.owner } };
  if (needs?.includes("kubernetes")) return { kind: "nodes-ready" };
  const hitsEtcd = needs?.includes("etcd") || select?.role === "etcd" || select?.leader || select?.follower;
  return hitsEtcd ? { kind: "etcd-write" } : requests;
}

function breaking({ needs = [], selects, traffic, isClient }: Probe): string {
  if (needs.includes("etcd")) return "etcd-member-kill";
  if (
    selects.includes("namespace") ||
    needs.includes("prometheus") ||
    needs.includes("datadog") ||
    needs.includes("events") ||
    isClient ||
    traffic
  )
    return "pod-kill";
  return needs.includes("kubernetes") ? "node-loss" : "instance-terminate";
}

function drill(
  kind: string,
  fault: Entry,
  probe: Entry,
  [name, objective] = ["the service recovers", "recoversWithin: 5m"],
): string {
  return `name: try-${kind}
title: Try ${kind}
why: To see what it does.
probes:
  ${probe.kind}:
${lines(probe, "    ")}
baseline: { for: 10s }
faults:
  - id: ${fault.kind}
${lines(fault, "    ")}
slos:
  - { name: ${name}, probe: ${probe.kind}, ${objective} }
recovery: { timeout: 10m, stableFor: 10s }
`;
}

function lines(entry: Entry, indent: string): string {
  return Object.entries(entry)
    .map(([key, value]) => `${indent}${key}: ${stringify(value, { collectionStyle: "flow", lineWidth: 0 }).trimEnd()}`)
    .join("\n");
}
