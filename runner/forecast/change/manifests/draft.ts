import { objectAddress } from "../../../kubernetes-model/index.ts";
import { identify, type Identity } from "../../risk.ts";
import type { Part, Snapshot } from "../../snapshot.ts";
import type { Disruption, Edit, Revealed, Unknown } from "../overlay.ts";
import type { Change } from "./changes.ts";
import type { Graphs } from "./links/graph.ts";
import { cosmeticTest, type CosmeticTest } from "./metadata.ts";

/** Its severity is high by default. */
export type Harm = Pick<Revealed, "leads" | "fix" | "isOld" | "restatesCause"> & Partial<Pick<Revealed, "severity">>;

/** An overlay while it is built. The lists of `after` are replaced, never modified, but for `needs` and `podLabels`. */
export class Draft {
  readonly before: Snapshot;
  readonly after: Snapshot & { podLabels: NonNullable<Snapshot["podLabels"]> };
  readonly edits: Edit[] = [];
  readonly disruptions: Disruption[] = [];
  readonly unknowns: Unknown[] = [];
  readonly risks: Revealed[] = [];
  readonly links: Graphs;
  readonly isCosmetic: CosmeticTest;

  constructor(before: Snapshot, links: Graphs) {
    this.links = links;
    this.isCosmetic = cosmeticTest(before, links.after.manifests);
    this.before = before;
    this.after = { ...before, needs: [...before.needs], podLabels: [...(before.podLabels ?? [])] };
  }

  /** Records a risk and the edits that cause it, unless it is known already. */
  addRisk(identity: Identity, says: string, harm: Harm, causes: readonly Edit[]): void {
    if (this.risks.some((one) => one.id === identity.id)) return;
    this.risks.push({ ...identity, says, severity: "high", ...harm, causes });
    const isListed = ({ source, action }: Edit): boolean =>
      this.edits.some((one) => one.source.address === source.address && one.action === action);
    this.edits.push(...causes.filter((cause) => !isListed(cause)));
  }

  /** Records what is found out about one object, which bears on these services and resources. */
  notesOn(change: Change<unknown>, services: readonly string[] = [], resources: readonly string[] = []): Notes {
    return {
      edit: (path, description, action = "update", more = {}) =>
        void this.edits.push({
          source: change.sourceOf(path),
          action,
          description,
          services,
          resources,
          explains: explainedBy(change, path),
          ...more,
        }),
      worse: (kind, path, description, harm) => {
        const [source, address] = [change.sourceOf(path), objectAddress(change)];
        const cause = { source, action: source.action ?? "update", description, services, resources };
        this.addRisk(identify(kind, address), `${address} ${description}`, { ...harm, restatesCause: true }, [cause]);
      },
      refused(path, reason) {
        this.worse("refused", path, `is refused by Kubernetes, because ${reason}`, {
          leads: "The apply fails halfway.",
          fix: "Correct the manifest. If the field is immutable, create the object under a new name, because a forced apply deletes the old object first.",
        });
      },
      disrupt: (path, description, pods, routine) =>
        void this.disruptions.push({ source: change.sourceOf(path), description, pods, ...(routine && { routine }) }),
      notUnderstood(fields) {
        if (fields.length > 0) this.unknown("not-understood", fields);
      },
      unknown: (reason, attributes, detail) =>
        void this.unknowns.push({
          source: change.sourceOf(attributes[0]),
          reason,
          attributes,
          services,
          ...(detail !== undefined && { detail }),
        }),
    };
  }

  /** Why the snapshot can't tell what this object is like now; undefined if it can. */
  blindSpot({ namespace }: Pick<Change, "namespace">, parts: readonly Part[]): string | undefined {
    const { podLabels, unread, namespaces, nodes, pods } = this.before;
    const part = parts.find((one) => unread[one] !== undefined);
    if (part !== undefined) return `${part} could not be read`;
    if (!podLabels)
      return nodes.length + pods.length === 0
        ? "no Kubernetes cluster was read"
        : "the snapshot was saved by an older version; save a new one";
    return namespace === "" || (namespaces?.includes(namespace) ?? true)
      ? undefined
      : `the namespace ${namespace} was not read`;
  }
}

/** For a kind of risk, the kinds and fields that usually cause it. */
const usualCauses = {
  "budget-dropped": /^PodDisruptionBudget /,
  "budgets-overlap": /^PodDisruptionBudget /,
  "spread-dropped": /\.(topologySpreadConstraints|affinity)$/,
  "rollout-at-once": /\.(strategy|updateStrategy|replicas)$/,
  "scales-to-one": /^HorizontalPodAutoscaler /,
  "no-readiness": /\.readinessProbe/,
  "service-deleted": /^Service /,
};

function explainedBy({ kind }: Change<unknown>, path: string): string[] {
  return Object.entries(usualCauses).flatMap(([risk, cause]) => (cause.test(`${kind} ${path}`) ? [risk] : []));
}

export interface Notes {
  edit(path: string, description: string, action?: Edit["action"], more?: Partial<Edit>): void;
  /** A risk of this kind, with the object as its subject. */
  worse(kind: string, path: string, description: string, harm: Harm): void;
  refused(path: string, reason: string): void;
  disrupt(
    path: string,
    description: string,
    pods: NonNullable<Disruption["pods"]>,
    routine?: Disruption["routine"],
  ): void;
  /** Records nothing if there are none. */
  notUnderstood(fields: readonly string[]): void;
  unknown(reason: Unknown["reason"], attributes: readonly string[], detail?: string): void;
}

/** The list with one item replaced, added or removed. */
export function replacing<T>(list: readonly T[], old: T | undefined, next: T | undefined): T[] {
  const added = next === undefined ? [] : [next];
  return old === undefined ? [...list, ...added] : list.flatMap((item) => (item === old ? added : [item]));
}

/** The live object of a change. */
export function findIn<T extends { namespace: string; name: string }>(
  list: readonly T[],
  change: Pick<Change, "namespace" | "name">,
): T | undefined {
  return list.find(({ namespace, name }) => namespace === change.namespace && name === change.name);
}
