import type { Detail } from "../journal/index.ts";
import type { NoteFact } from "./facts/run.ts";

// Journals of earlier versions have some texts in place of facts. They are taken apart here, and nowhere else.

/** Each line of a measured command's output was a note that began with this. */
const outputMark = "command: ";

export function noteIn(text: string, hasCommand: boolean): NoteFact {
  return hasCommand && text.startsWith(outputMark)
    ? { code: "output", text: text.slice(outputMark.length) }
    : { code: "recorded", text };
}

/** A refused eviction was recorded with the request and the status around the API server's own words. */
export function whySpared(recorded: string): string {
  return (
    /^Kubernetes: create pods\/eviction \S+ in namespace \S+: (.*?)(?: \(\d{3}\))?$/s.exec(recorded)?.[1] ?? recorded
  );
}

/** Why a pod waits was recorded only as `Reason: message`. */
export function waitIn({ why, reason, finalizers = "" }: Detail = {}): { reason: string; finalizers: string[] } {
  if (reason !== undefined) return { reason: String(reason), finalizers: String(finalizers).split(",") };
  const [first = "", rest = ""] = String(why).split(": ");
  return { reason: first, finalizers: rest.split(", ") };
}
