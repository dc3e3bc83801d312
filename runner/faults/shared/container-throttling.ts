import type { ObserveContext } from "../../kinds/index.ts";
import type { KubernetesClient } from "../../platform/index.ts";
import type { ContainerRef } from "./container-processes.ts";

/** The time between two readings: several scheduler periods of 100 ms each. */
const betweenMs = 1_000;

/** Works with cgroup v1 and v2, using shell builtins only. */
const script =
  "for f in /sys/fs/cgroup/cpu.stat /sys/fs/cgroup/cpu/cpu.stat /sys/fs/cgroup/cpu,cpuacct/cpu.stat; do " +
  '{ while read -r key value; do [ "$key" = nr_throttled ] && echo "throttled $value"; done < "$f"; } 2>/dev/null; done; exit 0';

/** In how many periods the container has been throttled since it started; undefined if that can't be read. */
async function timesThrottled(
  client: KubernetesClient,
  { namespace, pod, container }: ContainerRef,
  signal: AbortSignal,
): Promise<number | undefined> {
  const { output } = await client.exec(
    { namespace, pod, container, command: ["/bin/sh", "-c", script], isLook: true },
    { signal },
  );
  const times = /^throttled (\d+)$/m.exec(output)?.[1];
  return times === undefined ? undefined : Number(times);
}

/** Whether the container is being throttled right now; undefined if that can't be read. */
export async function isThrottled(
  container: ContainerRef,
  { world, clock, signal }: ObserveContext,
): Promise<boolean | undefined> {
  const client = await world.kubernetes();
  const first = await timesThrottled(client, container, signal);
  if (first === undefined) return undefined;
  await clock.sleep(betweenMs, signal);
  const second = await timesThrottled(client, container, signal);
  return second === undefined ? undefined : second > first;
}
