import { setFlagsFromString } from "node:v8";

/**
 * Keeps V8's heap small from now on: the young generation stays at its initial size (1 MB), and the rest at most 20%
 * larger than what is in use. A process that allocates a lot and keeps little would grow the young generation to 100
 * MB, and each collection would stall firedrill, for 100 ms if the OS has reclaimed those pages.
 * `--max-semi-space-size` would also limit it, but is only read at start-up. Figures are in docs/decisions.md.
 */
export function keepHeapSmall(): void {
  setFlagsFromString("--semi-space-growth-factor=1");
  setFlagsFromString("--heap-growing-percent=20");
}
