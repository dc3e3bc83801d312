import type { StoredEvent } from "./stream.ts";

/**
 * Shares a topic's events among a group's members by key, so that each key keeps its order. Unacknowledged events are
 * redelivered when their member is gone.
 */
export class ConsumerGroup {
  #waiting: StoredEvent[] = [];
  readonly #inHand = new Map<string, readonly StoredEvent[]>();

  /** How many events were ever added. */
  total = 0;

  /** How many events are unprocessed. */
  get backlog(): number {
    return [...this.#inHand.values()].reduce((sum, { length }) => sum + length, this.#waiting.length);
  }

  add(event: StoredEvent): void {
    this.total += 1;
    this.#waiting.push(event);
  }

  /** For events that no broker has any more. */
  forget(events: ReadonlySet<StoredEvent>): void {
    this.#waiting = this.#waiting.filter((event) => !events.has(event));
  }

  has(member: string): boolean {
    return this.#inHand.has(member);
  }

  join(member: string): void {
    if (!this.has(member)) this.#inHand.set(member, []);
  }

  leave(member: string): void {
    this.#waiting.unshift(...(this.#inHand.get(member) ?? []));
    this.#inHand.delete(member);
  }

  /** Acknowledges a member's whole batch; ignored if the member has timed out. */
  acknowledge(member: string): void {
    if (this.has(member)) this.#inHand.set(member, []);
  }

  /** The next events of a member's keys, except keys that another member still holds. */
  take(member: string, most: number): readonly StoredEvent[] {
    if (!this.has(member) || this.#waiting.length === 0) return [];
    const members = [...this.#inHand.keys()].sort();
    const held = new Set(
      [...this.#inHand].flatMap(([other, events]) => (other === member ? [] : events.map(({ key }) => key))),
    );
    const taken: StoredEvent[] = [];
    const left: StoredEvent[] = [];
    for (const event of this.#waiting) {
      const isOwn = members[placeOf(event.key) % members.length] === member && !held.has(event.key);
      (isOwn && taken.length < most ? taken : left).push(event);
    }
    this.#waiting = left;
    this.#inHand.set(member, taken);
    return taken;
  }
}

function placeOf(key: string): number {
  return [...key].reduce((sum, character) => sum + character.charCodeAt(0), 0);
}
