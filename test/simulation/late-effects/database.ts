import type { Clock } from "../../../runner/core/clock.ts";
import type { Happenings } from "../happenings.ts";

export interface DrawnDatabase {
  /** How long the primary is away before a replica takes over; may be infinite. */
  readonly failoverMs: number;
  /** How long a former primary still claims the role once it is connected again; may be infinite. */
  readonly stepsDownMs: number;
  /** How long a connected member then takes to replicate again; may be infinite. */
  readonly rejoinsMs: number;
  /** Whether a write is only acknowledged once a replica has it. */
  readonly isSynchronous: boolean;
  /** Whether the environment file has a health check. Without one, nobody can know whether a member has rejoined. */
  readonly hasHealthCheck: boolean;
}

/** `cut off`: clients reach it, but its peers don't. */
export type Reach = "connected" | "cut off" | "down";

interface DatabaseInput {
  readonly clock: Clock;
  readonly happenings: Happenings;
  /** Of the machines; a replacement has its predecessor's. The first is the primary. */
  readonly names: readonly string[];
  reachOf(name: string): Reach;
  tell(what: string): void;
}

interface Member {
  readonly name: string;
  state: "primary" | "replica" | "joining";
  isConnected: boolean;
  /** When its state or its connection last changed. */
  sinceMs: number;
  /** Only kept for a primary. */
  rows: string[];
}

/** Like Redis under Sentinel: clients stay with a former primary until it steps down, and drops what it took. */
export class SimulatedDatabase {
  /** The replicas that took over. */
  readonly promotions: { readonly name: string; readonly atMs: number }[] = [];
  readonly #drawn: DrawnDatabase;
  readonly #input: DatabaseInput;
  readonly #members: readonly Member[];
  readonly #acknowledged: string[] = [];
  /** The primary that the replicas follow, and how many of its rows they have. */
  #elected: Member;
  #replicated = 0;
  #usedByClients: Member;

  constructor(drawn: DrawnDatabase, input: DatabaseInput) {
    this.#drawn = drawn;
    this.#input = input;
    this.#members = input.names.map((name, index) => ({
      name,
      state: index === 0 ? "primary" : "replica",
      isConnected: true,
      sinceMs: 0,
      rows: [],
    }));
    this.#elected = this.#usedByClients = this.#members[0]!;
  }

  react(): void {
    const { failoverMs, stepsDownMs, rejoinsMs } = this.#drawn;
    for (const member of this.#members) {
      const isConnected = this.#input.reachOf(member.name) === "connected";
      if (isConnected !== member.isConnected) Object.assign(member, { isConnected, sinceMs: this.#input.clock.now() });
      if (member === this.#elected) {
        if (!isConnected) this.#after(member, failoverMs, () => this.#failOver());
      } else if (!isConnected) {
        if (member.state === "replica") this.#become(member, "joining");
      } else if (member.state === "primary") this.#after(member, stepsDownMs, () => this.#become(member, "joining"));
      else if (member.state === "joining") this.#after(member, rejoinsMs, () => this.#become(member, "replica"));
    }
  }

  /** Undefined if it doesn't answer. */
  stateOf(name: string): Member["state"] | undefined {
    return this.#input.reachOf(name) === "down" ? undefined : this.#members.find((one) => one.name === name)?.state;
  }

  /** @returns whether it was acknowledged */
  write(row: string): boolean {
    const server = this.#server();
    const isReplicated = server === this.#elected && server.isConnected;
    if (!server || (this.#drawn.isSynchronous && !isReplicated)) return false;
    server.rows.push(row);
    this.#acknowledged.push(row);
    if (isReplicated) this.#replicated = server.rows.length;
    return true;
  }

  /** Undefined without a primary. */
  read(): readonly string[] | undefined {
    return this.#server()?.rows;
  }

  lostWrites(): number {
    const kept = new Set(this.#elected.rows);
    return this.#acknowledged.filter((row) => !kept.has(row)).length;
  }

  pending(): string[] {
    return this.#members.flatMap((member) => {
      const state = this.stateOf(member.name);
      if (state === undefined) return [`${member.name} doesn't answer`];
      if (state === "primary" && member !== this.#elected) return [`${member.name} is a second primary`];
      return state === "joining" && this.#drawn.hasHealthCheck ? [`${member.name} has not rejoined`] : [];
    });
  }

  #server(): Member | undefined {
    const server = [this.#usedByClients, this.#elected].find(({ name }) => this.stateOf(name) === "primary");
    if (server) this.#usedByClients = server;
    return server;
  }

  #failOver(): void {
    const successor = this.#members.find(({ state }) => state === "replica");
    if (!successor) return;
    successor.rows = this.#elected.rows.slice(0, this.#replicated);
    this.#elected = successor;
    this.promotions.push({ name: successor.name, atMs: this.#input.clock.now() });
    this.#become(successor, "primary");
  }

  #become(member: Member, state: Member["state"]): void {
    Object.assign(member, { state, sinceMs: this.#input.clock.now() });
    this.#input.tell(`the database on ${member.name} is ${state}`);
  }

  /** Unless the member changes meanwhile. */
  #after(member: Member, delayMs: number, happen: () => void): void {
    const { name, state, sinceMs } = member;
    if (delayMs < Infinity)
      this.#input.happenings.later(`${state} ${name} ${sinceMs}`, delayMs, () => {
        if (member.sinceMs === sinceMs) happen();
      });
  }
}
