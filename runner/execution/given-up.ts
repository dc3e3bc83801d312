import { quoted } from '../../scenarios/shell.ts';
import { messageOf, shortName, type Cluster, type Target } from '../core/index.ts';
import { isDenied, KubernetesFailure, type V1Job, type World } from '../platform/index.ts';

const jobs = { base: '/apis/batch/v1', name: 'jobs' };

/**
 * The Jobs that have lost a pod and given up, each in a clause. Only their owners can know whether the work may be done again.
 *
 * @param note told where these credentials may not look
 */
export async function failedJobs(hit: readonly Target[], { pods }: Cluster, world: Pick<World, 'kubernetes'>, signal: AbortSignal, note: (text: string) => void): Promise<string[]> {
  const nodes = new Set(hit.flatMap(({ kind, node }) => (kind === 'instance' ? (node ?? []) : [])));
  const lost = [...hit, ...pods.filter(({ node, phase }) => nodes.has(node ?? '') && phase === 'Running')];
  const owners = new Map(lost.flatMap(({ namespace = '', workload }) => (workload?.startsWith('job/') ? [[`${workload} in ${namespace}`, { namespace, name: workload.slice('job/'.length) }] as const] : [])));
  const looks = [...owners].map(async ([called, job]) => {
    try {
      const found = await (await world.kubernetes()).find<V1Job>({ resource: jobs, ...job }, { signal });
      const failed = found?.status?.conditions?.find(({ type, status }) => (type === 'Failed' || type === 'FailureTarget') && status === 'True');
      return failed ? [`${called} has failed for good (${failed.reason ?? 'no reason given'}), and has to be created again`] : [];
    } catch (error) {
      if (!(error instanceof KubernetesFailure) || error.status !== 403) throw error;
      note(`${called} has lost a pod and may have given up, which these credentials may not see (get jobs): kubectl -n ${quoted(job.namespace)} get job ${quoted(job.name)}`);
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}

/**
 * The instance refreshes of the groups that were hit which have failed since `sinceMs`, each in a clause. Only their owners can know whether
 * to start them again.
 *
 * @param sinceMs UTC milliseconds
 * @param note called where the refreshes can't be read
 */
export async function failedRefreshes(hit: readonly Target[], sinceMs: number, world: Pick<World, 'autoScaling'>, signal: AbortSignal, note: (text: string) => void): Promise<string[]> {
  const groups = new Set(hit.flatMap(({ group }) => group ?? []));
  const looks = [...groups].map(async (group) => {
    try {
      const refresh = await (await world.autoScaling()).failedRefresh(group, signal);
      if (!refresh || refresh.failedAtMs < sinceMs) return [];
      return [`instance refresh ${refresh.id} of group ${shortName(group)} was given up (${[refresh.status, ...(refresh.reason ? [refresh.reason] : [])].join(': ')}), and has to be started again`];
    } catch (error) {
      signal.throwIfAborted();
      note(`couldn't check whether an instance refresh has failed: ${isDenied(error) ? 'these credentials lack autoscaling:DescribeInstanceRefreshes' : messageOf(error)}`);
      return [];
    }
  });
  return (await Promise.all(looks)).flat();
}
