import { chaosKinds } from "../../runner/platform/index.ts";
import {
  identifierOf,
  lengthMs,
  otherClouds,
  repeated,
  type Carried,
  type Experiment,
  type Piece,
  type Step,
} from "./experiment.ts";
import type { Part } from "./source.ts";

const refused: Readonly<Record<string, string>> = {
  PhysicalMachineChaos:
    "firedrill has its own faults for machines, selected by role, zone or tags: see network-slow, cpu-pressure and the like",
  BlockChaos: "there is no fault for the block devices of nodes; disk-slow slows down the disk of a process",
  GCPChaos: otherClouds,
  AzureChaos: otherClouds,
};

/** A Schedule is treated as the experiment that it starts. */
export function fromChaosMesh(root: Part): Experiment {
  const isSchedule = root.text("kind") === "Schedule";
  const kind = (isSchedule ? root.text("spec", "type") : root.text("kind")) ?? "";
  const spec = isSchedule ? root.at("spec", templateKey(kind)) : root.at("spec");
  if (isSchedule) {
    root.leave("firedrill gameday schedule runs drills on a calendar", "spec", "schedule");
    for (const key of ["historyLimit", "concurrencyPolicy", "startingDeadlineSeconds"]) root.take("spec", key);
  }
  const name = identifierOf(root.text("metadata", "name") ?? "", identifierOf(kind, "experiment"));
  const remarks = new Set<string>();
  const piece = pieceOf(kind, spec, root.text("metadata", "namespace") ?? "default", remarks);
  if (typeof piece === "string") spec.leave(piece);
  const lastsMs = lengthMs(spec.text("duration"));
  return {
    ...about(root, name),
    faults: typeof piece === "string" ? [] : [{ name, piece, atMs: 0, lastsMs }],
    remarks: [...remarks],
  };
}

/**
 * Templates are walked from the entry: each begins when its predecessors end, and ends at the latest with its parent.
 */
export function fromWorkflow(root: Part): Experiment {
  const name = identifierOf(root.text("metadata", "name") ?? "", "workflow");
  const namespace = root.text("metadata", "namespace") ?? "default";
  const templates = new Map(root.items("spec", "templates").map(({ part }) => [part.text("name") ?? "", part]));
  const faults: Step[] = [];
  const remarks = new Set<string>();
  const reached = new Set<string>();
  /** @returns when it ends; Infinity if nothing ends it */
  const walk = (called: string, atMs: number, untilMs: number, above: readonly string[]): number => {
    const template = templates.get(called);
    if (!template || above.includes(called)) return atMs;
    reached.add(called);
    const type = template.text("templateType") ?? "";
    const endMs = Math.min(untilMs, atMs + (lengthMs(template.text("deadline")) ?? Infinity));
    const children = [...template.texts("children"), ...template.texts("tasks")];
    const within = [...above, called];
    if (type === "Serial")
      return Math.min(
        endMs,
        children.reduce((sinceMs, child) => walk(child, sinceMs, endMs, within), atMs),
      );
    if (type === "Parallel")
      return Math.min(endMs, Math.max(atMs, ...children.map((child) => walk(child, atMs, endMs, within))));
    if (type === "Suspend") return endMs;
    if (atMs >= untilMs) {
      template.leave("it is never reached: its parent ends first, or an earlier step has no deadline");
      return endMs;
    }
    const steps = stepsOf(
      type,
      template,
      { name: called, atMs, ...(endMs === Infinity ? {} : { lastsMs: endMs - atMs }) },
      namespace,
      remarks,
    );
    if (typeof steps === "string") template.leave(steps);
    else faults.push(...steps);
    return endMs;
  };
  walk(root.text("spec", "entry") ?? "", 0, Infinity, []);
  for (const [called, template] of templates)
    if (!reached.has(called)) template.leave("no step that was carried over leads to it");
  return { ...about(root, name), faults, remarks: [...remarks] };
}

function stepsOf(
  type: string,
  template: Part,
  step: Omit<Step, "piece">,
  namespace: string,
  remarks: Set<string>,
): Step[] | string {
  if (type === "Task") return "it runs a command, and may branch on its result: drill files can't run commands";
  if (type === "StatusCheck") return "a probe checks this continuously: add one of kind http";
  const schedule = type === "Schedule" ? template.at("schedule") : undefined;
  const kind = schedule?.text("type") ?? type;
  const spec = (schedule ?? template).at(templateKey(kind));
  const piece = pieceOf(kind, spec, namespace, remarks);
  if (typeof piece === "string") return piece;
  const ownMs = lengthMs(spec.text("duration"));
  if (!schedule) return [{ ...step, piece, lastsMs: Math.min(ownMs ?? Infinity, step.lastsMs ?? Infinity) }];
  const everyMs = lengthMs(/^@every\s+(\S+)$/.exec(schedule.text("schedule") ?? "")?.[1]);
  if (everyMs === undefined || step.lastsMs === undefined)
    return "how often it happens depends on the calendar: write a fault for each occurrence";
  schedule.take("concurrencyPolicy");
  schedule.take("historyLimit");
  if (step.lastsMs <= everyMs) return "its deadline comes before its first occurrence";
  return repeated(
    { ...step, atMs: step.atMs + everyMs, piece, lastsMs: ownMs },
    { everyMs, times: Math.ceil(step.lastsMs / everyMs) - 1 },
    remarks,
  );
}

/** Converts an object's `spec` or a workflow template. Faults on pods are still injected by Chaos Mesh. */
function pieceOf(kind: string, spec: Part, namespace: string, remarks: Set<string>): Carried {
  if (kind === "AWSChaos") return onAws(spec);
  if (!chaosKinds.some((known) => known === kind))
    return refused[kind] ?? `there is no fault for ${kind} (firedrill explain chaos-mesh)`;
  if (spec.text("remoteCluster") !== undefined)
    return "it targets another cluster: import it without remoteCluster, and name that cluster in the environment file";
  const select = podsOf(spec, namespace, remarks);
  if (typeof select === "string") return select;
  if (kind === "PodChaos" && spec.text("action") === "pod-kill")
    return { kind: "pod-kill", graceSeconds: spec.number("gracePeriod") ?? 0, select };
  const isNetwork = kind === "NetworkChaos" && spec.at("target").value !== undefined;
  const peers = isNetwork ? podsOf(spec.at("target"), namespace, remarks) : undefined;
  if (typeof peers === "string") return `in its target: ${peers}`;
  const own = new Set(["selector", "mode", "value", "duration", "scheduler", ...(isNetwork ? ["target"] : [])]);
  const rest = spec.items().filter(({ key }) => !own.has(key));
  for (const { part } of rest) part.take();
  return {
    kind: "chaos-mesh",
    chaos: kind,
    spec: Object.fromEntries(rest.map(({ key, part }) => [key, part.value])),
    ...(peers && { peers }),
    select,
  };
}

function onAws(spec: Part): Carried {
  const kind = { "ec2-stop": "instance-stop", "ec2-restart": "instance-reboot" }[spec.text("action") ?? ""];
  const instance = spec.text("ec2Instance");
  if (kind === undefined) return "volume-detach detaches all of a machine's data volumes, but this detaches only one";
  if (instance === undefined) return "it names no instance";
  spec.leave("the environment file sets the account and region", "awsRegion");
  spec.leave("credentials don't belong in a drill", "secretName");
  return { kind, select: { names: [instance] } };
}

/** `networkChaos`, for `NetworkChaos`; `awsChaos` for `AWSChaos`. */
function templateKey(kind: string): string {
  return kind.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]/, (start) => start.toLowerCase());
}

function about(root: Part, name: string): Pick<Experiment, "name" | "title" | "why" | "tags" | "probes"> {
  for (const key of ["apiVersion", "kind"]) root.take(key);
  return { name, title: `Chaos Mesh experiment ${name}`, why: "To see that it recovers.", tags: [], probes: [] };
}

/** The selection, or why it can't be expressed: a partial one would hit other pods. */
function podsOf(spec: Part, ownNamespace: string, remarks: Set<string>): NonNullable<Piece["select"]> | string {
  const mode = spec.text("mode") ?? "all";
  const pick = mode === "one" || mode === "all" ? { one: 1, all: "all" }[mode] : pickOf(mode, spec.text("value"));
  if (mode === "one" || mode === "all") spec.leave(`it has no meaning with mode: ${mode}`, "value");
  if (pick === undefined) return "it hits a random number of pods: a drill takes a number or a share";
  if (typeof pick === "string" && pick.endsWith("%"))
    remarks.add("Chaos Mesh rounds a share of the pods up, and firedrill rounds it down");
  const chosen = pick === "all" ? {} : { pick };
  const [named, ...more] = spec
    .items("selector", "pods")
    .map(({ key, part }) => ({ namespace: key, names: part.texts() }));
  // The rest of the selector is ignored then.
  if (named) return more.length > 0 ? inOne : { ...named, ...chosen };
  const unknown = spec.items("selector").find(({ key }) => !["namespaces", "labelSelectors", "nodes"].includes(key));
  if (unknown) return `pods can't be selected by ${unknown.key}, and ignoring that would hit other targets`;
  const namespaces = spec.texts("selector", "namespaces");
  const nodes = spec.texts("selector", "nodes");
  if (namespaces.length > 1 || nodes.length > 1) return inOne;
  const labels = spec.items("selector", "labelSelectors").map(({ key, part }) => [key, part.text() ?? ""] as const);
  return {
    namespace: namespaces[0] ?? ownNamespace,
    ...(labels.length > 0 && { labels: Object.fromEntries(labels) }),
    ...(nodes[0] !== undefined && { node: nodes[0] }),
    ...chosen,
  };
}

const inOne = "a fault can only select in one namespace and on one node";

function pickOf(mode: string, value = ""): number | string | undefined {
  if (mode === "fixed-percent" && Number(value) === 100) return "all";
  if (!(Number(value) > 0)) return undefined;
  if (mode === "fixed") return Number(value);
  return mode === "fixed-percent" ? `${Number(value)}%` : undefined;
}
