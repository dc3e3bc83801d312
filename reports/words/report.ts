import type { JudgedRun, RunFacts } from "../../runner/judging/index.ts";
import { noteInWords, reasonOfEnd } from "./endings.ts";
import { faultInWords } from "./faults.ts";
import { findingInWords } from "./findings.ts";
import { recoveryInWords } from "./recoveries.ts";
import { verdictInWords } from "./verdict/verdict.ts";
import { scoreInWords } from "./verdicts.ts";
import { sloInWords } from "./slos.ts";

/** Adds the words to the judge's facts. Every format is rendered from this. */
export function inWords(facts: RunFacts): JudgedRun {
  const {
    schemaVersion,
    run,
    verdict,
    score,
    slos,
    faults,
    responses,
    waterfall,
    notes,
    consistency,
    kinds,
    ...figures
  } = facts;
  const worded = slos.map((slo) => sloInWords(slo, facts));
  const key = worded.find(({ name }) => name === verdict.keySlo);
  return {
    schemaVersion,
    run: { ...run, outcomeReason: run.outcome === null ? "the journal stops before the run ended" : reasonOfEnd(run) },
    verdict: {
      ...verdict,
      ...verdictInWords(facts),
      ...(key && { figure: { of: key.name, measured: key.measured } }),
    },
    score: { ...score, says: scoreInWords(score) },
    slos: worded,
    faults: faults.map(faultInWords),
    ...(responses && { responses: { ...responses, given: responses.given.map(faultInWords) } }),
    waterfall: waterfall.map(recoveryInWords),
    notes: notes.map((note) => ({ ...note, text: noteInWords(note.fact, facts.calls) })),
    ...figures,
    probes: facts.probes.map((probe) => {
      const wording = kinds?.probes[probe.kind]?.wording;
      return { ...probe, ...(wording && { wording }) };
    }),
    ...(consistency && {
      consistency: consistency.map((one) => ({ ...one, findings: one.findings.map(findingInWords) })),
    }),
  };
}
