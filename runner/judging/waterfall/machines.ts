import type { Bar, Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import type { Remark } from "../facts/run.ts";
import { faultBar } from "../fault-times.ts";
import type { Outage } from "../judged-run.ts";
import { activityStatus, type FaultHistory, type StreamHistory } from "../run-history.ts";
import { undoBeganMs } from "../until-undo.ts";
import {
  barOf,
  detailOf,
  isOf,
  lossKey,
  newcomersOf,
  notSeen,
  stepOf,
  type Step,
  type WaterfallInput,
} from "./steps.ts";

/** If no group replaces the instance, some steps never come. `own` is the target's milestones from the fault on. */
export function replacementSteps(target: Target, own: readonly Milestone[], begun: Bar, input: WaterfallInput): Step[] {
  const find = (facet: Milestone["facet"], matches: (milestone: Milestone) => boolean) =>
    own.find((milestone) => milestone.facet === facet && matches(milestone));
  const noticed = find(
    "group",
    ({ state, detail }) =>
      activityStatus(state) !== undefined || (detail?.["id"] === target.id && state !== "InService"),
  );
  const gone = find("instance", ({ state, detail }) => state === "terminated" && detail?.["id"] === target.id);
  const newcomer = newcomersOf(input).get(lossKey(target, begun));
  const running = find("instance", ({ state, detail }) => state === "running" && detail?.["id"] === newcomer);
  const attached = find("volume", ({ state, detail }) => state === "attached" && detail?.["instance"] !== target.id);
  const oldAddress = own.find(({ facet }) => facet === "dns")?.state;
  const renamed =
    find("dns", ({ state, notYet }) => state !== "none" && notYet !== null && state !== oldAddress) ??
    find("dns", ({ state, notYet }) => state !== "none" && notYet !== null && notYet >= begun.min);
  const steps = [
    ...(target.group === undefined
      ? []
      : [stepOf("group noticed", noticed, begun, "autoscaling", detailOf(noticed?.detail?.["description"]))]),
    stepOf("old instance gone", gone, begun, "ec2"),
  ];
  if ((target.group ?? target.pool) === undefined) return steps;
  // An etcd member is back when it has caught up, for which it needs its disk and its name.
  const isPlain = input.rules >= 3 && target.etcdMember === undefined;
  const inService = find("group", ({ state, detail }) => state === "InService" && detail?.["id"] === newcomer);
  const started = stepOf("new instance running", running, begun, "ec2", { code: "instance", id: String(newcomer) });
  const wasHeldUp = isPlain && running && inService && inService.seen > running.seen;
  const has = (facet: Milestone["facet"]): boolean => !isPlain || own.some((one) => one.facet === facet);
  return [
    ...steps,
    input.rules >= 5 ? noLaterThan(started, renamed && barOf(renamed, begun)) : started,
    ...(wasHeldUp ? [stepOf("in service", inService, begun, "autoscaling")] : []),
    ...(has("volume") ? [stepOf("volume attached", attached, begun, "ec2")] : []),
    ...(has("dns") ? [stepOf("DNS changed", renamed, begun, "dns", detailOf(renamed?.state))] : []),
  ];
}

/** EC2 may report a machine as running this long after it has begun to work. */
const reportedLateMs = 5_000;

/** A machine was running by the time that it registered its name. Otherwise DNS would be blamed for a slow launch. */
function noLaterThan(running: Step, registered: Bar | undefined): Step {
  const { at } = running;
  if (!at || !registered || at.max <= registered.max || at.max - registered.max > reportedLateMs) return running;
  return { ...running, at: { min: Math.min(at.min, registered.min), max: registered.max } };
}

/** The final steps for a machine that survives its fault; each that occurs has to be seen. */
export const survivorEnds: readonly string[] = ["volume attached", "machine running again", "node ready", "restored"];

/** If its group was told to leave it alone, the same machine runs again instead of a replacement. */
export function runsAgain(target: Target, own: readonly Milestone[]): boolean {
  const { back } = stopOf(target, own);
  return back !== undefined;
}

/**
 * For a machine that isn't replaced: it runs again, or its node is ready again; failing both, the undo was verified.
 */
export function survivorSteps(
  target: Target,
  fault: FaultHistory,
  own: readonly Milestone[],
  begun: Bar,
  { changes, milestones, phases }: WaterfallInput,
): Step[] {
  const { stopped, back } = stopOf(target, own);
  const node = milestones.filter(
    ({ facet, subject, seen }) => facet === "node" && subject === target.node && seen >= begun.min,
  );
  const lost = node.find(({ state }) => state === "not ready" || state === "gone");
  const ready = lost && node.find(({ state, seen }) => state === "ready" && seen >= lost.seen);
  const seen = [
    ...(stopped
      ? [stepOf("machine stopped", stopped, begun, "ec2"), stepOf("machine running again", back, begun, "ec2")]
      : []),
    ...(lost ? [stepOf("node lost", lost, begun, "kubernetes"), stepOf("node ready", ready, begun, "kubernetes")] : []),
  ];
  if (seen.length > 0 || fault.undone?.verified !== true) return seen;
  const { atMs, said } = fault.undone;
  const firstMs =
    changes.find((change) => change.fault === fault.id && change.during === "undo")?.atMs ??
    undoBeganMs(fault, { phases });
  return [
    {
      step: "restored",
      at: { min: Math.min(firstMs, atMs), max: atMs },
      source: "journal",
      remark: { code: "detail", detail: said },
    },
  ];
}

function stopOf(
  { id }: Target,
  own: readonly Milestone[],
): { stopped?: Milestone | undefined; back?: Milestone | undefined } {
  const states = own.filter(({ facet, detail }) => facet === "instance" && detail?.["id"] === id);
  const stopped = states.findIndex(({ state }) => state === "stopping" || state === "stopped");
  return stopped < 0
    ? {}
    : { stopped: states[stopped], back: states.slice(stopped).find(({ state }) => state === "running") };
}

/** For an etcd member whose process died. */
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

/** For an etcd member that was alive but unreachable, or closed to new connections. */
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

/** Writes need a leader, so the election and the first write bound each other. */
export function electionSteps(target: Target, fault: FaultHistory, begun: Bar, input: WaterfallInput): Step[] {
  const steps = [...leaderSteps(target, fault, input), ...firstWrite(begun, input)];
  const elected = steps.find(({ step }) => step === "leader elected")?.at;
  const written = writesDown(begun, input)?.end;
  if (!elected || !written || elected.min > written.max) return steps;
  const bounded: Readonly<Record<string, Bar>> = {
    "leader elected": { min: elected.min, max: Math.min(elected.max, written.max) },
    "first write": { min: Math.max(elected.min, written.min), max: written.max },
  };
  return steps.map((one) => ({ ...one, at: bounded[one.step] ?? one.at }));
}

/** Only if the fault hit the leader, or the leader went away afterwards and no other fault explains it. */
function leaderSteps(target: Target, fault: FaultHistory, { milestones, faults }: WaterfallInput): Step[] {
  const begun = faultBar(fault);
  const changes = milestones.filter(({ facet }) => facet === "leader");
  const before = changes.findLast(({ seen }) => seen < begun.min);
  const lost = changes.find(({ seen, state }) => seen >= begun.min && state !== before?.state);
  if (!lost) return [];
  const next = faults.find(({ intentMs }) => intentMs > fault.intentMs);
  const led = before !== undefined && isOf(before.state, target);
  const ledHere = before !== undefined && fault.targets.some((one) => isOf(before.state, one));
  const ledElsewhere =
    before !== undefined && !ledHere && faults.some((other) => other.targets.some((one) => isOf(before.state, one)));
  if (!ledHere && (ledElsewhere || (next && lost.seen > next.intentMs))) return [];

  const elected = changes.find(({ seen, state }) => seen >= lost.seen && state !== "none");
  const term = elected?.detail?.["term"];
  return [
    stepOf(
      "leader lost",
      lost,
      begun,
      "etcd",
      led ? { code: "was-leader" } : lost.state === "none" ? undefined : { code: "always-a-leader" },
    ),
    stepOf(
      "leader elected",
      elected,
      begun,
      "etcd",
      elected && { code: "elected", leader: elected.state, ...(typeof term === "number" && { term }) },
    ),
  ];
}

function firstWrite(begun: Bar, input: WaterfallInput): Step[] {
  const writes = writesOf(input);
  if (!writes) return [];
  const outage = writesDown(begun, input);
  if (outage) {
    return [{ step: "first write", at: outage.end, source: "etcd", ...(!outage.end && { remark: notSeen }) }];
  }
  const first = writes.observations.toArray().find(({ start, value }) => start >= begun.max && value === "good");
  if (!first) return [{ step: "first write", at: null, source: "etcd", remark: notSeen }];
  return [
    {
      step: "first write",
      at: { min: first.start, max: first.end },
      source: "etcd",
      remark: { code: "writes-went-on" },
    },
  ];
}

function writesOf({ probes }: WaterfallInput): StreamHistory | undefined {
  const streams = probes.find(({ traits }) => traits.measuresEtcdWrites)?.streams ?? [];
  // An observer that was itself hit says little about etcd.
  return streams.find(({ by }) => by?.observer === "here") ?? streams[0];
}

/** An outage belongs to the fault when it was under way once that had taken effect, or began within a second after. */
function writesDown(begun: Bar, input: WaterfallInput): Outage | undefined {
  return writesOf(input)?.outages.find(
    ({ start, end }) => (end?.max ?? Infinity) > begun.max && start.min <= begun.max + 1_000,
  );
}
