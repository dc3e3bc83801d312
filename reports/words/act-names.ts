import type { Entry } from "../../runner/journal/index.ts";

/** Names a run's actions, such as `fault zone` or `response shift`, from the journal entries it has been given. */
export class ActNames {
  readonly #responses = new Set<string>();

  hear(entry: Entry): void {
    if (entry.type === "fault.intent" && entry.respondsTo !== undefined) this.#responses.add(entry.fault);
  }

  called(fault: string): string {
    return `${this.#responses.has(fault) ? "response" : "fault"} ${fault}`;
  }
}
