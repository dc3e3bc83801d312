import type { LabStatus } from "../../lab/index.ts";
import { indentedTable, sentenceLines } from "../../reports/words/columns.ts";

/**
 * A lab at a glance, for people.
 *
 * @param columns the terminal's width; undefined without a terminal
 */
export function labStatusText(status: LabStatus, columns?: number): string {
  const healthy = status.members.filter((member) => member.healthy).length;
  const state = !status.ready ? "coming up" : status.whole ? "healthy" : "unhealthy";
  const rows = status.members.map((member) => [
    member.name,
    member.zone,
    member.address ?? "-",
    member.instanceId ?? "-",
    member.healthy ? (member.leader ? "healthy, leader" : "healthy") : (member.trouble ?? "not healthy"),
  ]);
  const sabotage = status.sabotage
    .filter((each) => each.on)
    .map((each) => `sabotage ${each.name} is on: ${each.description}`);
  return [
    ...sentenceLines(
      `lab ${status.name} is ${state} (timing ${status.timing}): ${healthy} of ${status.members.length} etcd members are healthy`,
      columns,
    ),
    ...sentenceLines(
      `etcd: ${status.etcd.program === null ? "the installed one" : status.etcd.program}, ${status.etcd.version ?? "not responding"}`,
      columns,
    ),
    ...sabotage.flatMap((line) => sentenceLines(line, columns)),
    ...indentedTable(
      {
        heads: ["member", "zone", "address", "instance", "state"],
        rows,
        spare: [
          [3, "instance"],
          [2, "address"],
        ],
      },
      columns,
    ),
    ...(status.kubernetes ? kubernetesLines(status.kubernetes, columns) : []),
  ].join("\n");
}

function kubernetesLines(
  { nodes, pods, whole, trouble, apiServer, specimen }: NonNullable<LabStatus["kubernetes"]>,
  columns: number | undefined,
): string[] {
  const ready = nodes.filter((node) => node.ready).length;
  const serving = pods.filter((pod) => pod.ready).length;
  const counts = `${ready} of ${nodes.length} nodes and ${serving} of ${pods.length} pods are ready`;
  const nodeRows = nodes.map((node) => [
    node.name,
    node.zone,
    node.instanceId ?? "-",
    [node.ready ? "ready" : "not ready", ...(node.unschedulable ? ["cordoned"] : [])].join(", "),
  ]);
  const podRows = pods.map((pod) => [
    `${pod.namespace}/${pod.name}`,
    pod.node ?? "-",
    pod.address ?? "-",
    pod.terminating ? "terminating" : pod.ready ? "ready" : pod.phase.toLowerCase(),
  ]);
  return [
    ...sentenceLines(
      `Kubernetes${specimen ? " with the specimen" : ""} is ${whole ? "healthy" : "unhealthy"}: ${counts}${trouble === null ? "" : ` (${trouble})`}`,
      columns,
    ),
    ...sentenceLines(
      `API server: kube-apiserver from ${apiServer.assets}, ${apiServer.version ?? "not responding"}`,
      columns,
    ),
    ...indentedTable(
      {
        heads: ["node", "zone", "instance", "state"],
        rows: nodeRows,
        spare: [
          [2, "instance"],
          [1, "in"],
        ],
      },
      columns,
    ),
    ...indentedTable(
      {
        heads: ["pod", "node", "address", "state"],
        rows: podRows,
        spare: [
          [2, "address"],
          [1, "on"],
        ],
      },
      columns,
    ),
  ];
}
