// The counterexamples that the consistency checks of a run found.
import type { JudgedCounterexample, JudgedRun } from "../../runner/judging/index.ts";

/** One for each kind of violation that a check found. */
export function counterexamplesOf<T>(finding: {
  readonly counterexample?: T | undefined;
  readonly otherCounterexamples?: readonly T[] | undefined;
}): T[] {
  const { counterexample, otherCounterexamples = [] } = finding;
  return counterexample ? [counterexample, ...otherCounterexamples] : [];
}

export function counterexamples(
  run: JudgedRun,
): readonly { readonly probe: string; readonly check: string; readonly shown: JudgedCounterexample }[] {
  return (run.consistency ?? []).flatMap(({ probe, findings }) =>
    findings.flatMap((finding) => counterexamplesOf(finding).map((shown) => ({ probe, check: finding.check, shown }))),
  );
}
