import type { Chance } from "./chance.ts";
import type { DrawnLife } from "./life.ts";
import type { SimulatedPlatform } from "./platform.ts";

/** How people, or a reconciler, end each kind of fault. Returns whether there was anything to end. */
export const endings: Readonly<Record<string, (platform: SimulatedPlatform) => boolean>> = {
  "network-deny": ({ aws: { kubernetes } }) => {
    const policies = kubernetes.all("networkpolicies");
    for (const policy of policies) kubernetes.drop("networkpolicies", policy);
    return policies.length > 0;
  },
  "node-drain": ({ aws: { kubernetes } }) => {
    const cordoned = kubernetes
      .all("nodes")
      .filter(({ spec, metadata }) => spec?.unschedulable && Object.keys(metadata.annotations ?? {}).length > 0);
    for (const node of cordoned) kubernetes.put("nodes", { ...node, spec: { ...node.spec, unschedulable: undefined } });
    return cordoned.length > 0;
  },
  "zone-partition": ({ aws }) => {
    const main = aws.acls.get("acl-main")!;
    const ours = [...aws.acls.values()].filter(
      ({ tags, ties }) => "firedrill:run" in tags && Object.keys(ties).length > 0,
    );
    for (const acl of ours) {
      for (const subnet of Object.keys(acl.ties)) main.ties[subnet] = `aclassoc-back-${subnet}`;
      acl.ties = {};
    }
    return ours.length > 0;
  },
};

/** Makes somebody end one of the faults early, where possible. */
export function withEarlyEnd(life: DrawnLife, chance: Chance): DrawnLife {
  const kinds = life.drill.faults.flatMap(({ kind, for: lasts }) =>
    kind in endings && lasts !== undefined ? [kind] : [],
  );
  if (kinds.length === 0 || !chance.happens(0.15)) return life;
  return {
    ...life,
    accidents: [
      ...life.accidents,
      { what: "ended early", kind: chance.of(kinds), atMs: chance.between(5_000, 60_000) },
    ],
  };
}
