import type { ProbeTraits, ProbeWording } from "../../runner/core/index.ts";
import { probeTraits } from "../../runner/core/recorded-traits.ts";
import type { JudgedProbe, RunFacts } from "../../runner/judging/index.ts";
import { traitsOf, total } from "../data/probes.ts";

const defaultWording: ProbeWording = { failed: "checks failed", still: "checks were still failing" };

/** For a record that carries its probe's wording; older ones have only the kind. */
export function wordingOf({ kind, wording }: Pick<ProbeTraits, "wording"> & { readonly kind: string }): ProbeWording {
  return wording ?? probeTraits(kind).wording ?? defaultWording;
}

/**
 * What a wording says has failed: checks that can be counted (`3 writes failed`), things that only a share can be given
 * of (`half of the pods were not ready`), or a single thing (`the API was down`).
 */
export type Subject = "checks" | "things" | "single";

/** Plugins and journals give a wording only as text, so this is the one place that derives its subject. */
export function subjectOf({ failed }: ProbeWording): Subject {
  if (/^(the|there|an?) /.test(failed)) return "single";
  return failed.endsWith("s failed") ? "checks" : "things";
}

/** Such a wording doesn't say what the probe checks, so only its name does. */
export const isVague = ({ failed }: ProbeWording): boolean => failed === defaultWording.failed;

/** Adds a label if the kind alone doesn't identify the probe. A probe without a bad answer is never said to have failed. */
export function watchedBy(
  name: string,
  run: RunFacts,
): ProbeWording & { readonly label: string; readonly probe: JudgedProbe | undefined } {
  const { probes, loads } = run;
  const probe = probes.find((one) => one.name === name);
  const { wording: known, countsRequests } = traitsOf(name, run);
  const isAlone = probes.every((one) => one === probe || one.kind !== probe?.kind) && !(countsRequests && loads);
  const words = known ?? defaultWording;
  const label = isAlone && !isVague(words) ? "" : `probe ${name}`;
  // A probe's own words may not tell an event that is late from one that was never accepted.
  if (probe?.publishes) return { ...words, failed: "events failed or were held up", label, probe };
  if (!probe || total(probe, "bad") > 0) return { ...words, label, probe };
  // Without late answers either, it was waiting for something to finish, such as a rollout.
  const wasLate = probe.streams.some(({ outages }) => outages.length > 0);
  const still = wasLate ? "answers were still late" : "not everything had recovered";
  const late = { ...words, failed: words.stalled ?? "checks stalled", still, probe };
  return { ...late, label: words.stalled === undefined ? `probe ${name}` : label };
}

/** What each of a probe's checks is called. */
export function sentBy(name: string, run: RunFacts): string {
  const { recordsWrites, measuresEtcdWrites } = traitsOf(name, run);
  if (recordsWrites || measuresEtcdWrites) return measuresEtcdWrites ? "etcd write" : "write";
  const { publishes, streams = [] } = run.probes.find((one) => one.name === name) ?? {};
  if (publishes) return "event";
  return streams.some(({ requests }) => requests) ? "request" : "check";
}

export function latencyOf(percentile: string): string {
  return percentile === "max"
    ? "the highest latency"
    : percentile === "p50"
      ? "the median latency"
      : `the ${percentile} latency`;
}
