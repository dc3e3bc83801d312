import { drill, instance, JournalBuilder, timeline } from "../journal-builder.ts";

export const endMs = 10_000;
export const outage = timeline(-5_800, "g", 100, "b", 1_340, "g", endMs);

export function started(
  changes: Record<string, unknown> = {},
  undo: Record<string, unknown> | null = null,
): JournalBuilder {
  return new JournalBuilder(drill(changes)).fault(0, "zone", [instance(1)], undo).observe("writes", outage);
}
