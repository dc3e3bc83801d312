import { KubernetesFailure } from "../../../../runner/platform/kubernetes/failure.ts";
import {
  daemonSetOf,
  deploymentOf,
  namespaceOf,
  nodeOf,
  podOf,
  replicaSetOf,
  statefulSetOf,
} from "../../../../runner/platform/kubernetes/objects.ts";
import type { Cluster } from "../../../../runner/core/inventory.ts";
import { delayKeys } from "../../../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import { copyOf } from "../../copy-of.ts";
import { zones } from "../../sample-platform.ts";
import type { Raw } from "../../../raw.ts";
import { FakeChaosMesh } from "./fake-chaos-mesh.ts";
import { FakeNetworkHelpers } from "../services/fake-network-helpers.ts";
import { FakeRoutes } from "../mesh/fake-routes.ts";

/** Applies or fails a change. Shared with the fake AWS, so that all changes are numbered together. */
export type Change = (what: string, effect: () => void) => Promise<void>;

/**
 * A cluster in memory whose nodes are the nine sample machines: Deployment web with a pod on each of the first six,
 * DaemonSet agent on all, StatefulSet db with one pod. Objects are raw JSON, as the API keeps them.
 */
export class FakeKubernetes {
  readonly objects = new Map<string, Raw>();
  /** What was read, in RBAC's terms: `get pods`. */
  readonly reads: string[] = [];
  /** The processes of a pod's container: state by pid. Without an entry the image has no shell. */
  readonly processes = new Map<string, Map<number, string>>();
  /** Whether controllers reconcile workloads and update their status. */
  controls = true;
  /** The next call that ends a pod works, but its answer is lost. */
  losesAnswer = false;
  /** Whether the network plugin enforces policies. */
  enforces = true;
  /** Whether nodes have the programs to connect from a pod's network. */
  nodesHaveTools = true;
  /** Whether a low CPU limit throttles containers; undefined if that can't be read. */
  busy: boolean | undefined = true;
  #throttled = 0;
  /** The signal masks in the status of PID 1. */
  heard = "SigBlk:\t0000000000000000\nSigCgt:\tffffffffffffffff";
  /** How often the next evictions of a pod are refused by its budget. */
  readonly budgetRefusals = new Map<string, number>();
  /** Pods covered by two budgets. */
  readonly twoBudgets = new Set<string>();
  /** The resources that may not be listed. */
  readonly unlisted = new Set<string>();
  /** How kubelets answer resizes; `Infeasible` and `Deferred` are reported but not applied. */
  resizes: "done" | "Infeasible" | "Deferred" = "done";
  /** An admission policy: sees the result of a patch or resize, and what is deleted. */
  admits: (object: Raw) => boolean = () => true;
  /** Thrown by the next resizes, one each. */
  readonly resizeRefusals: Error[] = [];
  /** Whether proxies that advertise delays apply them. */
  delays = true;
  readonly helpers = new FakeNetworkHelpers((pod) => this.put("pods", pod));
  /** Makes every exec fail with this. */
  unstarted: Error | undefined;
  /** The namespaces in which these credentials may list; undefined: the whole cluster. */
  readable: readonly string[] | undefined;
  /** Thrown by the next calls, one each. */
  readonly answers: Error[] = [];
  /** Thrown by all calls while it is set. */
  down: Error | undefined;
  onChange: (resource: string, object: Raw, isGone: boolean) => void = () => {};
  onSignal: (pod: Raw, signal: string) => void = () => {};
  /** Ends a deleted pod, by default at once. */
  terminate: (pod: Raw, graceSeconds?: number) => void = (pod) => this.drop("pods", pod);
  /** Pods that are deleted get a finalizer that nobody removes. */
  keepsPods = false;
  /** Whether budgets allow evicting a pod now, apart from `budgetRefusals`. */
  letsGo: (pod: Raw) => boolean = () => true;
  readonly chaosMesh = new FakeChaosMesh((namespace, name) =>
    this.objects.get(keyOf({ resource: "pods", namespace, name })),
  );
  readonly routes = new FakeRoutes(this);
  #versions = 100;

  constructor() {
    for (const name of ["kube-system", "shop"])
      this.put("namespaces", { metadata: { name }, status: { phase: "Active" } });
    for (let n = 1; n <= 9; n += 1) {
      const zone = zones[Math.floor((n - 1) / 3)]!;
      this.put("nodes", {
        metadata: { name: `node-${n}`, labels: { "topology.kubernetes.io/zone": zone } },
        spec: { providerID: `aws:///${zone}/i-${n}` },
        status: { conditions: [{ type: "Ready", status: "True" }] },
      });
      this.pod(
        `agent-${n}`,
        { app: "agent" },
        n,
        { kind: "DaemonSet", name: "agent" },
        { metadata: { annotations: { [delayKeys.takes]: "true" } } },
      );
      if (n <= 6)
        this.pod(`web-${n}`, { app: "web", "pod-template-hash": "abc" }, n, { kind: "ReplicaSet", name: "web-abc" });
    }
    this.pod("db-0", { app: "db" }, 7, { kind: "StatefulSet", name: "db" });
    this.put("deployments", {
      metadata: { name: "web", namespace: "shop", labels: { app: "web" } },
      spec: {
        replicas: 6,
        strategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "25%" } },
        template: { metadata: {} },
      },
      status: { readyReplicas: 6 },
    });
    this.put("daemonsets", {
      metadata: { name: "agent", namespace: "shop", labels: { app: "agent" } },
      spec: { updateStrategy: { type: "RollingUpdate" }, template: { metadata: {} } },
      status: { desiredNumberScheduled: 9, numberReady: 9 },
    });
    this.put("statefulsets", {
      metadata: { name: "db", namespace: "shop" },
      spec: { replicas: 1, updateStrategy: { type: "OnDelete" } },
      status: { readyReplicas: 1 },
    });
  }

  /** A ready pod with one container, which has a CPU limit, an init and one other process. */
  pod(
    name: string,
    labels: Record<string, string>,
    node: number,
    owner?: { kind: string; name: string },
    more: { metadata?: object; spec?: object; status?: object } = {},
  ): Raw {
    this.processes.set(
      name,
      new Map([
        [1, "S"],
        [7, "S"],
      ]),
    );
    const resources = { limits: { cpu: "500m", memory: "64Mi" }, requests: { cpu: "200m", memory: "64Mi" } };
    return this.put("pods", {
      metadata: {
        name,
        namespace: "shop",
        labels,
        ...(owner ? { ownerReferences: [{ ...owner, controller: true }] } : {}),
        ...more.metadata,
      },
      spec: {
        nodeName: `node-${node}`,
        containers: [{ name: "app", resources, ports: [{ containerPort: 8080 }] }],
        ...more.spec,
      },
      status: {
        phase: "Running",
        podIP: `10.0.${node}.${this.objects.size}`,
        conditions: [{ type: "Ready", status: "True" }],
        containerStatuses: [{ name: "app", containerID: `containerd://${name}-1`, resources: copyOf(resources) }],
        ...more.status,
      },
    });
  }

  put(resource: string, object: Raw): Raw {
    const { name, namespace } = object.metadata;
    object.metadata.uid ??= `uid-${resource}-${name}`;
    object.metadata.resourceVersion = String((this.#versions += 1));
    if (this.controls && ["deployments", "daemonsets", "statefulsets"].includes(resource)) this.#control(object);
    if (this.delays && object.metadata.annotations?.[delayKeys.takes] === "true")
      answerDelay(object.metadata.annotations);
    const mayGo = resource.endsWith("chaos") && this.chaosMesh.care(object);
    this.objects.set(keyOf({ resource, namespace, name }), object);
    this.onChange(resource, object, false);
    if (mayGo) this.drop(resource, object);
    return object;
  }

  drop(resource: string, { metadata: { namespace, name } }: Raw): void {
    const key = keyOf({ resource, namespace, name });
    const object = this.objects.get(key);
    if (!this.objects.delete(key)) return;
    this.#versions += 1;
    this.onChange(resource, object, true);
    if (resource === "jobs") this.routes.dropOwnedBy(object);
  }

  get(resource: string, name: string, namespace: string | undefined = resource === "nodes" ? undefined : "shop"): Raw {
    return this.objects.get(keyOf({ resource, namespace, name }));
  }

  /** The whole state, without resource versions. */
  state(): unknown {
    const objects = copyOf([...this.objects].sort(([a], [b]) => (a < b ? -1 : 1)));
    for (const [, object] of objects) {
      delete object.metadata.resourceVersion;
      delete object.metadata.generation;
      delete object.status?.observedGeneration;
      // Their entries can never be removed.
      delete object.spec?.ephemeralContainers;
      delete object.status?.ephemeralContainerStatuses;
      // Empty and absent count as the same.
      for (const key of ["annotations", "labels"])
        if (Object.keys(object.metadata[key] ?? {}).length === 0) delete object.metadata[key];
    }
    const withRules = this.all("pods").flatMap(({ metadata }) =>
      this.helpers.withRules.has(metadata.uid) ? metadata.name : [],
    );
    return { objects, withRules, processes: [...this.processes].map(([pod, states]) => [pod, [...states]]) };
  }

  /** The stored objects of a resource, not copies. */
  all(resource: string): Raw[] {
    const found: Raw[] = [];
    for (const [key, object] of this.objects)
      if (key.startsWith(resource) && key[resource.length] === " ") found.push(object);
    return found;
  }

  cluster(): Cluster {
    const all = (resource: string): Raw[] => copyOf(this.all(resource));
    const nodes = all("nodes").map(nodeOf);
    const namespaces = all("namespaces").map(namespaceOf);
    return {
      uid: "cluster-1",
      nodes,
      namespaces,
      pods: all("pods").map((pod) => podOf(pod, (name) => nodes.find((node) => node.name === name)?.zone ?? "")),
      workloads: [
        ...all("deployments").map(deploymentOf),
        ...all("statefulsets").map(statefulSetOf),
        ...all("daemonsets").map(daemonSetOf),
        ...all("replicasets").flatMap((set) => replicaSetOf(set) ?? []),
      ],
    };
  }

  #control({ metadata, spec, status }: Raw): void {
    // Only that it increases matters here.
    metadata.generation = Number(metadata.resourceVersion);
    const pods = spec.replicas ?? status.desiredNumberScheduled;
    Object.assign(status, {
      observedGeneration: metadata.generation,
      replicas: pods,
      updatedReplicas: pods,
      updatedNumberScheduled: pods,
    });
  }

  /** Whether our policy denies all of the pod's egress or ingress. */
  isCutOff(pod: Raw): boolean {
    const policies = this.all("networkpolicies").map((policy) => policy.spec.podSelector?.matchLabels ?? {});
    return (
      this.enforces &&
      policies.some(
        (labels) =>
          Object.entries(labels).length > 0 &&
          Object.entries(labels).every(([key, value]) => pod.metadata.labels?.[key] === value),
      )
    );
  }

  /** The result of {@link scriptOnNode}, given the node's programs. */
  byNode(script: string): { exitCode: number; output: string } | undefined {
    if (!script.includes("nsenter")) return undefined;
    if (!this.nodesHaveTools) return { exitCode: 1, output: "sh: nsenter: not found" };
    const pod = this.all("pods").find(({ metadata }) => script.includes(`-e ${metadata.uid} `));
    const far = this.all("pods").find(({ status }) => script.includes(`h=${status.podIP} `));
    return { exitCode: this.isCutOff(far ?? pod) ? 1 : 0, output: "begun" };
  }

  async exec(
    pod: Raw,
    [, , script = "", , host]: readonly string[],
    change: Change,
  ): Promise<{ exitCode: number | undefined; output: string }> {
    if (this.unstarted) throw this.unstarted;
    const { name } = pod.metadata;
    const states = this.processes.get(name);
    if (!states) return { exitCode: undefined, output: 'exec: "/bin/sh": stat /bin/sh: no such file or directory' };
    if (script.includes("KUBERNETES_SERVICE_HOST")) {
      this.reads.push("create pods/exec");
      const far = [...this.objects.values()].find(({ status }) => host !== undefined && status?.podIP === host);
      return { exitCode: this.isCutOff(far ?? pod) ? 1 : 0, output: "" };
    }
    if (script.includes("nr_throttled")) {
      this.reads.push("create pods/exec");
      if (this.busy) this.#throttled += 3;
      return { exitCode: 0, output: this.busy === undefined ? "" : `throttled ${this.#throttled}` };
    }
    const signal =
      /^kill -(STOP|CONT|TERM|KILL|HUP|INT|QUIT|USR1|USR2) (?:-1|1)/.exec(script) ??
      /kill -(STOP|CONT|KILL) "\$p"/.exec(script);
    if (!signal) {
      this.reads.push("create pods/exec");
      const lines = [...states].map(
        ([pid, state]) => `${pid} (${pid === 1 ? "tini" : "my app"}) ${state} ${pid === 1 ? 0 : 1} 1 1`,
      );
      const heard = this.heard.replaceAll(/^Sig\w+:\s*/gm, "heard ");
      return { exitCode: 0, output: [...lines, "99 (sh) R 0 99", heard, "self 99"].join("\n") };
    }
    const state = signal[1] === "STOP" ? "T" : "S";
    await change(`create pods/exec ${name} ${signal[1]}`, () => {
      for (const pid of states.keys()) if (pid !== 1) states.set(pid, state);
      this.onSignal(pod, signal[1]!);
    });
    return { exitCode: 0, output: "" };
  }
}

export function failure(status: number, reason: string): KubernetesFailure {
  return new KubernetesFailure(`said ${status} ${reason}`, { status, reason, exitCode: 4 });
}

export function keyOf({
  resource,
  namespace,
  name,
}: {
  resource: string;
  namespace?: string | undefined;
  name: string;
}): string {
  return `${resource} ${namespace ?? ""}/${name}`;
}

/** As a proxy does. */
function answerDelay(annotations: Record<string, string>): void {
  const { [delayKeys.delay]: asked } = annotations;
  if (asked === undefined) delete annotations[delayKeys.inForce];
  else annotations[delayKeys.inForce] = asked;
}
