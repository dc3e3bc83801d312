import { poolOf, shortName, type Target, type Volume } from "../core/index.ts";
import type { Detail, Milestone } from "../journal/index.ts";
import type { Activity, PlatformView } from "../platform/index.ts";

interface Poll {
  readonly askedMs: number;
  readonly seenMs: number;
}

interface PlatformHistoryInput {
  hit(): readonly Target[];
  milestone(milestone: Milestone): void;
}

interface Seen {
  readonly milestone: Milestone;
  /** When the last poll that showed this state started: any change came later. */
  askedMs: number;
  told: boolean;
}

type News = Omit<Milestone, "notYet" | "seen">;

/**
 * Turns polls into state changes. A change lies between the start of the last poll that showed the old state and
 * the arrival of the first that shows the new one.
 *
 * Recorded at once: instances with a role. Recorded once their target is hit, starting with their previous state:
 * groups, volumes, names.
 */
export class PlatformHistory {
  readonly #input: PlatformHistoryInput;
  readonly #seen = new Map<string, Seen>();
  readonly #old = new Set<string>();
  /** The previous poll of each kind: anything new didn't exist then. */
  readonly #previous = new Map<string, Poll>();
  /** By volume: the name of its machine, and the ids of all instances that it was attached to. */
  #dataVolumes = new Map<string, { readonly subject: string; readonly holders: Set<string> }>();
  #groupMembers = new Map<string, { group: string; subject: string }>();

  constructor(input: PlatformHistoryInput) {
    this.#input = input;
  }

  sawMachines(view: PlatformView): void {
    this.#learn(view);
    const saw = (id: string, news: News, wanted: boolean): void => this.#saw(news, id, "machines", view, wanted);
    for (const instance of view.instances) {
      const { id, name, state, roles, zone, group = poolOf(instance) } = instance;
      const subject = shortName(name);
      const wanted =
        roles.length > 0 ||
        this.#isHit((target) => target.id === id || (group !== undefined && (target.group ?? target.pool) === group));
      const detail = { id, zone, ...(group === undefined ? {} : { group }) };
      saw(id, { facet: "instance", subject, state, detail, source: "ec2" }, wanted);
    }
    const members = new Set<string>();
    for (const group of view.groups) {
      const subject = shortName(group.name);
      const wanted = this.#isHit((target) => target.group === group.name);
      for (const { instanceId, lifecycle, healthy } of group.members) {
        members.add(instanceId);
        this.#groupMembers.set(instanceId, { group: group.name, subject });
        const detail = { id: instanceId, healthy, group: group.name };
        const state = healthy ? lifecycle : `${lifecycle} unhealthy`;
        saw(instanceId, { facet: "group", subject, state, detail, source: "autoscaling" }, wanted);
      }
    }
    for (const [instanceId, { group, subject }] of this.#groupMembers) {
      if (members.has(instanceId)) continue;
      const wanted = this.#isHit((target) => target.group === group);
      const detail = { id: instanceId, group };
      saw(instanceId, { facet: "group", subject, state: "Removed", detail, source: "autoscaling" }, wanted);
    }
    this.#previous.set("machines", view);
  }

  sawVolumes(volumes: readonly Volume[], look: Poll): void {
    for (const { id, state, attachment } of volumes) {
      const known = this.#dataVolumes.get(id);
      if (known === undefined) continue;
      const { subject, holders } = known;
      const detail = { id, ...(attachment ? { instance: attachment.instanceId } : {}) };
      const wanted = this.#isHit((target) => holders.has(target.id));
      const now = attachment?.state ?? state;
      this.#saw({ facet: "volume", subject, state: now, detail, source: "ec2" }, id, "volumes", look, wanted);
    }
    this.#previous.set("volumes", look);
  }

  sawActivities(activities: readonly Activity[], look: Poll): void {
    const first = !this.#previous.has("activities");
    for (const { id, group, status, description, cause, statusMessage, startedAtMs, endedAtMs } of activities) {
      if (first) this.#old.add(id);
      if (this.#old.has(id)) continue;
      const detail: Detail = {
        id,
        group,
        description,
        cause,
        startedAt: startedAtMs,
        ...(endedAtMs === undefined ? {} : { endedAt: endedAtMs }),
        ...(statusMessage === undefined ? {} : { message: statusMessage }),
      };
      const wanted = this.#isHit((target) => target.group === group);
      const news = {
        facet: "group",
        subject: shortName(group),
        state: `activity: ${status}`,
        detail,
        source: "autoscaling",
      } as const;
      this.#saw(news, `activity ${id}`, "activities", look, wanted);
    }
    this.#previous.set("activities", look);
  }

  hostNames(): string[] {
    return [
      ...new Set(
        this.#input.hit().flatMap(({ host, roles }) => (host !== undefined && roles.length > 0 ? [host] : [])),
      ),
    ];
  }

  sawAddresses(name: string, addresses: readonly string[], look: Poll): void {
    const state = addresses.join(", ") || "none";
    const news: News = { facet: "dns", subject: shortName(name), state, detail: { name }, source: "dns" };
    this.#saw(news, name, `dns ${name}`, look, true);
    this.#previous.set(`dns ${name}`, look);
  }

  /** Remembers which data volumes belong to whom, for when their machines are gone. */
  #learn({ instances }: PlatformView): void {
    for (const { id: holder, name, volumes } of instances) {
      for (const { id, deleteOnTermination } of volumes) {
        if (deleteOnTermination) continue;
        const holders = this.#dataVolumes.get(id)?.holders ?? new Set();
        this.#dataVolumes.set(id, { subject: shortName(name), holders: holders.add(holder) });
      }
    }
  }

  #isHit(concerns: (target: Target) => boolean): boolean {
    return this.#input.hit().some(concerns);
  }

  #saw(news: News, thing: string, kind: string, look: Poll, wanted: boolean): void {
    const key = `${news.facet} ${thing}`;
    let seen = this.#seen.get(key);
    if (seen && isSame(seen.milestone, news)) {
      seen.askedMs = look.askedMs;
    } else {
      const notYet = seen?.askedMs ?? this.#previous.get(kind)?.askedMs ?? null;
      seen = { milestone: { ...news, notYet, seen: look.seenMs }, askedMs: look.askedMs, told: false };
      this.#seen.set(key, seen);
    }
    if (!wanted || seen.told) return;
    seen.told = true;
    this.#input.milestone(seen.milestone);
  }
}

/** Only the state counts as a change, and a volume's instance: an activity's end and cause change on their own. */
function isSame(before: Milestone, { state, detail }: Pick<Milestone, "state" | "detail">): boolean {
  return before.state === state && before.detail?.["instance"] === detail?.["instance"];
}
