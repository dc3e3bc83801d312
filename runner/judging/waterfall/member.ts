import type { Bar } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { Remark } from "../facts/run.ts";
import { barOf, notSeen, stepOf, type Step } from "./steps.ts";

/**
 * How an etcd member came back whose process had died.
 *
 * @param own the member's milestones from the fault on
 */
export function restartSteps(own: readonly Milestone[], begun: Bar): Step[] {
  const states = own.filter(({ facet }) => facet === "member");
  const down = states.findIndex(({ state }) => state === "down");
  const since = down < 0 ? [] : states.slice(down + 1);
  const back = since.findIndex(({ state }) => state === "up");
  const caughtUp = since[back];
  // A process may restart a few times: the start that counts is the one after which it stayed up.
  const after = since.slice(0, back < 0 ? undefined : back + 1);
  const stays = after.slice(after.findLastIndex(({ state }) => state === "down") + 1);
  const started = stays[0];
  const answers = stays.find(({ state }) => state !== "starting");
  const steps = [
    stepOf("member started", started, begun, "etcd"),
    caughtUp ? stepOf("member caught up", caughtUp, begun, "etcd", lagOf(answers, caughtUp)) : notBack(states),
  ];
  if (states.length === 0) return steps.map((step) => ({ ...step, remark: { code: "unwatched" } }));
  return down < 0 ? steps.map((step) => ({ ...step, remark: { code: "never-down" } })) : steps;
}

/**
 * How an etcd member came back that was alive but cut off: unreachable for its clients, or closed to new connections.
 *
 * @param own the member's milestones from the fault on
 */
export function reunionSteps(own: readonly Milestone[], begun: Bar): Step[] {
  const member = stretch(own, "member", ["down", "behind"], "up");
  const door = stretch(own, "door", ["closed"], "open");
  const lost = earlier(member.lost, door.lost);
  if (!lost) return [{ step: "member unreachable", at: null, source: "etcd", remark: { code: "never-unreachable" } }];
  // A member that answers again is reachable, even while it is still catching up.
  const answers =
    member.lost?.state === "down"
      ? own.find(
          ({ facet, state, seen }) =>
            facet === "member" && (state === "up" || state === "behind") && seen >= member.lost!.seen,
        )
      : member.back;
  const open = [...(member.lost ? [answers] : []), ...(door.lost ? [door.back] : [])];
  const back = open.includes(undefined) ? undefined : open.reduce((a, b) => (b!.seen > a!.seen ? b : a));
  const how: Remark | undefined = !member.lost
    ? { code: "new-connections" }
    : member.lost.state === "behind"
      ? { code: "lost-peers" }
      : undefined;
  const steps = [
    stepOf("member unreachable", lost, begun, "etcd", how),
    stepOf("member reachable", back, begun, "etcd"),
  ];
  if (member.lost)
    return [
      ...steps,
      member.back ? stepOf("member caught up", member.back, begun, "etcd", lagOf(answers, member.back)) : notBack(own),
    ];
  const at = back ? barOf(back, begun) : null;
  return [...steps, { step: "member caught up", at, source: "etcd", remark: back ? { code: "kept-peers" } : notSeen }];
}

/** With the reason it gave, if any. */
function notBack(own: readonly Milestone[]): Step {
  const last = own.findLast(({ facet }) => facet === "member");
  const why = last?.state === "down" ? last.detail?.["why"] : undefined;
  return {
    step: "member caught up",
    at: null,
    source: "etcd",
    remark: why === undefined ? notSeen : { code: "not-seen", detail: String(why) },
  };
}

/** The first change of a facet to one of the bad states, and the first to the good one after it. */
function stretch(own: readonly Milestone[], wanted: Milestone["facet"], bad: readonly string[], good: string) {
  const changes = own.filter(({ facet }) => facet === wanted);
  const index = changes.findIndex(({ state }) => bad.includes(state));
  return index < 0 ? {} : { lost: changes[index], back: changes.slice(index + 1).find(({ state }) => state === good) };
}

function earlier(a: Milestone | undefined, b: Milestone | undefined): Milestone | undefined {
  if (!a || !b) return a ?? b;
  return b.seen < a.seen ? b : a;
}

function lagOf(started: Milestone | undefined, caughtUp: Milestone | undefined): Remark | undefined {
  const lag = started?.detail?.["lag"];
  return caughtUp && started !== caughtUp && typeof lag === "number" && lag > 0
    ? { code: "behind", entries: lag }
    : undefined;
}
