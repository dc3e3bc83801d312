import type { Objection } from "./errors.ts";
import type { FaultRef } from "./fault-step.ts";
import type { PodMesh } from "./inventory.ts";
import type { Remedy } from "./remedy.ts";
import type { Target } from "./shapes.ts";
import type { Surge } from "./surge.ts";

/** Another system chooses which of these targets are hit. */
export interface Draw {
  /** That system's name for the choice. */
  readonly by: string;
  /** The ids of all candidates. */
  readonly of: readonly string[];
  /** The most that it may choose. */
  readonly most: number;
}

/** The role of a bystander whose owner can't be seen. */
export const unknownOwner = "unknown-owners";

/** How long the platform can bear a fault and still recover by itself. */
export interface Tolerance {
  readonly maxMs: number;
  /** How much of that time the platform needs after the undo, to catch up. */
  readonly resumesMs: number;
  /** What runs out, as a clause. Faults with the same text use up the same time. */
  readonly why: string;
  /** The setting of the platform that `maxMs` is proportional to. */
  readonly setting: { readonly name: string; readonly valueMs: number };
}

/** Something that no undo and no controller brings back. The environment has to allow it, under `allowLoss`. */
export interface Damage {
  /** Its name there: a type, and after a slash what is lost, if a platform has many: `etcd-history`, `disk/web/xvdb`. */
  readonly loss: string;
  /** How it is lost, as a clause: `it compacts etcd, which discards the old revisions of all keys`. */
  readonly says: string;
  /**
   * For damage that is optional: what the kind does without the consent, as a phrase that follows its name. The drill
   * then runs, and a held verdict repeats this. The kind itself has to ask `allowsLoss`, and leave that part out.
   */
  readonly otherwise?: string;
}

/** What one fault would do now. Plain data: it goes into the journal as it is. */
export interface FaultPlan {
  readonly targets: readonly Target[];
  /** Absent if all targets are hit. Otherwise the targets are ordered with the worst to lose first. */
  readonly draws?: readonly Draw[];
  /** One sentence on what will be done to them, and what is expected to heal it. */
  readonly says: string;
  /**
   * Everything that `Fault.undo` needs, including the originals, or null for a kill. It is written to disk before the
   * injection, so it is plain data too.
   */
  readonly undo: UndoRecord | null;
  /** Extra time that the injection may take when it has to wait, for example for a disruption budget. */
  readonly waitsMs?: number;
  /** What the injection needs besides the targets; absent if the undo record has it. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /**
   * What was not selected but is hit anyway; allowed by role in the drill's limits. Those that the inventory has are
   * targets too.
   */
  readonly bystanders?: readonly Target[];
  /**
   * The machines that it hits, or whose processes it hits, keep running their pods and tasks. Without this, the guard
   * counts those machines' nodes, pods and tasks as down.
   */
  readonly sparesHosts?: true;
  /** With `sparesHosts`: the uids of the pods that go down nevertheless, such as the one that a process belongs to. */
  readonly podsHit?: readonly string[];
  /** The names of what is hit without being a target, such as a database in a subnet. Nothing proves these back. */
  readonly alsoHit?: readonly string[];
  /** It raises the rate of a probe. */
  readonly surge?: Surge;
  /**
   * The pods that get that load, if the probe names a Service. `optIn` and `deny` apply to them, but they count towards
   * no limit, and are not part of the approval, as they come and go.
   */
  readonly loadedPods?: readonly Target[];
  /** The ids of the subnets that it cuts off, with everything in them. */
  readonly subnets?: readonly string[];
  /** It hits the control plane of the mesh that serves these namespaces. */
  readonly meshNamespaces?: readonly string[];
  /** How many pods depend on that control plane. */
  readonly meshPods?: number;
  /** Its undo brings no target back, and only removes what another tool needed to kill them. */
  readonly undoOnlyCleansUp?: true;
  /** Another system ends it on its own schedule, so it is never kept beyond its `for`. */
  readonly hasFixedEnd?: true;
  /** By its settings it hits a service as a whole, which leaves no replica to fail over to. */
  readonly hitsWholeService?: true;
  /** Overrides the wording of its kind in headlines: `killed`. */
  readonly participle?: string;
  /** What its settings make of it, for a verdict: `30% of the CPU time taken`. */
  readonly how?: string;
  /** The key of the drill that times it to an event, and how a verdict says that it met it: `during a compaction`. */
  readonly moment?: { readonly key: "during" | "until"; readonly says: string };
  /** The command line that injects it, if that is the user's own. A verdict quotes it. */
  readonly runs?: string;
  /** It doesn't hold its targets down: they are meant to start elsewhere, and then it has done its work. */
  readonly movesTargets?: true;
  /** It evicts whatever runs on its nodes, as disruption budgets allow, and so is aimed at no workload. */
  readonly isMaintenance?: true;
  /** The names of the Auto Scaling Groups that it changes, besides those of its targets. */
  readonly groups?: readonly string[];
  /** The names of the groups that have other zones, and so are meant to refill while it is in force. */
  readonly refills?: readonly string[];
  /** What else it changes on AWS. `deny` applies to all, and `optIn` to load balancers. */
  readonly resources?: readonly {
    readonly kind: "role" | "volume" | "subnet" | "load-balancer";
    readonly id: string;
    readonly name: string;
    readonly tags: Readonly<Record<string, string>>;
  }[];
  /** As a kind can declare it for all its plans. */
  readonly hitsZone?: true;
  /** The fault's own reasons why this must not be done, such as a volume that would be deleted with its instance. */
  readonly objections: readonly Objection[];
  /** What it may destroy for good. The guard refuses it unless the environment allows each loss. */
  readonly damage?: readonly Damage[];
  /** The guard refuses the fault if it could last longer. It is not part of the approval. */
  readonly tolerance?: Tolerance;
  /** How else its share of the requests may fail on this platform, besides the trait `failsRequests`. */
  readonly alsoFailsRequests?: readonly string[];
  /** The outages that it foresees. Like `remedies`, they are not part of the approval. */
  readonly warnings?: readonly string[];
  /** Warnings that limit what a held verdict proves. */
  readonly caveats?: readonly string[];
  readonly remedies?: readonly Remedy[];
  /**
   * Why its effect can't be observed from outside; absent if it can. `plan` says so in advance, and the verdict is only
   * *held* if a service noticed the fault.
   */
  readonly unobservable?: string;
  /**
   * How its effect will be checked: `reading their boot ids`. Together with `unobservable`, a check that may miss the
   * effect: it counts if it succeeds, and proves nothing otherwise.
   */
  readonly verifiedBy?: string;
  /**
   * The state at planning time, for `Fault.observe` to compare with. It is not part of the approval, since a PID
   * changes with every restart.
   */
  readonly before?: Readonly<Record<string, unknown>>;
  /**
   * By target id: the TCP ports that its processes listened on at planning time. Like `before`, it is not part of the
   * approval.
   */
  readonly ports?: Readonly<Record<string, readonly number[]>>;
  /** Whether its targets outlive it is not known: either they or their replacements have to serve afterwards. */
  readonly maySurvive?: true;
  /** How long after the injection its effect may take to show, if it shows late by nature. */
  readonly effectWithinMs?: number;
}

export type UndoRecord = Readonly<Record<string, unknown>>;

/** What a drill would hit, and why that is safe. Plain data. */
export interface Plan {
  readonly faults: readonly PlannedFault[];
  /** The responses to the faults; absent if the drill has none. What they touch counts towards no limit. */
  readonly responses?: readonly PlannedFault[];
  /** The optional faults that have nothing to hit; absent if there are none. */
  readonly skipped?: readonly SkippedFault[];
  /** For each zone that the faults aim at; absent if there is none. It is not part of the approval. */
  readonly spared?: readonly SparedInZone[];
  readonly blastRadius: BlastRadius;
  readonly quorum: QuorumSum | null;
  /** The zone chosen for each `any`, by parameter. */
  readonly zones: Readonly<Record<string, string>>;
  /** For each fault, which of the SLOs' probes it can affect. It is not part of the approval. */
  readonly links?: readonly Link[];
  /** The probes that need the very targets that are hit; absent if there are none. */
  readonly targetProbes?: readonly string[];
  /** Absent if no probe has observers. */
  readonly observers?: readonly ObserverGroup[];
}

/** Whether a target can affect a probe. `unknown` never refuses a drill. */
export type Reach = "yes" | "no" | "unknown";

export interface Link {
  readonly fault: string;
  readonly probe: string;
  readonly reach: Reach;
  /** With `yes`: the first few of the workloads, machines or processes that the fault hits and the probe watches. */
  readonly through?: readonly string[];
  /** With `unknown`: what serves the probe can't be seen, as behind a URL. Otherwise it watches something else. */
  readonly isOpaque?: true;
  /** With `no`: the first few nodes or machines that would affect it. */
  readonly instead?: readonly string[];
}

/** A link has at most one more, which shows that there are others. */
export const maxLinkNames = 3;

/** What a link calls a target: its workload or node, if it has one. */
export function linkName({ kind, name, workload, node }: Target): string {
  return workload ?? (kind === "pod" ? undefined : node) ?? name;
}

export interface SkippedFault {
  readonly id: string;
  readonly why: string;
  /** It found no machine in the zone that it was to take down. That zone still counts as lost for this long. */
  readonly outage?: { readonly zone: string; readonly forMs: number };
}

/** What else lives in a zone, and is not hit. */
export interface SparedInZone {
  readonly zone: string;
  readonly resources: readonly SparedResources[];
  /** What could not be listed, as a phrase each. */
  readonly unknown: readonly string[];
}

interface SparedResources {
  /** A noun in the singular: `NAT gateway`. */
  readonly type: string;
  readonly count: number;
  /** In a large zone, only the first ones. */
  readonly names: readonly string[];
}

/** Observers that are started together and ask the same probes: the pods of one Job, or one process. */
export type ObserverGroup = { readonly names: readonly string[]; readonly probes: readonly string[] } & (
  | { readonly in: "here" }
  | {
      readonly in: "pods";
      readonly zone?: string;
      /** These are only set for observers that ask a Service. */
      readonly namespace?: string;
      readonly mesh?: PodMesh;
      readonly avoidNodes?: readonly string[];
      /** Its one observer stands for the clients on this node, and can't run elsewhere. */
      readonly node?: string;
      /** They only give a probe more source addresses, for a Service with `sessionAffinity`. */
      readonly areExtraSources?: true;
    }
  | {
      readonly in: "machine";
      readonly zone: string;
      readonly machine: { readonly id: string; readonly name: string; readonly address?: string | undefined };
    }
);

/** The names of a probe's observers, in the order in which they take turns; empty if it has none. */
export function observersOf(probe: string, { observers = [] }: Pick<Plan, "observers">): string[] {
  return observers.flatMap(({ names, probes }) => (probes.includes(probe) ? names : []));
}

/** With more observers than this, a probe's latencies are merged before they are recorded. */
export const mostObserversApart = 32;

export interface PlannedFault extends FaultPlan, FaultRef {
  readonly kind: string;
  /** When it starts, in words: `0s`, `1s`, `after zone`. */
  readonly when: string;
  /** The ids of the candidates that can affect an SLO, if its targets were picked from these alone. */
  readonly among?: readonly string[];
  /** Its targets are hit one at a time, each once the previous one is healthy again. */
  readonly rolling?: true;
  /** It is injected again and again. The rest of this plan is that of its first repeat. */
  readonly repeat?: Repeats;
  /** As its kind declares it. */
  readonly sparesZone?: true;
  /** The platform has recovered from it, so only what it destroyed still counts, and no zone is lost to it. */
  readonly isOver?: true;
  /** For a fault without `for`: how long it stays in force so that its SLOs can be judged. */
  readonly hold?: { readonly minMs: number; readonly maxMs: number };
  /** For a fault with a tolerance: the longest time from the start of its injection until the platform has caught up. */
  readonly longestMs?: number;
}

interface Repeats {
  /** The number that the drill gives, or as many as can fit into `forMs`. */
  readonly maxTimes: number;
  /** Only its first repeat may start later than this after the fault is due. */
  readonly forMs?: number;
  /** The targets that its repeats pick from, as far as they exist now. */
  readonly candidates: readonly Target[];
  /** What its repeats may act on if the plan is approved. It is part of the approval. */
  readonly scope: readonly string[];
}

/** The targets that a rolling fault hits in turn. Pods that are lost with their machine go in its turn. */
export function rollingSteps({ targets }: Pick<FaultPlan, "targets">): Target[] {
  const nodes = new Set(targets.flatMap(({ kind, node }) => (kind === "instance" ? (node ?? []) : [])));
  return targets.filter(({ kind, node = "" }) => kind !== "pod" || !nodes.has(node));
}

export interface BlastRadius {
  readonly instances: number;
  /** Kubernetes counts; absent if none is hit. */
  readonly pods?: number;
  readonly nodes?: number;
  /** The pods that depend on a mesh's control plane that is hit. They count towards no limit. */
  readonly meshPods?: number;
  /** Managed services of AWS; absent if none is hit. Each shard counts as a cache. */
  readonly databases?: number;
  readonly caches?: number;
  readonly tasks?: number;
  /** Targets that plugins list; absent if none is hit. */
  readonly external?: number;
  /** Zones in which no machine of the affected roles is left. */
  readonly zonesLost: readonly string[];
  /** Members down at the worst moment, including those that were already down. */
  readonly etcdMembersDown: number;
}

/** The quorum check: `voters - down - taken` must be at least `needed`. */
export interface QuorumSum {
  readonly voters: number;
  readonly down: number;
  readonly taken: number;
  readonly needed: number;
  readonly holds: boolean;
}

/** The placeholder for the fault when firedrill only measures a command that the user typed. */
export const workOfCommand = { id: "command", kind: "during" } as const;

/** Whether a drill only measures: a command, or the work of others. */
export function breaksNothing({ faults }: { readonly faults: readonly { readonly kind: string }[] }): boolean {
  return faults.every(({ kind }) => kind === workOfCommand.kind);
}
