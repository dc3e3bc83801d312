import { rmSync } from "node:fs";
import { join } from "node:path";
import { isOutdated, pods } from "../client/index.ts";
import type { Pod } from "../objects.ts";
import { isStatic } from "../static-pod-marks.ts";
import { startContainer, type ContainerHost, type RunningContainer } from "./container/index.ts";
import { kubeletFolder, type KubeletContext } from "./context.ts";
import { ConfigError, dataSource, environmentOf, serviceAccountToken, type PodFacts } from "./environment.ts";
import { nodeObject } from "./node-registration.ts";
import { pause, rfc3339 } from "../../time.ts";
import { createPodResize } from "./pod-resize.ts";
import { podStatus } from "./pod-status.ts";
import { createPodProcesses, type PodProcesses } from "./runtime/container-process.ts";
import { createPodNetwork, removePodNetwork, type PodNetwork } from "./runtime/pod-network.ts";
import { containersOf, graceOf, initContainersOf, inWords, type ContainerSpec } from "./spec.ts";
import { makeVolumes, mountsOf } from "./volumes.ts";
import { apiHost, apiPort } from "../names.ts";
import { messageOf, stackOf } from "../../errors.ts";

export interface PodWorker {
  readonly pod: Pod;
  /** Takes a new object from the API: its containers are resized while they run, where possible. */
  update(pod: Pod): void;
  container(name: string): RunningContainer | undefined;
  /**
   * Ends it: its containers within their grace period, then its network, then its object. Only the first call counts.
   */
  terminate(graceSeconds: number): void;
  readonly ended: Promise<void>;
}

const retryMs = 2_000;

export function startPodWorker(context: KubeletContext, first: Pod): PodWorker {
  const { client, node, events, statuses, addresses, ports, log } = context;
  const uid = first.metadata.uid!;
  const folder = join(kubeletFolder, "pods", uid);
  const startTime = first.status?.startTime ?? rfc3339();
  const ending = new AbortController();
  let graceSeconds = 0;
  const containers = new Map<string, RunningContainer>();
  const initContainers = new Map<string, RunningContainer>();
  let network: PodNetwork | undefined;
  let processes: PodProcesses | undefined;
  let volumes: ReadonlyMap<string, string> = new Map();
  let phase: "setup" | "init" | "main" | "over" = "setup";
  let networkReady = false;
  let lastAddress: string | undefined;

  const worker = { pod: first };
  const resize = createPodResize({
    first,
    allocatable: nodeObject(node, startTime).status?.allocatable ?? {},
    neighbours: () =>
      context
        .pods()
        .filter(
          ({ metadata, status }) => metadata.uid !== uid && status?.phase !== "Succeeded" && status?.phase !== "Failed",
        ),
    containers,
  });
  let lookingAgain: NodeJS.Timeout | undefined;
  const isHostNetwork = first.spec.hostNetwork === true;
  const address = (): string => (isHostNetwork ? node.address : (network?.address ?? ""));
  const facts = (): PodFacts => ({ podIp: address(), hostIp: node.address, node: node.name, zone: node.zone });
  const read = dataSource(client, first.metadata.namespace ?? "default");

  function publish(): void {
    const views = (of: Map<string, RunningContainer>) => new Map([...of].map(([name, { view }]) => [name, view]));
    const view = {
      hostIp: node.address,
      podIp: isHostNetwork ? node.address : containers.size > 0 ? lastAddress : undefined,
      startTime,
      networkReady,
      initialized:
        phase === "main" || (phase === "over" && containers.size > 0) || initContainersOf(first).length === 0,
      containers: views(containers),
      initContainers: views(initContainers),
      over: phase === "over",
      allocated: resize.allocated,
      resize: resize.conditions(),
    };
    statuses.put(worker.pod, podStatus(worker.pod, view, statuses.last(uid) ?? worker.pod.status, rfc3339()));
  }

  /** A resize that doesn't fit now may fit later, when other pods end. */
  function lookAtResize(): void {
    clearTimeout(lookingAgain);
    if (phase === "over" || ending.signal.aborted) return;
    if (resize.look(worker.pod)) publish();
    if (resize.conditions().length > 0) lookingAgain = setTimeout(lookAtResize, retryMs).unref();
  }

  /**
   * Retries until it works, with an event for each new obstacle.
   * @returns undefined if the pod is terminating
   */
  async function patiently<T>(reason: string, prefix: string, attempt: () => Promise<T>): Promise<T | undefined> {
    while (!ending.signal.aborted) {
      try {
        return await attempt();
      } catch (error) {
        const obstacle = messageOf(error);
        events.record(worker.pod, { type: "Warning", reason, message: `${prefix}${obstacle}` });
        if (!(error instanceof ConfigError)) log(`${inWords(first)}: ${obstacle}`);
        await pause(retryMs, ending.signal);
      }
    }
    return undefined;
  }

  async function connect(): Promise<PodNetwork> {
    const taken = await addresses.take();
    try {
      const made = await createPodNetwork(uid, taken);
      await ports.set(uid, hostPortsOf(worker.pod, node.address, taken));
      return made;
    } catch (error) {
      await removePodNetwork(uid);
      addresses.give(taken);
      throw error;
    }
  }

  const host: ContainerHost = {
    context,
    pod: () => worker.pod,
    folder,
    get network() {
      return network?.path;
    },
    get processes() {
      return processes?.path;
    },
    get address() {
      return address();
    },
    hostname: isHostNetwork ? node.name : (first.spec.hostname ?? first.metadata.name).slice(0, 63),
    get hosts() {
      const own = first.spec.hostname ?? first.metadata.name;
      return `# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\n${address()}\t${own}\n`;
    },
    restartPolicy: first.spec.restartPolicy ?? "Always",
    before: (name) =>
      [...(first.status?.containerStatuses ?? []), ...(first.status?.initContainerStatuses ?? [])].find(
        (each) => each.name === name,
      ),
    environment: async (container) => ({
      KUBERNETES_SERVICE_HOST: apiHost,
      KUBERNETES_SERVICE_PORT: String(apiPort),
      ...(await environmentOf(worker.pod, container, facts(), read)),
    }),
    mounts: (container: ContainerSpec) => mountsOf(container, volumes),
    changed: publish,
  };

  /** @returns false when the pod has failed, or is to end, before its containers may start */
  async function initialize(): Promise<boolean> {
    for (const spec of initContainersOf(first)) {
      phase = "init";
      const again = host.restartPolicy === "Never" ? "Never" : "OnFailure";
      const container = startContainer(spec, {
        ...host,
        network: network?.path,
        processes: processes?.path,
        address: address(),
        hosts: host.hosts,
        restartPolicy: again,
      });
      initContainers.set(spec.name, container);
      await container.ended;
      if (ending.signal.aborted || container.view.state.terminated?.exitCode !== 0) return false;
    }
    return true;
  }

  async function live(): Promise<void> {
    publish();
    if (!isHostNetwork) {
      network = await patiently(
        "FailedCreatePodSandBox",
        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox: ",
        connect,
      );
      if (!network) return;
    }
    if (first.spec.shareProcessNamespace) processes = await createPodProcesses();
    lastAddress = address();
    networkReady = true;
    publish();
    const sources = {
      read,
      claims: join(kubeletFolder, "claims", first.metadata.namespace ?? "default"),
      token: (audience?: string, expirationSeconds?: number) =>
        serviceAccountToken(client, worker.pod, audience, expirationSeconds),
    };
    const made = await patiently("FailedMount", "MountVolume.SetUp failed: ", () =>
      makeVolumes(worker.pod, join(folder, "volumes"), facts(), sources),
    );
    if (!made) return;
    volumes = made;
    if (!(await initialize()) || ending.signal.aborted) return;
    phase = "main";
    for (const spec of containersOf(first))
      containers.set(spec.name, startContainer({ ...spec, resources: resize.allocated(spec.name) }, host));
    publish();
    await Promise.all([...containers.values()].map((container) => container.ended));
  }

  async function takeDown(): Promise<void> {
    networkReady = false;
    processes?.end();
    await ports.set(uid, []);
    if (network) {
      await removePodNetwork(uid);
      addresses.give(network.address);
      network = undefined;
    }
  }

  /** The object goes when its kubelet says that nothing of the pod is left. */
  async function deleteObject(): Promise<void> {
    const { name, namespace } = worker.pod.metadata;
    for (;;) {
      try {
        await client.delete(pods, { name, namespace }, { gracePeriodSeconds: 0, preconditions: { uid } });
        return;
      } catch (error) {
        if (isOutdated(error)) return;
        log(`${inWords(first)} can't be deleted yet: ${messageOf(error)}`);
        await pause(retryMs);
      }
    }
  }

  async function run(): Promise<void> {
    await live();
    if (ending.signal.aborted)
      await Promise.all([...initContainers.values(), ...containers.values()].map((each) => each.stop(graceSeconds)));
    phase = "over";
    await takeDown();
    publish();
    // Nobody waits for a static pod's final status, and there may be no API to receive it.
    if (!isStatic(first)) await statuses.written(uid);
    // A pod that has ended by itself keeps its object, and its logs, until somebody deletes it.
    if (!ending.signal.aborted)
      await new Promise<void>((resolve) => ending.signal.addEventListener("abort", () => resolve(), { once: true }));
    rmSync(folder, { recursive: true, force: true });
    if (worker.pod.metadata.deletionTimestamp !== undefined) await deleteObject();
    statuses.forget(uid);
  }

  const ended = run().catch((error: unknown) => log(`${inWords(first)}: ${stackOf(error)}`));
  return Object.assign(worker, {
    update(pod: Pod) {
      const isNew = pod.metadata.generation !== worker.pod.metadata.generation;
      worker.pod = pod;
      if (isNew) lookAtResize();
    },
    container: (name: string) => containers.get(name) ?? initContainers.get(name),
    terminate(seconds: number) {
      if (ending.signal.aborted) return;
      graceSeconds = seconds;
      ending.abort();
      for (const each of [...initContainers.values(), ...containers.values()])
        each.stop(seconds).catch((error: unknown) => log(String(error)));
    },
    ended,
  });
}

function hostPortsOf(pod: Pod, nodeAddress: string, podAddress: string) {
  return containersOf(pod).flatMap(({ ports = [] }) =>
    ports.flatMap(({ hostPort, containerPort, protocol = "TCP" }) =>
      hostPort
        ? [
            {
              nodeAddress,
              podAddress,
              protocol: protocol === "UDP" ? ("udp" as const) : ("tcp" as const),
              hostPort,
              containerPort,
            },
          ]
        : [],
    ),
  );
}

/** A pod's grace period; at least two seconds if its object is already gone, as with the real kubelet. */
export const graceAtEnd = (pod: Pod, isGone: boolean): number =>
  isGone ? Math.max(Math.min(graceOf(pod), 30), 2) : graceOf(pod);
