import type { JudgedProbe, RunFacts } from "../../runner/judging/index.ts";
import { anyChecks, watchedByKind, type Watched } from "./endings.ts";

/** Adds a label if the kind alone doesn't identify the probe. A probe without a bad answer is never said to have failed. */
export function watchedBy(
  name: string,
  { probes, loads }: RunFacts,
): Watched & { readonly label: string; readonly probe: JudgedProbe | undefined } {
  const probe = probes.find((one) => one.name === name);
  const known = probe && watchedByKind(probe.kind);
  const isAlone =
    probes.every((one) => one === probe || one.kind !== probe?.kind) && !(probe?.kind === "http" && loads);
  const words = known ?? anyChecks;
  const label = known && isAlone ? "" : ` (probe ${name})`;
  if (!probe || total(probe, "bad") > 0) return { ...words, label, probe };
  return words.stalled === undefined
    ? { ...words, failed: "checks stalled", label: ` (probe ${name})`, probe }
    : { ...words, failed: words.stalled, label, probe };
}

export function total({ streams }: JudgedProbe, of: "good" | "bad"): number {
  return streams.reduce((sum, stream) => sum + stream[of], 0);
}

export function latencyOf(percentile: string): string {
  return percentile === "max"
    ? "the highest latency"
    : percentile === "p50"
      ? "the median latency"
      : `the ${percentile} latency`;
}
