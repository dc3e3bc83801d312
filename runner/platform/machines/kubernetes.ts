import { randomBytes } from "node:crypto";
import {
  advice,
  ExpectedError,
  matchesPatterns,
  messageOf,
  nodeOfMachine,
  type Clock,
  type Node,
} from "../../core/index.ts";
import { isTerminalPhase } from "../../kubernetes-model/index.ts";
import {
  meshOptOut,
  resources,
  unlessGone,
  withMarks,
  type KubernetesClient,
  type PodRef,
  type V1Pod,
} from "../kubernetes/index.ts";
import {
  MachineUnreachable,
  wayLabels,
  wayOwnerKeys,
  type KubernetesWay,
  type MachineRef,
  type MachineWay,
  type WayOwner,
} from "./way.ts";

interface Links {
  readonly connect: () => Promise<KubernetesClient>;
  readonly clock: Clock;
  readonly owner?: WayOwner | undefined;
  readonly warn?: ((line: string) => void) | undefined;
}

const container = "way";
/** A killed firedrill deletes no pods: they then exit by themselves, and a sweep or the next run deletes them. */
const lastsSeconds = 3_600;
const startsWithinMs = 60_000;
const lookEveryMs = 100;

/**
 * Reads a script of a given length, since not every client can close a container's input, and runs it in a shell on the
 * node. What it starts must outlive the pod, so it leaves the pod's control groups first.
 */
const shell = (bytes: number): string => `groups=/sys/fs/cgroup
if [ -e $groups/cgroup.controllers ]; then set -- $groups; else set -- $groups/*; fi
for group; do [ ! -w "$group/cgroup.procs" ] || echo $$ > "$group/cgroup.procs"; done 2>/dev/null
eval "$(head -c ${bytes})" < /dev/null 2>&1`;

/**
 * Reaches each node through a pod that enters the namespaces of the node's first process, like `kubectl debug node`.
 */
export function reachByKubernetes(
  { image, namespace }: KubernetesWay,
  { connect, clock, owner, warn }: Links,
): MachineWay {
  const pods = new Map<string, Promise<PodRef>>();
  /** The names of the pods that may exist, even if their creation or deletion got no answer. */
  const undeleted = new Set<string>();
  let nodes: Promise<readonly Node[]> | undefined;

  const nodeOf = async (machine: MachineRef): Promise<string> => {
    nodes ??= connect().then((client) => client.nodes());
    const node = nodeOfMachine(machine, await nodes);
    if (!node)
      throw new MachineUnreachable(
        `${machine.name} is not a node of the cluster, and reach.kubernetes only works for nodes`,
      );
    return node.name;
  };

  const start = async (node: string, signal: AbortSignal | undefined): Promise<PodRef> => {
    const client = await connect();
    await removeEnded(client, namespace, clock);
    const name = `firedrill-way-${randomBytes(4).toString("hex")}`;
    undeleted.add(name);
    const made = await client.create<V1Pod>(resources.pods, namespace, podOn(name, node, image, owner), { signal });
    const pod = { namespace, name, uid: made.metadata!.uid! };
    try {
      await untilItRuns(client, pod, { node, image, clock, signal });
      return pod;
    } catch (error) {
      await end(client, pod);
      throw error;
    }
  };

  return {
    async run(machine, script, signal) {
      const node = await nodeOf(machine);
      let started = pods.get(node);
      if (!started) {
        started = start(node, signal);
        pods.set(node, started);
      }
      try {
        const { name } = await started;
        const text = `(\n${script}\n)`;
        const command = [..."nsenter -t 1 -m -u -i -n -p -- /bin/sh -c".split(" "), shell(Buffer.byteLength(text))];
        const { exitCode, output } = await (
          await connect()
        ).exec({ namespace, pod: name, container, command, input: text, isLook: true }, { signal });
        if (exitCode === undefined)
          throw new MachineUnreachable(
            `the image ${image} has no nsenter; set reach.kubernetes.image to one that does, such as busybox`,
          );
        return { exitCode, output: output.trimEnd() };
      } catch (error) {
        if (pods.get(node) === started) pods.delete(node);
        started.then(async (pod) => end(await connect(), pod)).catch(() => {});
        signal?.throwIfAborted();
        throw error instanceof MachineUnreachable
          ? error
          : new MachineUnreachable(
              `${machine.name} can't be reached by a pod: ${obstacle(error, namespace)}`,
              undefined,
              { cause: error },
            );
      }
    },
    async close() {
      await Promise.allSettled(
        [...pods.values()].map(async (started) => {
          const pod = await started;
          await end(await connect(), pod);
          undeleted.delete(pod.name);
        }),
      );
      await Promise.all(
        [...undeleted].map(async (name) => {
          try {
            await endIfExists(await connect(), namespace, name);
          } catch (error) {
            warn?.(
              `warning: the privileged pod ${name} may be left in ${namespace} (${messageOf(error)}); delete it: ${advice("recover --sweep")}`,
            );
          }
        }),
      );
    },
  };
}

/** A namespace that forbids such pods lists everything wrong with them, but not what to do. */
function obstacle(error: unknown, namespace: string): string {
  const said = messageOf(error);
  const level = /violates PodSecurity "(\w+)/.exec(said)?.[1];
  if (level === undefined) return said;
  return `namespace ${namespace} has the Pod Security level ${level}, but only a privileged pod can access its node; set reach.kubernetes.namespace to one with the level privileged, or use a fault that needs no pod, such as container-signal`;
}

function podOn(name: string, node: string, image: string, owner: WayOwner | undefined): object {
  const annotations = {
    "firedrill/node": node,
    ...(owner && { [wayOwnerKeys.environment]: owner.environment, [wayOwnerKeys.run]: owner.run ?? "" }),
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      ...withMarks({ labels: wayLabels, annotations }, meshOptOut),
    },
    // The pod names no service account, so its pull secrets come from the namespace's `default` one.
    spec: {
      // Bypasses the scheduler, which skips nodes that are cordoned or under pressure.
      nodeName: node,
      tolerations: [{ operator: "Exists" }],
      hostPID: true,
      restartPolicy: "Never",
      terminationGracePeriodSeconds: 0,
      activeDeadlineSeconds: lastsSeconds,
      containers: [
        { name: container, image, command: ["sleep", String(lastsSeconds)], securityContext: { privileged: true } },
      ],
    },
  };
}

async function untilItRuns(
  client: KubernetesClient,
  { namespace, name }: PodRef,
  {
    node,
    image,
    clock,
    signal,
  }: { readonly node: string; readonly image: string; readonly clock: Clock; readonly signal: AbortSignal | undefined },
): Promise<void> {
  const deadlineMs = clock.now() + startsWithinMs;
  for (;;) {
    const pod = await client.find<V1Pod>({ resource: resources.pods, namespace, name }, { signal });
    const phase = pod?.status?.phase;
    if (phase === "Running") return;
    const { reason, message } = pod?.status?.containerStatuses?.[0]?.state?.waiting ?? {};
    if (!pod || isTerminalPhase(phase) || clock.now() > deadlineMs) {
      const why = [reason ?? pod?.status?.reason, message ?? pod?.status?.message].filter(Boolean).join(": ");
      throw new ExpectedError(`the pod with image ${image} on ${node} is not running${why && ` (${why})`}`);
    }
    await clock.sleep(lookEveryMs, signal);
  }
}

async function end(client: KubernetesClient, pod: PodRef): Promise<void> {
  await unlessGone(client.deletePod(pod, { graceSeconds: 0 }));
}

async function endIfExists(client: KubernetesClient, namespace: string, name: string): Promise<void> {
  const found = await client.find<V1Pod>({ resource: resources.pods, namespace, name });
  if (found) await end(client, { namespace, name, uid: found.metadata!.uid! });
}

async function removeEnded(client: KubernetesClient, namespace: string, clock: Clock): Promise<void> {
  // Only a kubelet enforces the deadline, so a pod on a node that is down never ends.
  const isOver = ({ metadata, status }: V1Pod): boolean =>
    isTerminalPhase(status?.phase) ||
    clock.wall() - new Date(metadata?.creationTimestamp ?? Number.NaN).getTime() > 2 * lastsSeconds * 1_000;
  const isOurs = ({ metadata }: V1Pod): boolean => matchesPatterns(metadata?.labels ?? {}, wayLabels);
  const ended = await client.all<V1Pod, PodRef>(resources.pods, { namespace }, (pod) =>
    isOurs(pod) && isOver(pod) ? { namespace, name: pod.metadata!.name!, uid: pod.metadata!.uid! } : undefined,
  );
  await Promise.all(ended.map((pod) => end(client, pod)));
}
