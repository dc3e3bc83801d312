import type { Clock } from "../../runner/core/clock.ts";
import type { Rng } from "../../runner/core/rng.ts";
import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import { chaosKinds, chaosResource } from "../../runner/platform/kubernetes/api.ts";
import type { FakeKubernetes } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Raw } from "../raw.ts";
import { addApplication, appContainer, applicationName, appPort, reconcileApplication } from "./application.ts";
import { addNode, fill } from "./cluster-objects.ts";
import { isOfEarlierRun } from "./earlier-run.ts";
import { SimulatedEvents } from "./events/event-log.ts";
import { Happenings } from "./happenings.ts";
import { Kubelets, readiness } from "./kubelets.ts";
import type { DrawnCluster } from "./life.ts";
import { noteReadyPods, ofShop } from "./watched-besides.ts";
import type { Sabotage } from "./sabotage.ts";
import type { Settings } from "./settings.ts";
import { SimulatedTraffic } from "./traffic.ts";
import { note, type Truth } from "./truth.ts";
import type { Machine } from "./workers.ts";
import { isReady, reconcile, type Reconciling } from "./workloads.ts";

export interface ClusterInput {
  readonly fake: FakeKubernetes;
  readonly drawn: DrawnCluster;
  /** By the lab's names. */
  readonly sabotage: Sabotage;
  readonly clock: Clock;
  readonly rng: Rng;
  machines(): readonly Machine[];
  /** Whether a machine's kubelet runs and reaches the API server. */
  isUp(machine: string): boolean;
  /** Whether a call terminated it, as opposed to it dying by itself. */
  isKilled(machine: string): boolean;
  /** Whether a fault has changed something on a machine by commands. */
  isChanged(machine: string): boolean;
  refuses(headers: Readonly<Record<string, string>>): boolean;
  dropsRequests(service: string): boolean;
  shiftedFrom(): string | undefined;
  /** Whether the API has its etcd; without it not even controllers can change anything. */
  isStored(): boolean;
  tell(what: string): void;
  changed(): void;
}

/** How long the API server takes to notice a returning node, and a new machine to join. */
const heardAfterMs = 500;
/** The most addresses of Service web that are tracked. */
const mostAddresses = 6;

/** Kubelets, the scheduler and the controllers. Knows exactly when Deployment web was degraded. */
export class SimulatedCluster {
  readonly traffic: SimulatedTraffic;
  /** Undefined without brokers. */
  readonly events: SimulatedEvents | undefined;
  readonly #input: ClusterInput;
  readonly #fake: FakeKubernetes;
  readonly #happenings: Happenings;
  readonly #kubelets: Kubelets;
  readonly #shortages: Truth = { fails: [], mayFail: [] };
  /** The shortages, and the rollouts. */
  readonly #unsettled: Truth = { fails: [], mayFail: [] };
  /** The desired replicas of Deployment web. */
  #wanted = 0;
  readonly #ready: Truth = { fails: [], mayFail: [] };
  /** When Service web had fewer than n addresses, for n from 1. */
  readonly #lacks = Array.from({ length: mostAddresses }, (): Truth => ({ fails: [], mayFail: [] }));

  constructor(input: ClusterInput) {
    const { fake, drawn, sabotage, clock, tell, changed } = input;
    this.#input = input;
    this.#fake = fake;
    this.#happenings = new Happenings(clock, changed);
    Object.assign(fake, { controls: false, enforces: drawn.enforcesPolicies, resizes: drawn.resizes });
    fill(fake, drawn, sabotage);
    if (drawn.application) addApplication(fake, drawn.application);
    this.#kubelets = new Kubelets({ fake, drawn, happenings: this.#happenings, sabotage, tell });
    this.#reconcile(true);
    const ofPods = {
      ...input,
      isUp: (node: string) => this.#isUp(fake.get("nodes", node)),
      isFrozen: (pod: Raw) => this.#kubelets.isFrozen(pod),
    };
    this.events = drawn.hasEvents ? new SimulatedEvents(ofPods) : undefined;
    this.traffic = new SimulatedTraffic({
      ...ofPods,
      hasNames: (node) => !input.isChanged(machineOf(fake.get("nodes", node))),
    });
    fake.keepsPods = sabotage.has("stuck-terminating");
    fake.letsGo = (pod) =>
      drawn.mayBeDown === undefined || pod.metadata.labels.app !== "web" || this.#missing("web") < drawn.mayBeDown;
    this.react();
  }

  /**
   * When Deployment web lacked ready, up-to-date pods; when Service web had fewer ready addresses than `web <number>`;
   * and {@link SimulatedTraffic.truths}.
   */
  truths(): ReadonlyMap<string, Truth> {
    return new Map([
      ["deployment/web", this.#shortages],
      ["deployment/web settled", this.#unsettled],
      ...this.#lacks.map((truth, index) => [`web ${index + 1}`, truth] as const),
      ...this.traffic.truths(),
      [ofShop, this.#ready] as const,
    ]);
  }

  settings(): Settings {
    const named = (resource: string, of: (object: Raw) => unknown): Record<string, unknown> =>
      Object.fromEntries(
        this.#fake
          .all(resource)
          .map((object) => [object.metadata.name, structuredClone(of(object))])
          .sort(([a], [b]) => (a < b ? -1 : 1)),
      );
    const own = ({ metadata }: Raw): unknown =>
      isOfEarlierRun(metadata)
        ? []
        : Object.entries({ ...metadata.labels, ...metadata.annotations })
            .filter(([key]) => key.includes("firedrill"))
            .sort(([a], [b]) => (a < b ? -1 : 1));
    return {
      deployments: named("deployments", (object) => ({ replicas: object.spec.replicas, own: own(object) })),
      daemonSets: named("daemonsets", own),
      cordoned: Object.fromEntries(
        this.#fake
          .all("nodes")
          .flatMap((node) =>
            node.spec.unschedulable || (own(node) as unknown[]).length > 0 ? [[node.metadata.name, own(node)]] : [],
          ),
      ),
      policies: named("networkpolicies", () => true),
      chaos: Object.assign({}, ...chaosKinds.map((kind) => named(chaosResource(kind).name, () => true))) as Record<
        string,
        unknown
      >,
      routes: named("httproutes", () => true),
      leases: named("leases", () => true),
      pods: Object.fromEntries(
        this.#fake
          .all("pods")
          .flatMap((pod) => oddities(pod, own(pod) as unknown[]).map((odd) => [pod.metadata.name, odd])),
      ),
      frozen: Object.fromEntries(
        this.#fake.all("pods").flatMap((pod) => (this.#kubelets.isFrozen(pod) ? [[pod.metadata.name, true]] : [])),
      ),
    };
  }

  /** Whether commands can be run in a pod's containers. */
  isReached({ namespace, pod }: { readonly namespace: string; readonly pod: string }): boolean {
    const node = this.#fake.get("nodes", this.#fake.get("pods", pod, namespace)?.spec.nodeName ?? "", undefined);
    return this.#isUp(node);
  }

  losePod(app: string): void {
    const pod = this.#fake.all("pods").find(({ metadata }) => metadata.labels.app === app);
    if (!pod) return;
    this.#input.tell(`${pod.metadata.name} dies by itself`);
    this.#fake.drop("pods", pod);
  }

  react(): void {
    if (this.#input.isStored()) {
      this.#careForNodes();
      for (const pod of this.#fake.all("pods")) this.#kubelets.careFor(pod);
      this.#reconcile(false);
    }
    this.#noteShortage();
    this.#noteAddresses();
    noteReadyPods(
      this.#ready,
      this.#fake,
      { answers: (pod) => this.answers((pod as Raw).metadata), isSilent: (pod) => this.#isSilent(pod) },
      this.#input.clock.now(),
    );
    this.traffic.react();
    this.events?.react();
  }

  #isUp(node: Raw): boolean {
    return node !== undefined && this.#input.isUp(machineOf(node));
  }

  /** @param runs whether new pods are up at once */
  #reconcile(runs: boolean): void {
    const nodes = this.#fake
      .all("nodes")
      .filter(isReady)
      .map(({ metadata, spec }) => ({
        name: metadata.name,
        zone: metadata.labels["topology.kubernetes.io/zone"],
        takesPods: spec.unschedulable !== true,
      }));
    const { drawn, sabotage } = this.#input;
    const input: Reconciling = {
      fake: this.#fake,
      nodes,
      schedules: runs || !sabotage.has("no-reschedule"),
      make: (place) => this.#kubelets.make(place, runs),
      creates: (app) => runs || app !== applicationName || !sabotage.has("no-new-pods"),
    };
    reconcile(input);
    if (drawn.application && (runs || drawn.application.owners.length > 0))
      reconcileApplication(drawn.application, input);
  }

  /** Whether a machine is a working node that takes pods. */
  hasNodeOn(machine: string): boolean {
    const node = this.#fake.all("nodes").find((one) => machineOf(one) === machine);
    return this.#isUp(node) && isReady(node) && node.spec.unschedulable !== true;
  }

  /** Whether a pod really answers on a port, whatever the API says. */
  answers({ namespace, name }: { readonly namespace: string; readonly name: string }, port = appPort): boolean {
    const pod = this.#fake.get("pods", name, namespace);
    const isCutOff = pod && this.#input.drawn.enforcesPolicies && "firedrill.dev/cut-off" in pod.metadata.labels;
    return (
      pod !== undefined &&
      !isCutOff &&
      this.#kubelets.listens(pod, port) &&
      this.#isUp(this.#fake.get("nodes", pod.spec.nodeName))
    );
  }

  /** Whether a pod that is reported ready may be silent. */
  #isSilent(pod: Raw): boolean {
    return (
      this.#kubelets.isFrozen(pod) ||
      "firedrill.dev/cut-off" in pod.metadata.labels ||
      !this.#isUp(this.#fake.get("nodes", pod.spec.nodeName))
    );
  }

  #missing(app: string): number {
    const wanted = this.#fake.get("deployments", app)?.spec.replicas ?? 0;
    return wanted - this.#readyPods(app).length;
  }

  #readyPods(app: string): Raw[] {
    return this.#fake
      .all("pods")
      .filter((pod) => pod.metadata.labels.app === app && isReady(pod) && !pod.metadata.deletionTimestamp);
  }

  #noteShortage(): void {
    const { metadata, spec, status } = this.#fake.get("deployments", "web");
    // A count that the harness set is not the desired one.
    if (metadata.managedFields || this.#wanted === 0) this.#wanted = spec.replicas;
    const isRolling = status.updatedReplicas < this.#wanted || status.replicas > status.updatedReplicas;
    const isShort = status.readyReplicas < this.#wanted;
    const ready = this.#readyPods("web");
    const lacks = (counts: (pod: Raw) => boolean): boolean => isShort || ready.filter(counts).length < this.#wanted;
    const lacking = {
      fails: lacks((pod) => this.answers(pod.metadata)),
      mayFail: lacks((pod) => !this.#isSilent(pod)),
    };
    for (const how of ["fails", "mayFail"] as const) {
      note(this.#shortages[how], lacking[how], this.#input.clock.now());
      note(this.#unsettled[how], lacking[how] || isRolling, this.#input.clock.now());
    }
  }

  /** The API still lists pods whose machine is gone; probes know about those that the drill killed. */
  #noteAddresses(): void {
    const told = this.#fake.get("endpointslices", "web").endpoints.filter(({ conditions }: Raw) => conditions.ready);
    const nodeOf = ({ nodeName }: Raw): Raw => this.#fake.get("nodes", nodeName);
    const known = told.filter((one: Raw) => nodeOf(one) && !this.#input.isKilled(machineOf(nodeOf(one))));
    const there = told.filter((one: Raw) => this.#isUp(nodeOf(one)));
    const silent = new Set(this.#fake.all("pods").flatMap((pod) => (this.#isSilent(pod) ? [pod.metadata.uid] : [])));
    this.#lacks.forEach(({ fails, mayFail }, index) => {
      note(fails, known.length <= index, this.#input.clock.now());
      // Requests to a silent pod are lost, however many others there are.
      note(
        mayFail,
        there.length <= index || there.some(({ targetRef }: Raw) => silent.has(targetRef.uid)),
        this.#input.clock.now(),
      );
    });
  }

  #careForNodes(): void {
    const { drawn, tell } = this.#input;
    const machines = this.#input.machines();
    const later = (what: string, afterMs: number, happen: () => void): void =>
      this.#happenings.later(what, afterMs, () => void (this.#input.isStored() && happen()));
    for (const node of this.#fake.all("nodes")) {
      const { name } = node.metadata;
      if (!machines.some(({ id }) => id === machineOf(node)))
        later(`gone ${name}`, drawn.silentMs, () => this.#lose(node));
      else if (this.#isUp(node) && !isReady(node))
        later(`back ${name}`, heardAfterMs, () => void (this.#isUp(node) && this.#setReady(node, true)));
      else if (!this.#isUp(node) && isReady(node))
        later(`silent ${name}`, drawn.silentMs, () => void (this.#isUp(node) || this.#setReady(node, false)));
    }
    for (const machine of machines) {
      const { id } = machine;
      if (!this.#input.isUp(id) || this.#fake.all("nodes").some((node) => machineOf(node) === id)) continue;
      later(`join ${id}`, heardAfterMs, () => {
        addNode(this.#fake, `node-${id}`, machine);
        tell(`node-${id} joins the cluster`);
      });
    }
  }

  #lose(node: Raw): void {
    const { name } = node.metadata;
    if (!this.#fake.get("nodes", name)) return;
    this.#input.tell(`the cluster gives up ${name} with its pods`);
    for (const pod of this.#fake.all("pods")) if (pod.spec.nodeName === name) this.#fake.drop("pods", pod);
    this.#fake.drop("nodes", node);
  }

  #setReady({ metadata: { name } }: Raw, ready: boolean): void {
    const node = structuredClone(this.#fake.get("nodes", name));
    if (!node) return;
    node.status.conditions = [readiness(ready)];
    this.#fake.put("nodes", node);
    this.#input.tell(`${name} is ${ready ? "" : "not "}ready`);
  }
}

function machineOf({ spec }: Raw): string {
  return spec.providerID.slice(spec.providerID.lastIndexOf("/") + 1);
}

/** Where a pod differs from its template. */
function oddities({ metadata, spec }: Raw, own: unknown[]): unknown[] {
  const takes = own.filter((entry) => (entry as [string])[0] !== delayKeys.takes);
  const { limits, requests } = spec.containers.find(({ name }: Raw) => name === appContainer).resources;
  return takes.length === 0 && limits.cpu === "500m" && requests.cpu === "200m"
    ? []
    : [[metadata.name, takes, limits, requests]];
}
