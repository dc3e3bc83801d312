/** What a verdict rests on, and what it says nothing about. */
import { listed, listedInProse } from "../../runner/core/counts.ts";
import type { RunFacts, TargetFacts, Unchecked } from "../../runner/judging/index.ts";
import { uncheckedCallers } from "./callers.ts";
import { clauses } from "./sentences.ts";

/** What was seen of the probes and the targets at the end, as one clause. */
export function whatWasChecked({ targets, probes }: RunFacts): string {
  const seen = new Set(targets.flatMap((target) => seenOf(target, targets.length === 1)));
  const all = [...(probes.length > 0 ? [probes.length === 1 ? "the probe passed" : "all probes passed"] : []), ...seen];
  return listedInProse(all.length > 0 ? all : ["the fault was over"], all.length);
}

/** The best evidence in a target's record. */
function seenOf({ before, evidence, kind }: TargetFacts, isOnly: boolean): string[] {
  const isBroker = before.some((one) => one.code === "in-sync" && !one.isIndirect);
  const asked = before.flatMap((one) => {
    if (one.code === "in-sync") return isBroker ? "the brokers were in sync" : [];
    if (one.code === "role") return isBroker ? [] : `there was one ${one.name}`;
    return one.code === "health-check" ? `health check ${one.name} passed` : [];
  });
  if (asked.length > 0) return asked;
  const has = (...codes: string[]): boolean => before.some(({ code }) => codes.includes(code));
  const the = (one: string, many = `${one}s`): string => (isOnly ? `the ${one} was` : `the ${many} were`);
  if (has("member")) return [`${the("member")} following etcd's leader`];
  if (has("lease")) return ["the pods were ready", "their leader renewed its Lease"];
  if (has("workload", "job")) return ["the pods were ready"];
  if (has("node")) return [`${the("node")} ready`];
  if (has("target-group")) return ["the load balancers reported their targets as healthy"];
  if (kind !== "instance" && has("managed", "ecs-service")) return [`${the(kind)} reported as available`];
  if (kind === "process")
    return [`${the("process", "processes")} ${evidence === "answered" ? "listening" : "running"}`];
  if (has("machine", "group", "pool", "host")) return [`${the("machine")} running`];
  if (kind === "external" && !has("undo") && has("fault-check")) return [`${the("target")} reported as back`];
  return has("undo") ? ["the undo was verified"] : [];
}

const subjects: Readonly<
  Record<Exclude<Unchecked["code"], "callers" | "ways" | "reach" | "slos">, (names: string) => string>
> = {
  health: (names) => `the health of ${names}`,
  pods: (names) => `the pods of ${names}, beyond what Kubernetes reports`,
  targets: (names) => `the targets of ${names}, beyond what AWS reports`,
  role: (names) => `if the cluster has a primary, whether ${names} may still step down and drop writes`,
  service: (names) => `${names}, beyond what AWS reports`,
  command: (names) => `what command ${names} hit`,
  leader: (names) => `whether a pod of ${names} has to lead through a Lease`,
  replicas: (names) => `whether the replicas of ${names} are in sync`,
  controllers: (names) => `whether ${names} rejoined the controllers' quorum`,
};

const places: Readonly<Record<NonNullable<Unchecked["key"]>, string>> = {
  healthChecks: "the environment",
  roleLookups: "the environment",
  probes: "the drill",
  hits: "the command",
};

export const observerRemoved = "their observer was removed from that node during the run";

export function untestedWaysInWords({ service, names, why }: Unchecked): string {
  return `${service === "etcd" ? service : `Service ${service!}`} via ${listed(names, 3)} (${why ?? observerRemoved})`;
}

/** The line below the headline. Undefined if everything was asked, or the run never got as far as a recovery. */
export function uncheckedInWords({ verdict, run, callers }: RunFacts): string | undefined {
  if (verdict.unchecked.length === 0 || run.outcome !== "finished") return undefined;
  const each = verdict.unchecked.flatMap((one) => {
    const { code, names, key } = one;
    if (code === "callers") return [];
    if (code === "reach") return `whether any SLO depends on ${listed(names, 3)} (no probe failed)`;
    if (code === "slos")
      return `${listed(
        names.map((name) => `“${name}”`),
        3,
      )} (no fault hit what ${names.length > 1 ? "they watch" : "it watches"})`;
    if (code === "ways") return untestedWaysInWords(one);
    if (code === "leader") return `${subjects[code](listed(names, 3))} (${one.why ?? `grant ${one.right!}`})`;
    return `${subjects[code](listed(names, 3))} (${key ? `add ${key} to ${places[key]}` : "see firedrill doctor"})`;
  });
  return `Not checked: ${clauses(...each, ...(callers ? uncheckedCallers(callers) : []))}.`;
}
