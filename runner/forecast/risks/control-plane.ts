import { lossOf } from "../effect.ts";
import { identify, type Finding, type Seen } from "../risk.ts";
import { fallsOf, objectOf } from "./workloads.ts";

const drill = "control-plane-quorum-loss";

export function controlPlaneMajority({ outlook: { control, places }, forecasts }: Seen): Finding[] {
  if (!control) return [];
  const { places: nodes, needs, wants } = control;
  const isLostWith = (kind: "node" | "zone", name: string): boolean =>
    lossOf({ replicas: nodes, needs, unknown: undefined }, [{ kind, name }]).state === "down";
  const base = {
    severity: "medium",
    proof: { drill, set: {} },
    leads: "Running pods keep running, but nothing that fails in the meantime is replaced.",
    fix: "Run three control-plane nodes, in three zones.",
  } as const;
  const evidence = [
    {
      object: nodes.map(({ name }) => `node ${name}`).join(", "),
      field: "control-plane nodes that are ready",
      value: `${nodes.length} of ${wants}`,
    },
  ];
  const node = nodes.find(({ name }) => isLostWith("node", name));
  const zones = node ? [] : places.zones.filter((zone) => isLostWith("zone", zone));
  return [
    ...(node
      ? [
          {
            ...base,
            ...identify("control-plane-one-machine"),
            says: `the control plane loses its majority if ${node.name} is lost`,
            evidence,
          },
        ]
      : []),
    ...zones.map((zone) => ({
      ...base,
      ...identify("control-plane-one-zone", zone),
      lostZone: zone,
      says: `the control plane loses its majority if ${zone} is lost`,
      evidence: [
        ...evidence,
        {
          object: "control plane",
          field: `its nodes in ${zone}`,
          value: String(nodes.filter((place) => place.zone === zone).length),
        },
      ],
    })),
    ...forecasts.flatMap(({ service, forecast }): Finding[] => {
      const { id, name, withoutApi } = forecast;
      if (
        service.kind !== "workload" ||
        withoutApi?.state !== "down" ||
        fallsOf(forecast).some(({ kind }) => kind !== "one-zone")
      )
        return [];
      const { namespace = "", workload } = service.pod ?? {};
      return [
        {
          ...identify("with-control-plane", id),
          severity: "medium",
          says: `${name} goes down if a majority of the control plane is lost`,
          evidence: [
            {
              object: objectOf(service),
              field: "nodes of its ready pods",
              value: [...new Set(forecast.at)].join(", "),
            },
          ],
          leads: "It is not rescheduled, because that needs an API server.",
          fix: "Run some of its replicas outside the control-plane nodes.",
          proof: { drill, set: workload === undefined ? {} : { namespace, workload } },
        },
      ];
    }),
  ];
}
