import type { Outcome } from "./outcome.ts";
import { isOfTls } from "../tls-failure.ts";

/** By the code of what Node threw. */
const codes: Readonly<Record<string, Outcome>> = {
  ECONNREFUSED: "refused",
  EHOSTUNREACH: "unreachable",
  ENETUNREACH: "unreachable",
  EHOSTDOWN: "unreachable",
  ETIMEDOUT: "timeout",
  ENOTFOUND: "dns",
  EAI_AGAIN: "dns",
  // The harness's own machine ran out of something: nothing was sent.
  EMFILE: "unknown",
  ENFILE: "unknown",
  ENOBUFS: "unknown",
  ENOMEM: "unknown",
  EADDRNOTAVAIL: "unknown",
};

/**
 * The outcome of a request that failed with a Node error. Anything that broke an established connection is `reset`.
 */
export function outcomeOfError(error: unknown): Outcome {
  const { code } = (error ?? {}) as { code?: unknown };
  const text = typeof code === "string" ? code : "";
  const known = codes[text];
  if (known !== undefined) return known;
  return isOfTls(error) ? "tls" : "reset";
}
