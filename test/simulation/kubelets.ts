import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Raw } from "../raw.ts";
import { addSidecars, applicationName, appPort, portsOf } from "./application.ts";
import type { Happenings } from "./happenings.ts";
import type { DrawnCluster } from "./life.ts";
import type { Sabotage } from "./sabotage.ts";
import { isReady, isRunning, type PodPlace } from "./workloads.ts";

interface KubeletsInput {
  readonly fake: FakeKubernetes;
  readonly drawn: DrawnCluster;
  readonly happenings: Happenings;
  readonly sabotage: Sabotage;
  tell(what: string): void;
}

/** How long a readiness probe fails before the pod is unready. */
const unreadyAfterMs = 3_000;
const restartsAfterMs = 30_000;
/** The extra delay under the sabotage `slow-start`. */
const slowStartMs = 30_000;

/** Starts, probes and restarts containers, as kubelets do. */
export class Kubelets {
  readonly #input: KubeletsInput;
  #podsMade = 0;

  constructor(input: KubeletsInput) {
    this.#input = input;
    input.fake.onSignal = (pod, signal) => this.#signalled(pod, signal);
  }

  /** @param runs whether it is up already */
  make({ name, namespace, labels, owner, node }: PodPlace, runs: boolean): void {
    this.#podsMade += 1;
    const uid = `uid-pods-${name}-${this.#podsMade}`;
    const annotations = owner?.kind === "DaemonSet" ? { [delayKeys.takes]: "true" } : {};
    const made = this.#input.fake.pod(name, labels, 0, owner, {
      metadata: { namespace, uid, annotations },
      spec: { nodeName: node },
      status: { podIP: `10.1.${this.#podsMade >> 8}.${this.#podsMade & 255}`, conditions: [readiness(runs)] },
    });
    made.status.containerStatuses[0].state = runs ? { running: {} } : { waiting: {} };
    const { fake, drawn, sabotage } = this.#input;
    if (drawn.application && labels["app"] === applicationName) {
      if (!runs) sabotage.victims.add(uid);
      if (!sabotage.affects("no-sidecar", uid)) addSidecars(made, drawn.application);
      fake.put("pods", made);
    }
    if (!runs) this.careFor(made);
  }

  /** A sidecar answers on its own port, whatever has become of the application. */
  listens(pod: Raw, port: number): boolean {
    const { sabotage } = this.#input;
    const { uid } = pod.metadata;
    if (port !== appPort) return portsOf(pod).includes(port) && !sabotage.affects("sidecar-hangs", uid);
    return isRunning(pod) && !this.isFrozen(pod) && !sabotage.affects("app-hangs", uid);
  }

  careFor(pod: Raw): void {
    const { fake, drawn, happenings, sabotage, tell } = this.#input;
    const { name, uid } = pod.metadata;
    const { nodeName } = pod.spec;
    const node = nodeOf(pod, fake);
    if (!node) {
      if (nodeName !== undefined) fake.drop("pods", pod);
      return;
    }
    if (!isReady(node)) {
      if (isReady(pod)) this.#setReady(pod, false);
      // A StatefulSet can't have two pods of one name: the old one stays until its node is gone.
      if (pod.metadata.ownerReferences?.[0].kind === "StatefulSet") return;
      happenings.later(`evict ${uid}`, drawn.evictAfterMs, () => {
        const stillThere = this.#now(pod);
        if (!stillThere || isReady(nodeOf(stillThere, fake) ?? node)) return;
        tell(`${name} is given up, as its node is silent`);
        fake.drop("pods", stillThere);
      });
      return;
    }
    if (sabotage.affects("never-ready", uid)) return isReady(pod) ? this.#setReady(pod, false) : undefined;
    if (isReady(pod) || pod.metadata.deletionTimestamp !== undefined || this.isFrozen(pod)) return;
    const { containerID, state } = pod.status.containerStatuses[0];
    const isLate = sabotage.has("slow-start");
    const runs = state.running !== undefined;
    happenings.later(`start ${uid} ${containerID} ${runs}`, runs && isLate ? slowStartMs : drawn.startMs, () => {
      const started = this.#now(pod);
      if (!started || this.isFrozen(started) || !isReady(nodeOf(started, fake) ?? {}) || this.#crashes(started)) return;
      if (runs || !isLate) this.#setReady(started, true);
      else this.#change(started, (status) => (status.containerStatuses[0].state = { running: {} }));
    });
  }

  /** The linkerd of October 2017 can't read an empty list of endpoints when it starts. */
  #crashes({ metadata }: Raw): boolean {
    const { fake, sabotage } = this.#input;
    return (
      sabotage.has("mesh-crash-on-empty-endpoints") &&
      metadata.labels.app === "linkerd" &&
      fake.all("endpointslices").some(({ endpoints }) => endpoints.length === 0)
    );
  }

  isFrozen({ metadata }: Raw): boolean {
    return [...(this.#input.fake.processes.get(metadata.name)?.values() ?? [])].includes("T");
  }

  #now({ metadata: { name, namespace, uid } }: Raw): Raw {
    const found = this.#input.fake.get("pods", name, namespace);
    return found?.metadata.uid === uid ? found : undefined;
  }

  #signalled(pod: Raw, signal: string): void {
    const { drawn, happenings, tell } = this.#input;
    const { name, uid } = pod.metadata;
    const frozen = (): Raw => [this.#now(pod)].find((one) => one && this.isFrozen(one));
    if (["KILL", "TERM", "INT", "QUIT"].includes(signal)) this.#restart(pod);
    if (signal !== "STOP") return;
    happenings.later(`unready ${uid}`, unreadyAfterMs, () => void (frozen() && this.#setReady(frozen(), false)));
    if (!drawn.restartsFrozen) return;
    happenings.later(`liveness ${uid}`, restartsAfterMs, () => {
      if (!frozen()) return;
      tell(`the kubelet restarts the frozen container of ${name}`);
      this.#restart(frozen());
    });
  }

  #restart(pod: Raw): void {
    const { name } = pod.metadata;
    this.#input.fake.processes.set(
      name,
      new Map([
        [1, "S"],
        [7, "S"],
      ]),
    );
    this.#change(this.#now(pod), (status) => {
      const [container] = status.containerStatuses;
      container.restartCount = (container.restartCount ?? 0) + 1;
      container.containerID = `containerd://${name}-${container.restartCount + 1}`;
      container.state = { waiting: {} };
      status.conditions = [readiness(false)];
    });
  }

  #setReady(pod: Raw, ready: boolean): void {
    this.#change(pod, (status) => {
      status.conditions = [readiness(ready)];
      if (ready) status.containerStatuses[0].state = { running: {} };
    });
    this.#input.tell(`${pod.metadata.name} is ${ready ? "" : "not "}ready`);
  }

  #change(pod: Raw, change: (status: Raw) => void): void {
    const status = structuredClone(pod.status);
    change(status);
    this.#input.fake.put("pods", { ...pod, metadata: structuredClone(pod.metadata), status });
  }
}

export const readiness = (ready: boolean): object => ({ type: "Ready", status: ready ? "True" : "False" });

function nodeOf({ spec }: Raw, fake: FakeKubernetes): Raw {
  return fake.get("nodes", spec.nodeName ?? "", undefined);
}
