/** The experiments whose effect on an application's data outlasts their recovery. */
import { workloadDataLoss, type Damage, type Pod } from "../../../core/index.ts";
import type { ChaosKind } from "../../../platform/index.ts";

type Spec = Readonly<Record<string, unknown>>;

const runsCode = "runs the drill's own code in";

const effects: { readonly [Kind in ChaosKind]?: (spec: Spec) => string | false } = {
  // Every action becomes a Byteman rule, into which the values of the spec are pasted.
  JVMChaos: () => runsCode,
  IOChaos: ({ action }) => action !== "latency" && action !== "fault" && "falsifies the files of",
  HTTPChaos: ({ replace, patch }) => (replace ?? patch) !== undefined && "rewrites the requests or responses of",
  // stress-ng takes any options, some of which write files.
  StressChaos: ({ stressngStressors, stressors = {} }) =>
    (stressngStressors !== undefined || JSON.stringify(stressors).includes('"options":')) &&
    "runs stress-ng with the drill's own options in",
};

export function damageOfChaos(chaos: ChaosKind, spec: Spec, pods: readonly Pod[]): Damage[] {
  const effect = effects[chaos]?.(spec);
  if (!effect) return [];
  const owners = pods.map(({ namespace, workload, name }) => ({ namespace, ref: workload ?? `pod/${name}` }));
  return [...Map.groupBy(owners, ({ namespace, ref }) => workloadDataLoss(namespace, ref))].map(([loss, [owner]]) => ({
    loss,
    says: `${chaos} ${effect} ${owner!.ref} in ${owner!.namespace}, which can corrupt what it stores`,
  }));
}
