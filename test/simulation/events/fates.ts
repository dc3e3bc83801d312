export interface EventFate {
  readonly sentMs: number;
  /** When the harness got the acknowledgement; infinite if it never did. */
  ackedMs: number;
  /** When it was stored in each topic; more than once if it was republished. */
  readonly storedMs: ReadonlyMap<string, readonly number[]>;
  /** The topic of each copy that the brokers have lost since. */
  readonly goneFrom: string[];
}

/** The id of the harness's event that a text is about; undefined if there is none. */
export function eventIn(text: string): string | undefined {
  return /run-1\.[\w-]+\.\d+/.exec(text)?.[0];
}

/** Knows exactly what happens to the harness's events. */
export class EventFates {
  readonly #fates = new Map<string, EventFate & { readonly storedMs: Map<string, number[]> }>();

  /** When those were sent that lack a probe's number, and so can't be tracked. */
  readonly strange: number[] = [];

  all(): ReadonlyMap<string, EventFate> {
    return this.#fates;
  }

  sent(text: string, nowMs: number): void {
    const event = eventIn(text);
    if (event === undefined) this.strange.push(nowMs);
    else this.#fates.set(event, { sentMs: nowMs, ackedMs: Infinity, storedMs: new Map(), goneFrom: [] });
  }

  acked(text: string, nowMs: number): void {
    const fate = this.#fates.get(eventIn(text) ?? "");
    if (fate) fate.ackedMs = nowMs;
  }

  forgotten(topic: string, text: string): void {
    this.#fates.get(eventIn(text) ?? "")?.goneFrom.push(topic);
  }

  stored(topic: string, text: string, nowMs: number): void {
    const fate = this.#fates.get(eventIn(text) ?? "");
    fate?.storedMs.set(topic, [...(fate.storedMs.get(topic) ?? []), nowMs]);
  }
}
