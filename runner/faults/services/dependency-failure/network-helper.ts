/**
 * The ephemeral container that holds packet rules in a pod. It shares only the pod's network, so both it and the rules
 * outlast restarts of the application.
 */
import { createHash } from "node:crypto";
import { ExpectedError } from "../../../core/index.ts";
import type { FaultContext } from "../../../kinds/index.ts";
import { isTerminalPhase } from "../../../kubernetes-model/index.ts";
import { networkImage, type PodRef, type V1Container, type V1Pod } from "../../../platform/index.ts";
import { helpersIn, launchHelper, runIn } from "../../kubernetes/containers/ephemeral-containers.ts";
import { readPodWithRetry } from "../../kubernetes/objects/pods.ts";
import { checkGroup, restoreScript } from "./scripts.ts";

/** Names the table of rules, and starts the names of the helpers. */
export function helperKey(run: string, fault: string): string {
  return `firedrill-net-${createHash("sha256").update(`${run} ${fault}`).digest("hex").slice(0, 8)}`;
}

/** The exit code of a helper that has done nothing, as its image lacks a tool. */
const unusable = 78;
const prelude = "cd /tmp || exit; export LC_ALL=C\nnow() { IFS=. read -r now rest < /proc/uptime; }";

/**
 * The helper's own process is the timer: at the time in the file `deadline`, or on TERM, it removes the rules, and exits
 * with 0 if that worked. It never adds them, so one that starts after its run has ended is harmless. Its termination
 * message keeps the count of attempts for an undo that comes later.
 */
const timerProgram = (key: string): string => `${prelude}
for tool in awk bash getent ip nft timeout; do
  command -v $tool > /dev/null || { printf 'the image has no %s' $tool; exit ${unusable}; }
done
nft list tables > /dev/null || exit ${unusable}
trap ': > ended' TERM INT
now; deadline=$((now + 600))
until [ -e ended ] || [ "$now" -gt "$deadline" ]; do
  sleep 1; now
  if [ -s deadline ]; then read -r deadline < deadline; fi
done
: > ended
output=$(${restoreScript(key)}) || exit
echo "$output" | tee /dev/termination-log || :`;

export function helperSpec(key: string, number: number, image: string): V1Container {
  return {
    name: `${key}-${number}`,
    image,
    command: ["/bin/sh", "-c", timerProgram(key)],
    terminationMessagePolicy: "FallbackToLogsOnError",
    securityContext: {
      runAsUser: 0,
      runAsGroup: checkGroup,
      runAsNonRoot: false,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"], add: ["NET_ADMIN"] },
    },
  };
}

/** @returns its name, once it runs */
export async function startHelper(pod: PodRef, key: string, context: FaultContext): Promise<string> {
  const read = async (): Promise<V1Pod> => {
    const live = await readPodWithRetry(pod, context);
    if (!live) throw new ExpectedError(`${pod.name} is gone`);
    return live;
  };
  const earlier = helpersIn(await read(), key);
  // A watchdog Job doesn't get the observers' settings.
  const image = earlier[0]?.image ?? networkImage(context.world.environment.observers);
  const helper = helperSpec(key, earlier.length + 1, image);
  const advice =
    "it needs a kernel with nftables, and an image like nicolaka/netshoot, which observers.registry or observers.networkImage can name";
  await launchHelper(pod, helper, { read, advice }, context);
  return helper.name;
}

/** @throws if the script fails */
export async function runInHelper(
  ...[helper, pod, script, context, isLook]: Parameters<typeof runIn>
): Promise<string> {
  const { exitCode, output } = await runIn(helper, pod, `${prelude}\n${script}`, context, isLook);
  if (exitCode !== 0) throw new Error(`${pod.name}: ${output.trim() || `exit code ${exitCode}`}`);
  return output.trim();
}

/** The timer is set before `begin` adds the rules, and again afterwards, as lookups may have been slow. */
export const withTimer = (begin: string, seconds: number): string => `set -e
[ ! -e ended ]
set_timer() { now; echo $((now + ${seconds})) > deadline.new; mv deadline.new deadline; }
set_timer
${begin}
set_timer`;

/** What {@link restoreScript} printed when the helper ended by itself. */
export function timerOutput(live: V1Pod, key: string): string {
  return helpersIn(live, key).at(-1)?.state?.terminated?.message ?? "";
}

/**
 * Removes the rules and ends the helper. If that was killed, another one does it.
 *
 * @returns what {@link restoreScript} printed; undefined if no helper has left any rules
 */
export async function removeRules(
  pod: PodRef,
  live: V1Pod,
  key: string,
  context: FaultContext,
): Promise<string | undefined> {
  // Such a pod has lost its network namespace.
  if (isTerminalPhase(live.status?.phase)) return undefined;
  // 128 is the runtime's code for a program that it couldn't start.
  const last = helpersIn(live, key).findLast(
    ({ state }) => state?.running ?? (state?.terminated && ![unusable, 128].includes(state.terminated.exitCode)),
  );
  if (!last || last.state?.terminated?.exitCode === 0) return undefined;
  const helper = last.state?.running ? last.name : await startHelper(pod, key, context);
  return runInHelper(helper, pod, `${restoreScript(key)}\n: > ended`, context);
}
