import type { Chance } from "./chance.ts";

/** What an environment file lets drills hit, how much at once, and when. */
export interface DrawnPolicy {
  readonly optIn?: Marked;
  readonly deny?: Marked & { readonly names?: readonly string[]; readonly namespaces?: readonly string[] };
  readonly timeZone?: "UTC";
  readonly windows?: readonly { readonly from: string; readonly to: string }[];
  readonly limits?: DrawnLimits;
  readonly maxFaultMinutes?: number;
  /** Never drawn. */
  readonly roleLookups?: object;
  readonly requireRequests?: "services";
}

interface Marked {
  readonly tags?: Marks;
  /** Only where there is a Kubernetes. */
  readonly labels?: Marks;
}
export type Marks = Readonly<Record<string, string>>;

export interface DrawnLimits {
  readonly zones?: number;
  readonly instances?: number;
  readonly groupPercent?: `${number}%`;
  readonly etcdMembersDown?: number;
  readonly pods?: number;
  readonly podsOfWorkload?: number | string;
  readonly podsOfOtherWorkloads?: "all";
  readonly exemptWorkloads?: readonly string[];
  readonly nodes?: number;
}

/** The opt-in mark, initially on all machines, groups, nodes and namespaces. */
export const permitted: Marks = { chaos: "allowed" };
/** An environment has to limit each kind of target. No simulated platform has this many of any. */
export const widestLimits = { instances: 999, nodes: 999, pods: 999, databases: 999, caches: 999, tasks: 999 };
/** Marks what somebody has claimed. */
export const somebodys: Marks = { owner: "somebody" };

/** When simulated time begins: 03:04 UTC. */
const beginsAtMinute = 3 * 60 + 4;
/** Most drawn drills fit into this. */
const minutesOfDrill = 8;

/** A policy that allows most drills. */
export function drawPolicy(chance: Chance, hasCluster: boolean): DrawnPolicy {
  const marked = (marks: Marks): Marked => ({ tags: marks, ...(hasCluster ? { labels: marks } : {}) });
  const some = <T extends object>(share: number, draw: () => T): T | object => (chance.happens(share) ? draw() : {});
  const denies = {
    ...marked(somebodys),
    ...some(0.1, () => ({ names: [`peer-${chance.between(1, 9)}`] })),
    ...(hasCluster ? some(0.1, () => ({ namespaces: [chance.of(["bank", "kube-system"])] })) : {}),
  };
  const limits: DrawnLimits = {
    ...some(0.3, () => ({ zones: chance.of([0, 1, 1, 1]) })),
    ...some(0.3, () => ({ instances: chance.between(1, 6) })),
    ...some(0.3, () => ({ etcdMembersDown: chance.between(1, 4) })),
    ...some(0.3, () => ({ groupPercent: hasCluster && chance.happens(0.3) ? "50%" : "100%" })),
    ...(hasCluster
      ? {
          ...some(0.3, () => ({ pods: chance.between(2, 12) })),
          ...some(0.5, () => ({ podsOfWorkload: chance.of([1, 3, "50%", "all"]) })),
          ...some(0.3, () => ({ nodes: chance.between(1, 3) })),
        }
      : {}),
  };
  return {
    ...some(0.5, () => ({ optIn: marked(permitted) })),
    ...some(0.7, () => ({ deny: denies })),
    ...some(0.5, () => ({
      timeZone: "UTC",
      windows: [{ from: "03:00", to: timeOfDay(beginsAtMinute + minutesOfDrill + chance.between(0, 7)) }],
    })),
    ...some(0.7, () => ({ limits })),
    ...some(0.3, () => ({ maxFaultMinutes: chance.of([0.5, 1, 2]) })),
  };
}

function timeOfDay(minute: number): string {
  return [Math.floor(minute / 60), minute % 60].map((part) => String(part).padStart(2, "0")).join(":");
}
