/**
 * The way of `dependency-failure` that needs no privileges: a NetworkPolicy. The API accepts one whether or not anything
 * enforces it, and many plugins leave open connections alone, so both are checked from inside each pod.
 * The plugin has to support `endPort`. A policy has no timer, so after a crash the watchdog or `recover` deletes it.
 */
import { isIP } from "node:net";
import { z } from "zod";
import { allFinished, count, ExpectedError, messageOf, type Pod } from "../../../core/index.ts";
import type {
  ActiveCheck,
  FaultDefinition,
  FaultState,
  InjectContext,
  ObserveContext,
  TaggedResource,
} from "../../../kinds/index.ts";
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
import { connects } from "../../kubernetes/policies/network-policies.ts";
import { readPod } from "../../kubernetes/objects/pods.ts";
import {
  createPolicy,
  deletePolicy,
  deletePolicyByHand,
  policyMarks,
  preflightPolicy,
} from "../../kubernetes/policies/temporary-policy.ts";
import { isName, type Destination } from "./destination.ts";
import { egressWithout, isAmong } from "./egress-rules.ts";
import { podSchema } from "./in-pods.ts";
import { lapsesInPods, type Coverage } from "./lapses.ts";
import { prepareRestart, restartOutcome } from "./restart.ts";
import { dependencyName, describeFailure, type Failure, type failureSchema } from "./settings.ts";

/** For the plugin to enforce the policy, and for idle connections to be closed. */
export const cutWithinMs = 15_000;
const pollMs = 500;

interface Check {
  readonly from: { readonly namespace: string; readonly pod: string; readonly container: string };
  /** Each accepted a connection before the fault. */
  readonly to: readonly { readonly host: string; readonly port: number }[];
}

/** A pod's `uncut` says why it could still use the dependency when the fault's time began. */
const record = z.strictObject({
  types: z.array(z.string()),
  pods: z.array(podSchema.extend({ uncut: z.string().optional() })),
});
type PolicyRecord = z.output<typeof record>;

export interface PolicyState extends PolicyRecord, Coverage {
  /** By the namespace of the pods; with addresses in place of names. */
  readonly blocked: Record<string, Destination>;
  /** By the pod's uid. */
  readonly checks: Record<string, Check>;
}

export const isPolicyLeft = ({ type, left }: TaggedResource): boolean =>
  type === "networkpolicies" || z.object({ types: z.array(z.string()) }).safeParse(left).success;

/** Changes nothing. Each pod opens a connection to the dependency, and closes it again. */
export async function planPolicy(
  pods: readonly Pod[],
  destinations: Readonly<Record<string, Destination>>,
  { to, restart }: Failure,
  world: World,
) {
  const state: Pick<PolicyState, "blocked" | "checks"> = { blocked: {}, checks: {} };
  const refusals: string[] = [];
  let keepsConnections = false;
  const planFor = async (pod: Pod): Promise<void> => {
    const from = { namespace: pod.namespace, pod: pod.name, container: applicationOf(pod) };
    const destination = destinations[pod.namespace]!;
    const why = await whyPolicyFails(pod, world);
    if (why !== undefined) return void refusals.push(why);
    const peers = await addressesOf(destination, from, world);
    const blocked = (state.blocked[pod.namespace] ??= { ...destination, peers: [] });
    blocked.peers.push(
      ...peers.filter((peer) => !blocked.peers.some(({ host, port }) => host === peer.host && port === peer.port)),
    );
    const sockets = await socketsTo(peers, from, world);
    if (!sockets) return void refusals.push(`${pod.name} has no shell and no cat, so its effect couldn't be checked`);
    keepsConnections ||= !restart && sockets.some((socket) => socket.state === "established");
    // A Service's own address comes first, and a pod's last. Of a range, only an address in use is known to answer.
    const dialled = destination.peers.flatMap(({ host, port = 443 }) =>
      /\/(?!32$|128$)/.test(host) ? [] : { host: host.split("/")[0]!, port },
    );
    const tried = [...new Set([dialled[0], dialled.at(-1), dialled.length > 1 ? undefined : sockets[0]?.to])].filter(
      (one) => one !== undefined,
    );
    const client = await world.kubernetes();
    const answers = await Promise.all(tried.map((one) => connects(client, { ...from, to: one })));
    state.checks[pod.uid] = { from, to: tried.filter((_one, index) => answers[index] === true) };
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
  for (const { peers } of Object.values(state.blocked)) peers.sort((a, b) => a.host.localeCompare(b.host));
  return {
    state,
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
  failure: Failure,
  uid: string,
  { world, signal, state: { blocked, checks } }: ObserveContext & FaultState<PolicyState>,
  ignoresOpen = false,
): Promise<Sighting> {
  const { from, to } = checks[uid]!;
  const name = dependencyName(failure.to);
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
async function awaitCut(
  failure: Failure,
  { uid, restart }: PolicyRecord["pods"][number],
  context: InjectContext & FaultState<PolicyState>,
) {
  const { clock, signal, stopping } = context;
  const untilMs = clock.now() + cutWithinMs;
  for (;;) {
    const seen = await look(failure, uid, context, restart !== undefined);
    if (seen.state === "cut") return undefined;
    if (clock.now() >= untilMs) return seen.says;
    stopping?.throwIfAborted();
    await clock.sleep(pollMs, signal);
  }
}

function egressOf({ blocked }: PolicyState) {
  return (namespace: string) => (blocked[namespace] ? egressWithout(blocked[namespace]) : []);
}

export const byPolicy = {
  record,
  fromTags: policyMarks.recovery.fromTags,
  byHand: deletePolicyByHand,
  preflight: (_failure, context) => preflightPolicy(context, egressOf(context.state)),
  finalCheck: lapsesInPods,

  async inject(failure, context) {
    const pods = await createPolicy(context, egressOf(context.state));
    context.allMarked?.();
    // A request that only hangs at the end of the fault would pass for one that got by without the dependency.
    const uncut = await allFinished(pods.map((pod) => awaitCut(failure, pod, context)));
    if (uncut.some(Boolean))
      return context.save({
        ...context.state,
        pods: pods.map((pod, at) => ({ ...pod, ...(uncut[at] && { uncut: uncut[at] }) })),
      });
    await allFinished(pods.map(async (pod) => pod.restart && (await prepareRestart(pod, pod.restart, context))()));
  },

  async isActive(failure, context) {
    const says = describeFailure(failure);
    return Promise.all(
      context.targets.map(async (target): Promise<ActiveCheck> => {
        const { id, name } = target;
        const { restart } = context.state.pods.find(({ uid }) => uid === id)!;
        const live = await readPod(target, context);
        if (!live) return { id, active: false, says: `${name} is gone` };
        const isWaiting = restart !== undefined && restartOutcome(live, restart).start === "not-restarted";
        const seen = await look(failure, id, context, isWaiting);
        if (seen.state === "open") return { id, active: false, says: seen.says };
        if (isWaiting)
          return { id, active: false, isUnderway: true, says: `${restart.container} of ${name} has not restarted` };
        // Before a restart, the injection has seen the cut, which outlasts a container that keeps crashing.
        if (seen.state === "unknown" && !restart) throw new Error(seen.says);
        return { id, active: seen.state === "cut" && seen.isTried, inForce: true, says: `${name}: ${says}` };
      }),
    );
  },

  async undo(_failure, context) {
    for (const { restart, uncut, ...pod } of context.state.pods) {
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
    return deletePolicy(context);
  },
} satisfies Partial<FaultDefinition<typeof failureSchema, PolicyState, PolicyRecord>>;
