import {
  atLeastOne,
  identifierOf,
  lengthMs,
  throttled,
  throttleRemark,
  type Carried,
  type Experiment,
  type Step,
} from "./experiment.ts";
import { byDocument } from "./fis-documents.ts";
import { targetOf, type Select } from "./fis-targets.ts";
import type { Part } from "./source.ts";

interface Action {
  readonly given: Part;
  readonly select: Select;
  remark(text: string): void;
}

/** The drill's equivalent of each FIS action, by its id. */
const actions: Readonly<Record<string, (action: Action) => Carried>> = {
  "aws:ec2:stop-instances"({ given, select }) {
    given.take("completeIfInstancesTerminated");
    return { kind: "instance-stop", select };
  },
  "aws:ec2:terminate-instances": ({ select }) => ({ kind: "instance-terminate", how: "shutdown", select }),
  "aws:ec2:reboot-instances": ({ select }) => ({ kind: "instance-reboot", select }),
  "aws:ec2:asg-insufficient-instance-capacity-error"({ given, select, remark }) {
    if ((given.number("percentage") ?? 100) < 100)
      return "asg-launch-failure fails every launch, but this fails only some";
    const zones =
      given
        .text("availabilityZoneIdentifiers")
        ?.split(",")
        .map((zone) => zone.trim()) ?? [];
    if (zones.length > 1) return "a fault targets one zone: write one for each";
    if (zones[0] !== undefined)
      remark(`a group that is also in zones other than ${zones[0]} can't launch there either`);
    return { kind: "asg-launch-failure", select: { ...select, ...(zones[0] !== undefined && { zone: zones[0] }) } };
  },
  "aws:network:disrupt-connectivity"({ given, select }) {
    const scope = { all: "all", "availability-zone": "zone" }[given.text("scope") ?? ""];
    if (scope === undefined)
      return "zone-partition cuts subnets off from other zones, or from everything, but this cuts them off from something else";
    const { tags, zone, pick, names } = select;
    if (names !== undefined || pick !== undefined)
      return "zone-partition selects subnets by their tags, and takes all that match";
    if (zone === undefined) return "zone-partition targets one zone: filter the subnets by AvailabilityZone";
    return { kind: "zone-partition", scope, ...(tags !== undefined && { subnets: tags }), select: { zone } };
  },
  "aws:eks:pod-delete"({ given, select }) {
    const graceSeconds = given.number("gracePeriodSeconds");
    return { kind: "pod-kill", ...(graceSeconds === undefined ? {} : { graceSeconds }), select };
  },
  "aws:eks:pod-cpu-stress"({ given, select, remark }) {
    remark(throttleRemark);
    return { kind: "cpu-throttle", ...throttled(given.number("percent") ?? 80), select };
  },
  "aws:ssm:send-command": ({ given, select, remark }) => byDocument(given, select, remark),
};

const endsMachines: ReadonlySet<string> = new Set(["instance-stop", "instance-terminate", "instance-reboot"]);

/** Why the other actions have no equivalent, by the prefix of their ids. */
const refused: readonly (readonly [start: string, why: string])[] = [
  ["aws:eks:pod-", "a drill can only do this to pods through Chaos Mesh: see firedrill explain chaos-mesh"],
  ["aws:eks:inject-kubernetes-custom-resource", "it creates another tool's object: import that object itself"],
  [
    "aws:eks:terminate-nodegroup-instances",
    "node-loss does this, and selects nodes by their labels, such as eks.amazonaws.com/nodegroup",
  ],
  [
    "aws:ec2:send-spot-instance-interruptions",
    "no fault warns an instance before terminating it; instance-terminate gives no warning",
  ],
  [
    "aws:ec2:api-insufficient-instance-capacity-error",
    "it affects a role's API calls; asg-launch-failure fails the launches of Auto Scaling Groups",
  ],
  ["aws:arc:start-zonal-autoshift", "it breaks nothing: write it under respond, as zonal-shift"],
  ["aws:cloudwatch:assert-alarm-state", "a drill has probes and SLOs instead of alarms"],
  ["aws:ssm:start-automation-execution", "drill files can't run commands"],
];

/** A template in API or CloudFormation form: each action begins when its predecessors end. */
export function fromFis(root: Part, name = "fis-experiment"): Experiment {
  const title = root.text("description") ?? "An AWS FIS experiment";
  for (const key of [
    "id",
    "arn",
    "creationTime",
    "lastUpdateTime",
    "targetAccountConfigurationsCount",
    "targets",
    "tags",
  ])
    root.take(key);
  root.leave("the environment file sets the credentials that drills run with", "roleArn");
  for (const key of ["logConfiguration", "experimentReportConfiguration"])
    root.leave("every run writes its journal and its reports", key);
  root.leave(
    "a selection that matches nothing is an error in a drill",
    "experimentOptions",
    "emptyTargetResolutionMode",
  );
  if (root.text("experimentOptions", "accountTargeting") === "multi-account")
    root.leave("a drill targets one account", "experimentOptions", "accountTargeting");
  for (const { part } of root.items("stopConditions")) {
    if (part.at("source").value === "none") part.take();
    else part.leave("use abort instead: name a probe, and how long it may fail");
  }
  const all = new Map(root.items("actions").map(({ key, part }) => [key, part]));
  const remarks = new Set<string>();
  const begins = beginnings(all);
  const known = new Map<string, string>();
  const faults = [...all].flatMap(([called, part]): Step[] => {
    for (const key of ["description", "startAfter"]) part.take(key);
    if (part.text("actionId") === "aws:fis:wait") {
      part.take("parameters");
      return [];
    }
    const piece = pieceOf(root, part, remarks);
    const atMs = begins(called);
    const same = known.get(`${atMs} ${JSON.stringify(piece)}`);
    if (typeof piece === "string" || same !== undefined) {
      part.leave(typeof piece === "string" ? piece : `${same} does the same at the same time`);
      return [];
    }
    known.set(`${atMs} ${JSON.stringify(piece)}`, called);
    return [{ name: called, piece, atMs, lastsMs: lengthOf(part) }];
  });
  // A drill starts them one after another, and can't select machines that are already gone.
  faults.sort(
    (a, b) => a.atMs - b.atMs || Number(endsMachines.has(a.piece.kind)) - Number(endsMachines.has(b.piece.kind)),
  );
  return {
    name: identifierOf(root.text("tags", "Name") ?? title, name),
    title,
    why: "To see that it recovers.",
    tags: [],
    faults,
    probes: [],
    remarks: [...remarks],
  };
}

function pieceOf(root: Part, part: Part, remarks: Set<string>): Carried {
  const id = part.text("actionId") ?? "";
  const carry = actions[id];
  if (!carry)
    return (
      refused.find(([start]) => id.startsWith(start))?.[1] ?? `there is no fault like ${id} (firedrill list faults)`
    );
  const names = part.items("targets").flatMap((one) => one.part.text() ?? []);
  const target = root.at("targets", names[0] ?? "");
  if (names.length !== 1 || target.value === undefined) return "it has no target, or several: write a fault for each";
  part.leave(
    "the environment file sets the credentials that drills run with",
    "parameters",
    "kubernetesServiceAccount",
  );
  const { documentArn: _itself, ...given } = { ...(part.at("parameters").value as object | undefined) } as Record<
    string,
    unknown
  >;
  if (isFilledIn(given) || isFilledIn(target.value))
    return "CloudFormation fills in part of it: write the literal value instead";
  const select = targetOf(target);
  if (typeof select !== "string" && String(select.pick).endsWith("%")) remarks.add(atLeastOne);
  return typeof select === "string"
    ? select
    : carry({ given: part.at("parameters"), select, remark: (text) => void remarks.add(text) });
}

/** By a CloudFormation function or a stack variable. */
function isFilledIn(value: unknown): boolean {
  return /"(?:Ref|GetAtt|ImportValue|Fn::\w+)":|\$\{/.test(JSON.stringify(value));
}

/** Stopped instances have their own duration, after which they are started again. */
function lengthOf(action: Part | undefined): number | undefined {
  return lengthMs(action?.text("parameters", "duration") ?? action?.text("parameters", "startInstancesAfterDuration"));
}

/** When each begins, in milliseconds; actions that wait for each other begin at once. */
function beginnings(all: ReadonlyMap<string, Part>): (called: string) => number {
  const begins = (called: string, above: readonly string[]): number => {
    const before =
      all
        .get(called)
        ?.items("startAfter")
        .flatMap(({ part }) => part.text() ?? []) ?? [];
    const ends = before
      .filter((one) => !above.includes(one))
      .map((one) => begins(one, [...above, one]) + (lengthOf(all.get(one)) ?? 0));
    return Math.max(0, ...ends);
  };
  return (called) => begins(called, [called]);
}
