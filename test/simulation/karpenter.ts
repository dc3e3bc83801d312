import type { Raw } from "../raw.ts";
import type { FakeInstance } from "../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { zones } from "../runner/sample-platform.ts";
import type { Happenings } from "./happenings.ts";
import { permitted } from "./policy.ts";
import { workerRole } from "./workers.ts";

const poolKey = "karpenter.sh/nodepool";
export const zoneKey = "topology.kubernetes.io/zone";
export const zoneIdKey = "topology.k8s.aws/zone-id";
const labelsOf = (zone: string): Raw => ({ [zoneKey]: zone, [zoneIdKey]: `id-of-${zone}` });
/** Drift is marked and acted on sooner than it is cleared, which is the worst order for an undo. */
const delays = { markMs: 100, disruptMs: 200, clearMs: 6_000, collectMs: 1_500, drainMs: 5_000 };

interface KarpenterInput {
  readonly aws: FakeAws;
  readonly happenings: Happenings;
  readonly launchMs: number;
  boot(id: string): void;
}

/** Karpenter's controllers for drift, disruption, interruption and launches. All workers start in a static pool. */
export class SimulatedKarpenter {
  /** The machines that it replaced because they had drifted. */
  readonly disrupted: string[] = [];
  /** The zone of each launch. */
  readonly launches: string[] = [];
  /** How many machines the pods need. */
  needed: number;
  isDown = false;
  readonly #input: KarpenterInput;
  readonly #template: FakeInstance;

  constructor(input: KarpenterInput) {
    this.#input = input;
    const workers = [...input.aws.instances.values()].filter(({ tags }) => tags["role"] === workerRole);
    this.needed = workers.length;
    const pool = this.addPool("default");
    pool.spec.replicas = workers.length;
    for (const machine of workers) this.#claim(machine, pool);
    this.#template = structuredClone(workers[0]!);
  }

  addPool(name: string, requirements: readonly object[] = []): Raw {
    return this.#input.aws.kubernetes.put("nodepools", {
      metadata: { name, labels: { ...permitted }, annotations: {} },
      spec: {
        disruption: { budgets: [{ nodes: "10%" }] },
        template: { spec: { nodeClassRef: { group: "karpenter.k8s.aws" }, requirements } },
      },
    });
  }

  pool(name = "default"): Raw {
    return this.#input.aws.kubernetes.get("nodepools", name, "");
  }

  /** Changes a pool as its owners would. */
  edit(change: (pool: Raw) => unknown, name?: string): void {
    const pool = structuredClone(this.pool(name));
    change(pool);
    this.#input.aws.kubernetes.put("nodepools", pool);
    this.react();
  }

  settings(): Record<string, unknown> {
    const pools = structuredClone(this.#input.aws.kubernetes.all("nodepools"));
    return Object.fromEntries(pools.map(({ metadata, spec }) => [metadata.name, [metadata.annotations, spec]]));
  }

  react(): void {
    const { aws, happenings, launchMs } = this.#input;
    const when = (what: string, afterMs: number, isSo: () => boolean, act: () => void): void => {
      if (!this.isDown && isSo())
        happenings.later(`karpenter ${what}`, afterMs, () => void (!this.isDown && isSo() && act()));
    };
    for (const claim of aws.kubernetes.all("nodeclaims").filter(({ status }) => status)) {
      const { name: id, labels } = claim.metadata;
      const machine = aws.instances.get(id)!;
      const node = aws.kubernetes.all("nodes").find(({ spec }) => spec.providerID === claim.status.providerID);
      if (node) Object.assign(node.metadata.labels, labels);
      const pool = (): Raw => this.pool(labels[poolKey]);
      const isMarked = (): boolean => claim.status.conditions.length > 0;
      when(
        `collects ${id}`,
        delays.collectMs,
        () => machine.state !== "running" && !claim.metadata.deletionTimestamp,
        () => {
          machine.state = "terminated";
          claim.metadata.deletionTimestamp = "2026-01-02T03:04:05Z";
        },
      );
      when(
        `drains ${id}`,
        delays.drainMs,
        () => !!claim.metadata.deletionTimestamp,
        () => aws.kubernetes.drop("nodeclaims", claim),
      );
      when(
        `marks ${id}`,
        delays.markMs,
        () => !isMarked() && !!driftOf(claim, pool()),
        () => {
          claim.status.conditions = [{ type: "Drifted", status: "True", reason: driftOf(claim, pool()) }];
        },
      );
      when(
        `clears ${id}`,
        delays.clearMs,
        () => isMarked() && !driftOf(claim, pool()),
        () => {
          claim.status.conditions = [];
        },
      );
      when(
        `disrupts ${id}`,
        delays.disruptMs,
        () => isMarked() && machine.state === "running" && mayDisrupt(pool()),
        () => {
          machine.state = "terminated";
          this.disrupted.push(id);
        },
      );
    }
    const isShort = (): boolean => aws.hasCapacity && this.#liveClaims().length < this.needed;
    when("launches", launchMs, isShort, () => this.#launch());
  }

  /** A deleted claim stays until its node is drained, and its replacement doesn't wait for that. */
  #liveClaims(): Raw[] {
    return this.#input.aws.kubernetes.all("nodeclaims").filter(({ metadata }) => !metadata.deletionTimestamp);
  }

  /** The first zone is the cheapest, so it is used if any pool allows it. */
  #launch(): void {
    const { aws, boot } = this.#input;
    const pools = aws.kubernetes.all("nodepools");
    const [offer] = this.#zonesForPods(pools).flatMap((zone) =>
      pools.filter((pool) => fits(labelsOf(zone), pool)).map((pool) => ({ zone, pool })),
    );
    if (!offer) return;
    const { zone, pool } = offer;
    const n = this.launches.push(zone);
    const id = `i-k${n}`;
    const place = { zone, subnet: `subnet-${zone.at(-1)}`, address: `10.200.4.${n}`, name: `ip-10-200-4-${n}` };
    const machine = { ...this.#template, ...place, id, volumes: [] };
    aws.instances.set(id, machine);
    aws.interfaces.set(`eni-${id}`, { id: `eni-${id}`, instance: id, vpc: "vpc-1", groups: ["sg-etcd"] });
    this.#claim(machine, pool);
    boot(id);
  }

  /**
   * Strictly spread pods need the emptiest zone. It counts unless the pools rule it out by the very label that they
   * spread by, whether or not anything can be launched there.
   */
  #zonesForPods(pools: readonly Raw[]): readonly string[] {
    const { kubernetes } = this.#input.aws;
    const key = kubernetes
      .all("pods")
      .flatMap(({ spec }) => spec.topologySpreadConstraints ?? [])
      .find(({ whenUnsatisfiable }) => whenUnsatisfiable === "DoNotSchedule")?.topologyKey;
    if (!key) return zones;
    const sizeOf = (zone: string): number =>
      this.#liveClaims().filter(({ metadata }) => metadata.labels[zoneKey] === zone).length;
    const domains = zones.filter((zone) => sizeOf(zone) > 0 || pools.some((pool) => fits(labelsOf(zone), pool, key)));
    return domains.filter((zone) => sizeOf(zone) === Math.min(...domains.map(sizeOf)));
  }

  #claim(machine: FakeInstance, pool: Raw): void {
    const { id, zone } = machine;
    machine.tags = { ...machine.tags, [poolKey]: pool.metadata.name, "eks:eks-cluster-name": "staging" };
    this.#input.aws.kubernetes.put("nodeclaims", {
      metadata: {
        name: id,
        labels: { [poolKey]: pool.metadata.name, ...labelsOf(zone) },
        annotations: { hash: hashOf(pool) },
      },
      status: { providerID: `aws:///${zone}/${id}`, conditions: [] },
    });
  }
}

/** All of the template counts, except for its requirements. */
function hashOf({ spec }: Raw): string {
  return JSON.stringify(spec.template, (key, value: unknown) => (key === "requirements" ? undefined : value));
}

function fits(labels: Raw, { spec }: Raw, onlyKey?: string): boolean {
  return spec.template.spec.requirements.every(
    ({ key, operator, values }: Raw) =>
      key !== (onlyKey ?? key) || values.includes(labels[key]) === (operator === "In"),
  );
}

function driftOf({ metadata }: Raw, pool: Raw): string | undefined {
  if (metadata.annotations.hash !== hashOf(pool)) return "NodePoolDrifted";
  return fits(metadata.labels, pool) ? undefined : "RequirementsDrifted";
}

function mayDisrupt({ spec }: Raw): boolean {
  return spec.disruption.budgets.every(
    ({ nodes, reasons = ["Drifted"] }: Raw) => !reasons.includes("Drifted") || Number.parseInt(nodes) > 0,
  );
}
