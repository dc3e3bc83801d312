import type { Clock } from "../../../runner/core/clock.ts";
import { Happenings } from "../happenings.ts";
import type { Sabotage } from "../sabotage.ts";
import type { ConsumerGroup } from "./consumer-group.ts";
import type { Container, Containers } from "./containers.ts";
import { eventIn } from "./fates.ts";
import type { StoredEvent, Taken } from "./stream.ts";

/** A service that processes each event of a topic and publishes one to another. */
export interface Service {
  readonly app: string;
  readonly reads: string;
  readonly tells: string;
  /** The time from taking events to processing them. */
  readonly everyMs: number;
}

interface ConsumersInput {
  readonly service: Service;
  readonly group: ConsumerGroup;
  readonly containers: Containers;
  readonly clock: Clock;
  readonly sabotage: Pick<Sabotage, "has">;
  /** Whether the group can take events, and acknowledge them. */
  isServed(): boolean;
  publish(event: StoredEvent, done: (taken: Taken) => void): void;
}

const mostInHand = 100;
const againMs = 250;
/** After this much silence, a member's batch goes to others. */
const givenUpAfterMs = 5_000;

/** The pods of a service. Each acknowledges its batch once all of it is processed. */
export class Consumers {
  readonly #input: ConsumersInput;
  readonly #happenings: Happenings;
  readonly #known = new Map<string, Container>();
  /** Those that had nothing to take. */
  #idle: Container[] = [];
  /** Work that waits for paused processes. */
  #held: (() => void)[] = [];

  constructor(input: ConsumersInput) {
    this.#input = input;
    this.#happenings = new Happenings(input.clock, () => this.react());
  }

  react(): void {
    const { service, group, containers } = this.#input;
    for (const container of containers.of(service.app)) {
      if (this.#known.has(container.id)) continue;
      this.#known.set(container.id, container);
      this.#idle.push(container);
    }
    for (const container of this.#known.values()) {
      const { id } = container;
      const standing = containers.standingOf(container);
      if (standing === "runs") group.join(id);
      else if (group.has(id))
        this.#happenings.later(
          id,
          givenUpAfterMs,
          () => void (containers.standingOf(container) === "runs" || group.leave(id)),
        );
      else if (standing === "ended") this.#known.delete(id);
    }
    for (const again of this.#held.splice(0)) again();
    this.wake();
  }

  wake(): void {
    if (!this.#input.isServed()) return;
    for (const container of this.#idle.splice(0)) this.#when(container, () => this.#take(container));
  }

  #take(container: Container): void {
    const { group, sabotage, service } = this.#input;
    const batch = group.take(container.id, mostInHand);
    if (batch.length === 0) return void this.#idle.push(container);
    if (sabotage.has("consumer-acks-early")) group.acknowledge(container.id);
    this.#after(container, service.everyMs, () => this.#dealWith(container, batch));
  }

  #dealWith(container: Container, [event, ...others]: readonly StoredEvent[]): void {
    const { group, sabotage, service, publish } = this.#input;
    if (!event) {
      group.acknowledge(container.id);
      this.#idle.push(container);
      return this.wake();
    }
    // It is retried for ever.
    if (eventIn(event.text) === undefined && sabotage.has("consumer-retries-forever")) return;
    if (eventIn(event.text) === undefined) return this.#dealWith(container, others);
    publish({ ...event, topic: service.tells }, (taken) => {
      if (taken === "stored") this.#when(container, () => this.#dealWith(container, others));
      else this.#after(container, againMs, () => this.#dealWith(container, [event, ...others]));
    });
  }

  #after(container: Container, afterMs: number, then: () => void): void {
    const { clock } = this.#input;
    clock.schedule(clock.now() + afterMs, () => this.#when(container, then));
  }

  /** At once, or when the container resumes; never if it has ended. */
  #when(container: Container, then: () => void): void {
    const standing = this.#input.containers.standingOf(container);
    if (standing === "runs") then();
    else if (standing === "silent") this.#held.push(() => this.#when(container, then));
  }
}
