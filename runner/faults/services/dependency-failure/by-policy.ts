/**
 * The way of `dependency-failure` that needs no privileges: a NetworkPolicy. The API accepts one whether or not anything
 * enforces it, and many plugins leave open connections alone, so both are checked from inside each pod.
 */
import { isIP } from "node:net";
import { z } from "zod";
import { count, ExpectedError, messageOf, type FaultPlan, type Pod } from "../../../core/index.ts";
import type { EffectCheck, Fault, InjectContext, ObserveContext, TaggedResource } from "../../../kinds/index.ts";
import { policyIsolates } from "../../../kubernetes-model/index.ts";
import {
  applicationOf,
  isForbidden,
  outboundSockets,
  readSocketTables,
  resources,
  type Socket,
  type V1NetworkPolicy,
  type World,
} from "../../../platform/index.ts";
import { allFinished } from "../../kubernetes/containers/ephemeral-containers.ts";
import { connects } from "../../kubernetes/policies/network-policies.ts";
import { readPod } from "../../kubernetes/objects/pods.ts";
import { createPolicy, preflightPolicy, undoesPolicy } from "../../kubernetes/policies/temporary-policy.ts";
import { destinationSchema, isName, type Destination } from "./destination.ts";
import { egressWithout, isAmong } from "./egress-rules.ts";
import { podSchema } from "./in-pods.ts";
import { prepareRestart, restartOutcome } from "./restart.ts";
import { dependencyName, describeFailure, storedFailure, type Failure } from "./settings.ts";

/** For the plugin to enforce the policy, and for idle connections to be closed. */
export const cutWithinMs = 15_000;
const pollMs = 500;

const checkSchema = z.object({
  from: z.object({ namespace: z.string(), pod: z.string(), container: z.string() }),
  /** Each accepted a connection before the fault. */
  to: z.array(z.object({ host: z.string(), port: z.int() })),
});
type Check = z.output<typeof checkSchema>;
const beforeSchema = z.object({
  /** By the namespace of the pods; with addresses in place of names. */
  blocked: z.record(z.string(), destinationSchema),
  /** By the pod's uid. */
  checks: z.record(z.string(), checkSchema),
});
/** `uncut`: why it could still use the dependency when the fault's time began. */
const podRecord = podSchema.extend({ uncut: z.string().optional() });
type PodRecord = z.output<typeof podRecord>;
const podsIn = (undo: FaultPlan["undo"]) => z.array(podRecord).parse(undo?.["pods"]);

export const isPolicyLeft = ({ type, left }: TaggedResource): boolean =>
  type === "networkpolicies" || z.object({ types: z.array(z.string()) }).safeParse(left).success;

/** Changes nothing. Each pod opens a connection to the dependency, and closes it again. */
export async function planPolicy(
  pods: readonly Pod[],
  destinations: Readonly<Record<string, Destination>>,
  { to, restart }: Failure,
  world: World,
) {
  const before: z.output<typeof beforeSchema> = { blocked: {}, checks: {} };
  const refusals: string[] = [];
  let keepsConnections = false;
  const planFor = async (pod: Pod): Promise<void> => {
    const from = { namespace: pod.namespace, pod: pod.name, container: applicationOf(pod) };
    const destination = destinations[pod.namespace]!;
    const why = await whyPolicyFails(pod, world);
    if (why !== undefined) return void refusals.push(why);
    const peers = await addressesOf(destination, from, world);
    const blocked = (before.blocked[pod.namespace] ??= { ...destination, peers: [] });
    blocked.peers.push(
      ...peers.filter((peer) => !blocked.peers.some(({ host, port }) => host === peer.host && port === peer.port)),
    );
    const sockets = await socketsTo(peers, from, world);
    if (!sockets) return void refusals.push(`${pod.name} has no shell and no cat, so its effect couldn't be checked`);
    keepsConnections ||= !restart && sockets.some(({ state }) => state === "established");
    // A Service's own address comes first, and a pod's last. Of a range, only an address in use is known to answer.
    const dialled = destination.peers.flatMap(({ host, port = 443 }) =>
      /\/(?!32$|128$)/.test(host) ? [] : { host: host.split("/")[0]!, port },
    );
    const tried = [...new Set([dialled[0], dialled.at(-1), dialled.length > 1 ? undefined : sockets[0]?.to])].filter(
      (one) => one !== undefined,
    );
    const client = await world.kubernetes();
    const answers = await Promise.all(tried.map((one) => connects(client, { ...from, to: one })));
    before.checks[pod.uid] = { from, to: tried.filter((_one, index) => answers[index] === true) };
    const unable = answers.find((answer) => typeof answer === "string");
    if (!answers.includes(true))
      refusals.push(
        `${unable ?? `${pod.name} gets no TCP connection to ${dependencyName(to)} even now`}, so its effect couldn't be checked`,
      );
  };
  await allFinished(
    pods.map((pod) =>
      planFor(pod).catch((error: unknown) => {
        if (!isForbidden(error) && !(error instanceof Unresolved)) throw error;
        refusals.push(messageOf(error));
      }),
    ),
  );
  for (const { peers } of Object.values(before.blocked)) peers.sort((a, b) => a.host.localeCompare(b.host));
  return {
    before,
    keepsConnections,
    refusals: refusals.sort().map((why) => `a NetworkPolicy can't take the dependency away: ${why}`),
    warnings: [
      "a NetworkPolicy takes the dependency away, which proves nothing unless the network plugin enforces it",
      ...(keepsConnections
        ? [
            "the application keeps connections to the dependency open; most plugins leave those alone, and then only packet rules prove something",
          ]
        : []),
    ],
  };
}

async function whyPolicyFails({ namespace, name, labels, mesh }: Pod, world: World): Promise<string | undefined> {
  if (mesh) return `${name} is in a mesh, whose proxy makes its connections`;
  const selecting = (policy: V1NetworkPolicy): string | undefined =>
    policyIsolates(policy.spec, "Egress", labels) ? policy.metadata?.name : undefined;
  const names = await (await world.kubernetes()).all(resources.networkpolicies, { namespace }, selecting);
  if (names.length === 0) return undefined;
  return `the egress of ${name} is governed by network policy ${names.join(", ")}, and policies are additive: another one would block nothing, and allow more`;
}

class Unresolved extends ExpectedError {}

/** A name may mean other addresses in the pod than here. */
async function addressesOf({ peers }: Destination, from: Check["from"], world: World): Promise<Destination["peers"]> {
  const client = await world.kubernetes();
  const resolved = peers.map(async (peer) => {
    if (!isName(peer.host)) return [peer];
    const { output } = await client.exec({ ...from, command: ["getent", "ahosts", peer.host], isLook: true });
    const addresses = new Set(output.split(/\s+/).filter((word) => isIP(word) !== 0));
    if (addresses.size === 0)
      throw new Unresolved(`getent in ${from.pod} finds no address of ${peer.host}; name the address or its range`);
    return [...addresses].map((host) => ({ ...peer, host }));
  });
  return (await Promise.all(resolved)).flat();
}

/** Undefined if they can't be read. */
async function socketsTo(
  peers: Destination["peers"],
  from: Check["from"],
  world: World,
  signal?: AbortSignal,
): Promise<Socket[] | undefined> {
  const tables = await readSocketTables(await world.kubernetes(), from, signal);
  return tables === undefined ? undefined : outboundSockets(tables).filter(({ to }) => isAmong(peers, to));
}

/** `unknown`: the container can't be asked, as while it restarts. */
type Sighting =
  | { readonly state: "cut"; readonly isTried: boolean }
  | { readonly state: "open" | "unknown"; readonly says: string };

/** @param ignoresOpen its connections are about to end with the application */
async function look(
  plan: FaultPlan,
  uid: string,
  { world, signal }: ObserveContext,
  ignoresOpen = false,
): Promise<Sighting> {
  const { blocked, checks } = beforeSchema.parse(plan.before);
  const { from, to } = checks[uid]!;
  const name = dependencyName(storedFailure.parse(plan.settings).to);
  const client = await world.kubernetes();
  const answers = await Promise.all(to.map((one) => connects(client, { ...from, to: one }, signal)));
  if (answers.includes(true))
    return { state: "open", says: `${from.pod} still reaches ${name}: the network plugin doesn't enforce the policy` };
  const unable = answers.find((answer) => typeof answer === "string");
  if (unable !== undefined) return { state: "unknown", says: unable };
  // Only now, so that those of the check have gone, and none can be opened afterwards.
  const sockets = await socketsTo(blocked[from.namespace]!.peers, from, world, signal).catch((error: unknown) => {
    signal.throwIfAborted();
    return messageOf(error);
  });
  if (typeof sockets !== "object")
    return { state: "unknown", says: sockets ?? `the connections of ${from.pod} can't be read` };
  const open = sockets.filter(({ state, isRetransmitting }) => state === "established" && !isRetransmitting).length;
  if (open > 0 && !ignoresOpen)
    return {
      state: "open",
      says: `${from.pod} keeps ${count(open, "open connection")} to ${name}, which the policy was not seen to end`,
    };
  return {
    state: "cut",
    isTried: sockets.some(({ state, isRetransmitting }) => state === "connecting" || isRetransmitting),
  };
}

/** @returns why the pod can still use the dependency, if it can at the end of the wait */
async function awaitCut(plan: FaultPlan, { uid, restart }: PodRecord, context: InjectContext) {
  const { clock, signal, stopping } = context;
  const untilMs = clock.now() + cutWithinMs;
  for (;;) {
    const seen = await look(plan, uid, context, restart !== undefined);
    if (seen.state === "cut") return undefined;
    if (clock.now() >= untilMs) return seen.says;
    stopping?.throwIfAborted();
    await clock.sleep(pollMs, signal);
  }
}

const egressOf = (plan: FaultPlan) => (namespace: string) => {
  const blocked = beforeSchema.parse(plan.before).blocked[namespace];
  return blocked ? egressWithout(blocked) : [];
};

export const byPolicy = {
  ...undoesPolicy,
  preflight: (plan, context) => preflightPolicy(plan, context, egressOf(plan)),

  async inject(plan, context) {
    const spared: string[] = [];
    const spare: InjectContext["spare"] = (ids, why) => {
      spared.push(...ids);
      context.spare(ids, why);
    };
    await createPolicy(plan.undo, { ...context, spare }, egressOf(plan));
    context.allMarked?.();
    const pods = podsIn(plan.undo).filter(({ uid }) => !spared.includes(uid));
    // A request that only hangs at the end of the fault would pass for one that got by without the dependency.
    const uncut = await allFinished(pods.map((pod) => awaitCut(plan, pod, context)));
    if (uncut.some(Boolean))
      return context.amend({
        ...plan.undo,
        pods: pods.map((pod, at) => ({ ...pod, ...(uncut[at] && { uncut: uncut[at] }) })),
      });
    await allFinished(pods.map(async (pod) => pod.restart && (await prepareRestart(pod, pod.restart, context))()));
  },

  async observe(plan, context) {
    const pods = podsIn(plan.undo);
    const says = describeFailure(storedFailure.parse(plan.settings));
    return Promise.all(
      plan.targets.map(async (target): Promise<EffectCheck> => {
        const { id, name } = target;
        const { restart } = pods.find(({ uid }) => uid === id)!;
        const live = await readPod(target, context);
        if (!live) return { id, took: false, says: `${name} is gone` };
        const isWaiting = restart !== undefined && restartOutcome(live, restart).start === "not-restarted";
        const seen = await look(plan, id, context, isWaiting);
        if (seen.state === "open") return { id, took: false, says: seen.says };
        if (isWaiting)
          return { id, took: false, isUnderway: true, says: `${restart.container} of ${name} has not restarted` };
        // Before a restart, the injection has seen the cut, which outlasts a container that keeps crashing.
        if (seen.state === "unknown" && !restart) throw new Error(seen.says);
        return { id, took: seen.state === "cut" && seen.isTried, inForce: true, says: `${name}: ${says}` };
      }),
    );
  },

  async undo(record, context) {
    for (const { restart, uncut, ...pod } of podsIn(record)) {
      if (uncut !== undefined) context.hadEnded?.(`when it began, ${uncut}`);
      // How far it got has to be read while the dependency is away, but mustn't keep that from coming back.
      const live =
        restart &&
        (await readPod({ ...pod, id: pod.uid }, context).catch(
          (error: unknown) => void context.note(messageOf(error)),
        ));
      context.services?.recordUse?.({
        id: pod.uid,
        name: pod.name,
        ...(restart && live && restartOutcome(live, restart)),
      });
    }
    return undoesPolicy.undo(record, context);
  },
} satisfies Partial<Fault<Failure>>;
