import { randomUUID } from "node:crypto";
import type { Scenario } from "../../../scenarios/schema.ts";
import type { Clock, Mask } from "../../core/index.ts";
import type { Journal, JournalWords, ShadowDifference } from "../../journal/index.ts";
import { rawWindow } from "../../judging/index.ts";
import { partsOf, type LoadPart } from "../../planning/index.ts";
import { mostHeard, type Compared, type Difference, type HeardAnswer, type World } from "../../platform/index.ts";
import type { RunningStream } from "../ask-repeatedly.ts";
import { arrivalsAt, startOpenLoop, type OpenLoopOptions } from "./open-loop.ts";

/** Loads aren't judged, so coarse windows are enough. */
const windowMs = 1_000;

export interface LoadsInput {
  readonly scenario: Pick<Scenario, "load">;
  readonly world: World;
  readonly journal: Journal;
  readonly words: JournalWords;
  readonly clock: Clock;
  readonly share?: OpenLoopOptions["share"];
  blind(fromMs: number, toMs: number): void;
}

/**
 * Each endpoint gets its weighted share of the rate. Copies for a shadow have their own loop and connections, so that a
 * slow shadow never delays the originals. Returns a function that stops the loads.
 *
 * @throws ExpectedError when a load can't be sent at all
 */
export async function startLoads(input: LoadsInput): Promise<() => Promise<void>> {
  const { scenario, world, words, clock } = input;
  const parts = Object.entries(scenario.load ?? {}).flatMap(([name, one]) => partsOf(name, one));
  if (parts.length === 0) return async () => {};
  const http = await world.http();
  const senders = parts.map((part) => {
    const seed = part.copy && randomUUID();
    const sender = http.sender(part.spec, part.copy !== undefined, seed);
    return { part, sender, copy: part.copy && http.sender(part.copy, true, seed) };
  });
  for (const one of senders.flatMap(({ sender, copy }) => [sender, copy])) await one?.ready?.();
  const startAtMs = clock.now();
  const stops = senders.map(({ part, sender, copy }) => {
    if (!copy) {
      const only = startPart(input, part, { sender, startAtMs });
      return () => only.stop();
    }
    const comparison = new Comparison({ normalise: part.normalise, mask: world.mask, patterns: world.patterns, words });
    const first = startPart(input, part, {
      sender,
      startAtMs,
      settled: (n, _, answer) => comparison.settled("first", n, answer),
    });
    const second = startPart(
      input,
      part,
      { sender: copy, startAtMs, settled: (n, _, answer) => comparison.settled("copy", n, answer) },
      comparison,
    );
    return async () => {
      await first.stop();
      await second.stop();
      await comparison.finished();
      recordCompared(input, part, comparison);
    };
  });
  return async () => {
    for (const stop of stops) await stop();
  };
}

/** @param comparison for copies: its findings are recorded with each of their windows */
function startPart(
  input: LoadsInput,
  part: LoadPart,
  own: Pick<OpenLoopOptions, "sender" | "startAtMs" | "settled">,
  comparison?: Comparison,
): RunningStream {
  const { journal, clock, blind, share } = input;
  const { load, endpoint, perSecond, rampMs, timeoutMs } = part;
  return startOpenLoop({
    ...own,
    arrivals: arrivalsAt(perSecond, rampMs),
    share,
    // Every window must have a request.
    windowMs: Math.max(windowMs, 1_000 / perSecond),
    timeoutMs,
    clock,
    record: (window) => {
      const at = (ms: number): number => journal.runTime(ms);
      journal.append("load", {
        load,
        endpoint,
        ...(comparison ? { shadow: true } : {}),
        start: at(window.fromMs),
        end: at(window.endMs),
        requests: rawWindow(window, at),
      });
      if (comparison) recordCompared(input, part, comparison);
    },
    blind,
  });
}

function recordCompared({ journal }: LoadsInput, { load, endpoint }: LoadPart, comparison: Comparison): void {
  const compared = comparison.take();
  if (compared.same + compared.different + compared.unanswered > 0)
    journal.append("shadow", { load, endpoint, ...compared });
}

interface ComparisonOptions {
  /** Regular expressions whose matches are removed from both bodies. */
  readonly normalise: readonly string[];
  readonly mask: Pick<Mask, "text">;
  readonly patterns: World["patterns"];
  readonly words: Pick<JournalWords, "difference">;
}

type Bodies = readonly [first: string, copy: string];

const mostTold = 5;
/** How many characters of a differing body are shown, and how many of them come before the difference. */
const shown = { all: 40, before: 8 } as const;

/** Compares the answers to requests with those to their copies, in whichever order they come. */
export class Comparison {
  readonly #options: ComparisonOptions;
  /** Counted in order of arrival, however long one takes: the first few are recorded. */
  #counted = Promise.resolve();
  /** Answers whose counterpart is still in flight; the deadline bounds their number. */
  readonly #waiting = new Map<number, { readonly of: "first" | "copy"; readonly answer: HeardAnswer | undefined }>();
  #same = 0;
  #different = 0;
  #unanswered = 0;
  #told: Difference[] = [];
  #toldBefore = 0;

  constructor(options: ComparisonOptions) {
    this.#options = options;
  }

  /** @param answer undefined when there was none in time */
  settled(of: "first" | "copy", n: number, answer: HeardAnswer | undefined): void {
    const other = this.#waiting.get(n);
    if (!other) {
      this.#waiting.set(n, { of, answer });
      return;
    }
    this.#waiting.delete(n);
    const [first, copy] = of === "first" ? [answer, other.answer] : [other.answer, answer];
    if (!first || !copy) this.#unanswered += 1;
    else {
      const bodies: Bodies = [first.body, copy.body];
      const normalised =
        first.status === copy.status && first.body !== copy.body ? this.#normalised(bodies) : Promise.resolve(bodies);
      this.#counted = this.#counted.then(async () => {
        if (first.status === copy.status)
          await this.#count(n, bodies, await normalised, first.isPrivate ?? copy.isPrivate);
        else this.#differ(n, { code: "status", statuses: [first.status, copy.status] });
      });
    }
  }

  async finished(): Promise<void> {
    await this.#counted;
  }

  take(): Compared {
    const taken = { same: this.#same, different: this.#different, unanswered: this.#unanswered, told: this.#told };
    this.#toldBefore += this.#told.length;
    this.#same = this.#different = this.#unanswered = 0;
    this.#told = [];
    return taken;
  }

  #differ(n: number, found: ShadowDifference): void {
    this.#different += 1;
    if (this.#isTold()) this.#told.push({ n, what: this.#options.words.difference(found) });
  }

  #isTold(): boolean {
    return this.#toldBefore + this.#told.length < mostTold;
  }

  /** @param normalised undefined on timeout */
  async #count(n: number, bodies: Bodies, normalised: Bodies | undefined, isPrivate = false): Promise<void> {
    if (!normalised) this.#unanswered += 1;
    else if (normalised[0] === normalised[1]) this.#same += 1;
    else this.#differ(n, this.#isTold() ? await this.#whatDiffers(bodies, isPrivate) : { code: "body" });
  }

  /** @returns undefined on timeout */
  async #normalised(bodies: Bodies): Promise<Bodies | undefined> {
    const { normalise } = this.#options;
    if (normalise.length === 0) return bodies;
    const patterns = await this.#options.patterns();
    const [first, copy] = await Promise.all([
      patterns.without(normalise, bodies[0]),
      patterns.without(normalise, bodies[1]),
    ]);
    return first === undefined || copy === undefined ? undefined : [first, copy];
  }

  /** Secrets are masked in the whole bodies first: a fragment of one couldn't be recognised. */
  async #whatDiffers(bodies: Bodies, isPrivate: boolean): Promise<ShadowDifference> {
    const { mask } = this.#options;
    const masked = await this.#normalised([mask.text(bodies[0]), mask.text(bodies[1])]);
    if (!masked) return { code: "body" };
    const [first, copy] = masked;
    if (first === copy) return { code: "masked" };
    let at = 0;
    while (first[at] === copy[at]) at += 1;
    // If one is private, the other has much the same data. The cut may have split a secret.
    if (isPrivate || bodies.some((body) => body.length >= mostHeard)) return { code: "body", index: at };
    return { code: "body", index: at, excerpts: [around(first, at), around(copy, at)] };
  }
}

function around(text: string, at: number): string {
  const from = Math.max(0, at - shown.before);
  const part = text.slice(from, from + shown.all).toWellFormed();
  return `${from > 0 ? "…" : ""}${part}${from + shown.all < text.length ? "…" : ""}`;
}
