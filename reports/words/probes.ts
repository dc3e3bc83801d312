import type { JudgedProbe, RunFacts } from "../../runner/judging/index.ts";
import { anyChecks, watchedByKind, type Watched } from "./endings.ts";

/** Adds a label if the kind alone doesn't identify the probe. */
export function watchedBy(
  name: string,
  { probes, loads }: RunFacts,
): Watched & { readonly label: string; readonly probe: JudgedProbe | undefined } {
  const probe = probes.find((one) => one.name === name);
  const known = probe && watchedByKind(probe.kind);
  const isAlone =
    probes.every((one) => one === probe || one.kind !== probe?.kind) && !(probe?.kind === "http" && loads);
  return known
    ? { ...known, label: isAlone ? "" : ` (probe ${name})`, probe }
    : { ...anyChecks, label: ` (probe ${name})`, probe };
}

export function latencyOf(percentile: string): string {
  return percentile === "max"
    ? "the highest latency"
    : percentile === "p50"
      ? "the median latency"
      : `the ${percentile} latency`;
}
