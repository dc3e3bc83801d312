import { sumByAddress } from "../../platform/index.ts";
import type { Note } from "../judged-run.ts";
import type { ProbeHistory } from "../run-history.ts";

/** For each probe of a name with several addresses: where its requests failed, the worst address first. */
export function addressNotes(probes: readonly ProbeHistory[]): Note[] {
  return probes.flatMap(({ name: probe, streams }): Note[] => {
    const windows = streams.flatMap(({ requests }) => requests?.windows ?? []);
    const addresses = sumByAddress(windows).sort((a, b) => b.failed - a.failed);
    const first = windows.find(({ bad, byAddress }) => bad && byAddress)?.bad;
    return first && addresses[0]?.failed
      ? [{ atMs: first.firstMs, fact: { code: "by-address", probe, addresses } }]
      : [];
  });
}
