import type { ObserverGroup } from "../../core/index.ts";
import type { ObserversSettings } from "../../environment/index.ts";
import { meshOptIn, meshOptOut, withMarks } from "../kubernetes/index.ts";
import { observerLabels } from "../machines/index.ts";
import { observerImage } from "./image.ts";
import { keyOf, observerPort, programFile, type Delivery } from "./way.ts";

export type Group = Extract<ObserverGroup, { in: "pods" }>;

export const containerName = "observer";
export const defaultRequests = { cpu: "50m", memory: "128Mi" };
const zoneLabel = "topology.kubernetes.io/zone";
export const [runLabel, groupLabel] = ["firedrill/observers-of", "firedrill/observers"];
export const [untilAnnotation, environmentAnnotation] = ["firedrill/observers-until", "firedrill/observers-in"];
export const shapeAnnotation = "firedrill/observers-shape";
/** A Secret each: together they might not fit into one. */
export const folders = ["program", "orders"] as const;

/** An indexed Job, so that a replacement takes the place of the pod that is gone. Its pods meet `restricted`. */
export function observersJob(
  { names, zone, mesh, node, avoidNodes }: Group,
  { run, environment, lastsMs, pool }: Pick<Delivery, "pool" | "run" | "environment" | "lastsMs">,
  settings: ObserversSettings,
  wallMs: number,
) {
  const name = `firedrill-observers-${keyOf(`${run} ${names[0]}`)}`;
  const owner = pool?.id ?? run;
  const labels = { ...observerLabels, [runLabel]: keyOf(owner), [groupLabel]: name };
  const annotations = {
    [runLabel]: owner,
    ...(pool && { [shapeAnnotation]: pool.shape }),
    [environmentAnnotation]: environment,
    [untilAnnotation]: new Date(wallMs + lastsMs).toISOString(),
  };
  const container = {
    name: containerName,
    image: observerImage(settings),
    command: ["node", `/program/${programFile}`, String(observerPort)],
    workingDir: "/orders",
    env: [{ name: "HOST_ADDRESS", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } }],
    resources: settings.resources ?? { requests: defaultRequests },
    volumeMounts: folders.map((folder) => ({ name: folder, mountPath: `/${folder}`, readOnly: true })),
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
  };
  const spec = {
    // A sidecar would keep the pod of a crashed observer running, so the Job wouldn't replace it.
    restartPolicy: mesh?.proxy ? "OnFailure" : "Never",
    ...(avoidNodes && { affinity: nodeAffinity("NotIn", avoidNodes) }),
    ...(node !== undefined && { affinity: nodeAffinity("In", [node]) }),
    terminationGracePeriodSeconds: 1,
    serviceAccountName: settings.serviceAccount,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    nodeSelector: { ...settings.nodeSelector, ...(zone !== undefined && { [zoneLabel]: zone }) },
    topologySpreadConstraints: [zoneLabel, "kubernetes.io/hostname"].map((topologyKey) => ({
      topologyKey,
      maxSkew: 1,
      whenUnsatisfiable: "ScheduleAnyway",
      labelSelector: { matchLabels: { [groupLabel]: name } },
    })),
    // An eviction from a node that is only cut off would lose what its observer has yet to hand over.
    tolerations: ["unreachable", "not-ready"].map((state) => ({
      key: `node.kubernetes.io/${state}`,
      operator: "Exists",
      effect: "NoExecute",
    })),
    securityContext: { runAsNonRoot: true, runAsUser: 1_000, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container],
    volumes: folders.map((folder) => ({ name: folder, secret: { secretName: `${name}-${folder}` } })),
  };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, labels, annotations },
    spec: {
      completionMode: "Indexed",
      completions: names.length,
      parallelism: names.length,
      // Running out would end all of them.
      backoffLimit: 20 * names.length,
      // This also ends a sidecar, which never exits by itself.
      activeDeadlineSeconds: Math.ceil(lastsMs / 1_000),
      ttlSecondsAfterFinished: 0,
      template: { metadata: withMarks({ labels }, mesh ? meshOptIn(mesh, [observerPort]) : meshOptOut), spec },
    },
  };
}

function nodeAffinity(operator: "In" | "NotIn", nodes: readonly string[]) {
  const matchFields = nodes.map((node) => ({ key: "metadata.name", operator, values: [node] }));
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } } };
}
