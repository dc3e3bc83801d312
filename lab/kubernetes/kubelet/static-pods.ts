/** Static pods come from files on the machine and need no API. Once there is one, each gets a mirror pod in it. */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { ignoreCodes, ignoreError, messageOf } from "../../errors.ts";
import { pause } from "../../time.ts";
import { createWorkQueue, isOutdated, keyOf, nodes, pods, type Client } from "../client/index.ts";
import type { Draft, Pod } from "../objects.ts";
import { isMirror, marks, staticPodPath } from "../static-pod-marks.ts";
import type { KubeletContext } from "./context.ts";
import { startPodWorker, type PodWorker } from "./pod-worker.ts";
import { containersOf, graceOf, initContainersOf, volumesOf } from "./spec.ts";

interface StaticPods {
  running(key: string): Pod | undefined;
  keys(): string[];
}

interface StaticPodOptions {
  readonly context: KubeletContext;
  /** The workers of all pods of this kubelet, by uid: those of static pods are put into it. */
  readonly workers: Map<string, PodWorker>;
  readonly changed: (key: string) => void;
}

export function startStaticPods({ context, workers, changed }: StaticPodOptions): StaticPods {
  let wanted = new Map<string, Pod>();
  const running = new Map<string, PodWorker>();

  /** A pod whose manifest has changed is a new pod, which starts when the old one has ended. */
  function adjust(): void {
    for (const [key, worker] of running) {
      if (wanted.get(key)?.metadata.uid !== worker.pod.metadata.uid) worker.terminate(graceOf(worker.pod));
    }
    for (const [key, pod] of wanted) if (!running.has(key)) begin(key, pod);
  }

  function begin(key: string, pod: Pod): void {
    const uid = pod.metadata.uid!;
    const worker = startPodWorker(context, pod);
    running.set(key, worker);
    workers.set(uid, worker);
    changed(key);
    worker.ended
      .then(() => {
        running.delete(key);
        workers.delete(uid);
        adjust();
        changed(key);
      })
      .catch((error: unknown) => context.log(String(error)));
  }

  const following = followManifests({
    folder: staticPodPath,
    node: context.node.name,
    changed(pods) {
      // Of two that have the same name, the file that comes last is left out.
      wanted = new Map(pods.toReversed().map((pod) => [keyOf(pod), pod]));
      adjust();
    },
    signal: new AbortController().signal,
    log: context.log,
  });
  following.catch((error: unknown) => context.log(`static pods: ${messageOf(error)}`));
  return { running: (key) => running.get(key)?.pod, keys: () => [...running.keys()] };
}

interface FolderOptions {
  readonly folder: string;
  readonly node: string;
  readonly changed: (pods: readonly Pod[]) => void;
  readonly signal: AbortSignal;
  readonly log: (line: string) => void;
}

const lookEveryMs = 500;

interface Known {
  /** Distinguishes one version of a file from the next. */
  readonly stamp: string;
  readonly pod: Pod | undefined;
}

/** Creates the manifest folder and watches it. An invalid file is reported once. */
export async function followManifests({ folder, node, changed, signal, log }: FolderOptions): Promise<void> {
  mkdirSync(folder, { recursive: true });
  let known = new Map<string, Known>();
  while (!signal.aborted) {
    const now = new Map<string, Known>();
    for (const [path, stamp] of filesIn(folder)) {
      const before = known.get(path);
      now.set(path, before?.stamp === stamp ? before : { stamp, pod: await read(path, { node, log }) });
    }
    const isChanged = uidsOf(now) !== uidsOf(known);
    known = now;
    if (isChanged) changed(podsOf(now));
    await pause(lookEveryMs, signal);
  }
}

const podsOf = (known: ReadonlyMap<string, Known>): Pod[] => [...known.values()].flatMap(({ pod }) => pod ?? []);
const uidsOf = (known: ReadonlyMap<string, Known>): string =>
  podsOf(known)
    .map(({ metadata }) => metadata.uid)
    .join();

/** By their paths; hidden files are those that an editor, or a running `cp`, hasn't finished. */
function filesIn(folder: string): [path: string, stamp: string][] {
  // Somebody may have removed the whole folder, and its pods with it.
  const names = ignoreCodes(["ENOENT"], () => readdirSync(folder).filter((name) => !name.startsWith("."))) ?? [];
  return names.sort().flatMap((name): [string, string][] => {
    const stat = statSync(join(folder, name), { throwIfNoEntry: false });
    return stat?.isFile() ? [[join(folder, name), `${stat.ino} ${stat.mtimeMs} ${stat.size}`]] : [];
  });
}

async function read(path: string, { node, log }: Pick<FolderOptions, "node" | "log">): Promise<Pod | undefined> {
  try {
    // Only when it is needed: a kubelet is one of many on this computer.
    const { parse } = await import("yaml");
    return staticPod(parse(readFileSync(path, "utf8")), {
      path,
      node,
      seenAt: new Date().toISOString().replace("Z", "000000Z"),
    });
  } catch (error) {
    log(`the static pod of ${path} can't be run: ${messageOf(error)}`);
    return undefined;
  }
}

export class ManifestError extends Error {
  override readonly name = "ManifestError";
}

/**
 * Named after its node, with the manifest's hash as its uid.
 *
 * @param path the same manifest in two files is two pods
 * @throws ManifestError if it is not a pod, or needs the API
 */
export function staticPod(
  manifest: unknown,
  { path, node, seenAt }: { path: string; node: string; seenAt: string },
): Pod {
  const given = checked(manifest);
  const hash = createHash("md5")
    .update(JSON.stringify(given))
    .update(`host:${node}`)
    .update(`file:${path}`)
    .digest("hex");
  const { name, namespace = "default", uid = hash, ...metadata } = given.metadata;
  const { tolerations = [], ...spec } = given.spec;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      ...metadata,
      name: `${name}-${node.toLowerCase()}`,
      namespace,
      uid,
      annotations: { ...metadata.annotations, [marks.hash]: uid, [marks.seen]: seenAt, [marks.source]: "file" },
    },
    // Whatever happens to the node, only its kubelet ends it.
    spec: { ...spec, nodeName: node, tolerations: [...tolerations, { operator: "Exists", effect: "NoExecute" }] },
    status: { phase: "Pending" },
  };
}

function checked(manifest: unknown): Pod {
  const { apiVersion, kind, metadata, spec } = (manifest ?? {}) as Partial<Pod>;
  if (apiVersion !== "v1" || kind !== "Pod")
    throw new ManifestError(`it is ${apiVersion ?? "nothing"}, ${kind ?? "nothing"}, and has to be v1, Pod`);
  if (typeof metadata?.name !== "string") throw new ManifestError("it has no metadata.name");
  if (!Array.isArray(spec?.containers) || spec.containers.length === 0)
    throw new ManifestError("it has no spec.containers");
  const pod: Pod = { metadata, spec };
  const needed = neededOfApi(pod);
  if (needed !== undefined) throw new ManifestError(`static pods may not reference ${needed}`);
  return pod;
}

/** A static pod runs without an API, so it can't have what only the API has. */
function neededOfApi(pod: Pod): string | undefined {
  if (pod.spec.serviceAccountName) return "serviceaccounts";
  const volumes = volumesOf(pod);
  const containers = [...containersOf(pod), ...initContainersOf(pod)];
  const sources: object[] = [...volumes.flatMap(({ projected }) => projected?.sources ?? []), ...volumes];
  const from = containers.flatMap(({ env = [] }) => env.map(({ valueFrom = {} }) => valueFrom));
  const allFrom = containers.flatMap(({ envFrom = [] }) => envFrom);
  if (sources.some((each) => "serviceAccountToken" in each)) return "serviceaccounts";
  if (
    sources.some((each) => "secret" in each) ||
    from.some((each) => "secretKeyRef" in each) ||
    allFrom.some((each) => each.secretRef)
  )
    return "secrets";
  if (
    sources.some((each) => "configMap" in each) ||
    from.some((each) => "configMapKeyRef" in each) ||
    allFrom.some((each) => each.configMapRef)
  )
    return "configmaps";
  return undefined;
}

interface Mirrors {
  look(key: string): void;
}

interface MirrorOptions {
  readonly client: Client;
  readonly node: string;
  readonly running: (key: string) => Pod | undefined;
  readonly stored: (key: string) => Pod | undefined;
  readonly log: (line: string) => void;
}

export const isMirrorOf = (mirror: Pod, pod: Pod): boolean =>
  mirror.metadata.annotations?.[marks.mirror] === pod.metadata.annotations?.[marks.hash];

/** The mirror of a static pod, as its kubelet creates it in the API; it is deleted with its Node. */
export function mirrorOf(pod: Pod, node: { name: string; uid: string }): Draft<Pod> {
  const { uid: _, ...metadata } = pod.metadata;
  return {
    metadata: {
      ...metadata,
      annotations: { ...metadata.annotations, [marks.mirror]: metadata.annotations?.[marks.hash] ?? "" },
      ownerReferences: [{ apiVersion: "v1", kind: "Node", ...node, controller: true }],
    },
    spec: pod.spec,
  };
}

/** Creates and removes mirror pods, with retries. */
export function keepMirrors({ client, node, running, stored, log }: MirrorOptions): Mirrors {
  async function remove({ metadata: { name, namespace, uid } }: Pod): Promise<void> {
    const options = { gracePeriodSeconds: 0, preconditions: { uid } };
    await ignoreError(isOutdated, client.delete(pods, { name, namespace }, options));
  }

  async function work(key: string): Promise<void> {
    const pod = running(key);
    const mirror = stored(key);
    // A regular pod has the name: the static pod runs without a mirror until that one is gone.
    if (mirror && !isMirror(mirror)) return;
    const isGood =
      pod !== undefined &&
      mirror !== undefined &&
      mirror.metadata.deletionTimestamp === undefined &&
      isMirrorOf(mirror, pod);
    if (isGood) return;
    // Only the mirror was deleted; the watch reports its removal, and then it is recreated.
    if (mirror) return remove(mirror);
    if (!pod) return;
    const { metadata } = await client.get(nodes, { name: node });
    await client.create(pods, mirrorOf(pod, { name: node, uid: metadata.uid! }));
  }

  return { look: createWorkQueue({ work, retryMs: 1_000, log: (line) => log(`mirror pod ${line}`) }) };
}
