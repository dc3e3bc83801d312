// What tests see of a mesh, whether it is real or a stand-in.
import type { V1Pod } from "@kubernetes/client-node";
import { api, images, type Namespace } from "../cluster/index.ts";
import type { FailurePolicy } from "./manifests.ts";
import type { Settings } from "./programs/model.ts";

export type MeshSettings = Partial<Settings & { failurePolicy: FailurePolicy }>;

export interface MeshOptions extends MeshSettings {
  /** The existing namespaces that it serves. A stand-in's own is named after the first. */
  readonly namespaces: readonly string[];
  /** With `false`, the namespaces get no opt-in mark, and only pods that have their own are meshed. */
  readonly enrol?: boolean;
  /** Three replicas of each part, `failurePolicy: Fail`, and on Linkerd a default policy of `deny`. */
  readonly production?: boolean;
  /** Istio's. Default: one that no other installation has. */
  readonly revision?: string;
  readonly trustRootDays?: number;
}

export interface Mesh {
  readonly controlPlane: Namespace;
  readonly revision: string;
  /** The Deployment that has each role. */
  readonly deployments: Readonly<Record<"discovery" | "identity" | "injector", string>>;
  /** Changes the running mesh. What is left out goes back to how it was installed. */
  configure(settings?: MeshSettings): Promise<void>;
  /** Waits until the control plane has rolled out and injects pods. */
  ready(): Promise<void>;
}

export async function injects(namespace: string, revision: string): Promise<boolean> {
  const metadata = {
    name: "dry-run",
    labels: { "istio.io/rev": revision },
    annotations: { "linkerd.io/inject": "enabled" },
  };
  const pod = { metadata, spec: { containers: [{ name: "app", image: images.app }] } };
  try {
    return hasProxy(await api<V1Pod>(`/api/v1/namespaces/${namespace}/pods?dryRun=All`, "POST", pod));
  } catch (error) {
    if (String(error).includes("failed calling webhook")) return false;
    throw error;
  }
}

/** Whether a pod has a sidecar, or is enrolled in ambient. */
export function hasProxy({ metadata, spec }: V1Pod): boolean {
  return (
    metadata!.annotations?.["ambient.istio.io/redirection"] === "enabled" ||
    [...spec!.containers, ...(spec!.initContainers ?? [])].some(({ name }) => /^(linkerd|istio)-proxy$/.test(name))
  );
}
