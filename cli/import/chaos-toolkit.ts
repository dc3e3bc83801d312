import { leaveConfiguration, parameterIn, unknownIn } from "./configuration.ts";
import {
  atLeastOne,
  identifierOf,
  isOverAtOnce,
  labelsIn,
  others,
  type Carried,
  type Experiment,
  type Piece,
  type Step,
} from "./experiment.ts";
import type { Part } from "./source.ts";

type Select = NonNullable<Piece["select"]>;
type Carry = (given: Part, remarks: Set<string>) => Carried;

/** Functions of the toolkit's drivers by package, without their modules, which have moved over the years. */
const actions: Readonly<Record<string, Readonly<Record<string, Carry>>>> = {
  chaosk8s: {
    terminate_pods: killPods,
    delete_pods: killPods,
    scale_deployment: scale,
    scale_microservice: scale,
    rollout_deployment: (given) => ({ kind: "rollout-restart", select: deploymentOf(given) }),
    drain_nodes(given) {
      const select = nodesOf(given);
      given.leave("an eviction is retried for the duration set by within", "timeout");
      return typeof select === "string"
        ? select
        : { kind: "node-drain", deleteEmptyDirData: isTrue(given, "delete_pods_with_local_storage"), select };
    },
  },
  chaosaws: {
    stop_instance: (given) => instances({ kind: "instance-stop" }, given, 1),
    stop_instances: (given) => instances({ kind: "instance-stop" }, given, "all"),
    terminate_instance: (given) => instances({ kind: "instance-terminate", how: "shutdown" }, given, 1),
    terminate_instances: (given) => instances({ kind: "instance-terminate", how: "shutdown" }, given, "all"),
    restart_instances: (given) => instances({ kind: "instance-reboot" }, given, "all"),
    terminate_random_instances(given, remarks) {
      const [group, ...more] = given.texts("asg_names");
      if (group === undefined || more.length > 0)
        return "a fault targets one Auto Scaling Group, by name: write one for each";
      const [zone, count, percent] = [
        given.text("az"),
        given.number("instance_count"),
        given.number("instance_percent"),
      ];
      if (zone === undefined && count === undefined) remarks.add(atLeastOne);
      const pick = zone === undefined ? { pick: count ?? `${percent ?? 100}%` } : { zone };
      return {
        kind: "instance-terminate",
        how: "shutdown",
        select: { tags: { "aws:autoscaling:groupName": group }, ...pick },
      };
    },
  },
};
const ends: Readonly<Record<string, string>> = { start_instances: "instance-stop", uncordon_node: "node-drain" };

const commands = "drill files can't run programs or call URLs; firedrill during measures a command of yours";

/** Actions run in sequence, with their pauses. A fault that no action ends lasts until the rollbacks. */
export function fromChaosToolkit(root: Part): Experiment {
  const title = root.text("title") ?? "A Chaos Toolkit experiment";
  for (const key of ["version", "contributions"]) root.take(key);
  root.leave("the environment file says how the platform is reached", "secrets");
  leaveConfiguration(root);
  root.take("steady-state-hypothesis", "title");
  const hasRollbacks = root.items("rollbacks").length > 0;
  root.leave("firedrill undoes each of its faults by itself", "rollbacks");
  const faults: Step[] = [];
  const remarks = new Set<string>();
  let atMs = 0;
  const pause = (part: Part, when: "before" | "after"): void => {
    const seconds = part.number("pauses", when);
    atMs += (seconds ?? 0) * 1_000;
    if (seconds === undefined) part.leave("it is not a number of seconds", "pauses", when);
  };
  for (const { part } of root.items("method")) {
    pause(part, "before");
    const name = part.text("name") ?? "action";
    const ended = ends[part.at("provider").text("func") ?? ""];
    if (part.text("type") !== "action") part.leave("a drill's probes run continuously, not at one step");
    else if (ended !== undefined) {
      part.leave(`firedrill undoes ${ended} automatically at this point`);
      for (const [index, step] of faults.entries())
        if (step.piece.kind === ended) faults[index] = { lastsMs: atMs - step.atMs, ...step };
    } else {
      const piece = actionOf(part.at("provider"), remarks);
      if (typeof piece === "string") part.leave(piece);
      else faults.push({ name, piece, atMs });
    }
    pause(part, "after");
  }
  const lasting = faults.map((step) =>
    hasRollbacks && !isOverAtOnce(step.piece) ? { lastsMs: atMs - step.atMs, ...step } : step,
  );
  const probes = root.items("steady-state-hypothesis", "probes").flatMap(({ part }) => probeOf(part));
  const tags = root.items("tags").flatMap(({ part }) => identifierOf(part.text() ?? "", "") || []);
  return {
    name: identifierOf(title, "experiment"),
    title,
    why: root.text("description") ?? "To see that it recovers.",
    tags: [...new Set(tags)],
    faults: lasting,
    probes,
    remarks: [...remarks],
  };
}

function actionOf(provider: Part, remarks: Set<string>): Carried {
  if (provider.text("type") !== "python") return commands;
  const called = provider.text("func") ?? "";
  const carry = actions[provider.text("module")?.split(".")[0] ?? ""]?.[called];
  provider.leave("the environment file says how the platform is reached", "secrets");
  const given = provider.at("arguments");
  return carry
    ? (withoutVariables(given) ?? carry(given, remarks))
    : `there is no fault like ${called} (firedrill list faults)`;
}

/** A variable's value may only be known at run time. */
function withoutVariables(given: Part): string | undefined {
  const text = unknownIn(given.value);
  return text === undefined
    ? undefined
    : `it uses ${text}, which has no value in this file: set it under configuration`;
}

function isTrue(given: Part, key: string): boolean {
  given.take(key);
  return given.at(key).value === true;
}

function scale(given: Part): Carried {
  return {
    kind: "deployment-scale",
    to: given.number("replicas") ?? 0,
    select: { namespace: given.text("ns") ?? "default", names: [given.text("name") ?? ""] },
  };
}

function killPods(given: Part, remarks: Set<string>): Carried {
  if ((given.text("name_pattern") ?? given.text("name")) !== undefined)
    return `pods can't be selected by a name pattern, ${others}`;
  const text = given.text("label_selector");
  const labels = labelsIn(text);
  if (text !== undefined && !labels) return `pods can't be selected by ${text}, ${others}`;
  const quantity = given.number("qty") ?? 1;
  const isShare = given.text("mode") === "percentage" && quantity < 100;
  const pick =
    isTrue(given, "all") || (given.text("mode") === "percentage" && !isShare)
      ? "all"
      : isShare
        ? `${quantity}%`
        : quantity;
  if (isShare) remarks.add("the toolkit rounds a share of the pods up, and firedrill rounds it down");
  given.take("order");
  if (!isTrue(given, "rand") && pick !== "all")
    remarks.add("firedrill picks pods at random; the toolkit takes the first by name or age");
  const graceSeconds = given.number("grace_period") ?? -1;
  return {
    kind: "pod-kill",
    ...(graceSeconds >= 0 && { graceSeconds }),
    select: { namespace: given.text("ns") ?? "default", ...(labels && { labels }), ...(pick !== "all" && { pick }) },
  };
}

function nodesOf(given: Part): Select | string {
  if (given.text("pod_label_selector") !== undefined) return `nodes can't be selected by the pods on them, ${others}`;
  const text = given.text("label_selector");
  const labels = labelsIn(text);
  if (text !== undefined && !labels) return `nodes can't be selected by ${text}, ${others}`;
  const node = given.text("name");
  const pick = given.number("count");
  return { ...(node !== undefined && { node }), ...(labels && { labels }), ...(pick !== undefined && { pick }) };
}

/** @param pick the default when no instances are named */
function instances(piece: Piece, given: Part, pick: 1 | "all"): Carried {
  if (isTrue(given, "force")) given.leave("firedrill shuts machines down gracefully", "force");
  const names = [...given.texts("instance_ids"), ...[given.text("instance_id") ?? []].flat()];
  if (names.length > 0) {
    // The toolkit ignores these in that case.
    for (const key of ["az", "filters"]) given.take(key);
    return { ...piece, select: { names } };
  }
  const zones = [given.text("az") ?? []].flat();
  const tags: Record<string, string> = {};
  const ids: string[] = [];
  for (const { part } of given.items("filters")) {
    const called = part.text("Name") ?? "";
    const values = part.texts("Values");
    const [value] = values;
    if (called === "instance-id") ids.push(...values);
    else if (called === "instance-state-name" && value === "running") continue;
    else if (value === undefined || values.length > 1)
      return `instances can't be selected by one of several values of ${called}, ${others}`;
    else if (called === "availability-zone") zones.push(value);
    else if (called.startsWith("tag:")) tags[called.slice("tag:".length)] = value;
    else return `instances can't be selected by ${called}, ${others}`;
  }
  if (zones.length + ids.length + Object.keys(tags).length === 0) return "it names no instances";
  const select = {
    ...(zones[0] !== undefined && { zone: zones[0] }),
    ...(Object.keys(tags).length > 0 && { tags }),
    ...(ids.length > 0 && { names: ids }),
  };
  return new Set(zones).size > 1
    ? "it names two zones, and no instance is in both"
    : { ...piece, select: { ...select, ...(pick === 1 && { pick }) } };
}

function probeOf(part: Part): Experiment["probes"][number][] {
  const name = part.text("name") ?? "probe";
  const provider = part.at("provider");
  const tolerance = part.at("tolerance").value;
  part.take("type");
  const url = provider.text("url");
  const reads = (provider.text("method") ?? "GET").toUpperCase() === "GET";
  if (
    provider.text("type") === "http" &&
    reads &&
    url !== undefined &&
    (parameterIn(url) !== undefined || URL.canParse(url)) &&
    typeof tolerance === "number" &&
    withoutVariables(provider) === undefined
  ) {
    part.take("tolerance");
    provider.leave("a probe has a timeout of its own: set it with its unit", "timeout");
    return [{ name, piece: { kind: "http", url, expect: { status: tolerance } } }];
  }
  const called = provider.text("func") ?? "";
  const given = provider.at("arguments");
  if (
    tolerance === true &&
    /^(microservice|deployment)_(available_and_healthy|is_fully_available)$/.test(called) &&
    withoutVariables(given) === undefined
  ) {
    part.take("tolerance");
    provider.take("module");
    return [{ name, piece: { kind: "workload-available", select: deploymentOf(given) } }];
  }
  part.leave(withoutVariables(part) ?? "no probe checks this (firedrill list probes)");
  return [];
}

function deploymentOf(given: Part): Select {
  return { namespace: given.text("ns") ?? "default", owner: "deployment/*", names: [given.text("name") ?? ""] };
}
