import type { Finding, Seen } from "../risk.ts";

export function autoscalersThatCannotScale({ snapshot: { autoscalers = [], stuckAutoscalers = [] } }: Seen): Finding[] {
  const byName = new Map(autoscalers.map((one) => [`${one.namespace}/${one.name}`, one]));
  return stuckAutoscalers.flatMap(({ namespace, name, ref, max, obstacle: { code, detail } }): Finding[] => {
    const id = `${namespace}/${name}`;
    // A change may delete it, or raise its maximum.
    const now = byName.get(id);
    if (!now || (code === "at-maximum" && now.max > max)) return [];
    const object = `HorizontalPodAutoscaler ${id}`;
    const common = {
      severity: "medium",
      part: "autoscalers",
      leads: `No pod is added to ${now.workload} when its load rises.`,
      proof: { drill: "traffic-surge", set: { namespace, workload: now.workload } },
    } as const;
    if (code === "at-maximum")
      return [
        {
          id: `autoscaler-at-maximum ${id}`,
          ...common,
          says: `the autoscaler ${id} has reached its maximum of ${now.max}`,
          evidence: [{ object, field: "spec.maxReplicas", value: String(now.max) }],
          fix: `Raise the maximum of ${ref}.`,
        },
      ];
    const lacksRequest = code === "no-resource-request";
    return [
      {
        id: `autoscaler-inactive ${id}`,
        ...common,
        says: `the autoscaler ${id} is inactive: ${lacksRequest ? "a container has no resource request" : "it gets no metric"}`,
        evidence: [{ object, field: "condition ScalingActive", value: detail ? `False: ${detail}` : "False" }],
        fix: lacksRequest
          ? "Give every container of its pods a request, sidecars too."
          : "Check the metric's name, and that metrics-server or the metric's adapter is running.",
      },
    ];
  });
}
