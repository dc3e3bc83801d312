import type { Raw } from "../raw.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import { isReady, say, type Reconciling } from "./workloads.ts";

/** A workload with any owner and any sidecars. */
export interface Application {
  /** The kind that owns its pods, then the kind that owns that; none for bare pods. */
  readonly owners: readonly string[];
  /** The label that has the suffix of the ReplicaSet's name, where another kind than Deployment owns that. */
  readonly hashLabel?: string;
  /** In the order of the pod's spec. One of them is {@link appContainer}. */
  readonly containers: readonly string[];
  /** Init containers that keep running. */
  readonly nativeSidecars: readonly string[];
}

export const applicationName = "orders";
export const appContainer = "app";
export const appPort = 8080;
const firstSidecarPort = 4191;
const namespace = "shop";
/** One on each node, so that the loss of any node costs a pod. */
const replicas = 6;
const hash = "abc";

/** The kinds whose controllers are in `workloads.ts`. */
const specs: Readonly<Record<string, object>> = {
  Deployment: { replicas, strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "25%" } } },
  StatefulSet: { replicas: 3, updateStrategy: { type: "RollingUpdate" } },
  DaemonSet: { updateStrategy: { type: "RollingUpdate" } },
};

function ownerName({ owners }: Application): string {
  return owners.length > 1 ? `${applicationName}-${hash}` : applicationName;
}

/** Creates the objects that firedrill can list; a custom resource only shows in owner references. */
export function addApplication(fake: FakeKubernetes, application: Application): void {
  const [owner = "", top = owner] = application.owners;
  const metadata = { name: applicationName, namespace, labels: { app: applicationName } };
  if (top in specs) {
    const spec = { ...structuredClone(specs[top]), template: { metadata: {} } };
    fake.put(`${top.toLowerCase()}s`, { metadata, spec, status: {} });
  } else if (owner === "Job") {
    fake.put("jobs", { metadata, spec: { parallelism: replicas }, status: {} });
  } else if (owner === "ReplicaSet") {
    const owned = top !== owner && {
      ownerReferences: [{ apiVersion: "example.com/v1", kind: top, name: applicationName, controller: true }],
    };
    fake.put("replicasets", {
      metadata: { ...metadata, name: ownerName(application), ...owned },
      spec: {
        replicas,
        template: { metadata: { labels: application.hashLabel && { [application.hashLabel]: hash } } },
      },
      status: {},
    });
  }
}

/** What the controller of any other kind does: it keeps the number of pods. */
export function reconcileApplication(application: Application, { fake, nodes, make, creates }: Reconciling): void {
  const { owners, hashLabel } = application;
  if (owners.some((kind) => kind in specs)) return;
  const name = ownerName(application);
  const set = fake.get("replicasets", name);
  const free = nodes.filter(({ takesPods }) => takesPods);
  for (let index = 0; index < replicas; index += 1) {
    const pod = fake.get("pods", `${name}-${index}`);
    const isWanted = index < (set?.spec.replicas ?? replicas);
    if (pod && !isWanted) fake.drop("pods", pod);
    if (pod || !isWanted || !creates(applicationName)) continue;
    make({
      name: `${name}-${index}`,
      namespace,
      labels: { app: applicationName, ...(hashLabel && { [hashLabel]: hash }) },
      owner: owners[0] === undefined ? undefined : { kind: owners[0], name },
      node: free[index % free.length]?.name,
    });
  }
  const pods = applicationPods(fake);
  const ready = pods.filter(isReady).length;
  const job = fake.get("jobs", name);
  if (set) say(fake, "replicasets", set, { replicas: pods.length, readyReplicas: ready });
  if (job) say(fake, "jobs", job, { active: pods.length, ready });
}

export function applicationPods(fake: FakeKubernetes): Raw[] {
  return fake.all("pods").filter(({ metadata }) => metadata.labels.app === applicationName);
}

/** As a mesh's webhook does. Every container gets a readiness probe of its own. */
export function addSidecars({ spec, status }: Raw, { containers, nativeSidecars }: Application): void {
  const [app] = spec.containers;
  const containerOf = (name: string): object => {
    const port = name === appContainer ? appPort : firstSidecarPort + [...containers, ...nativeSidecars].indexOf(name);
    return { ...structuredClone(app), name, ports: [{ containerPort: port }], readinessProbe: { httpGet: { port } } };
  };
  const statusOf = (name: string): object => ({ name, containerID: `containerd://${name}`, state: { running: {} } });
  spec.containers = containers.map(containerOf);
  spec.initContainers = nativeSidecars.map((name) => ({ ...containerOf(name), restartPolicy: "Always" }));
  // A kubelet sorts these by name, whatever the order of the spec.
  status.containerStatuses.push(
    ...containers
      .filter((name) => name !== appContainer)
      .sort()
      .map(statusOf),
  );
  status.initContainerStatuses = nativeSidecars.map(statusOf);
}

export function portsOf({ spec: { containers, initContainers = [] } }: Raw): number[] {
  return [...containers, ...initContainers].flatMap(({ ports = [] }) =>
    ports.map(({ containerPort }: Raw) => containerPort),
  );
}
