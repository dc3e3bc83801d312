import { identify } from "../../risk.ts";
import type { Disruption, Edit, Revealed, Unknown } from "../overlay.ts";
import type { Draft } from "./draft.ts";
import { textOf, Undecided, type Resource } from "./plan.ts";
import type { References } from "./references.ts";
import type { Secrets } from "./secrets.ts";
import { changedAttributes, isMarked, planned } from "./values.ts";

export interface Context {
  readonly draft: Draft;
  readonly references: References;
  readonly secrets: Secrets;
}

/** How one type of resource is understood. A change to an attribute in neither list is unknown. */
export interface Handler {
  /** The attributes whose changes `apply` accounts for. */
  readonly modelled: readonly string[];
  /** Those that don't bear on availability, or that AWS only reports. */
  readonly harmless: readonly string[];
  /** A new one only adds capacity, so what is unknown about it only counts for the resources that use it. */
  readonly isAdditive?: true;
  /** Runs for all resources of the type before any `apply`, so that one can take over what another gives up. */
  release?(step: Step): void;
  /** @throws Undecided */
  apply(step: Step): void;
}

/** Splits a list of attribute names. */
export const names = (list: string): string[] => list.trim().split(/\s+/);

/** The change to one resource, and what has been found out about it. */
export class Step implements Context {
  readonly draft: Draft;
  readonly references: References;
  readonly secrets: Secrets;
  readonly resource: Resource;
  /** Safe to show. It is also the id of what the resource creates. */
  readonly address: string;
  readonly changed: readonly string[];
  /** The parts of its description, each with the action or the move that it states. */
  readonly phrases = new Map<string, Partial<Pick<Edit, "action" | "zoneMove">>>();
  readonly disruptions: Omit<Disruption, "source">[] = [];
  readonly unknowns: Pick<Unknown, "reason" | "attributes" | "detail">[] = [];
  readonly risks: Revealed[] = [];
  /** What it bears on. The services on its machines are added later. */
  readonly machines: string[] = [];
  readonly services: string[] = [];
  readonly resources: string[] = [];

  constructor(resource: Resource, { draft, references, secrets }: Context) {
    this.draft = draft;
    this.references = references;
    this.secrets = secrets;
    this.resource = resource;
    this.address = secrets.redact(resource.address) + (resource.isDeposed ? " (deposed)" : "");
    const hasBothSides = resource.action === "update" || resource.action === "replace";
    this.changed = hasBothSides ? changedAttributes(resource, (one) => references.isConfigured(resource, one)) : [];
  }

  changes(...attributes: readonly string[]): boolean {
    return attributes.some((one) => this.changed.includes(one));
  }

  /** Whether the plan gives this attribute a new value, as opposed to keeping it or leaving it to AWS. */
  sets(attribute: string): boolean {
    const { resource } = this;
    if (resource.action === "update") return this.changes(attribute);
    return isMarked(resource.unknown, attribute)
      ? this.references.isConfigured(resource, attribute)
      : resource.after[attribute] != null;
  }

  /** A former value, to look something up by. It must not be shown. */
  old(attribute: string): string {
    return textOf(this.resource.before[attribute]);
  }

  /** Every text passes through here on its way from the plan to the result. */
  disclose(text: string, attribute: string): string {
    if (this.secrets.occurIn(text)) throw new Undecided("sensitive", attribute);
    return text;
  }

  text(attribute: string): string {
    return this.disclose(textOf(planned(this.resource, attribute)), attribute);
  }

  /** A new resource goes by its address if its name is unknown or sensitive. */
  nameOrAddress(name: unknown): string {
    return typeof name === "string" && name !== "" && !this.secrets.occurIn(name) ? name : this.address;
  }

  say(phrase: string, action?: Edit["action"]): void {
    this.phrases.set(phrase, { action });
  }

  /** Describes a change of zones, as in `moves from eu-west-1c to eu-west-1a`. */
  sayZones(before: readonly string[], after: readonly string[]): void {
    const left = before.filter((zone) => !after.includes(zone)).sort();
    const added = after.filter((zone) => !before.includes(zone));
    const [from, to] = [left.join(" and "), added.join(" and ")];
    const isSingle = left.length === 1 && added.length === 1;
    if (from && to) this.phrases.set(`moves from ${from} to ${to}`, isSingle ? { zoneMove: { from, to } } : {});
    else if (from) this.say(`leaves ${from}`);
    else if (to) this.say(`extends to ${to}`);
  }

  doubt(reason: Unknown["reason"], ...attributes: string[]): void {
    this.unknowns.push({ reason, attributes });
  }

  /** Notes an effect that the plan and the snapshot together don't settle. */
  undetermined(detail: string, ...attributes: string[]): void {
    if (!this.unknowns.some((one) => one.detail === detail))
      this.unknowns.push({ reason: "undetermined", attributes, detail });
  }

  disrupt(description: string, ids: readonly string[], count = ids.length): void {
    if (ids.length > 0 && count > 0)
      this.disruptions.push({ description, machines: { ids, count: Math.min(count, ids.length) } });
  }

  /** @param store as the snapshot has it, if it does */
  loseData(store?: { readonly type: string; readonly name: string }): void {
    this.resources.push(store?.name ?? this.address);
    this.risks.push({
      ...identify("data-destroyed", store ? `${store.type}/${store.name}` : this.address, store?.name),
      severity: "high",
      says: store ? `${store.type} ${store.name} is destroyed with its data` : "stored data is destroyed",
      leads: "Whatever needs that data fails until it is restored.",
      fix: "If it only gets another address, add a moved block. Otherwise, make sure that nothing needs it or that it has a backup.",
    });
  }

  /** Why a resource that is destroyed or replaced is unavailable. */
  get destruction(): string {
    if (this.resource.action === "delete") return "is destroyed";
    return this.resource.createsFirst
      ? "is destroyed without waiting for its replacement to take over"
      : "is destroyed before its replacement is created";
  }
}

/** @throws Undecided if the snapshot doesn't have what the plan changes */
export function existing<T>(found: T | undefined): T {
  if (found === undefined) throw new Undecided("not-on-platform");
  return found;
}
