import { messageOf } from "../../errors.ts";
import { pause } from "../../time.ts";
import { isOutdated, pods, type Client } from "../client/index.ts";
import type {
  Condition,
  ContainerState,
  ContainerStatus,
  Pod,
  PodPhase,
  PodStatus,
  ResourceRequirements,
} from "../objects.ts";
import { containersOf, initContainersOf, type ContainerSpec } from "./spec.ts";

export interface ContainerView {
  state: ContainerState;
  lastState: ContainerState;
  ready: boolean;
  started: boolean;
  restartCount: number;
  imageId: string;
  containerId: string | undefined;
  /** The resources of its newest run; undefined before the first. */
  resources: ResourceRequirements | undefined;
}

export interface PodView {
  readonly hostIp: string;
  readonly podIp: string | undefined;
  readonly startTime: string;
  readonly networkReady: boolean;
  readonly initialized: boolean;
  /** By name; missing where a container hasn't been looked at yet. */
  readonly containers: ReadonlyMap<string, ContainerView>;
  readonly initContainers: ReadonlyMap<string, ContainerView>;
  /** Nothing of it will start again. */
  readonly over: boolean;
  allocated(container: string): ResourceRequirements;
  readonly resize: readonly Pick<Condition, "type" | "status" | "reason" | "message">[];
}

const ownConditions = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"] as const;

const resizeConditions = ["PodResizePending", "PodResizeInProgress"] as const;

/**
 * @param before the last status written: unchanged conditions keep their times
 * @param now RFC 3339, whole seconds
 */
export function podStatus(pod: Pod, view: PodView, before: PodStatus | undefined, now: string): PodStatus {
  const phase = phaseOf(pod, view);
  const generation = pod.metadata.generation;
  const conditions = [...view.resize, ...conditionsOf(pod, view, phase)].map((condition): Condition => {
    const old = before?.conditions?.find((each) => each.type === condition.type);
    const lastTransitionTime = old?.status === condition.status ? (old.lastTransitionTime ?? now) : now;
    return {
      ...condition,
      ...(generation === undefined ? {} : { observedGeneration: generation }),
      lastProbeTime: null,
      lastTransitionTime,
    };
  });
  const init = initContainersOf(pod);
  return {
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    phase,
    conditions,
    hostIP: view.hostIp,
    hostIPs: [{ ip: view.hostIp }],
    ...(view.podIp === undefined ? {} : { podIP: view.podIp, podIPs: [{ ip: view.podIp }] }),
    startTime: view.startTime,
    ...(init.length === 0
      ? {}
      : { initContainerStatuses: init.map((each) => containerStatus(each, view.initContainers.get(each.name), view)) }),
    containerStatuses: containersOf(pod).map((each) => containerStatus(each, view.containers.get(each.name), view)),
  };
}

function phaseOf(pod: Pod, view: PodView): PodPhase {
  const views = containersOf(pod).map(({ name }) => view.containers.get(name));
  if (view.over) {
    const all = [...views, ...view.initContainers.values()];
    return views.length > 0 && all.every((each) => each?.state.terminated?.exitCode === 0) ? "Succeeded" : "Failed";
  }
  if (!view.initialized) return "Pending";
  // Waiting for the first time is Pending; waiting to run again is Running.
  const hasRun = (each: ContainerView | undefined): boolean =>
    Boolean(each?.state.running ?? each?.state.terminated ?? each?.lastState.terminated);
  return views.every(hasRun) ? "Running" : "Pending";
}

function conditionsOf(pod: Pod, view: PodView, phase: PodPhase): Condition[] {
  const completed =
    phase === "Succeeded" ? { reason: "PodCompleted" } : phase === "Failed" ? { reason: "PodFailed" } : undefined;
  const notReady = containersOf(pod)
    .map(({ name }) => name)
    .filter((name) => !view.containers.get(name)?.ready);
  const ready = ((): Omit<Condition, "type"> => {
    if (completed) return { status: "False", ...completed };
    if (notReady.length === 0) return { status: "True" };
    return {
      status: "False",
      reason: "ContainersNotReady",
      message: `containers with unready status: [${notReady.join(" ")}]`,
    };
  })();
  const incomplete = initContainersOf(pod)
    .map(({ name }) => name)
    .filter((name) => view.initContainers.get(name)?.state.terminated?.exitCode !== 0);
  const initialized = ((): Omit<Condition, "type"> => {
    if (view.initialized || phase === "Succeeded")
      return { status: "True", ...(phase === "Succeeded" ? { reason: "PodCompleted" } : {}) };
    return {
      status: "False",
      reason: "ContainersNotInitialized",
      message: `containers with incomplete status: [${incomplete.join(" ")}]`,
    };
  })();
  return [
    { type: "PodReadyToStartContainers", status: view.networkReady ? "True" : "False" },
    { type: "Initialized", ...initialized },
    { type: "Ready", ...ready },
    { type: "ContainersReady", ...ready },
  ];
}

function containerStatus(
  spec: ContainerSpec,
  view: ContainerView | undefined,
  { initialized, over, allocated }: PodView,
): ContainerStatus {
  const waiting = { reason: initialized || over ? "ContainerCreating" : "PodInitializing" };
  const {
    state = { waiting },
    lastState = {},
    ready = false,
    restartCount = 0,
    imageId = "",
    started = false,
  } = view ?? {};
  const containerID = view?.containerId;
  const { requests } = allocated(spec.name);
  return {
    name: spec.name,
    state,
    lastState,
    ready,
    restartCount,
    image: spec.image ?? "",
    imageID: imageId,
    ...(containerID ? { containerID } : {}),
    started,
    ...(requests ? { allocatedResources: requests } : {}),
    resources: view?.resources ?? allocated(spec.name),
  };
}

export function saysTheSame(theirs: PodStatus | undefined, own: PodStatus): boolean {
  if (theirs?.phase !== own.phase || (own.podIP !== undefined && theirs?.podIP !== own.podIP)) return false;
  const told = (status: PodStatus | undefined): string =>
    JSON.stringify(
      ownConditions
        .map((type) => status?.conditions?.find((each) => each.type === type))
        .map((each) => [each?.status, each?.reason ?? ""]),
    );
  const states = (status: PodStatus | undefined): string =>
    JSON.stringify(
      (status?.containerStatuses ?? []).map((each) => [
        each.name,
        each.ready,
        each.restartCount,
        Object.keys(each.state ?? {}),
      ]),
    );
  return told(theirs) === told(own) && states(theirs) === states(own);
}

export interface StatusWriter {
  put(pod: Pod, status: PodStatus): void;
  last(uid: string): PodStatus | undefined;
  /** Resolves when what was put last is written, or nobody wants it any more. */
  written(uid: string): Promise<void>;
  /** Rewrites the status if somebody else has changed it in the API. */
  compare(uid: string, theirs: PodStatus | undefined): void;
  /** The pod has a new object in the API, with no status yet. */
  rewrite(uid: string): void;
  forget(uid: string): void;
}

interface Entry {
  pod: Pod;
  status: PodStatus;
  version: number;
  writtenVersion: number;
  working: Promise<void> | undefined;
  comparing: NodeJS.Timeout | undefined;
}

const retryMs = 1_000;
/** How far the watch may lag behind our own writes. */
const settleMs = 1_000;

/** @param objectUid the uid of the object that has the pod's status; undefined while there is none */
export function createStatusWriter(
  client: Client,
  objectUid: (pod: Pod) => string | undefined,
  log: (line: string) => void,
): StatusWriter {
  const entries = new Map<string, Entry>();

  async function work(uid: string, entry: Entry): Promise<void> {
    while (entry.writtenVersion < entry.version && entries.get(uid) === entry) {
      const { version, pod, status } = entry;
      const object = objectUid(pod);
      // It is rewritten as soon as there is one.
      if (object === undefined) return;
      try {
        await client.patch(
          pods,
          { namespace: pod.metadata.namespace, name: pod.metadata.name },
          "strategic",
          patchOf(object, status),
          "status",
        );
        entry.writtenVersion = version;
      } catch (error) {
        // The pod is gone, or another has its name.
        if (isOutdated(error) || /metadata\.uid: .*immutable/.test(String(error)))
          return void (entry.writtenVersion = entry.version);
        log(`status of ${pod.metadata.name}: ${messageOf(error)}`);
        await pause(retryMs);
      }
    }
  }

  function start(uid: string, entry: Entry): void {
    entry.working ??= work(uid, entry).finally(() => (entry.working = undefined));
  }

  function again(uid: string, entry: Entry): void {
    entry.version++;
    start(uid, entry);
  }

  return {
    put(pod, status) {
      const uid = pod.metadata.uid!;
      const entry = entries.get(uid) ?? {
        pod,
        status,
        version: 0,
        writtenVersion: 0,
        working: undefined,
        comparing: undefined,
      };
      if (entry.version > 0 && JSON.stringify(entry.status) === JSON.stringify(status)) return;
      Object.assign(entry, { pod, status, version: entry.version + 1 });
      entries.set(uid, entry);
      start(uid, entry);
    },
    last: (uid) => entries.get(uid)?.status,
    async written(uid) {
      for (let entry = entries.get(uid); entry?.working !== undefined; entry = entries.get(uid)) await entry.working;
    },
    compare(uid, theirs) {
      const entry = entries.get(uid);
      clearTimeout(entry?.comparing);
      if (!entry || saysTheSame(theirs, entry.status)) return;
      entry.comparing = setTimeout(() => again(uid, entry), settleMs);
    },
    rewrite(uid) {
      const entry = entries.get(uid);
      if (entry) again(uid, entry);
    },
    forget(uid) {
      clearTimeout(entries.get(uid)?.comparing);
      entries.delete(uid);
    },
  };
}

/**
 * With the uid, so that it can't hit another pod of the same name. Removes omitted condition fields, and a finished
 * resize.
 */
function patchOf(uid: string, status: PodStatus): unknown {
  const conditions = (status.conditions ?? []).map((condition) =>
    [...ownConditions, ...resizeConditions].some((type) => type === condition.type)
      ? { reason: null, message: null, ...condition }
      : condition,
  );
  const over = resizeConditions
    .filter((type) => !conditions.some((condition) => condition.type === type))
    .map((type) => ({ $patch: "delete", type }));
  return { metadata: { uid }, status: { ...status, conditions: [...conditions, ...over] } };
}
