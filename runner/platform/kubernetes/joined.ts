import type { WatchedObject } from "../../core/index.ts";
import type { OpenCollection } from "./watch.ts";

/** Collections of several namespaces as one. It must be joined before anybody listens to its parts. */
export function joined<T extends WatchedObject>(parts: readonly OpenCollection<T>[]): OpenCollection<T> {
  const items = new Map(parts.flatMap((part) => [...part.items]));
  // Listeners are called in order: this one is each part's first, so the others see up-to-date `items`.
  for (const part of parts) {
    part.onChange(({ before, after }) => {
      if (after) items.set(after.uid, after);
      else if (before) items.delete(before.uid);
    });
  }
  const doubt = (): string | undefined => parts.map((part) => part.doubt()).find((why) => why !== undefined);
  return {
    items,
    doubt,
    async settled(signal) {
      do await Promise.all(parts.map((part) => part.settled(signal)));
      while (doubt() !== undefined);
    },
    onChange(listener) {
      const ends = parts.map((part) => part.onChange(listener));
      return () => {
        for (const end of ends) end();
      };
    },
    async close() {
      await Promise.all(parts.map((part) => part.close()));
    },
  };
}
