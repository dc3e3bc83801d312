/** What became of an event that the harness has sent. */
export interface EventFate {
  readonly sentMs: number;
  /** When the harness heard that it was stored; infinite when it never did. */
  ackedMs: number;
  /** When it was stored in each topic: more than once where somebody has told of it again. */
  readonly storedMs: ReadonlyMap<string, readonly number[]>;
}

/** The harness numbers its events: which of them a text is about, undefined where it is none. */
export function eventIn(text: string): string | undefined {
  return /run-1\.[\w-]+\.\d+/.exec(text)?.[0];
}

/** Knows to the moment what becomes of the harness's events, whoever deals with them. */
export class EventFates {
  readonly #fates = new Map<string, EventFate & { readonly storedMs: Map<string, number[]> }>();

  /** How many were sent that no probe has numbered: it can't hear of them again. */
  strange = 0;

  all(): ReadonlyMap<string, EventFate> {
    return this.#fates;
  }

  sent(text: string, nowMs: number): void {
    const event = eventIn(text);
    if (event === undefined) this.strange += 1;
    else this.#fates.set(event, { sentMs: nowMs, ackedMs: Infinity, storedMs: new Map() });
  }

  acked(text: string, nowMs: number): void {
    const fate = this.#fates.get(eventIn(text) ?? "");
    if (fate) fate.ackedMs = nowMs;
  }

  stored(topic: string, text: string, nowMs: number): void {
    const fate = this.#fates.get(eventIn(text) ?? "");
    fate?.storedMs.set(topic, [...(fate.storedMs.get(topic) ?? []), nowMs]);
  }
}
