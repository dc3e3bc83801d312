// What `pod-starts` starts: a placeholder, or a copy of a workload's pod that is cut off from its traffic and data.
import type { Labels, PodMesh } from "../../../core/index.ts";
import type { ObserversSettings } from "../../../environment/index.ts";
import {
  meshMarksOf,
  observerPort,
  proxyBypass,
  scriptPodSpec,
  trialPodLabels,
  type V1Container,
  type V1PodSpec,
} from "../../../platform/index.ts";

export interface Template {
  readonly metadata?: { readonly labels?: Labels; readonly annotations?: Labels };
  readonly spec?: V1PodSpec;
}

const placeholderScript = `require("http").createServer((_, answer) => answer.end()).listen(${observerPort})`;

/** Without the workload's own labels, no Service, controller or budget selects it. */
export function trialLabelsOf({ metadata }: Template): Labels {
  return { ...meshMarksOf(metadata).labels, ...trialPodLabels };
}

/** Placed and meshed as the template says, so that it gets a proxy only if the workload's next pod would. */
export function placeholderOf(template: Template, mesh: PodMesh | undefined, settings?: ObserversSettings) {
  const { nodeSelector, tolerations, affinity, serviceAccountName, imagePullSecrets, runtimeClassName, schedulerName } =
    template.spec ?? {};
  return {
    metadata: {
      labels: trialLabelsOf(template),
      annotations: { ...meshMarksOf(template.metadata).annotations, ...(mesh && proxyBypass(mesh, [observerPort])) },
    },
    spec: {
      ...scriptPodSpec("placeholder", placeholderScript, settings),
      nodeSelector: template.spec ? nodeSelector : settings?.nodeSelector,
      affinity: affinity?.nodeAffinity && { nodeAffinity: affinity.nodeAffinity },
      tolerations,
      serviceAccountName,
      imagePullSecrets,
      runtimeClassName,
      schedulerName,
    },
  };
}

/** The volumes that hold no state. Any other kind is replaced, including those of future versions. */
const statelessVolumes = ["configMap", "secret", "projected", "downwardAPI", "emptyDir", "image"];

export function copyOf(template: Template) {
  const spec = template.spec!;
  return {
    metadata: { labels: trialLabelsOf(template), annotations: template.metadata?.annotations },
    spec: {
      ...spec,
      restartPolicy: "OnFailure",
      volumes: spec.volumes?.map((volume) =>
        statelessVolumes.some((kind) => kind in volume) || volume.csi?.driver === "secrets-store.csi.k8s.io"
          ? volume
          : { name: volume.name, emptyDir: {} },
      ),
      // Anti-affinity works both ways: it would keep the workload's own pods off this one's node.
      affinity: spec.affinity && { ...spec.affinity, podAntiAffinity: undefined },
      topologySpreadConstraints: undefined,
      // It must not preempt real pods.
      priorityClassName: undefined,
      priority: undefined,
      // A load balancer opens a gate only for the pods of its Service.
      readinessGates: undefined,
      hostname: undefined,
      subdomain: undefined,
    },
  };
}

/** Why a second pod would get in the way of the first; undefined if nothing in its spec says so. */
export function whyNotCopied(spec: V1PodSpec): string | undefined {
  const some = (has: (container: V1Container) => unknown) =>
    [...spec.containers, ...(spec.initContainers ?? [])].some(has);
  if (spec.hostNetwork || spec.hostPID || spec.hostIPC) return "its pods share their node's namespaces";
  if (some(({ ports }) => ports?.some(({ hostPort }) => hostPort))) return "its pods take a port of their node";
  if (some(({ securityContext }) => securityContext?.privileged)) return "its pods are privileged";
  if (spec.resourceClaims?.length || some(({ volumeDevices }) => volumeDevices?.length))
    return "its pods claim devices";
  return undefined;
}
