import { count } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Target } from "../../runner/core/index.ts";
import { listedInProse } from "../../runner/core/lists.ts";
import type { FaultFacts, RunFacts } from "../../runner/judging/index.ts";
import { was } from "./sentences.ts";

interface Subject {
  /** Such as `1 of 6 pods of web`. */
  readonly who: string;
  readonly its: string;
}

/**
 * What each kind of fault does: a participle that follows "was", or a clause of its own. A kind that isn't here "hits"
 * its targets.
 */
const deeds: Readonly<Record<string, string | ((subject: Subject) => string)>> = {
  "asg-launch-failure": () => "new launches were made to fail",
  "asg-suspend": () => "Auto Scaling was suspended",
  "chaos-mesh": ({ who }) => `Chaos Mesh disrupted ${who}`,
  "clock-skew": ({ who, its }) => `${who} had ${its} ${its === "its" ? "clock" : "clocks"} skewed`,
  "container-signal": ({ who }) => `a signal was sent to ${who}`,
  "cpu-pressure": "starved of CPU",
  "cpu-throttle": ({ who, its }) => `${who} had ${its} CPU throttled`,
  "daemon-kill": "killed",
  "daemon-stop": "frozen",
  "deployment-scale": "rescaled",
  "disk-fail": ({ who }) => `${who} got disk errors`,
  "disk-fill": ({ who }) => `${who} had no disk space`,
  "disk-slow": ({ who, its }) => `${who} had ${its} disk I/O slowed down`,
  "dns-failure": ({ who }) => `DNS was disrupted on ${who}`,
  "edge-rule": () => "a blocking rule was added to the firewall",
  "etcd-member-kill": "killed",
  "etcd-space": () => "etcd was out of space",
  "event-poison": () => "consumers were sent events that they can't process",
  "fis-experiment": ({ who }) => `AWS FIS disrupted ${who}`,
  "instance-isolate": "closed to new connections",
  "instance-reboot": "rebooted",
  "instance-stop": "stopped",
  "instance-terminate": "terminated",
  "memory-pressure": "starved of memory",
  "mesh-latency": ({ who }) => `${who} delayed requests`,
  "network-cut": "cut off",
  "network-deny": "cut off",
  "network-slow": ({ who, its }) => `${who} had ${its} network degraded`,
  "node-drain": "drained",
  "node-loss": "lost",
  "pod-evict": "evicted",
  "pod-kill": "killed",
  "process-kill": "killed",
  "process-pause": "paused",
  "rollout-restart": "restarted",
  "service-stop": "stopped",
  "volume-detach": ({ who, its }) => `${who} lost ${its} ${its === "its" ? "disk" : "disks"}`,
  "zonal-shift": ({ who }) => `traffic of ${who} was shifted away from a zone`,
  "zone-partition": "cut off",
  "zone-power-loss": ({ who }) => `${who} lost power`,
};

/** A node takes its pods with it: what a fault is about is the first of these that it hit. */
const kindsByWeight: readonly Target["kind"][] = [
  "instance",
  "node",
  "member",
  "process",
  "workload",
  "load-balancer",
  "pod",
];

/** What was hit, as a clause. `replacedMs`: within which time the clause says it was replaced, if it does. */
export function whatWasHit(run: RunFacts): { readonly clause: string; readonly replacedMs?: number } {
  const groups = [
    ...Map.groupBy(
      run.faults.filter(({ injectedMs }) => injectedMs !== null),
      ({ kind }) => kind,
    ).values(),
  ];
  const all = groups.map((faults) => deedOf(faults, run));
  const clause = all.length > 1 ? `${all.slice(0, -1).join(", ")}, and ${all.at(-1)!}` : (all[0] ?? "nothing was hit");
  const replacedMs = groups.length === 1 ? replacedWithin(groups[0]!, run) : undefined;
  if (replacedMs === undefined) return { clause };
  const { kind, id } = groups[0]![0]!;
  const subject = isRolling(id)
    ? ", and each was"
    : typeof deeds[kind] === "string"
      ? " and"
      : `, and ${mainTargets(groups[0]!).length === 1 ? "it was" : "they were"}`;
  return { replacedMs, clause: `${clause}${subject} replaced within ${roughTime(replacedMs, "up")}` };
}

function isRolling(id: string): boolean {
  return id.includes("/");
}

/** @param faults of one kind */
function deedOf(faults: readonly FaultFacts[], run: RunFacts): string {
  const [{ kind, id, lastsMs }] = faults as [FaultFacts];
  const targets = mainTargets(faults);
  const { who, isOne } = targets.length === 0 ? { who: "the platform", isOne: true } : whoIn(targets, faults, run);
  const known = deeds[kind] ?? (() => `fault “${id}” hit ${who}`);
  const deed =
    typeof known === "string" ? `${who} ${was(isOne ? 1 : 2)} ${known}` : known({ who, its: isOne ? "its" : "their" });
  const lasted = lastsMs !== undefined && faults.every((fault) => fault.lastsMs === lastsMs && fault.undone);
  return `${deed}${isRolling(id) && targets.length > 1 ? " one at a time" : ""}${lasted ? ` for ${roughTime(lastsMs)}` : ""}`;
}

function mainTargets(faults: readonly FaultFacts[]): Target[] {
  // Several faults may have hit the same.
  const all = [
    ...new Map(
      faults.flatMap(({ targets }) => targets).map((target) => [`${target.id} ${target.name}`, target]),
    ).values(),
  ];
  const kind = kindsByWeight.find((one) => all.some((target) => target.kind === one));
  return all.filter((target) => target.kind === kind);
}

function whoIn(
  targets: readonly Target[],
  faults: readonly FaultFacts[],
  { plan }: RunFacts,
): { who: string; isOne: boolean } {
  const [first] = targets as [Target];
  const n = targets.length;
  const share = <T>(of: (target: Target) => T): T | undefined =>
    targets.every((target) => of(target) === of(first)) ? of(first) : undefined;
  const zone =
    n > 1 && share(({ zone: one }) => one) && (first.kind === "instance" || n > 2) ? ` in ${first.zone}` : "";
  const some = (noun: string, total?: number): string =>
    total === undefined || total < n || total === 1
      ? n === 1
        ? `${/^[aeiou]/.test(noun) ? "an" : "a"} ${noun}`
        : count(n, noun)
      : total === n
        ? `all ${count(n, noun)}`
        : `${n} of ${count(total, noun)}`;
  const named = (noun: string): string =>
    n > 3 ? count(n, noun) : `${noun}${n === 1 ? "" : "s"} ${listedInProse(targets.map(({ name }) => name))}`;
  const who = (): string => {
    if (first.kind !== "process" && targets.every(({ etcdMember }) => etcdMember !== undefined))
      return `${some("etcd member", plan?.quorum?.voters)}${zone && ` (all${zone})`}`;
    switch (first.kind) {
      case "instance": {
        const name = share((target) => target.name);
        if (targets.every(({ node }) => node !== undefined))
          return `${some(name === undefined || /\d/.test(name) ? "node" : `${name} node`)}${zone}`;
        return n === 1 ? `machine ${first.name}` : `${count(n, "machine")}${zone}`;
      }
      case "pod": {
        const workload = share((target) => target.workload);
        return workload === undefined
          ? n === 1
            ? named("pod")
            : `${count(n, "pod")}${zone}`
          : `${some("pod", faults[0]!.among)} of ${workload.slice(workload.indexOf("/") + 1)}`;
      }
      case "node":
        return some("node");
      case "process":
        return n === 1 ? `a process (${first.name})` : count(n, "process", "processes");
      case "load-balancer":
        return named("load balancer");
      default:
        return named(first.kind);
    }
  };
  return { who: who(), isOne: n === 1 };
}

/** The upper end of the slowest replacement, if all that the faults were about was lost and replaced. */
function replacedWithin(faults: readonly FaultFacts[], { waterfall }: RunFacts): number | undefined {
  const targets = mainTargets(faults);
  const ways = waterfall.filter(
    ({ fault, target }) => faults.some(({ id }) => id === fault) && targets.some(({ name }) => name === target),
  );
  const isReplaced = ({ whole, notReplaced, steps }: (typeof ways)[number]): boolean =>
    whole !== null &&
    !notReplaced &&
    steps.some(({ step, at }) => at && (step === "new instance running" || step === "replacement created"));
  return ways.length > 0 && ways.length >= targets.length && ways.every(isReplaced)
    ? Math.max(...ways.map(({ whole }) => whole!.max))
    : undefined;
}
