import { hasKind, isDaemon, shortName, type Bar, type Target } from "../../core/index.ts";
import type { Milestone } from "../../journal/index.ts";
import { hitBar, recoveryEndMs } from "../fault-times.ts";
import { outagesBetween } from "../outages.ts";
import type { FaultHistory } from "../run-history.ts";
import {
  detailOf,
  inTurn,
  lossKey,
  newcomersOf,
  notSeen,
  stepOf,
  type Lost,
  type Step,
  type WaterfallInput,
  type WayBack,
} from "./steps.ts";

const source = "kubernetes";

/**
 * A killed pod is gone, then its replacement is created, scheduled, started, ready and added to its Service. A survivor
 * only has to be ready again. A DaemonSet's pod on a lost node comes up on that node's replacement, if any.
 */
export function podSteps(target: Target, begun: Bar, input: WaterfallInput): WayBack {
  const { milestones } = input;
  const hadAddress = milestones.some(({ facet, detail }) => facet === "endpoint" && detail?.["uid"] === target.id);
  if (target.survives) return survivorSteps(target, begun, input);
  const gone = find(milestones, target.id, "pod", "gone", begun.min);
  const steps = [stepOf("gone", gone, begun, source)];
  if (target.workload === undefined) return { steps, last: "gone", notReplaced: "no-workload" };
  const lost = lostNodes(input);
  const home = isDaemon(target) ? lost.get(target.node ?? "") : undefined;
  if (home && !home.replaced && home.atMs <= begun.min)
    return { steps, last: "gone", notReplaced: "node-without-group" };

  const uid = replacementsOf(input, lost).get(lossKey(target, begun));
  const of = (facet: Milestone["facet"], state: string): Milestone | undefined =>
    uid === undefined ? undefined : find(milestones, uid, facet, state, begun.min);
  const created = of("pod", "created");
  const scheduled = of("pod", "scheduled");
  const node = scheduled?.detail?.["node"];
  const address = of("endpoint", "ready");
  // A pod without a readiness probe is ready before it listens.
  const readyMs = (address ?? of("pod", "ready"))?.seen ?? -Infinity;
  const answered = input.silent.find(({ id, at }) => id === uid && at.min <= readyMs + firstCheckMs)?.ended;
  const isLate = answered !== undefined && answered.max > readyMs;
  return {
    steps: [
      ...steps,
      stepOf("replacement created", created, begun, source, detailOf(created?.subject)),
      stepOf("scheduled", scheduled, begun, source, typeof node === "string" ? detailOf(shortName(node)) : undefined),
      stepOf("started", of("pod", "started"), begun, source),
      stepOf("ready", of("pod", "ready"), begun, source),
      ...(hadAddress || address
        ? [stepOf(addressStep, address, begun, source, detailOf(address?.detail?.["service"]))]
        : []),
      ...(isLate ? [{ step: answerStep, at: answered, source: "health check" }] : []),
    ],
    last: isLate ? answerStep : hadAddress ? addressStep : "ready",
  };
}

const addressStep = "address of its Service";
const answerStep = "answers";

/** A pod is first checked as soon as it is ready, but another watch may report that. */
const firstCheckMs = 100;

function survivorSteps(target: Target, begun: Bar, { milestones, rules }: WaterfallInput): WayBack {
  const lost = find(milestones, target.id, "pod", "not ready", begun.min);
  // A pod's first report can have the same time as its failure, and comes before it in the journal.
  const after = (one: Milestone): readonly Milestone[] =>
    rules >= 5 ? milestones.slice(milestones.indexOf(one)) : milestones;
  const back = lost && find(after(lost), target.id, "pod", "ready", lost.seen);
  const off = find(milestones, target.id, "endpoint", "not ready", begun.min);
  const on = off && find(after(off), target.id, "endpoint", "ready", off.seen);
  return {
    steps: [
      ...(lost ? [stepOf("not ready", lost, begun, source), stepOf("ready", back, begun, source)] : []),
      ...(off ? [stepOf(addressStep, on, begun, source, detailOf(on?.detail?.["service"]))] : []),
    ],
    last: off ? addressStep : "ready",
  };
}

function find(
  milestones: readonly Milestone[],
  uid: string,
  facet: Milestone["facet"],
  state: string,
  fromMs: number,
): Milestone | undefined {
  return milestones.find(
    (one) => one.facet === facet && one.state === state && one.detail?.["uid"] === uid && one.seen >= fromMs,
  );
}

/**
 * A pod's replacement is the first unassigned pod of its workload created after the kill: for a DaemonSet on the same
 * node or its replacement, for a StatefulSet with the same name. Pods that vanished without becoming ready don't count,
 * unless a fault hit them.
 *
 * @returns the replacement's uid, by target and fault
 */
function replacementsOf(
  { faults, milestones }: WaterfallInput,
  lostByNode: ReadonlyMap<string, LostNode>,
): ReadonlyMap<string, string> {
  const hit = new Set(faults.flatMap(({ targets }) => targets.map(({ id }) => id)));
  const pods = milestones.filter(({ facet }) => facet === "pod");
  const uidsWith = (state: string): Set<unknown> =>
    new Set(pods.flatMap((one) => (one.state === state ? [one.detail?.["uid"]] : [])));
  const [ready, gone] = [uidsWith("ready"), uidsWith("gone")];
  const nodes = new Map(
    pods.flatMap(({ detail }) => (detail?.["node"] === undefined ? [] : [[detail["uid"], detail["node"]]])),
  );
  const created = pods.filter(({ state, detail }) => {
    const uid = detail?.["uid"];
    return state === "created" && (!gone.has(uid) || ready.has(uid) || hit.has(String(uid)));
  });
  const lost: Lost[] = faults.flatMap((fault) => {
    const killed = fault.targets.filter(
      ({ kind, survives, workload }) => kind === "pod" && !survives && workload !== undefined,
    );
    return killed.map((target) => {
      const begun = hitBar(fault, target);
      const fitting = created.filter((one) => one.seen >= begun.min && fits(one, target, nodes, lostByNode));
      // A DaemonSet's pod that was never scheduled may be for any node, so one that was is the better match.
      const placed = isDaemon(target) ? fitting.filter(({ detail }) => nodes.has(detail?.["uid"])) : [];
      const best = new Set(placed.length > 0 ? placed : fitting);
      return { key: lossKey(target, begun), atMs: begun.min, fits: (one: Milestone) => best.has(one) };
    });
  });
  return inTurn(lost, created, ({ detail }) => String(detail?.["uid"]));
}

function fits(
  { subject, detail }: Milestone,
  target: Target,
  nodes: ReadonlyMap<unknown, unknown>,
  lost: ReadonlyMap<string, LostNode>,
): boolean {
  if (
    detail?.["workload"] !== target.workload ||
    detail?.["namespace"] !== target.namespace ||
    detail?.["uid"] === target.id
  )
    return false;
  const node = nodes.get(detail?.["uid"]);
  if (isDaemon(target)) return node === undefined || node === target.node || node === lost.get(target.node ?? "")?.heir;
  return !hasKind(target.workload, "statefulset") || subject === target.name;
}

/** The machine is gone, the cluster notices, another machine runs, and its node registers and becomes ready. */
export function nodeSteps(target: Target, begun: Bar, input: WaterfallInput): WayBack {
  const after = input.milestones.filter(({ seen }) => seen >= begun.min);
  const gone = after.find(
    ({ facet, state, detail }) => facet === "instance" && state === "terminated" && detail?.["id"] === target.id,
  );
  const noticed = after.find(
    ({ facet, subject, state }) =>
      facet === "node" && subject === target.node && (state === "not ready" || state === "gone"),
  );
  const steps = [stepOf("instance gone", gone, begun, "ec2"), stepOf("node lost", noticed, begun, "kubernetes")];
  if ((target.group ?? target.pool) === undefined) return { steps, last: "node lost", notReplaced: "no-group" };

  const instance = newcomersOf(input).get(lossKey(target, begun));
  const running = after.find(
    ({ facet, state, detail }) => facet === "instance" && state === "running" && detail?.["id"] === instance,
  );
  const ofNode = (state: string): Milestone | undefined =>
    instance === undefined
      ? undefined
      : after.find((one) => one.facet === "node" && one.state === state && one.detail?.["instance"] === instance);
  const registered = ofNode("registered");
  return {
    steps: [
      ...steps,
      stepOf(
        "new instance running",
        running,
        begun,
        "ec2",
        instance === undefined ? undefined : { code: "instance", id: instance },
      ),
      stepOf("node registered", registered, begun, "kubernetes", detailOf(shortName(registered?.subject ?? ""))),
      stepOf("node ready", ofNode("ready"), begun, "kubernetes"),
    ],
    last: "node ready",
  };
}

interface LostNode {
  readonly atMs: number;
  /** Whether a group launches another machine. */
  readonly replaced: boolean;
  /** The name of the replacement node, if one was seen. */
  readonly heir: string | undefined;
}

function lostNodes(input: WaterfallInput): ReadonlyMap<string, LostNode> {
  const newcomers = newcomersOf(input);
  const registered = input.milestones.filter(({ facet, state }) => facet === "node" && state === "registered");
  return new Map(
    input.faults.flatMap((fault) =>
      fault.targets.filter(isLost).map((target): [string, LostNode] => {
        const begun = hitBar(fault, target);
        const instance = newcomers.get(lossKey(target, begun));
        const heir =
          instance === undefined
            ? undefined
            : registered.find(({ detail }) => detail?.["instance"] === instance)?.subject;
        return [target.node!, { atMs: begun.min, replaced: (target.group ?? target.pool) !== undefined, heir }];
      }),
    ),
  );
}

export function isNode({ kind, node }: Target): boolean {
  return kind === "instance" && node !== undefined;
}

function isLost(target: Target): boolean {
  return isNode(target) && !target.survives;
}

const step = "first request served";

/**
 * When requests through a node's daemon succeeded again, going by probes with `via: node-local`. Empty if none failed,
 * or there is no such probe.
 */
export function servedSteps(target: Target, fault: FaultHistory, { probes, faults, endMs }: WaterfallInput): Step[] {
  const { node } = target;
  if (node === undefined || !isDaemon(target)) return [];
  const [fromMs, toMs] = [hitBar(fault, target).min, recoveryEndMs(fault, faults, endMs)];
  const names = [node, shortName(node)];
  const outages = probes.flatMap(({ name: probe, traits, streams }) => {
    const through = traits.countsRequests
      ? streams.filter(({ name }) => names.some((one) => name === `${probe}/${one}`))
      : [];
    return through.flatMap((stream) => outagesBetween(stream.outages, fromMs, toMs).map(({ end }) => ({ probe, end })));
  });
  const open = outages.find(({ end }) => end === null);
  if (open) return [{ step, at: null, source: `probe ${open.probe}`, remark: notSeen }];
  const last = outages.reduce<(typeof outages)[number] | undefined>(
    (a, b) => (a && a.end!.max >= b.end!.max ? a : b),
    undefined,
  );
  return last ? [{ step, at: last.end, source: `probe ${last.probe}` }] : [];
}
