import { parseFaultId } from "../core/index.ts";
import type { Entry, EntryBodies } from "../journal/index.ts";
import { workOfOthers } from "../judging/index.ts";

/** A fault that rolls or repeats gets a region for this many steps, and one more for all the others. */
const mostSteps = 10;

/** The time during which a fault was in force. Times are Unix time in milliseconds. */
export interface FaultRegion {
  /** The id of the fault in the drill. */
  readonly fault: string;
  /** Which step of that fault it begins with, counted from 1. */
  readonly step: number;
  /** How many steps it covers. */
  readonly steps: number;
  readonly kind: string;
  readonly says: string;
  readonly fromMs: number;
  /** While it is in force, this is the same as `fromMs`. */
  readonly toMs: number;
  readonly state: "in-force" | "undone" | "not-undone" | "no-undo" | "failed";
}

/**
 * Follows a journal, and keeps a region for each fault that has touched the platform.
 * The times come from the journal, so a late delivery doesn't move them. If an undo fails, the region ends with the
 * run, or at a later undo by the watchdog or `recover`.
 */
export class FaultRegions {
  readonly #intents = new Map<string, EntryBodies["fault.intent"] & { readonly at: string }>();
  /** By the id of the fault or the step, in the order in which they began. */
  readonly #regions = new Map<string, FaultRegion>();
  readonly #stepCounts = new Map<string, number>();
  readonly #hasCrashed: boolean;

  /** @param hasCrashed the run may have died during an injection, so that an intent alone counts as a fault */
  constructor({ hasCrashed }: { readonly hasCrashed: boolean }) {
    this.#hasCrashed = hasCrashed;
  }

  /** @returns whether the entry has changed a region that should be shown at once */
  hear(entry: Entry): boolean {
    switch (entry.type) {
      case "fault.intent":
        if (entry.kind === workOfOthers.kind) return false;
        this.#intents.set(entry.fault, entry);
        return this.#hasCrashed && this.#begin(entry.fault, entry);
      case "fault.injected":
        return this.#begin(entry.fault, entry, Object.values(entry.hits ?? {}));
      case "fault.failed":
        return this.#begin(entry.fault, entry);
      case "fault.undone":
        return this.#end(
          entry.fault,
          entry,
          entry.leftToPlatform ? "no-undo" : entry.verified ? "undone" : "not-undone",
        );
      case "run.ended":
        for (const [id, { state }] of this.#regions)
          if (state === "in-force" || state === "not-undone") this.#end(id, entry, "not-undone");
        return true;
      default:
        return false;
    }
  }

  all(): FaultRegion[] {
    const shown = Map.groupBy(this.#regions.values(), ({ fault, step }) => `${fault}/${Math.min(step, mostSteps + 1)}`);
    return [...shown.values()].map((steps) => {
      const { toMs, state } = steps.at(-1)!;
      return { ...steps[0]!, steps: steps.length, toMs, state };
    });
  }

  /** A fault begins when its first destructive call is sent or, if no call is recorded, with its intent. */
  #begin(id: string, entry: Entry, hits: readonly (readonly [sentMs: number, returnedMs: number])[] = []): boolean {
    const intent = this.#intents.get(id);
    if (!intent) return false;
    const nowMs = Date.parse(entry.at);
    const sentMs = hits.reduce((first, [sent]) => Math.min(first, sent), entry.t);
    const fromMs = hits.length > 0 ? Math.floor(nowMs - (entry.t - sentMs)) : Date.parse(intent.at);
    const fault = parseFaultId(id).step?.fault ?? id;
    const step = this.#regions.get(id)?.step ?? (this.#stepCounts.get(fault) ?? 0) + 1;
    this.#stepCounts.set(fault, step);
    const { kind, says, undo } = intent;
    const state = undo ? "in-force" : entry.type === "fault.failed" ? "failed" : "no-undo";
    this.#regions.set(id, { fault, step, steps: 1, kind, says, fromMs, toMs: undo ? fromMs : nowMs, state });
    return step <= mostSteps + 1;
  }

  #end(id: string, { at }: Entry, state: FaultRegion["state"]): boolean {
    const region = this.#regions.get(id);
    if (!region) return false;
    this.#regions.set(id, { ...region, toMs: Date.parse(at), state });
    return region.step <= mostSteps + 1;
  }
}
