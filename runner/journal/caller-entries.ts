/** What the proxies of a mesh counted for pods other than firedrill's. Pods and Services are `namespace/name`. */
import { z } from "zod";
import { counts, list, number, text } from "../core/index.ts";

export const unreadCallersSchema = z.object({
  reason: z
    .enum(["forbidden", "other-namespaces", "no-answer", "too-many", "ambient", "discovery", "failed"])
    .describe(
      "forbidden, ambient, discovery, failed: `names` are namespaces; other-namespaces: the only ones that were read; otherwise pods",
    ),
  names: list(text),
  detail: text.optional().describe("The right that is missing, or the error"),
});

export const callerEntries = {
  "callers.started": z.object({
    /** The Services that lead to what the faults aim at; `namespace/*` if they couldn't be listed. */
    hit: list(text),
    /** The node of each machine that they aim at, by the machine's id. */
    nodes: z.record(text, text).optional(),
  }),
  /** One round of readings. */
  callers: z.object({
    calls: list(
      z.object({
        pod: text,
        node: text.optional(),
        service: text,
        /** When the pod was last read; left out for what its proxy had counted before the run. */
        from: number.optional(),
        /** When its proxy answered. Default: the end of the round, which waits for the slowest proxy. */
        to: number.optional(),
        ok: number,
        failed: counts,
        /** The change in the number of requests that were sent and not answered. */
        pending: number,
      }),
    ),
  }),
  "callers.ended": z.object({ proxies: number, unread: list(unreadCallersSchema) }),
};

/** Why the faults were ended early. */
export const earlyBreachSchema = z.object({
  slo: text.describe("The SLO that was already broken; empty if a caller had failures that no SLO allows for"),
  caller: z
    .object({ pod: text, service: text })
    .optional()
    .describe("The real caller whose calls broke it, unless a probe's answers did"),
});

export type EarlyBreach = z.output<typeof earlyBreachSchema>;
export type UnreadCallers = z.output<typeof unreadCallersSchema>;
