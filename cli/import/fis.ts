import { parseDocument } from "yaml";
import { isMapping } from "../../scenarios/yaml-tree.ts";
import {
  atLeastOne,
  identifierOf,
  labelsIn,
  lengthMs,
  others,
  throttled,
  throttleRemark,
  type Carried,
  type Experiment,
  type Step,
} from "./experiment.ts";
import type { Part } from "./source.ts";

interface Action {
  readonly given: Part;
  readonly select: Select;
  remark(text: string): void;
}

const actions: Readonly<Record<string, (action: Action) => Carried>> = {
  "aws:ec2:stop-instances"({ given, select }) {
    given.take("completeIfInstancesTerminated");
    return { kind: "instance-stop", select };
  },
  "aws:ec2:terminate-instances": ({ select }) => ({ kind: "instance-terminate", how: "shutdown", select }),
  "aws:ec2:reboot-instances": ({ select }) => ({ kind: "instance-reboot", select }),
  "aws:ec2:asg-insufficient-instance-capacity-error"({ given, select }) {
    if ((given.number("percentage") ?? 100) < 100)
      return "asg-launch-failure fails every launch, but this fails only some";
    const zones =
      given
        .text("availabilityZoneIdentifiers")
        ?.split(",")
        .map((zone) => zone.trim()) ?? [];
    if (zones.length > 1) return "a fault targets one zone: write one for each";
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
    return {
      kind: "zone-partition",
      scope,
      ...(tags !== undefined && { subnets: tags }),
      otherSubnets: tags ?? "all",
      select: { zone },
    };
  },
  "aws:eks:pod-delete"({ given, select }) {
    const graceSeconds = given.number("gracePeriodSeconds");
    return { kind: "pod-kill", ...(graceSeconds === undefined ? {} : { graceSeconds }), select };
  },
  "aws:eks:pod-cpu-stress"({ given, select, remark }) {
    remark(throttleRemark);
    return { kind: "cpu-throttle", ...throttled(given.number("percent") ?? 80), select };
  },
  "aws:ssm:send-command": byDocument,
};

const endsMachines: ReadonlySet<string> = new Set(["instance-stop", "instance-terminate", "instance-reboot"]);

const onlyByFis = (hits: string): string =>
  `only AWS FIS can do this: run the template with fis-experiment and allow: [${hits}]`;

const refused: readonly (readonly [start: string, why: string])[] = [
  ["aws:eks:pod-", "a drill can only do this to pods through Chaos Mesh: see firedrill explain chaos-mesh"],
  ["aws:eks:inject-kubernetes-custom-resource", "it creates another tool's object: import that object itself"],
  [
    "aws:eks:terminate-nodegroup-instances",
    "node-loss does this, and selects nodes by their labels, such as eks.amazonaws.com/nodegroup",
  ],
  ["aws:ec2:send-spot-instance-interruptions", onlyByFis("spot-instances")],
  ["aws:ec2:api-insufficient-instance-capacity-error", onlyByFis("roles")],
  ["aws:ebs:", onlyByFis("volumes")],
  ["aws:elasticache:", `${onlyByFis("caches")}; elasticache-failover only fails it over`],
  ["aws:rds:", "write it as rds-failover, which selects databases by the zone of their primary"],
  ["aws:ecs:stop-task", "write it as ecs-task-stop, which selects tasks by their service, tags or zone"],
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
    "a selection that matches nothing is an error in a drill, unless its fault has optional: true",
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
  const names = part.texts("targets");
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

/** In milliseconds; actions that wait for each other begin at once. */
function beginnings(all: ReadonlyMap<string, Part>): (called: string) => number {
  const begins = (called: string, above: readonly string[]): number => {
    const before = all.get(called)?.texts("startAfter") ?? [];
    const ends = before
      .filter((one) => !above.includes(one))
      .map((one) => begins(one, [...above, one]) + (lengthOf(all.get(one)) ?? 0));
    return Math.max(0, ...ends);
  };
  return (called) => begins(called, [called]);
}

export interface Select {
  readonly tags?: Readonly<Record<string, string>>;
  readonly names?: readonly string[];
  readonly zone?: string;
  readonly pick?: number | string;
  readonly [key: string]: unknown;
}

const zonePaths = [
  "Placement.AvailabilityZone",
  "Placement.AvailabilityZoneId",
  "AvailabilityZone",
  "AvailabilityZoneId",
];

function targetOf(target: Part): Select | string {
  const pick = pickOf(target.text("selectionMode") ?? "ALL");
  const chosen = pick === "all" ? {} : { pick };
  if (target.text("resourceType") === "aws:eks:pod") return podsOf(target, chosen);
  const tags = target.items("resourceTags").map(({ key, part }) => [key, part.text() ?? ""] as const);
  const names = target.items("resourceArns").flatMap(({ part }) => part.text()?.split("/").at(-1) ?? []);
  const unknown = target.items("parameters").find(({ key }) => key !== "availabilityZoneIdentifier");
  if (unknown) return `a target can't be selected by ${unknown.key}, ${others}`;
  const zones = [target.text("parameters", "availabilityZoneIdentifier") ?? []].flat();
  for (const { part } of target.items("filters")) {
    const path = part.text("path") ?? "";
    const values = part.texts("values");
    if (zonePaths.includes(path) && values.length === 1) zones.push(values[0]!);
    else if (path !== "State.Name" || values.join() !== "running")
      return `a target can't be selected by ${path}${values.length > 1 ? " with several values" : ""}, ${others}`;
  }
  if (tags.length + names.length + zones.length === 0) return "its target names nothing";
  return {
    ...(tags.length > 0 && { tags: Object.fromEntries(tags) }),
    ...(names.length > 0 && { names }),
    ...(zones[0] !== undefined && { zone: zones[0] }),
    ...chosen,
  };
}

function podsOf(target: Part, chosen: object): Select | string {
  const given = target.at("parameters");
  given.leave("the environment file sets the cluster", "clusterIdentifier");
  const [namespace, type, value = ""] = ["namespace", "selectorType", "selectorValue"].map((key) => given.text(key));
  const labels = labelsIn(value);
  const zone = given.text("availabilityZoneIdentifier");
  const place = { namespace, ...(zone !== undefined && { zone }) };
  if (type === "labelSelector" && labels) return { ...place, labels, ...chosen };
  if (type === "deploymentName") return { ...place, owner: `deployment/${value}`, ...chosen };
  return type === "podName" ? { ...place, names: [value] } : `pods can't be selected by ${value}, ${others}`;
}

function pickOf(mode: string): number | string {
  const [, word, number] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(mode) ?? [];
  if (word === undefined) return "all";
  return word === "COUNT" ? Number(number) : Number(number) >= 100 ? "all" : `${number}%`;
}

/** AWS's own SSM documents for FIS: they break something on machines. */
function byDocument({ given, select, remark }: Action): Carried {
  const called = /AWSFIS-Run-([\w-]+)/.exec(JSON.stringify(given.at("documentArn").value) ?? "")?.[1];
  given.take("documentArn");
  const document = parseDocument(given.text("documentParameters") ?? "{}", { logLevel: "silent" });
  if (document.errors.length > 0) return "its documentParameters are neither JSON nor YAML";
  const read: unknown = document.toJS();
  const parameters = isMapping(read) ? read : {};
  const asked = new Set(["DurationSeconds", "InstallDependencies"]);
  const value = (key: string): string | undefined => {
    asked.add(key);
    const found = parameters[key];
    return found === undefined || found === "" ? undefined : String(found);
  };
  if (value("Sources") !== undefined && value("Sources") !== "ALL")
    return "it affects only some addresses, and the drill would slow down more: select peers";
  const piece = documentPiece(called, value, select, remark);
  if (typeof piece !== "string")
    for (const key of Object.keys(parameters))
      if (!asked.has(key))
        remark(`${called} has ${key}: ${String(parameters[key])}, and ${piece.kind} has no equivalent`);
  return piece;
}

function documentPiece(
  called: string | undefined,
  value: (key: string) => string | undefined,
  select: Select,
  remark: (text: string) => void,
): Carried {
  switch (called) {
    case "CPU-Stress":
      if ((value("CPU") ?? "0") !== "0")
        return "cpu-pressure takes a share of all processors, but this takes only some processors";
      return { kind: "cpu-pressure", take: `${value("LoadPercent") ?? "100"}%`, select };
    case "Memory-Stress":
      return { kind: "memory-pressure", take: `${value("Percent") ?? "80"}%`, select };
    case "Network-Latency":
    case "Network-Latency-Sources":
      return {
        kind: "network-slow",
        delay: `${value("DelayMilliseconds") ?? "200"}ms`,
        ...(Number(value("JitterMilliseconds") ?? 0) > 0 ? { jitter: `${value("JitterMilliseconds")}ms` } : {}),
        select,
      };
    case "Network-Packet-Loss":
    case "Network-Packet-Loss-Sources":
      remark("the drill drops packets in both directions");
      return { kind: "network-slow", loss: `${value("LossPercent") ?? "7"}%`, select };
    case "Disk-Fill":
      remark("disk-fill leaves a tenth of the system disk free, or 1 GB");
      return { kind: "disk-fill", path: "/", to: `${value("Percent") ?? "95"}%`, select };
    case "Kill-Process":
      if (value("ProcessName") === undefined) return "it names no process";
      remark("process-kill kills with SIGKILL, whatever signal the document has");
      return { kind: "process-kill", process: { name: value("ProcessName") }, select };
    default:
      return "drill files can't run commands";
  }
}
