import type { MeshKind } from "../../../../runner/core/index.ts";
import type { Raw } from "../../../raw.ts";
import type { FakeKubernetes } from "../kubernetes/fake-kubernetes.ts";

const marks = {
  linkerd: { labels: { "linkerd.io/control-plane-ns": "system" }, annotations: {} },
  istio: { labels: {}, annotations: { "sidecar.istio.io/status": '{"revision":"default"}' } },
  "istio-ambient": { labels: {}, annotations: { "ambient.istio.io/redirection": "enabled" } },
};

export const injectorWebhook = {
  name: "inject.example.com",
  failurePolicy: "Ignore",
  clientConfig: { service: { namespace: "system", name: "injector" } },
  rules: [{ operations: ["CREATE"], apiGroups: [""], resources: ["pods"] }],
  namespaceSelector: { matchExpressions: [{ key: "control-plane", operator: "DoesNotExist" }] },
};

/** Gives a pod the marks of a mesh, and its sidecar. */
export function enrol({ metadata, spec }: Raw, kind: MeshKind): void {
  const { labels, annotations } = marks[kind];
  Object.assign(metadata, { labels: { ...metadata.labels, ...labels }, annotations: { ...annotations } });
  if (kind !== "istio-ambient") spec.containers.unshift({ name: `${kind}-proxy` });
}

/** Puts web and db into a mesh whose control plane is in the namespace `system`, and plays their controllers. */
export class FakeMesh {
  readonly webhook: Raw = structuredClone(injectorWebhook);
  /** Whether the injector does its job while it runs. */
  injects = true;
  /** Whether the pods of the control plane follow its replica counts. */
  scales = true;
  readonly #cluster: FakeKubernetes;
  readonly #kind: MeshKind;
  readonly #injector: string;
  #events = 0;

  constructor(cluster: FakeKubernetes, kind: MeshKind) {
    this.#cluster = cluster;
    this.#kind = kind;
    const parts = kind === "linkerd" ? ["destination", "identity", "proxy-injector"] : ["istiod"];
    this.#injector = parts.at(-1)!;
    cluster.put("namespaces", { metadata: { name: "system", labels: { "control-plane": "true" } } });
    cluster.get("namespaces", "shop", "").metadata.annotations = { "linkerd.io/inject": "enabled" };
    for (const pod of cluster.all("pods")) {
      pod.metadata.creationTimestamp = this.#now();
      if (pod.metadata.labels.app !== "agent") enrol(pod, this.#kind);
    }
    cluster.put("services", {
      metadata: { name: "injector", namespace: "system" },
      spec: { selector: { app: this.#injector } },
    });
    cluster.put("mutatingwebhookconfigurations", { metadata: { name: "injector" }, webhooks: [this.webhook] });
    cluster.onChange = (resource, object, isGone) => {
      if (resource === "deployments" && object.metadata.namespace === "system" && this.scales) this.#scale(object);
      if (resource === "pods" && isGone && object.metadata.namespace === "shop") this.#replace(object);
    };
    for (const name of parts)
      cluster.put("deployments", {
        metadata: { name, namespace: "system", labels: { app: name, "linkerd.io/control-plane-component": name } },
        spec: { replicas: 1, template: { metadata: { labels: { app: name } } } },
        status: { readyReplicas: 1 },
      });
    if (kind === "istio-ambient") this.#addZtunnel();
  }

  /** Its replacement is called `<name>-next`. */
  kill(name: string): void {
    this.#cluster.drop("pods", this.#cluster.get("pods", name));
  }

  /** Each event comes a minute after the last. */
  #now(): string {
    return new Date((this.#events += 1) * 60_000).toISOString();
  }

  #replace({ metadata: { name, labels, ownerReferences } }: Raw): void {
    const isUp = this.#cluster.get("pods", this.#injector, "system") !== undefined;
    if (!isUp && this.webhook.failurePolicy === "Fail") return;
    const metadata = { creationTimestamp: this.#now() };
    const pod = this.#cluster.pod(`${name}-next`, labels, 1, ownerReferences[0], { metadata });
    if (isUp && this.injects) enrol(pod, this.#kind);
  }

  #scale({ metadata: { name, namespace }, spec }: Raw): void {
    if (spec.replicas === 0) return this.#cluster.drop("pods", { metadata: { name, namespace } });
    if (this.#cluster.get("pods", name, namespace)) return;
    const status = { conditions: [{ type: "Ready", status: "True", lastTransitionTime: this.#now() }] };
    const owner = { kind: "ReplicaSet", name: `${name}-abc` };
    const labels = { app: name, "pod-template-hash": "abc" };
    const pod = this.#cluster.pod(name, labels, 9, owner, { metadata: { namespace }, status });
    if (name === "identity") pod.spec.containers[0].args = ["-identity-issuance-lifetime=24h0m0s"];
  }

  #addZtunnel(): void {
    const metadata = { namespace: "system" };
    this.#cluster.put("daemonsets", {
      metadata: { ...metadata, name: "ztunnel" },
      spec: {},
      status: { desiredNumberScheduled: 9, numberReady: 9 },
    });
    for (let node = 1; node <= 9; node += 1)
      this.#cluster.pod(
        `ztunnel-${node}`,
        {},
        node,
        { kind: "DaemonSet", name: "ztunnel" },
        { metadata, spec: { containers: [{ name: "istio-proxy" }] } },
      );
  }
}
