import { waitingInWords } from "../../reports/words/endings.ts";
import type { KindTraits } from "../../runner/core/index.ts";
import { runNoteSchema, valueOf, type Entry, type Trouble } from "../../runner/journal/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";

const firstAfterMs = 5_000;
const repeatEveryMs = 30_000;

/** Follows a run's journal, and says why its command hasn't started yet, or why the run goes on after it. */
export function explainWaiting(
  { probes: written, baseline, recovery }: Pick<Scenario, "probes" | "baseline" | "recovery">,
  say: (line: string) => void,
): (entry: Entry) => void {
  const troubles = new Map<string, Trouble>();
  /** By stream: the errors of its requests that have not been shown yet. */
  const errors = new Map<string, string[]>();
  let [lagMs, nextMs, deadlineMs] = [0, Infinity, 0];
  let probes = written;
  let kinds: KindTraits | undefined;
  return (entry) => {
    if (entry.type === "run.started") {
      kinds = entry.kinds;
      probes = entry.scenario.probes;
    } else if (entry.type === "note") {
      const fact = runNoteSchema.safeParse(entry.fact).data;
      if (fact?.code === "lagging") lagMs = Math.max(lagMs, fact.waitMs ?? fact.delayMs);
      if (fact?.code === "lagging" || fact?.code === "waiting") say(entry.text);
    } else if (entry.type === "phase") {
      nextMs = entry.phase === "baseline" || entry.phase === "recover" ? entry.t + firstAfterMs : Infinity;
      deadlineMs = entry.t + (entry.phase === "baseline" ? baseline.within : recovery.timeout + lagMs);
    } else if (entry.type === "observations") {
      const { probe, stream, raw, t } = entry;
      const kind = probes[probe]?.kind ?? "";
      for (const [, , letter, why = "", , requests] of raw) {
        if (requests?.errors) errors.set(stream, Object.values(requests.errors));
        const value = valueOf[letter];
        if (value !== "good") troubles.set(stream, { stream, kind, wording: kinds?.probes[kind]?.wording, value, why });
        else troubles.delete(stream);
      }
      if (t < nextMs || t >= deadlineMs || troubles.size === 0) return;
      nextMs = t + repeatEveryMs;
      say(waitingInWords([...troubles.values()], deadlineMs - t));
      for (const name of troubles.keys())
        for (const error of errors.get(name)?.splice(0) ?? []) say(`probe ${name}: ${error}`);
    }
  };
}
