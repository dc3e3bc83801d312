import type { Turn } from '../../reports/words/live-lines.ts';
import type { Entry } from '../../runner/journal/index.ts';

/** Good for less than this between two bad answers is one outage: a service that comes and goes is told of once. */
const backForMs = 1_000;

interface Outage {
  readonly fromMs: number;
  /** The first good answer since the last bad one. */
  goodMs: number | undefined;
}

/** Tells what is down as soon as its first bad answer is written down, and when it has been back for a second. */
export function outageTeller(): (entry: Entry) => Turn[] {
  const down = new Map<string, Outage>();
  return (entry) => {
    if (entry.type !== 'observations') return [];
    const said: Turn[] = [];
    for (const [startMs, endMs, value, why] of entry.raw) {
      const known = down.get(entry.stream);
      if (value === 'b') {
        if (known) known.goodMs = undefined;
        else {
          down.set(entry.stream, { fromMs: startMs, goodMs: undefined });
          said.push({ stream: entry.stream, why: why ?? '' });
        }
      } else if (value === 'g' && known) {
        known.goodMs ??= endMs;
        if (endMs - known.goodMs < backForMs) continue;
        down.delete(entry.stream);
        said.push({ stream: entry.stream, downMs: known.goodMs - known.fromMs });
      }
    }
    return said;
  };
}
