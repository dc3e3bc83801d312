import type { Outlook } from "./forecast.ts";
import { severities, type Risk, type Rule } from "./risk.ts";
import { autoscalersThatCannotScale } from "./risks/autoscalers.ts";
import { certificatesThatExpire } from "./risks/certificates.ts";
import { controlPlaneMajority } from "./risks/control-plane.ts";
import { etcdMajority, etcdUpkeep } from "./risks/etcd.ts";
import {
  disksThatDie,
  groupsThatCannotGrow,
  groupsThatCannotReplace,
  groupsThatFall,
  subnetsWithoutAddresses,
} from "./risks/machines.ts";
import { dataStoresInOneZone } from "./risks/managed.ts";
import { rolloutsThatGetStuck } from "./risks/rollouts.ts";
import {
  budgets,
  daemonsAllAtOnce,
  daemonsThatOthersNeed,
  servicesWithoutAddresses,
  withoutReadinessCheck,
} from "./risks/settings.ts";
import { targetGroupsThatFall, zonesWithFewTargets } from "./risks/target-groups.ts";
import { topicsThatFall } from "./risks/topics.ts";
import { injectorsThatFailOpen, webhooksThatBlock } from "./risks/webhooks.ts";
import { partialServicesThatFall, workloadsThatFall, zonesWithoutRoom } from "./risks/workloads.ts";
import type { Snapshot } from "./snapshot.ts";

/** All rules. Risks of equal severity are listed in this order. */
const rules: readonly Rule[] = [
  etcdMajority,
  webhooksThatBlock,
  workloadsThatFall,
  partialServicesThatFall,
  injectorsThatFailOpen,
  targetGroupsThatFall,
  topicsThatFall,
  groupsThatFall,
  dataStoresInOneZone,
  certificatesThatExpire,
  disksThatDie,
  groupsThatCannotReplace,
  controlPlaneMajority,
  etcdUpkeep,
  subnetsWithoutAddresses,
  zonesWithoutRoom,
  zonesWithFewTargets,
  rolloutsThatGetStuck,
  budgets,
  daemonsAllAtOnce,
  daemonsThatOthersNeed,
  withoutReadinessCheck,
  autoscalersThatCannotScale,
  groupsThatCannotGrow,
  servicesWithoutAddresses,
];

export function risksOf(snapshot: Snapshot, outlook: Outlook): Risk[] {
  const forecasts = outlook.services.map((service, index) => ({ service, forecast: outlook.forecasts[index]! }));
  const found = rules
    .flatMap((rule) => rule({ snapshot, outlook, forecasts }))
    .map(({ kind, ...rest }): Risk => ({ ...rest, kind, takesDown: rest.service !== undefined, open: true }));
  return severities.flatMap((severity) => found.filter((risk) => risk.severity === severity));
}
