/** The rows for Auto Scaling Groups and for etcd. */
import { clusterNameOf, count, isStranger, type Group, type Target } from "../../../core/index.ts";
import { machinesIn, targetOf } from "../../../kinds/index.ts";
import { isHealthy, mostDown, quorumSum } from "../../../planning/index.ts";
import { membersThere, unitsOf } from "../../../platform/index.ts";
import type { SkipReason } from "../result.ts";
import { requestParameters } from "./endpoint.ts";
import {
  limitReason,
  maxPerZone,
  policyReason,
  requestRate,
  zoneOutage,
  zonesOf,
  type Candidate,
  type DraftCell,
  type Row,
  type View,
} from "./row.ts";
import type { Settings } from "./settings.ts";

/** For a group to notice that a machine is gone, and boot another. */
function replacementMs({ environment }: View): number {
  return environment.enter ? 30_000 : 240_000;
}

/** As in the forecast, a group of nodes or etcd members is no service: what runs on it is. */
export function findGroups(view: View): Candidate[] {
  const { groups, kubernetes, etcd } = view.inventory;
  const carriers = new Set([...(kubernetes?.nodes ?? []), ...(etcd?.members ?? [])].map((one) => one.instanceId));
  return groups
    .filter((group) => !group.isOutOfScope && !group.managedBy && clusterNameOf(group) === undefined)
    .filter(({ roles, members }) => !roles.includes("etcd") && !members.some((one) => carriers.has(one.instanceId)))
    .map((group) => {
      const name = group.name.replace(/[^\w.-]+/g, "-");
      return {
        names: [name, `${name}.group`],
        marks: group.tags,
        nearby: [
          { where: "a tag of the group", marks: group.tags, isTag: true },
          ...view.inventory.instances
            .filter((one) => one.group === group.name)
            .map(({ id, tags }) => ({ where: `a tag of ${id}`, marks: tags, isTag: true as const })),
        ],
        plan: (id, settings) => groupRow(id, group, settings, view),
      };
    });
}

function groupRow(id: string, group: Group, settings: Settings, view: View): Row {
  const { environment, inventory } = view;
  const { name, desired } = group;
  const members = membersThere(group, inventory);
  const ids = new Set(members.map(({ instanceId }) => instanceId));
  const machines = inventory.instances.filter((one) => ids.has(one.id));
  const targetGroups = (group.targetGroups ?? []).map((arn) => arn.split("/")[1]!).sort();
  const { url, timeout, "target-group": targetGroup = targetGroups[0] } = settings;
  // Nobody has named this group, and a shared account has other teams' machines too.
  const excluded: SkipReason | undefined = machines.some((one) => isStranger(one, environment))
    ? {
        code: "not-opted-in",
        detail: `without optIn in environment ${environment.name}, a machine opts in by having one of its roles, or the tag chaos: allowed`,
      }
    : policyReason(
        machines.map((one) => targetOf(one, inventory)),
        view,
      );
  const size = count(machines.length, "machine");
  const cell = (takes: number, set: DraftCell["set"] = {}): Omit<DraftCell, "failure"> => ({
    drill: "survey-machines-lost",
    set: {
      "auto-scaling-group": name,
      "target-group": targetGroup,
      ...(url && {
        url,
        ...requestParameters({ settings }),
        timeout,
        rate: requestRate(settings, machines.length, environment).rate,
      }),
      "served-again-within": settings["failover-within"],
      "recovers-within": settings["recovers-within"],
      ...set,
    },
    estimatedMs: replacementMs(view),
    excluded,
    obstacle:
      limitReason(environment, "instances", takes, size) ??
      limitReason(environment, "groupPercent", takes, size, mostDown(environment.limits.groupPercent, machines.length)),
  });
  const inZone = maxPerZone(machines);
  return {
    service: {
      id,
      kind: "group",
      name,
      replicas: desired,
      zones: zonesOf(machines),
      targetGroups,
      ...(url ? { measures: "requests" } : { measures: targetGroup ? "targets" : "replicas", noRequests: "no-url" }),
      settings,
    },
    ready: unitsOf(members),
    cells: [
      { failure: "machine-lost", ...cell(1), forecast: machines.length === 1 ? { code: "one-replica" } : undefined },
      {
        failure: "zone-lost",
        ...cell(inZone, { zone: "any", pick: "all", "max-down": inZone }),
        forecast: zoneOutage(machines),
      },
    ],
  };
}

export function findEtcd(view: View): Candidate[] {
  return view.inventory.etcd
    ? [{ names: ["etcd"], marks: {}, plan: (id, settings) => etcdRow(id, settings, view) }]
    : [];
}

function etcdRow(id: string, settings: Settings, view: View): Row {
  const { environment, inventory } = view;
  const voters = inventory.etcd!.members.filter(({ learner }) => !learner);
  const machines = machinesIn(inventory).instances.filter((one) =>
    voters.some(({ instanceId }) => instanceId === one.id),
  );
  const targets = voters.map((one): Target => ({
    kind: "member",
    id: one.id,
    name: one.name,
    etcdMember: one.id,
    zone: "",
    roles: [],
    group: undefined,
  }));
  const losesQuorum = voters.length - 1 < quorumSum([], inventory)!.needed;
  const cell: Omit<DraftCell, "failure" | "drill"> = {
    set: { "recovers-within": settings["recovers-within"] },
    estimatedMs: machines.some(({ group }) => group) ? replacementMs(view) : 30_000,
    excluded: policyReason(targets, view),
    forecast: losesQuorum ? { code: "no-quorum", members: voters.length } : undefined,
    obstacle: losesQuorum
      ? { code: "refused", detail: "a survey never takes etcd's quorum; the drill etcd-quorum-loss does" }
      : limitReason(environment, "etcdMembersDown", 1, count(voters.length, "member")),
  };
  return {
    service: {
      id,
      kind: "etcd",
      name: "etcd",
      replicas: voters.length,
      zones: zonesOf(machines),
      measures: "writes",
      settings,
    },
    ready: voters.filter((member) => isHealthy(member, inventory)).length,
    cells: [
      { failure: "member-lost", drill: "etcd-member-loss", ...cell },
      { failure: "leader-lost", drill: "etcd-leader-loss", ...cell },
    ],
  };
}
