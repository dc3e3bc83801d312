/** Observer pods that last for a whole campaign. Its runs take turns under the lock, so one at a time uses them. */
import { forEachConcurrently, hashOf, withDeadline } from "../../core/index.ts";
import type { ObserversSettings } from "../../environment/index.ts";
import { resources, type V1Job, type V1Pod } from "../kubernetes/index.ts";
import { mayHaveQuota } from "./admission.ts";
import { groupLabel, runLabel, shapeAnnotation, untilAnnotation, type Group } from "./job.ts";
import { createJob, linesTo, removeJobs, runningAmong, type Cluster } from "./pods.ts";
import { hostFile, sessionOn, type HostSettings, type Session } from "./session.ts";
import { keyOf, programFile, startWithinMs, type Delivery, type ObserverLine, type ObserverPool } from "./way.ts";

/** On top of the time that the other pods of its Job may take to start. */
const idleMs = 180_000;
/**
 * How much longer than its first run a Job may last; extending it would take the right to patch Jobs. Only this ends
 * an idle pod with a sidecar.
 */
const extraMs = { plain: 12 * 3_600_000, sidecar: 3_600_000 };
const answerWithinMs = 5_000;
const callsAtOnce = 32;

export interface PoolClient {
  readonly shared: Pick<ObserverPool, "lookupsTimeOut">;
  /** Chooses the pods that suit a run's groups, and removes others that could be in its way. Call it before `start`. */
  reserve(groups: readonly Group[], lastsMs: number): Promise<void>;
  start(group: Group, delivery: Delivery): Promise<readonly ObserverLine[]>;
  /** Ends this run's sessions. A Job is removed unless each of its pods confirms that. */
  release(): Promise<void>;
  pods(namespace: string): Promise<readonly V1Pod[]>;
}

interface Links {
  cluster(namespace: string | undefined): Promise<Cluster>;
  program(): Promise<string>;
}

interface Borrowed {
  readonly job: V1Job;
  readonly cluster: Cluster;
  /** Missing until all of its pods run. */
  sessions?: readonly Session[];
}

export function connectPool(pool: ObserverPool, settings: ObserversSettings, links: Links): PoolClient {
  const reserved = new Map<Group, V1Job>();
  const borrowed = new Set<Borrowed>();
  const labelSelector = `${runLabel}=${keyOf(pool.id)}`;
  // Two environments of a gate may share a namespace, but not a key.
  const prefix = keyOf(pool.key);
  const shapeOf = ({ names, zone, mesh, node, avoidNodes }: Group): string =>
    `${prefix}-${hashOf([settings, names.length, zone, node, mesh, names.length > 1 && avoidNodes])}`;

  const pods = async (namespace: string): Promise<readonly V1Pod[]> => {
    if (!pool.namespaces().includes(namespace)) return [];
    const { client } = await links.cluster(namespace);
    return client.all(resources.pods, { namespace, labelSelector }, (pod: V1Pod) => pod);
  };
  const borrow = async (one: Borrowed, group: Group, { files, signal }: Delivery): Promise<readonly Session[]> => {
    borrowed.add(one);
    const lines = await linesTo(one.job, group, signal, settings, one.cluster);
    return (one.sessions = lines.map((line) => sessionOn(line, pool.key, files)));
  };
  /** @returns false if a pod didn't confirm it, and the Job was removed */
  const tellOrRemove = async (one: Borrowed, step: "open" | "close"): Promise<boolean> => {
    const { job, cluster, sessions } = one;
    const tell = (session: Session) => withDeadline(cluster.clock, answerWithinMs, "the call", session[step]);
    if (sessions && (await forEachConcurrently(sessions, callsAtOnce, tell)).length === 0) return true;
    await remove(job, cluster);
    borrowed.delete(one);
    return false;
  };

  return {
    shared: pool,
    pods,
    async reserve(groups, lastsMs) {
      for (const namespace of pool.namespaces()) {
        const cluster = await links.cluster(namespace);
        const { client, clock } = cluster;
        const [jobs, all] = await Promise.all([
          client.all(resources.jobs, { namespace, labelSelector }, (job: V1Job) => job),
          pods(namespace),
        ]);
        const idle = new Set(jobs.filter((job) => shapeIn(job).startsWith(prefix) && !job.metadata!.deletionTimestamp));
        for (const group of groups) {
          if ((await links.cluster(group.namespace)).namespace !== namespace) continue;
          const job = [...idle].find(
            (one) => shapeIn(one) === shapeOf(group) && isUsable(one, all, group, clock.wall() + lastsMs),
          );
          if (!job) continue;
          idle.delete(job);
          reserved.set(group, job);
        }
        if (idle.size === 0) continue;
        // One small pod can wait for a later run, unless it takes room that this run may need.
        const isTight = settings.resources !== undefined || (await mayHaveQuota(client, namespace));
        const mayStay = (job: V1Job): boolean =>
          !isTight && job.spec!.parallelism === 1 && runningAmong(podsOf(job, all), {}).size === 1;
        await Promise.all([...idle].filter((job) => !mayStay(job)).map((job) => remove(job, cluster)));
      }
    },
    async start(group, delivery) {
      const cluster = await links.cluster(group.namespace);
      if (reserved.has(group)) {
        const one = { job: reserved.get(group)!, cluster };
        const sessions = await borrow(one, group, delivery);
        if (await tellOrRemove(one, "open")) return sessions;
      }
      const host: HostSettings = { key: pool.key, idleMs: idleMs + (settings.startWithin ?? startWithinMs) };
      const forPool = {
        ...delivery,
        pool: { id: pool.id, shape: shapeOf(group) },
        files: { [hostFile]: JSON.stringify(host), [programFile]: await links.program() },
        lastsMs: delivery.lastsMs + extraMs[group.mesh?.proxy ? "sidecar" : "plain"],
      };
      pool.addNamespace(cluster.namespace);
      return borrow({ job: await createJob(group, forPool, settings, cluster), cluster }, group, delivery);
    },
    release: async () => void (await Promise.all([...borrowed].map((one) => tellOrRemove(one, "close")))),
  };
}

const shapeIn = ({ metadata }: V1Job): string => metadata!.annotations?.[shapeAnnotation] ?? "";
const remove = ({ metadata }: V1Job, cluster: Cluster) => removeJobs(`${groupLabel}=${metadata!.name!}`, cluster);
const podsOf = (job: V1Job, pods: readonly V1Pod[]): V1Pod[] =>
  pods.filter(({ metadata }) => metadata!.labels?.[groupLabel] === job.metadata!.name);

/** Whether a Job's pods are where new ones would be, and last until `untilMs` on the wall clock. */
export function isUsable(job: V1Job, all: readonly V1Pod[], group: Group, untilMs: number): boolean {
  const { names, avoidNodes = [] } = group;
  const running = [...runningAmong(podsOf(job, all), group).values()];
  return (
    Date.parse(job.metadata!.annotations![untilAnnotation]!) >= untilMs &&
    running.length === names.length &&
    !running.some(({ spec }) => avoidNodes.includes(spec!.nodeName!)) &&
    // Pods that were replaced while a zone was down are no longer spread over the zones.
    (names.length === 1 || !job.status?.failed)
  );
}
