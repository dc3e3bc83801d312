import { sumByAddress, type RequestWindow } from "../../platform/index.ts";
import type { Note } from "../judged-run.ts";
import type { History, ProbeHistory } from "../run-history.ts";
import { ErrorTally, isSameError, type ErrorCount } from "./error-tally.ts";

/** What the counts of requests don't show: their errors, their addresses, and those that were sent twice. */
export function requestNotes({ probes, loads }: Pick<History, "probes" | "loads">): Note[] {
  return [
    ...addressNotes(probes),
    ...probes.flatMap(({ name, streams }) =>
      senderNotes(
        { of: "probe", name },
        streams.flatMap(({ requests }) => requests?.windows ?? []),
      ),
    ),
    ...loads.flatMap(({ load, endpoint, shadow, windows }) =>
      senderNotes({ of: shadow ? "shadow" : "load", name: `${load}/${endpoint}` }, windows),
    ),
  ];
}

function senderNotes(sender: { of: "probe" | "load" | "shadow"; name: string }, all: readonly RequestWindow[]): Note[] {
  const windows = all.filter(({ errors, resent }) => errors ?? resent).sort((a, b) => a.fromMs - b.fromMs);
  // Each observer has its own first error of a kind.
  const byKind = new Map<string, Note>();
  for (const { errors = {}, bad, fromMs } of windows)
    for (const [kind, error] of Object.entries(errors))
      if (!byKind.has(kind))
        byKind.set(kind, {
          atMs: bad?.firstMs ?? fromMs,
          fact: { code: "request-error", ...sender, kind, error, ...otherThan(error, kind, all) },
        });
  const notes = [...byKind.values()];
  const first = windows.find(({ resent }) => resent);
  const requests = windows.reduce((sum, { resent = 0 }) => sum + resent, 0);
  return first ? [...notes, { atMs: first.fromMs, fact: { code: "resent", ...sender, requests } }] : notes;
}

/** The first error is often a passing one, such as that of a leader's move. */
function otherThan(first: string, kind: string, windows: readonly RequestWindow[]): { commonest?: ErrorCount } {
  const tally = new ErrorTally();
  for (const { messages } of windows)
    for (const [message, count] of Object.entries(messages?.[kind] ?? {})) tally.add(message, count);
  const [commonest] = tally.counts;
  return commonest && !isSameError(commonest.message, first) ? { commonest } : {};
}

/** For each probe of a name with several addresses: where its requests failed, the worst address first. */
function addressNotes(probes: readonly ProbeHistory[]): Note[] {
  return probes.flatMap(({ name: probe, streams }): Note[] => {
    const windows = streams.flatMap(({ requests }) => requests?.windows ?? []);
    const addresses = sumByAddress(windows).sort((a, b) => b.failed - a.failed);
    const first = windows.find(({ bad, byAddress }) => bad && byAddress)?.bad;
    return first && addresses[0]?.failed
      ? [{ atMs: first.firstMs, fact: { code: "by-address", probe, addresses } }]
      : [];
  });
}
