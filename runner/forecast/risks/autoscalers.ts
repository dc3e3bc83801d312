import { stuckAutoscalerWords } from "../../platform/index.ts";
import { identify, type Finding, type Seen } from "../risk.ts";

export function autoscalersThatCannotScale({ snapshot: { autoscalers = [], stuckAutoscalers = [] } }: Seen): Finding[] {
  const byName = new Map(autoscalers.map((one) => [`${one.namespace}/${one.name}`, one]));
  return stuckAutoscalers.flatMap(({ namespace, name, ref, workload, max, obstacle }): Finding[] => {
    const { code } = obstacle;
    const id = `${namespace}/${name}`;
    // A change may delete it, give it another target, or raise its maximum.
    const now = byName.get(id);
    if (!now || (code === "no-target" && now.workload !== workload) || (code === "at-maximum" && now.max > max))
      return [];
    const { says, field, value, fix } = stuckAutoscalerWords(obstacle, { ref, max: now.max });
    return [
      {
        ...identify(`autoscaler-${code === "at-maximum" ? code : "inactive"}`, id),
        severity: "medium",
        part: "autoscalers",
        says: `the autoscaler ${id} ${says}`,
        leads: `No pod is added to ${now.workload} when its load rises.`,
        evidence: [{ object: `HorizontalPodAutoscaler ${id}`, field, value }],
        fix,
        // The drill needs a workload with exactly one autoscaler.
        ...(code !== "no-target" &&
          code !== "ambiguous-selector" && {
            proof: { drill: "traffic-surge", set: { namespace, workload: now.workload } },
          }),
      },
    ];
  });
}
