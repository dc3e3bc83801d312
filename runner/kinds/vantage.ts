import { z } from "zod";
import type { ProbeSpec } from "../../scenarios/schema.ts";

/** Where a probe runs, according to the drill: firedrill can't detect that itself. */
export const vantageSchema = z.union(
  [z.literal("outside"), z.strictObject({ zone: z.string().min(1) }), z.strictObject({ node: z.string().min(1) })],
  { error: "give outside, { zone: eu-west-1a } or { node: worker-1 }" },
);
export type Vantage = z.output<typeof vantageSchema>;

export interface Standing extends ProbeSpec {
  readonly from?: Vantage;
  readonly via?: string;
  readonly proxy?: string;
}

/** Describes where a probe sends its requests from; undefined for other probes. */
export function standsAt(spec: ProbeSpec): string | undefined {
  const { from, via, proxy } = spec as Standing;
  if (from === undefined) return undefined;
  const place =
    from === "outside" ? "outside the platform" : "zone" in from ? `in zone ${from.zone}` : `on node ${from.node}`;
  if (via === "node-local") return `${place}, through the node-local proxies`;
  return proxy === undefined ? place : `${place}, through the proxy ${proxy}`;
}
