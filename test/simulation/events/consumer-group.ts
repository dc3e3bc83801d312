import type { StoredEvent } from "./stream.ts";

/**
 * The events of a topic, shared out among the members of a group: each key has one of them, so that its events keep
 * their order. What was taken and not acknowledged comes again when its member is gone.
 */
export class ConsumerGroup {
  #waiting: StoredEvent[] = [];
  readonly #inHand = new Map<string, readonly StoredEvent[]>();

  /** How many are not worked off. */
  get backlog(): number {
    return [...this.#inHand.values()].reduce((sum, { length }) => sum + length, this.#waiting.length);
  }

  add(event: StoredEvent): void {
    this.#waiting.push(event);
  }

  /** No broker has these any more. */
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

  /** A member has dealt with all that it has in hand. One that was given up meanwhile has nothing to say. */
  acknowledge(member: string): void {
    if (this.has(member)) this.#inHand.set(member, []);
  }

  /** The next events of a member's keys; none of a key that another member still has in hand. */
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
