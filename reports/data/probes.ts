// Looks up the probes of a run.
import type { ProbeTraits } from "../../runner/core/index.ts";
import { probeTraits } from "../../runner/core/recorded-traits.ts";
import { noticeable, slowdowns } from "../../runner/core/slowdowns.ts";
import type { JudgedProbe, RunFacts } from "../../runner/judging/index.ts";

/** The traits of the run's probe with this name. */
export function traitsOf(name: string, run: RunFacts): ProbeTraits {
  const probe = run.probes.find((one) => one.name === name);
  return probe ? probeTraits(probe.kind, run) : {};
}

/** The probe that a stream belongs to. */
export function probeOfStream(stream: string, { probes }: RunFacts): JudgedProbe | undefined {
  return probes.find(({ streams }) => streams.some(({ name }) => name === stream));
}

/** The path that a probe requested, without its query, which may hold a secret. */
export function pathOf(spec: RunFacts["scenario"]["probes"][string] | undefined): string | undefined {
  const url = spec?.["url"];
  if (typeof url !== "string" || !/^https?:/.test(url)) return undefined;
  // The parser escapes the braces of a placeholder such as `{{uuid}}`.
  return URL.parse(url)?.pathname.replaceAll("%7B", "{").replaceAll("%7D", "}");
}

/** Since the first fault. */
export function total({ streams }: JudgedProbe, of: "good" | "bad"): number {
  return streams.reduce((sum, stream) => sum + stream[of] - (stream[`${of}Before`] ?? 0), 0);
}

/** The probes that have to pass in the end. */
export function watchedProbes({ probes, slos }: RunFacts): RunFacts["probes"] {
  return probes.filter(
    ({ name }) =>
      !slos.some(({ probe, form, counts }) => probe === name && (form === "never" || counts === "attempts")),
  );
}

/** Users notice a single answer that takes this long, if it is also noticeably slower than usual. */
const slowAnswerMs = 500;

/** The slowest answer since the first fault, which a median hides; zero unless users would notice it. */
export function slowestAnswerMs({ streams }: JudgedProbe): number {
  return streams
    .flatMap(({ latency }) => {
      const fromMs = Math.max(slowAnswerMs, noticeable.factor * (slowdowns(latency, 1)?.usualMs ?? 0));
      return latency.filter(({ atMs, max }) => atMs > 0 && max >= fromMs);
    })
    .reduce((most, { max }) => Math.max(most, max), 0);
}
