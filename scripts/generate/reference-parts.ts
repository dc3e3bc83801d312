import type { z } from "zod";
import { environmentJsonSchema } from "../../runner/environment/index.ts";
import { forecastRights } from "../../runner/forecast/index.ts";
import type { Fault, Kinds, Probe } from "../../runner/kinds/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { fileJsonSchema } from "../../scenarios/json-schema.ts";
import { keysOf, type Key } from "../../scenarios/keys.ts";
import { faultBase, limitsSchema, probeBase, responseBase } from "../../scenarios/schema.ts";
import { selectSchema } from "../../scenarios/select.ts";
import type { Part } from "./fill-page.ts";
import { code, keyList, keyTable, table } from "./markdown.ts";
import { reportParts } from "./report-parts.ts";
import { saidOnce, type Shared } from "./said-once.ts";

type Named<T> = readonly [name: string, kind: T];

/** The parts of the documentation that are generated from the code, by the page that has them. */
export function referenceParts({ faults, probes }: Kinds): Readonly<Record<string, readonly Part[]>> {
  const selectKeys = keysOf(fileJsonSchema(selectSchema, ""));
  const processKeys = ownKeys(faults["process-pause"]!).flatMap((key) =>
    key.name.startsWith("process.") ? [{ ...key, name: key.name.replace("process.", "") }] : [],
  );
  const shared: readonly Shared[] = [
    { keys: selectKeys, as: "[as in `select`](drills.md#selecting-targets)" },
    { keys: processKeys, as: "[as above](#selecting-processes)" },
  ];
  const listOf = (kind: Fault | Probe): string => keyList(saidOnce(ownKeys(kind), shared)) + selectsOf(kind);
  const common = (base: z.ZodObject): Key[] =>
    keysOf(fileJsonSchema(base, "")).filter(({ name }) => !/^(kind|select)\b/.test(name));
  return {
    "docs/drills.md": [
      { name: "select", text: keyTable(selectKeys) },
      { name: "limits", text: keyTable(keysOf(fileJsonSchema(limitsSchema, ""))) },
      { name: "all-responses", text: keyTable(common(responseBase)) },
    ],
    "docs/environments.md": [
      { name: "environment", text: keyTable(saidOnce(keysOf(environmentJsonSchema()), shared)) },
    ],
    "docs/report-json.md": reportParts(),
    "docs/forecast.md": [
      {
        name: "rights",
        text: table(
          ["where", "what"],
          [
            ["Kubernetes", forecastRights.kubernetes.join(", ")],
            ["AWS", forecastRights.iam.map(code).join(", ")],
            ["etcd", "the member list and each member's status"],
            ["NATS", "the names of streams, and each one's details: `$JS.API.STREAM.NAMES`, `$JS.API.STREAM.INFO.*`"],
            ["Kafka", "`Describe` and `DescribeConfigs` on topics"],
          ],
        ),
      },
    ],
    "docs/faults.md": [
      { name: "all-faults", text: keyTable(common(faultBase)) },
      { name: "processes", text: keyList(processKeys) },
      ...chapters(Object.entries(faults), faultChapter, (fault) => `${faultText(fault)}\n${listOf(fault)}`),
    ],
    "docs/probes.md": [
      { name: "all-probes", text: keyTable(common(probeBase)) },
      ...chapters(Object.entries(probes), probeChapter, (probe) => `${probeText(probe)}\n${listOf(probe)}`),
    ],
  };
}

function faultChapter({ responds, needs, permissions }: Fault): string {
  if (responds) return "responses";
  if (needs?.includes("events") || permissions.iam.some((action) => action.startsWith("wafv2:")))
    return "edge-and-event-faults";
  return needs?.includes("kubernetes") ? "kubernetes-faults" : "aws-faults";
}

function probeChapter({ needs, traffic, schema }: Probe): string {
  if (needs?.includes("kubernetes")) return "kubernetes-probes";
  if (needs?.includes("events")) return "event-probes";
  return traffic || "is" in schema.shape ? "service-probes" : "aws-probes";
}

/** A table for each chapter, whose rows lead to a section for each kind. */
function chapters<T extends Fault | Probe>(
  kinds: readonly Named<T>[],
  chapterOf: (kind: T) => string,
  textOf: (kind: T) => string,
): Part[] {
  return [...Map.groupBy(kinds, ([, kind]) => chapterOf(kind))].flatMap(([chapter, some]) => [
    {
      name: chapter,
      text: table(
        ["kind", "does"],
        some.map(([name, { summary }]) => [`[${code(name)}](#${name})`, summary]),
      ),
    },
    ...some.map(([name, kind]) => ({ name, text: `${textOf(kind).trimEnd()}\n`, besides: chapter })),
  ]);
}

function faultText(fault: Fault): string {
  return `${said(fault)} ${fault.undoneBy === undefined ? "Not undone." : `Undone by ${fault.undoneBy}.`}\n`;
}

function probeText(probe: Probe): string {
  const { everyMs, timeoutMs } = probe.defaults;
  return `${said(probe)} By default, ${code("every")} is ${formatDuration(everyMs)} and ${code("timeout")} ${formatDuration(timeoutMs)}.\n`;
}

function said({ summary, description }: Fault | Probe): string {
  const sentence = `${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`;
  return description === undefined ? sentence : `${sentence} ${description}`;
}

function ownKeys({ schema }: Fault | Probe): Key[] {
  return keysOf(fileJsonSchema(schema, ""));
}

function selectsOf({ selects }: Fault | Probe): string {
  return selects.length === 0 ? "" : `- ${code("select")}: ${selects.map(code).join(", ")}\n`;
}
