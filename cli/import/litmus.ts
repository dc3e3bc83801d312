import { hasKind } from "../../runner/core/index.ts";
import {
  identifierOf,
  labelsIn,
  otherClouds,
  others,
  repeated,
  throttled,
  throttleRemark,
  type Carried,
  type Experiment,
  type Piece,
  type Step,
} from "./experiment.ts";
import type { Part } from "./source.ts";

interface Told {
  value(name: string): string | undefined;
  readonly remarks: Set<string>;
}

interface Fault {
  /** Its chart's defaults for the duration and the interval between repeats. */
  readonly seconds: number;
  readonly everySeconds?: number;
  /** @param select unused if it doesn't target pods */
  make(told: Told, select: NonNullable<Piece["select"]>): Carried;
  readonly onPods?: true;
}

const packets: Readonly<Record<string, (value: Told["value"]) => object>> = {
  "pod-network-latency": (value) => ({
    action: "delay",
    delay: { latency: `${value("NETWORK_LATENCY") ?? "2000"}ms`, jitter: `${value("JITTER") ?? "0"}ms` },
  }),
  "pod-network-loss": (value) => ({ action: "loss", loss: { loss: value("NETWORK_PACKET_LOSS_PERCENTAGE") ?? "100" } }),
  "pod-network-corruption": (value) => ({
    action: "corrupt",
    corrupt: { corrupt: value("NETWORK_PACKET_CORRUPTION_PERCENTAGE") ?? "100" },
  }),
  "pod-network-duplication": (value) => ({
    action: "duplicate",
    duplicate: { duplicate: value("NETWORK_PACKET_DUPLICATION_PERCENTAGE") ?? "100" },
  }),
};

function onPackets(name: string): Fault {
  return {
    seconds: 60,
    onPods: true,
    make({ value, remarks }, select) {
      if (value("SOURCE_PORTS") !== undefined || value("DESTINATION_PORTS") !== undefined)
        return "it affects only some ports, and Chaos Mesh, which does this for a drill, would hit all";
      const externalTargets = [value("DESTINATION_IPS"), value("DESTINATION_HOSTS")].flatMap(
        (text) => text?.split(",").map((one) => one.trim()) ?? [],
      );
      if (externalTargets.some((one) => one.includes("|")))
        return "it affects only some ports of its destinations: write them as Chaos Mesh does, under externalTargets";
      const device = value("NETWORK_INTERFACE") ?? "eth0";
      remarks.add(`${name} is injected by Chaos Mesh, which must be installed in the cluster`);
      return {
        kind: "chaos-mesh",
        chaos: "NetworkChaos",
        spec: {
          ...packets[name]!(value),
          direction: "to",
          ...(externalTargets.length > 0 && { externalTargets }),
          ...(device !== "eth0" && { device }),
        },
        select,
      };
    },
  };
}

const faults: Readonly<Record<string, Fault>> = {
  ...Object.fromEntries(Object.keys(packets).map((name) => [name, onPackets(name)])),
  "pod-delete": {
    seconds: 15,
    everySeconds: 5,
    onPods: true,
    make: ({ value }, select) => ({
      kind: "pod-kill",
      ...(value("FORCE") === "false" ? {} : { graceSeconds: 0 }),
      select,
    }),
  },
  "container-kill": {
    seconds: 20,
    everySeconds: 10,
    onPods: true,
    make({ value, remarks }, select) {
      remarks.add(
        "a container is killed by a signal to its processes: its image needs a shell, and an init such as tini",
      );
      return {
        kind: "container-signal",
        signal: value("SIGNAL")?.replace(/^SIG/, "") ?? "KILL",
        ...containerOf(value),
        select,
      };
    },
  },
  "pod-cpu-hog": {
    seconds: 60,
    onPods: true,
    make({ value, remarks }, select) {
      value("CPU_CORES");
      remarks.add(throttleRemark);
      return { kind: "cpu-throttle", ...throttled(Number(value("CPU_LOAD") ?? 100)), ...containerOf(value), select };
    },
  },
  "pod-network-partition": {
    seconds: 60,
    onPods: true,
    make({ value }, select) {
      if (
        ["DESTINATION_IPS", "DESTINATION_HOSTS", "PORTS", "POD_SELECTOR", "NAMESPACE_SELECTOR"].some(
          (name) => value(name) !== undefined,
        )
      )
        return "network-deny cuts pods off from everything, but this only from some peers: it would break more";
      const direction = value("POLICY_TYPES") ?? "all";
      // The policy applies to all pods with the labels, whatever their workload.
      const { owner, ...rest } = select;
      return {
        kind: "network-deny",
        direction: direction === "all" ? "both" : direction,
        select: { ...rest, ...(rest["labels"] === undefined && { owner }), pick: "all" },
      };
    },
  },
  "pod-autoscaler": {
    seconds: 60,
    onPods: true,
    make({ value }, select) {
      if (!hasKind(String(select["owner"]), "deployment")) return "deployment-scale only works on Deployments";
      return {
        kind: "deployment-scale",
        to: Number(value("REPLICA_COUNT") ?? 5),
        select: { ...select, pick: share(value("APP_AFFECTED_PERC") ?? "100") },
      };
    },
  },
  "node-drain": {
    seconds: 60,
    make({ value }) {
      const labels = labelsIn(value("NODE_LABEL"));
      const node = value("TARGET_NODE");
      if (node === undefined && !labels)
        return "it drains a node that one of its pods is on, and a drill selects nodes by name, labels or zone";
      return { kind: "node-drain", select: node === undefined ? { labels, pick: 1 } : { node } };
    },
  },
  "ec2-stop-by-id": {
    seconds: 30,
    everySeconds: 30,
    make({ value }) {
      const names = value("EC2_INSTANCE_ID")
        ?.split(",")
        .map((id) => id.trim());
      return names ? { kind: "instance-stop", select: { names } } : "it names no instance";
    },
  },
  "ec2-stop-by-tag": {
    seconds: 30,
    everySeconds: 30,
    make({ value }) {
      const [, key, text] = /^([^:]+):(.+)$/.exec(value("EC2_INSTANCE_TAG") ?? "") ?? [];
      return key && text
        ? { kind: "instance-stop", select: { tags: { [key]: text }, pick: share(value("INSTANCE_AFFECTED_PERC")) } }
        : "it names no tag";
    },
  },
};
const otherNames: Readonly<Record<string, string>> = {
  "ec2-terminate-by-id": "ec2-stop-by-id",
  "ec2-terminate-by-tag": "ec2-stop-by-tag",
  "pod-cpu-hog-exec": "pod-cpu-hog",
};

const refused: readonly (readonly [start: RegExp, why: string])[] = [
  [/^(pod-|disk-fill)/, "a drill can only do this to pods through Chaos Mesh: see firedrill explain chaos-mesh"],
  [
    /^node-(cpu|memory)|^(kubelet|docker)-service/,
    "firedrill does this to machines that it reaches through the environment file, not to nodes by name: see cpu-pressure, memory-pressure and service-stop",
  ],
  [
    /^node-(restart|poweroff)/,
    "firedrill does this to the instance, not to a node by name: see instance-reboot and instance-stop",
  ],
  [/^ebs-loss/, "volume-detach selects a machine, and detaches all of its data volumes"],
  [/^aws-ssm/, "drill files can't run commands"],
  [/^(gcp|azure|vmware)-/, otherClouds],
];

/** Litmus's own settings, and what each experiment repeats: safe to drop. */
const ofLitmus = [
  "CONTAINER_RUNTIME",
  "SOCKET_PATH",
  "LIB",
  "LIB_IMAGE",
  "STRESS_IMAGE",
  "TC_IMAGE",
  "DEFAULT_HEALTH_CHECK",
  "DEFAULT_APP_HEALTH_CHECK",
  "STATUS_CHECK_DELAY",
  "STATUS_CHECK_TIMEOUT",
  "MANAGED_NODEGROUP",
  "INSTANCE_ID",
];
const ofEngine = [
  "apiVersion",
  "kind",
  "metadata.namespace",
  "spec.engineState",
  "spec.chaosServiceAccount",
  "spec.annotationCheck",
  "spec.jobCleanUpPolicy",
  "spec.monitoring",
  "spec.components",
  "spec.auxiliaryAppInfo",
  "spec.defaultHealthCheck",
  "spec.terminationGracePeriodSeconds",
  "spec.appinfo",
  "spec.selectors",
];

export function fromLitmus(root: Part): Experiment {
  for (const path of ofEngine) root.take(...path.split("."));
  const name = identifierOf(root.text("metadata", "name") ?? "", "engine");
  const remarks = new Set<string>();
  const found: Step[] = [];
  const probes: Experiment["probes"][number][] = [];
  let atMs = 0;
  for (const { part } of root.items("spec", "experiments")) {
    const called = part.text("name") ?? "experiment";
    const { value, leaveOthers } = variablesOf(part);
    const fault = faults[otherNames[called] ?? called];
    const isRandom = value("RANDOMNESS") === "true";
    if (isRandom) remarks.add(`${called} happens at random intervals in the original; the drill uses the longest`);
    // It may be a range, such as `5-10`.
    const secondsOf = (variable: string, otherwise = 0): number =>
      Number((isRandom ? value(variable)?.split("-").at(-1) : value(variable)) ?? otherwise) * 1_000;
    const [rampMs, lastsMs, everyMs] = [
      secondsOf("RAMP_TIME"),
      secondsOf("TOTAL_CHAOS_DURATION", fault?.seconds ?? 60),
      secondsOf("CHAOS_INTERVAL", fault?.everySeconds),
    ];
    const areKnown = Number.isFinite(rampMs + lastsMs + everyMs);
    const piece = areKnown
      ? pieceOf(called, fault, root, { value, remarks })
      : "RAMP_TIME, TOTAL_CHAOS_DURATION and CHAOS_INTERVAL have to be numbers of seconds";
    if (typeof piece === "string") part.leave(piece);
    else {
      const times = everyMs > 0 && fault?.everySeconds !== undefined ? Math.ceil(lastsMs / everyMs) : 1;
      const step = { name: called, piece, atMs: atMs + rampMs, lastsMs: times > 1 ? everyMs : lastsMs };
      const isStop = piece.kind === "instance-stop";
      if (isStop && times > 1)
        remarks.add(`${called} stops and starts them ${times} times in the original, and once in the drill`);
      found.push(...repeated(step, { everyMs, times: isStop ? 1 : times }, remarks));
    }
    leaveOthers();
    if (areKnown) atMs += lastsMs + 2 * rampMs;
    probes.push(...part.items("spec", "probe").flatMap((one) => probeOf(one.part)));
  }
  return {
    name,
    title: `LitmusChaos experiment ${name}`,
    why: "To see that it recovers.",
    tags: [],
    faults: found,
    probes,
    remarks: [...remarks],
  };
}

function pieceOf(called: string, fault: Fault | undefined, root: Part, told: Told): Carried {
  if (!fault)
    return (
      refused.find(([start]) => start.test(called))?.[1] ?? `there is no fault like ${called} (firedrill list faults)`
    );
  const { value } = told;
  const select = fault.onPods ? podsOf(root, value, share(value("PODS_AFFECTED_PERC"))) : {};
  if (typeof select === "string") return select;
  const piece = fault.make(told, select);
  if (typeof piece === "string" || value("SEQUENCE")?.toLowerCase() !== "serial") return piece;
  const { pick, names = [] } = piece.select as { readonly pick?: unknown; readonly names?: readonly string[] };
  return pick === 1 || names.length === 1
    ? piece
    : "it hits its targets one after another, but a drill hits them all at once: write a fault for each";
}

/** An experiment's environment variables; those that were never read are reported by name. */
function variablesOf(part: Part): { value: Told["value"]; leaveOthers(): void } {
  const variables = new Map(
    part.items("spec", "components", "env").map((one) => [String(one.part.at("name").value), one.part]),
  );
  const asked = new Set<string>();
  const value = (name: string): string | undefined => {
    asked.add(name);
    const variable = variables.get(name);
    variable?.take("name");
    return variable?.text("value");
  };
  for (const name of ofLitmus) value(name);
  const leaveOthers = (): void => {
    for (const [name, variable] of variables) {
      if (asked.has(name)) continue;
      if (variable.text("value") === undefined) variable.take();
      else
        variable.leave(name === "REGION" ? "the environment file sets the region" : `a drill has nothing like ${name}`);
    }
  };
  return { value, leaveOthers };
}

function containerOf(value: Told["value"]): { readonly container?: string } {
  const container = value("TARGET_CONTAINER");
  return container === undefined ? {} : { container };
}

/** Without a share, one target. */
function share(percent: string | undefined): number | string {
  const number = Number(percent ?? 0);
  return number > 0 ? (number >= 100 ? "all" : `${number}%`) : 1;
}

function probeOf(part: Part): Experiment["probes"][number][] {
  const inputs = part.at("httpProbe/inputs");
  const get = inputs.at("method", "get");
  const url = inputs.at("method", "post").value === undefined ? inputs.text("url") : undefined;
  const prometheus = part.at("promProbe/inputs");
  const query = prometheus.text("query");
  const name = part.text("name") ?? "probe";
  part.take("type");
  // What must hold throughout in the original must in the drill too; otherwise it only has to hold again at the end.
  const throughout = ["Continuous", "OnChaos"].includes(part.text("mode") ?? "");
  const objective = throughout ? { objective: { always: true } } : {};
  part.leave("a probe runs at its kind's default interval: set every and timeout", "runProperties");
  if (url !== undefined && URL.canParse(url) && (get.text("criteria") ?? "==") === "==") {
    const status = get.number("responseCode");
    return [
      { name, piece: { kind: "http", url, ...(status === undefined ? {} : { expect: { status } }) }, ...objective },
    ];
  }
  const is = `${prometheus.text("comparator", "criteria") ?? ""} ${prometheus.text("comparator", "value") ?? ""}`;
  if (query !== undefined && /^(==|!=|<=?|>=?) -?[\d.]+$/.test(is)) {
    prometheus.leave("the environment file says where Prometheus is", "endpoint");
    return [{ name, piece: { kind: "prometheus", query, is }, ...objective }];
  }
  part.leave("no probe checks this (firedrill list probes)");
  return [];
}

type Select = NonNullable<Piece["select"]>;

const known = ["deployment", "statefulset", "daemonset", "replicaset"];

/**
 * The pods of an engine's application, as Litmus 2 (`appinfo`) and 3 (`selectors`) have it, or why they can't be
 * selected.
 */
function podsOf(root: Part, value: (name: string) => string | undefined, pick: number | string): Select | string {
  if (value("NODE_LABEL") !== undefined) return `pods can't be selected by the labels of their nodes, ${others}`;
  const own = root.text("metadata", "namespace") ?? "default";
  const workloads = root.items("spec", "selectors", "workloads");
  const pods = root.items("spec", "selectors", "pods");
  if (workloads.length + pods.length > 1) return "a fault targets one application: write one for each";
  const named = listed(value("TARGET_PODS") ?? pods[0]?.part.text("names"));
  const app = (workloads[0] ?? pods[0])?.part;
  const namespace = app ? app.text("namespace") : root.text("spec", "appinfo", "appns");
  // Named pods are all hit, whatever else is set.
  if (named.length > 0) return { namespace: namespace ?? own, names: named };
  const [kind, text, names] = app
    ? [app.text("kind"), app.text("labels"), listed(app.text("names"))]
    : [root.text("spec", "appinfo", "appkind"), root.text("spec", "appinfo", "applabel"), []];
  if (kind !== undefined && !known.includes(kind))
    return `pods can't be selected by a workload of the kind ${kind}, ${others}`;
  if (names.length > 1) return "a fault targets one workload: write one for each";
  if (names[0] !== undefined) return { namespace: namespace ?? own, owner: `${kind}/${names[0]}`, pick };
  if (text === undefined) return "it names no application, and would hit any pod";
  const labels = labelsIn(text);
  if (!labels || Object.keys(labels).length > 1)
    return `pods can't be selected by ${text}: Litmus 3 matches any of several labels, but a drill matches all of them`;
  return { namespace: namespace ?? own, labels, ...(kind !== undefined && { owner: `${kind}/*` }), pick };
}

function listed(text = ""): string[] {
  return text
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}
