import { count, formatWorkloadId, parseRef } from "../../core/index.ts";
import { whatBlocksSurge, workloadIdOf } from "../../kubernetes-model/index.ts";
import { identify, type Finding, type Seen } from "../risk.ts";

export function rolloutsThatGetStuck({ snapshot }: Seen): Finding[] {
  const podsOf = Map.groupBy(snapshot.pods, workloadIdOf);
  return snapshot.workloads.flatMap((workload): Finding[] => {
    const { namespace, ref, wants, spec } = workload;
    const pods = podsOf.get(formatWorkloadId(namespace, ref)) ?? [];
    const field = whatBlocksSurge(workload, pods, snapshot);
    if (field === undefined) return [];
    const name = `${namespace}/${parseRef(ref).name}`;
    const object = `Deployment ${name}`;
    return [
      {
        ...identify("rollout-stuck", `${namespace}/${ref}`),
        severity: "medium",
        says: `a rollout of ${name} finds no node for its extra pod`,
        evidence: [
          { object, field, value: `rules out every node, with ${count(wants, "replica")}` },
          {
            object,
            field: "spec.strategy.rollingUpdate.maxUnavailable",
            value: `${spec!.strategy.maxUnavailable}, so no old pod stops first`,
          },
        ],
        leads: "The old pods go on serving, but no new version can be deployed.",
        fix: `Add a node that it may use${wants > 1 ? ", or set maxUnavailable to 1" : ""}.`,
      },
    ];
  });
}
