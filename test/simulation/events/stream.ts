import type { Clock } from "../../../runner/core/clock.ts";
import type { PartitionState } from "../../../runner/platform/events/event-log.ts";

export interface StoredEvent {
  readonly topic: string;
  readonly key: string;
  readonly text: string;
}

/** `lost`: the leader is gone and nobody answers, though the event may have been stored. */
export type Taken = "stored" | "no leader" | "lost";

interface BrokerNow {
  /** An id; a different disk is empty. */
  readonly disk: string;
  /** Whether it runs and is reachable. */
  readonly works: boolean;
}

interface StreamInput {
  readonly name: string;
  readonly clock: Clock;
  /** The first is the initial leader. */
  readonly brokers: readonly string[];
  /** Undefined while there is no such broker. */
  brokerNow(broker: string): BrokerNow | undefined;
  tell(what: string): void;
  /** Called when a majority has it. */
  stored(event: StoredEvent): void;
  /** Called for stored events that no disk has any more. */
  forgotten(events: ReadonlySet<StoredEvent>): void;
  elected(): void;
}

interface Replica {
  readonly broker: string;
  disk: string | undefined;
  /** How many events it has, from the first on. */
  length: number;
}

/** From losing a leader to having the next. */
const electionMs = 5_000;
/** The replication round trip. */
const roundMs = 1;

/** A replicated stream: the leader takes events, and one counts as stored once a majority has it. */
export class SimulatedStream {
  readonly #input: StreamInput;
  readonly #replicas: readonly Replica[];
  /** The leader's log, of which only a prefix is stored. */
  readonly #events: StoredEvent[] = [];
  #stored = 0;
  #leader: Replica | undefined;
  /** Publishers that wait until this many events are stored. */
  #waiting: { readonly upTo: number; readonly done: (taken: Taken) => void }[] = [];
  #isElecting = false;
  #isCopying = false;

  constructor(input: StreamInput) {
    this.#input = input;
    this.#replicas = input.brokers.map((broker) => ({ broker, disk: input.brokerNow(broker)?.disk, length: 0 }));
    this.#leader = this.#replicas[0];
  }

  get length(): number {
    return this.#stored;
  }

  at(index: number): StoredEvent {
    return this.#events[index]!;
  }

  hasLeader(): boolean {
    return this.#leader !== undefined;
  }

  state(): PartitionState {
    const { brokers, brokerNow } = this.#input;
    const current = this.#leader ? this.#majority().filter(({ length }) => length >= this.#stored) : [];
    return {
      leader: this.#leader?.broker,
      replicas: brokers,
      inSync: current.map(({ broker }) => broker),
      offline: brokers.filter((broker) => !brokerNow(broker)?.works),
    };
  }

  append(event: StoredEvent, done: (taken: Taken) => void): void {
    if (!this.#leader) return done("no leader");
    this.#waiting.push({ upTo: this.#events.push(event), done });
    this.#copy();
  }

  changed(): void {
    const { brokerNow, tell, name, clock } = this.#input;
    for (const replica of this.#replicas) {
      const disk = brokerNow(replica.broker)?.disk ?? replica.disk;
      if (disk !== replica.disk) Object.assign(replica, { disk, length: 0 });
    }
    const there = this.#majority();
    if (this.#leader && !there.includes(this.#leader)) {
      tell(`stream ${name} loses its leader ${this.#leader.broker}`);
      this.#leader = undefined;
      for (const { done } of this.#waiting.splice(0)) done("lost");
    }
    if (!this.#leader && there.length > 0 && !this.#isElecting) {
      this.#isElecting = true;
      clock.schedule(clock.now() + electionMs, () => {
        this.#isElecting = false;
        this.#elect();
      });
    }
    this.#copy();
  }

  /** The connected replicas, if they are a majority; none otherwise. */
  #majority(): readonly Replica[] {
    const there = this.#replicas.filter(({ broker }) => this.#input.brokerNow(broker)?.works);
    return there.length > this.#replicas.length / 2 ? there : [];
  }

  /** The longest log wins. Whatever others have beyond it is dropped, even if they return later. */
  #elect(): void {
    const [leader] = this.#majority().toSorted((a, b) => b.length - a.length);
    if (!leader) return;
    this.#leader = leader;
    const forgotten = new Set(this.#events.splice(leader.length).slice(0, Math.max(0, this.#stored - leader.length)));
    this.#stored = Math.min(this.#stored, leader.length);
    for (const replica of this.#replicas) replica.length = Math.min(replica.length, leader.length);
    this.#input.tell(
      `stream ${this.#input.name} is led by ${leader.broker}${forgotten.size > 0 ? `, which knows nothing of ${forgotten.size} events` : ""}`,
    );
    if (forgotten.size > 0) this.#input.forgotten(forgotten);
    this.#copy();
    this.#input.elected();
  }

  /** Copies the leader's log to the reachable replicas. */
  #copy(): void {
    const { clock } = this.#input;
    const leader = this.#leader;
    const upTo = this.#events.length;
    if (!leader || this.#isCopying || this.#majority().every(({ length }) => length === upTo)) return;
    this.#isCopying = true;
    clock.schedule(clock.now() + roundMs, () => {
      this.#isCopying = false;
      if (this.#leader === leader) {
        for (const replica of this.#majority()) replica.length = upTo;
        this.#store();
      }
      this.#copy();
    });
  }

  #store(): void {
    const most = this.#replicas.map(({ length }) => length).toSorted((a, b) => b - a)[
      Math.floor(this.#replicas.length / 2)
    ]!;
    while (this.#stored < most) this.#input.stored(this.#events[this.#stored++]!);
    while (this.#waiting[0] && this.#waiting[0].upTo <= this.#stored) this.#waiting.shift()!.done("stored");
  }
}
