import type { Fault } from "../../../../runner/kinds/index.ts";
import type { Raw } from "../../../raw.ts";

/** The part of the fake cluster that stores objects. */
interface ObjectStore {
  all(resource: string): Raw[];
  get(resource: string, name: string): Raw;
  put(resource: string, object: Raw): Raw;
  drop(resource: string, object: Raw): void;
}

export const needsRoutes = ({ permissions }: Pick<Fault, "permissions">): boolean =>
  permissions.optionalRbac?.some(({ resources }) => resources.includes("httproutes")) ?? false;

const ambient = { "ambient.istio.io/redirection": "enabled" };

/** Gives an application a Service with a waypoint, and puts its pods in the ambient mesh, which changes no container. */
export function addRoutedService(cluster: ObjectStore, app = "web"): void {
  const pods = cluster.all("pods").filter(({ metadata }) => metadata.labels.app === app);
  for (const pod of pods) {
    pod.metadata.annotations = { ...pod.metadata.annotations, ...ambient };
    cluster.put("pods", pod);
  }
  const metadata = { name: app, namespace: "shop" };
  cluster.put("services", {
    metadata: { ...metadata, labels: { "istio.io/use-waypoint": "waypoint" } },
    spec: { clusterIP: "10.96.0.7", selector: { app }, ports: [{ name: "http", port: 80, targetPort: 8080 }] },
  });
  cluster.put("endpointslices", {
    metadata: { ...metadata, labels: { "kubernetes.io/service-name": app } },
    endpoints: pods.map((pod) => ({ addresses: [pod.status.podIP], targetRef: { uid: pod.metadata.uid } })),
  });
}

/** Plays the helper pod of a route fault, and the proxy that its requests pass. */
export class FakeRoutes {
  /** The routes that proxies use instead of the current ones. */
  stale: Raw[] | undefined;
  /** Whether a pod that asks to join the mesh does. */
  injects = true;
  /** The status of requests that no route disrupts, and of those sent straight to the slow backend. */
  readonly status: Record<string, number> = { service: 200, detour: 200 };
  /** Such as `patch httproutes`. */
  readonly denied = new Set<string>();
  readonly #cluster: ObjectStore;

  constructor(cluster: ObjectStore) {
    this.#cluster = cluster;
  }

  /** A Job's pod is not stored, so it is gone with its Job. */
  podsOf(job: string): Raw[] {
    const { metadata } = this.#cluster.all("jobs").find((one) => one.metadata.name === job)?.spec.template ?? {};
    if (!metadata) return [];
    const asked = { ...metadata.labels, ...metadata.annotations };
    const proxy =
      asked["linkerd.io/inject"] === "enabled" ? "linkerd" : asked["sidecar.istio.io/inject"] === "true" && "istio";
    return [
      {
        metadata: {
          name: job,
          ...(this.injects && { annotations: proxy ? { "sidecar.istio.io/status": "{}" } : ambient }),
        },
        spec: { containers: this.injects && proxy ? [{ name: `${proxy}-proxy` }] : [] },
        status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] },
      },
    ];
  }

  /** As the garbage collector does. */
  dropOwnedBy(job: Raw): void {
    for (const resource of ["services", "httproutes", "virtualservices"])
      for (const one of this.#cluster.all(resource))
        if (one.metadata.ownerReferences?.[0].name === job.metadata.name) this.#cluster.drop(resource, one);
  }

  /** Twenty requests, which match the first rule of the first route. */
  samples(via: string): { samples: number[][] } {
    const [{ spec = {} } = {}] =
      this.stale ?? ["httproutes", "virtualservices"].flatMap((one) => this.#cluster.all(one));
    const [{ backendRefs = [], fault = {} } = {}] = spec.rules ?? spec.http ?? [];
    const sum = (refs: Raw[]): number => refs.reduce((total, { weight = 1 }) => total + weight, 0);
    const detours = backendRefs.filter(({ name }: Raw) => name.startsWith("firedrill-"));
    const percent = (fault.abort ?? fault.delay)?.percentage.value ?? (100 * sum(detours)) / sum(backendRefs);
    const hit = (fault.delay ?? this.#cluster.get("services", detours[0]?.name)) ? [200, 60_000] : [500, 1];
    return {
      samples: Array.from({ length: 20 }, (_, n) =>
        via === "service" && n * 5 < percent ? hit : [this.status[via]!, 1],
      ),
    };
  }
}
