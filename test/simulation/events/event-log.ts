import { ExpectedError } from "../../../runner/core/errors.ts";
import type { Clock } from "../../../runner/core/clock.ts";
import type { SimulatedProcess } from "../process.ts";
import type { Sabotage } from "../sabotage.ts";
import { EventConnection } from "./connection.ts";
import { ConsumerGroup } from "./consumer-group.ts";
import { Consumers, type Service } from "./consumers.ts";
import { Containers, type ContainersInput } from "./containers.ts";
import { EventFates, type EventFate } from "./fates.ts";
import { SimulatedStream, type StoredEvent, type Taken } from "./stream.ts";

interface EventsInput extends ContainersInput {
  readonly clock: Clock;
  readonly sabotage: Pick<Sabotage, "has">;
  tell(what: string): void;
}

/** StatefulSet `nats` in namespace `events`. */
export const brokerSet = { namespace: "events", name: "nats", replicas: 3 } as const;
const brokers = Array.from({ length: brokerSet.replicas }, (_, index) => `${brokerSet.name}-${index}`);
/** A topic's prefix names its stream. Each stream starts with a different leader. */
const streams = ["payments", "ledger", "notifications", "orders"];

/** As in the lab; each is its own consumer group. */
const services: readonly Service[] = [
  { app: "ledger", reads: "payments.made", tells: "ledger.booked", everyMs: 500 },
  { app: "notifications", reads: "ledger.booked", tells: "notifications.sent", everyMs: 50 },
];

/** Brokers and consumers, all of them pods. Knows the fate of each of the harness's events. */
export class SimulatedEvents {
  readonly #input: EventsInput;
  readonly #containers: Containers;
  readonly #fates = new EventFates();
  readonly #streams: ReadonlyMap<string, SimulatedStream>;
  readonly #consumers: readonly {
    readonly service: Service;
    readonly group: ConsumerGroup;
    readonly pods: Consumers;
  }[];
  readonly #connections: EventConnection[] = [];

  constructor(input: EventsInput) {
    const { clock, sabotage, tell } = input;
    this.#input = input;
    this.#containers = new Containers(input);
    this.#streams = new Map(
      streams.map((name, index) => {
        const keepers = sabotage.has("broker-unreplicated")
          ? [brokers[index % brokers.length]!]
          : [...brokers.slice(index), ...brokers.slice(0, index)];
        return [
          name,
          new SimulatedStream({
            name,
            clock,
            brokers: keepers,
            tell,
            brokerNow: (broker) => this.#brokerNow(broker),
            stored: (event) => this.#stored(event),
            forgotten: (events) => {
              for (const { group } of this.#consumers) group.forget(events);
              for (const { topic, text } of events) this.#fates.forgotten(topic, text);
            },
            elected: () => this.#wake(),
          }),
        ];
      }),
    );
    this.#consumers = services.map((service) => {
      const group = new ConsumerGroup();
      const pods = new Consumers({
        service,
        group,
        containers: this.#containers,
        clock,
        sabotage,
        isServed: () => this.#streamOf(service.reads).hasLeader(),
        publish: (event, done) => this.#streamOf(event.topic).append(event, done),
      });
      return { service, group, pods };
    });
  }

  fates(): ReadonlyMap<string, EventFate> {
    return this.#fates.all();
  }

  /** When the harness sent events that belong to no probe. */
  strange(): readonly number[] {
    return this.#fates.strange;
  }

  react(): void {
    for (const stream of this.#streams.values()) stream.changed();
    for (const { pods } of this.#consumers) pods.react();
    for (const connection of this.#connections) connection.changed();
  }

  connect(process: SimulatedProcess): EventConnection {
    const connection = new EventConnection({
      process,
      brokers,
      fates: this.#fates,
      standingOf: (broker) => this.#containers.broker(broker, brokerSet.namespace)?.standing ?? "ended",
      streamOf: (topic) => this.#streamOf(topic),
      backlog: (topic, group) => {
        const { backlog, total } = this.#groupOf(topic, group);
        return { waiting: backlog, position: total - backlog };
      },
      streams: this.#streams,
      append: (event: StoredEvent, done: (taken: Taken) => void) => this.#streamOf(event.topic).append(event, done),
    });
    this.#connections.push(connection);
    return connection;
  }

  #brokerNow(broker: string): { disk: string; works: boolean } | undefined {
    const now = this.#containers.broker(broker, brokerSet.namespace);
    return now && { disk: now.disk, works: now.standing === "runs" };
  }

  #streamOf(topic: string): SimulatedStream {
    const stream = this.#streams.get(topic.split(".")[0]!);
    if (!stream) throw new ExpectedError(`no stream keeps the topic ${topic}`);
    return stream;
  }

  #groupOf(topic: string, name: string): ConsumerGroup {
    const found = this.#consumers.find(({ service }) => service.reads === topic && service.app === name);
    if (!found) throw new ExpectedError(`the topic ${topic} has no consumer group ${name}`);
    return found.group;
  }

  #stored(event: StoredEvent): void {
    this.#fates.stored(event.topic, event.text, this.#input.clock.now());
    for (const { service, group } of this.#consumers) if (service.reads === event.topic) group.add(event);
    this.#wake();
  }

  #wake(): void {
    for (const { pods } of this.#consumers) pods.wake();
    for (const connection of this.#connections) connection.follow();
  }
}
