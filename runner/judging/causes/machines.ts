import type { Milestone } from "../../journal/index.ts";
import { activityStatus } from "../run-history.ts";
import { eachHeldUp, gistOf, type FindCause, type Missed, type Trouble } from "./trouble.ts";

const unsuccessful = new Set<string | undefined>(["Failed", "Cancelled"]);

/** A group could not launch a machine: its activity has EC2's reason. */
export const launchRefused: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, ({ target, news }) => {
    const last = news.findLast(
      ({ facet, state, detail }) =>
        facet === "group" && unsuccessful.has(activityStatus(state)) && detail?.["message"] !== undefined,
    );
    if (!last) return undefined;
    const launched = news.find(
      ({ facet, state, detail, seen }) =>
        facet === "instance" && state === "running" && detail?.["id"] !== target.id && seen >= last.seen,
    );
    return { what: gistOf(String(last.detail!["message"])), overMs: launched?.seen };
  });
  return found && { code: "launch-refused", ...found.who, why: found.what };
};

const idOf = ({ detail }: Milestone): string => String(detail?.["id"]);

/** The last state of each machine that was started in a target's place, or elsewhere in its group, since the fault. */
function replacementsOf({ target, begun, news }: Missed, { history }: Trouble): Milestone[] {
  const wasThere = ({ facet, state, notYet, seen }: Milestone): boolean =>
    facet === "instance" && state !== "stopped" && (seen < begun.min || notYet === null);
  const old = new Set([target.id, ...history.milestones.filter(wasThere).map(idOf)]);
  const states = news.filter((one) => one.facet === "instance" && !old.has(idOf(one)));
  return [...new Map(states.map((one) => [idOf(one), one])).values()];
}

/** A group ended a replacement for failing a health check: its activity says which one. */
export const replacementEnded: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, (missed) => {
    const ids = replacementsOf(missed, trouble)
      .map(idOf)
      .filter((id) => !wasHit(id, trouble));
    const ended = missed.news.findLast(
      ({ state, detail: { description = "", cause = "" } = {} }) =>
        activityStatus(state) !== undefined &&
        String(cause).includes("health check") &&
        ids.includes(/^Terminating EC2 instance: (\S+)/.exec(String(description))?.[1] ?? ""),
    );
    return ended && { what: gistOf(String(ended.detail!["cause"]).replace(/^At \S+ /, "")) };
  });
  return found && { code: "replacement-ended", ...found.who, why: found.what };
};

function wasHit(id: string, { history }: Trouble): boolean {
  return history.faults.some(({ targets }) => targets.some((target) => target.id === id));
}

/** Neither the machine runs, nor any replacement. One that a later fault hit has a cause of its own. */
export const machineGone: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, (missed) => {
    const own = missed.news.findLast((one) => one.facet === "instance" && idOf(one) === missed.target.id);
    const replacements = replacementsOf(missed, trouble);
    if (own?.state === "running" || replacements.some((one) => one.state === "running" || wasHit(idOf(one), trouble)))
      return undefined;
    const last = replacements.at(-1) ?? own;
    return last && { what: { state: last.state, ...(last !== own && { isReplacement: true as const }) } };
  });
  return found && { code: "machine-gone", ...found.who, ...found.what };
};

/** Replacements run, but a load balancer's health checks leave their target group short. */
export const replacementUnhealthy: FindCause = (trouble) => {
  const found = eachHeldUp(trouble, (missed) => {
    const short = missed.fault.checks.get(missed.target.id)?.absent.find((one) => one.code === "target-group");
    if (!short || replacementsOf(missed, trouble).every(({ state }) => state !== "running")) return undefined;
    const { name, has, of, why } = short;
    return { what: { targetGroup: name, has, of, ...(why !== undefined && { why }) } };
  });
  if (!found) return undefined;
  const launched = new Set(found.missed.flatMap((missed) => replacementsOf(missed, trouble).map(idOf))).size;
  return { code: "replacement-unhealthy", ...found.who, launched, ...found.what };
};

export const volumeGone: FindCause = (trouble) => {
  if (trouble.probe.traits.layer === "machines") return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "volume");
    return last && last.state !== "attached" ? { what: last.state } : undefined;
  });
  return found && { code: "volume-gone", ...found.who, state: found.what };
};
