import { writeRecord, type Clock, type Mask } from "../core/index.ts";
import type { GrafanaSettings } from "../environment/index.ts";
import type { Entry, EntryBodies } from "../journal/index.ts";
import { deliver, withinGrace, type Call } from "./delivery.ts";
import { FaultRegions } from "./fault-regions.ts";
import { annotationOf, saveAnnotation } from "./grafana.ts";
import type { NoticeWords } from "./notice.ts";

/** Keeps the annotations in each Grafana equal to a run's faults, in the background. */
export interface Annotator {
  /** Takes each entry of the journal. Never throws, and returns at once. */
  onEntry(entry: Entry): void;
  /**
   * Sends what is still missing, and gives up after a few seconds.
   *
   * @returns one result for each Grafana, or none if no fault was injected
   */
  finish(): Promise<EntryBodies["notification"][]>;
}

interface AnnotatorOptions {
  readonly grafanas: Readonly<Record<string, GrafanaSettings>>;
  readonly clock: Clock;
  readonly mask: Mask;
  readonly words: NoticeWords;
  readonly call: Call;
  /** The entries are those of a run that somebody else is cleaning up after. */
  readonly hasCrashed: boolean;
}

export function createAnnotator({ grafanas, clock, mask, words, call, hasCrashed }: AnnotatorOptions): Annotator {
  const regions = new FaultRegions({ hasCrashed });
  const givingUp = new AbortController();
  let started: EntryBodies["run.started"] | undefined;

  const receivers = Object.entries(grafanas).map((grafana) => {
    const to = `grafana ${grafana[0]}`;
    const saved = new Set<string>();
    let latest = Promise.resolve("delivered");
    let isQueued = false;

    /** Stops at the first failure. What is left is sent with the next change, or at the end. */
    const sendChanges = async (): Promise<string> => {
      isQueued = false;
      for (const region of regions.all()) {
        const version = JSON.stringify(region);
        if (!started || saved.has(version)) continue;
        const annotation = annotationOf(region, started, words);
        const save = (signal: AbortSignal) =>
          writeRecord(annotation, mask, (safe) => saveAnnotation(safe, grafana, call, signal));
        const outcome = await deliver(to, save, clock, givingUp.signal);
        if (outcome !== "delivered") return outcome;
        saved.add(version);
      }
      return "delivered";
    };
    /** At most one update waits behind the one that is under way, so a slow Grafana builds up no backlog. */
    const update = (): void => {
      if (!isQueued) latest = latest.then(sendChanges);
      isQueued = true;
    };
    return { update, result: async () => ({ to, about: "faults" as const, outcome: await latest }) };
  });
  const updateAll = (): void => receivers.forEach(({ update }) => update());

  return {
    onEntry(entry) {
      if (entry.type === "run.started") started = entry;
      if (regions.hear(entry)) updateAll();
    },
    async finish() {
      if (regions.all().length === 0) return [];
      return withinGrace(Promise.all(receivers.map(({ result }) => result())), clock, givingUp);
    },
  };
}
