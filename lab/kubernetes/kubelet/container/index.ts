/** One container of a pod: its runs one after another, with back-off between them. */
import { randomBytes } from "node:crypto";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { messageOf, stackOf } from "../../../errors.ts";
import { pause, rfc3339 } from "../../../time.ts";
import { findImage, imageId, pullError, type Image } from "../../images.ts";
import type { ResourceRequirements } from "../../objects.ts";
import { readQuantity } from "../../quantity.ts";
import { openContainerLog, type ContainerLog } from "../container-log.ts";
import { ConfigError } from "../environment.ts";
import { limitsOf, type Cgroup, type Limits } from "../resource-limits.ts";
import { inWords, type ContainerSpec } from "../spec.ts";
import { firstView, shownEndedMs, type ContainerHost, type ContainerParts, type Inside, type Run } from "./host.ts";
import { startProbes } from "./probes.ts";
import { reasonOf, startRun } from "./run.ts";
import type { ContainerView } from "../pod-status.ts";

export type { ContainerHost, Inside } from "./host.ts";

export interface RunningContainer {
  readonly spec: ContainerSpec;
  readonly view: ContainerView;
  /** Resolves when it has ended for good: its pod won't start it again, or it was stopped. */
  readonly ended: Promise<void>;
  stop(graceSeconds: number): Promise<void>;
  obstacleTo(resources: ResourceRequirements): string | undefined;
  /** Changes its resources: for the current run if there is one, or else for the next. @throws the kernel's error */
  resize(resources: ResourceRequirements): void;
  inside(): Inside | undefined;
  log(previous: boolean): ContainerLog | undefined;
}

/** After a run of this length the back-off is reset. */
const goodRunMs = 600_000;

export function startContainer(given: ContainerSpec, host: ContainerHost): RunningContainer {
  const { context, folder } = host;
  const { events, timing } = context;
  const ending = new AbortController();
  let spec = given;
  const view = firstView(host.before(spec.name));
  let current: Run | undefined;
  let logs: ContainerLog[] = [];

  const tell: ContainerParts["tell"] = (type, reason, message) =>
    events.record(host.pod(), { type, reason, message, container: spec.name });
  const show: ContainerParts["show"] = (change) => {
    Object.assign(view, change);
    host.changed();
  };
  const parts: ContainerParts = {
    get spec() {
      return spec;
    },
    host,
    view,
    ending: ending.signal,
    current: () => current,
    tell,
    show,
  };

  /** @returns undefined if it couldn't be started */
  async function runOnce(from: Image): Promise<{ code: number; ranMs: number } | undefined> {
    const runFolder = join(folder, "containers", spec.name, String(view.restartCount));
    const log = openContainerLog(join(folder, "logs", spec.name, `${view.restartCount}.log`));
    const containerID = `containerd://${randomBytes(32).toString("hex")}`;
    const startedAt = rfc3339();
    const startedMs = performance.now();
    // It may be resized while it is starting.
    const resources = spec.resources ?? {};
    let run: Run;
    try {
      current = run = await startRun(parts, from, runFolder, log);
    } catch (error) {
      log.end();
      showFailure(error);
      rmSync(runFolder, { recursive: true, force: true });
      return undefined;
    }
    logs = [log, ...logs.slice(0, 1)];
    tell("Normal", "Started", "Container started");
    show({
      state: { running: { startedAt } },
      started: true,
      resources,
      imageId: imageId(from),
      containerId: containerID,
    });
    const stopProbes = startProbes(parts, (graceSeconds) => endRun(parts, graceSeconds));
    // It was stopped while it was starting, when there was nothing yet to be stopped.
    if (ending.signal.aborted) run.process.kill();
    const { code } = await run.process.ended;
    stopProbes();
    current = undefined;
    log.end();
    rmSync(runFolder, { recursive: true, force: true });
    const terminated = {
      exitCode: code,
      reason: reasonOf(code, run.cgroup),
      startedAt,
      finishedAt: rfc3339(),
      containerID,
    };
    run.cgroup?.remove();
    show({ state: { terminated }, ready: false, started: false });
    return { code, ranMs: performance.now() - startedMs };
  }

  function showFailure(error: unknown): void {
    const message = messageOf(error);
    const isConfig = error instanceof ConfigError;
    tell("Warning", "Failed", `Error: ${isConfig ? "" : `failed to start container "${spec.name}": `}${message}`);
    show({ state: { waiting: { reason: isConfig ? "CreateContainerConfigError" : "RunContainerError", message } } });
  }

  const mayStartAgain = (code: number): boolean =>
    host.restartPolicy === "Always" || (host.restartPolicy === "OnFailure" && code !== 0);

  async function run(): Promise<void> {
    let backoffMs = 0;
    while (!ending.signal.aborted) {
      const from = await awaitImage(parts);
      if (from === undefined || ending.signal.aborted) return;
      const result = await runOnce(from);
      if (ending.signal.aborted) return;
      if (result && !mayStartAgain(result.code)) return;
      if (!result && host.restartPolicy === "Never")
        return show({ state: { terminated: { exitCode: 128, reason: "StartError", ...waitingMessage(view) } } });
      if (result && result.ranMs > goodRunMs) backoffMs = 0;
      if (backoffMs > 0 || !result)
        await backOff(Math.max(backoffMs, result ? 0 : timing.backoffMs), result !== undefined);
      else show({ lastState: view.state });
      if (result) view.restartCount++;
      backoffMs = backoffMs === 0 ? timing.backoffMs : Math.min(backoffMs * 2, timing.longestBackoffMs);
    }
  }

  async function backOff(ms: number, hasEnded: boolean): Promise<void> {
    tell("Warning", "BackOff", `Back-off restarting failed container ${spec.name} in pod ${inWords(host.pod())}`);
    if (hasEnded) {
      await pause(Math.min(shownEndedMs, ms), ending.signal);
      if (ending.signal.aborted) return;
      const message = `back-off ${inGo(ms)} restarting failed container=${spec.name} pod=${inWords(host.pod())}`;
      show({ state: { waiting: { reason: "CrashLoopBackOff", message } }, lastState: view.state });
    }
    await pause(ms - (hasEnded ? shownEndedMs : 0), ending.signal);
  }

  const ended = run().catch((error: unknown) => {
    context.log(`container ${spec.name} of ${inWords(host.pod())}: ${stackOf(error)}`);
  });
  return {
    get spec() {
      return spec;
    },
    view,
    ended,
    async stop(graceSeconds) {
      ending.abort();
      if (current) tell("Normal", "Killing", `Stopping container ${spec.name}`);
      await endRun(parts, graceSeconds);
      await ended;
    },
    obstacleTo: (resources) => (current ? obstacleToResize(spec, resources, current.cgroup) : undefined),
    resize(resources) {
      const before = { ...spec, resources: view.resources ?? spec.resources ?? {} };
      spec = { ...spec, resources };
      const limits = limitsOf(resources.limits);
      if (limits && isChanged(before, resources)) current?.cgroup?.change(limits);
      if (view.resources) view.resources = resources;
    },
    inside() {
      const first = current?.process.first();
      return first === undefined || !current ? undefined : { first, ...current.inside };
    },
    log: (previous) => logs[previous ? 1 : 0],
  };
}

const waitingMessage = ({ state }: ContainerView): { message?: string } =>
  state.waiting?.message === undefined ? {} : { message: state.waiting.message };

function inGo(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m${seconds % 60}s`;
}

async function endRun(parts: ContainerParts, graceSeconds: number): Promise<void> {
  const process = parts.current()?.process;
  if (!process) return;
  const preStopSeconds = Math.min(parts.spec.lifecycle?.preStop?.sleep?.seconds ?? 0, graceSeconds);
  if (preStopSeconds > 0) await Promise.race([process.ended, pause(preStopSeconds * 1000)]);
  process.signal("SIGTERM");
  // Any grace period lasts at least two seconds, as with the real kubelet.
  const graceMs = graceSeconds > 0 ? Math.max((graceSeconds - preStopSeconds) * 1000, 2_000) : 0;
  if (await Promise.race([process.ended.then(() => true), pause(graceMs).then(() => false)])) return;
  process.kill();
  await process.ended;
}

/**
 * Waits, with growing back-off, for an image that can't be pulled. Undefined when the container was stopped meanwhile.
 */
async function awaitImage({ spec, host, ending, tell, show }: ContainerParts): Promise<Image | undefined> {
  const reference = spec.image ?? "";
  const { timing } = host.context;
  const found = findImage(reference);
  if (found) {
    tell(
      "Normal",
      "Pulled",
      `Container image "${reference}" already present on machine and can be accessed by the pod`,
    );
    return found;
  }
  for (
    let backoffMs = timing.backoffMs;
    !ending.aborted;
    backoffMs = Math.min(backoffMs * 2, timing.longestBackoffMs)
  ) {
    const reason = pullError(reference);
    tell("Normal", "Pulling", `Pulling image "${reference}"`);
    tell("Warning", "Failed", `Failed to pull image "${reference}": ${reason}`);
    tell("Warning", "Failed", "Error: ErrImagePull");
    show({ state: { waiting: { reason: "ErrImagePull", message: reason } } });
    await pause(shownEndedMs, ending);
    if (ending.aborted) break;
    tell("Normal", "BackOff", `Back-off pulling image "${reference}"`);
    tell("Warning", "Failed", "Error: ImagePullBackOff");
    show({
      state: {
        waiting: {
          reason: "ImagePullBackOff",
          message: `Back-off pulling image "${reference}": ErrImagePull: ${reason}`,
        },
      },
    });
    await pause(backoffMs, ending);
  }
  return undefined;
}

const resizable = ["cpu", "memory"] as const;
const limitOf: Readonly<Record<(typeof resizable)[number], keyof Limits>> = { cpu: "cpus", memory: "memoryBytes" };

function isChanged(spec: ContainerSpec, next: ResourceRequirements): boolean {
  return changed(spec, next, "limits").length > 0 || changed(spec, next, "requests").length > 0;
}

/** Why a run's limits can't be changed; undefined if they can. */
export function obstacleToResize(
  spec: ContainerSpec,
  next: ResourceRequirements,
  cgroup: Cgroup | undefined,
): string | undefined {
  if (spec.resizePolicy?.some(({ restartPolicy }) => restartPolicy === "RestartContainer"))
    return "nodes of the lab don't restart a container to resize it";
  const missing = changed(spec, next, "limits").find((name) => !cgroup?.holds(limitOf[name]));
  if (missing === undefined) return undefined;
  return spec.resources?.limits?.[missing] === undefined
    ? `container ${spec.name} was started without a control group for ${missing}, and can't be moved into one while it runs`
    : `limits of containers are not enforced on this node: container ${spec.name} has no control group for ${missing}`;
}

function changed(
  spec: ContainerSpec,
  next: ResourceRequirements,
  of: "limits" | "requests",
): (typeof resizable)[number][] {
  return resizable.filter((name) => readQuantity(spec.resources?.[of]?.[name]) !== readQuantity(next[of]?.[name]));
}
