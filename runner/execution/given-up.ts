import { messageOf, shortName, type Cluster, type Target } from "../core/index.ts";
import type { Absence, RunNote } from "../journal/index.ts";
import { isDenied, KubernetesFailure, type V1Job, type World } from "../platform/index.ts";

const jobs = { base: "/apis/batch/v1", name: "jobs" };

/**
 * The Jobs that have lost a pod and given up. Only their owners can know whether the work may be done again.
 *
 * @param note called where these credentials lack read access
 */
export async function failedJobs(
  hit: readonly Target[],
  { pods }: Cluster,
  world: Pick<World, "kubernetes">,
  signal: AbortSignal,
  note: (fact: RunNote) => void,
): Promise<Absence[]> {
  const nodes = new Set(hit.flatMap(({ kind, node }) => (kind === "instance" ? (node ?? []) : [])));
  const lost = [...hit, ...pods.filter(({ node, phase }) => nodes.has(node ?? "") && phase === "Running")];
  const owners = new Map(
    lost.flatMap(({ namespace = "", workload }) =>
      workload?.startsWith("job/")
        ? [[`${workload} in ${namespace}`, { namespace, name: workload.slice("job/".length) }] as const]
        : [],
    ),
  );
  const looks = [...owners.values()].map(async (job): Promise<Absence[]> => {
    try {
      const found = await (await world.kubernetes()).find<V1Job>({ resource: jobs, ...job }, { signal });
      const failed = found?.status?.conditions?.find(
        ({ type, status }) => (type === "Failed" || type === "FailureTarget") && status === "True",
      );
      return failed ? [{ code: "job", ...job, why: failed.reason }] : [];
    } catch (error) {
      if (!(error instanceof KubernetesFailure) || error.status !== 403) throw error;
      note({ code: "job-denied", ...job });
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}

/**
 * The instance refreshes of the groups that were hit which have failed since `sinceMs`. Only their owners can know
 * whether to start them again.
 *
 * @param sinceMs UTC milliseconds
 * @param note called where the refreshes can't be read
 */
export async function failedRefreshes(
  hit: readonly Target[],
  sinceMs: number,
  world: Pick<World, "autoScaling">,
  signal: AbortSignal,
  note: (fact: RunNote) => void,
): Promise<Absence[]> {
  const groups = new Set(hit.flatMap(({ group }) => group ?? []));
  const looks = [...groups].map(async (group): Promise<Absence[]> => {
    try {
      const refresh = await (await world.autoScaling()).failedRefresh(group, signal);
      if (!refresh || refresh.failedAtMs < sinceMs) return [];
      return [
        { code: "refresh", id: refresh.id, group: shortName(group), status: refresh.status, why: refresh.reason },
      ];
    } catch (error) {
      signal.throwIfAborted();
      note({ code: "refresh-unchecked", ...(!isDenied(error) && { why: messageOf(error) }) });
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}
