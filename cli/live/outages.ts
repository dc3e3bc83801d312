import type { Turn } from "../../reports/words/live.ts";
import type { Entry } from "../../runner/journal/index.ts";

/** A shorter good spell between two bad answers doesn't end an outage: a flapping service is reported once. */
const backForMs = 1_000;

interface Outage {
  readonly fromMs: number;
  /** The first good answer since the last bad one. */
  goodMs: number | undefined;
}

/** Reports an outage at its first bad answer, and again once the service has been back for a second. */
export function outageTeller(): (entry: Entry) => Turn[] {
  const down = new Map<string, Outage>();
  return (entry) => {
    if (entry.type !== "observations") return [];
    const said: Turn[] = [];
    for (const [startMs, endMs, value, why] of entry.raw) {
      const known = down.get(entry.stream);
      if (value === "b") {
        if (known) known.goodMs = undefined;
        else {
          down.set(entry.stream, { fromMs: startMs, goodMs: undefined });
          said.push({ stream: entry.stream, why: why ?? "" });
        }
      } else if (value === "g" && known) {
        known.goodMs ??= endMs;
        if (endMs - known.goodMs < backForMs) continue;
        down.delete(entry.stream);
        said.push({ stream: entry.stream, downMs: known.goodMs - known.fromMs });
      }
    }
    return said;
  };
}
