// Runs whose faults end before their time: by a broken SLO, or by a stop condition.
import { exitCodes } from "../../runner/core/index.ts";
import type { Entry } from "../../runner/journal/index.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import type { Chance } from "./chance.ts";
import type { DrawnLife } from "./life.ts";
import type { Lived } from "./live.ts";

export function withCutShort({ drill, ...life }: DrawnLife, chance: Chance): DrawnLife {
  const { probe } = chance.of(drill["slos"] as { probe: string }[]);
  const form = chance.of<object>([
    { always: true },
    { longestOutage: "2s" },
    { availability: "99%" },
    { availability: "98%", during: "fault" },
  ]);
  const early = { undoEarly: true, slos: [...(drill["slos"] as object[]), { name: "it stays up", probe, ...form }] };
  const abort = [...((drill["abort"] ?? []) as object[]), { probe, badFor: `${chance.between(1, 20)}s` }];
  return { ...life, drill: { ...drill, ...(chance.happens(0.2) && early), ...(chance.happens(0.1) && { abort }) } };
}

export function undoesEarlyOnlyWhatIsBroken(_lived: Lived, judged: JudgedRun | undefined): string[] {
  if (!judged?.run.undoneEarly) return [];
  const { run, verdict, slos, faults } = judged;
  const { slo, atMs } = judged.run.undoneEarly;
  const hasVerdict = run.outcome === "finished" || run.outcome === "aborted";
  return [
    hasVerdict && verdict.exitCode !== exitCodes.broken && `the exit code is ${verdict.exitCode}`,
    hasVerdict && slos.some((one) => one.name === slo && one.verdict !== "broken") && "that is not broken",
    ...slos.map((one) => one.verdict === "held" && `“${one.name}” is held`),
    ...faults.map(({ id, intentMs }) => intentMs > atMs && `fault ${id} began later`),
  ].flatMap((wrong) => (wrong ? `it was undone early for “${slo}”, and ${wrong}` : []));
}

export function watchesAfterAbort({ life }: Lived, judged: JudgedRun | undefined, entries: readonly Entry[]): string[] {
  const ending = judged?.run.ending;
  if (ending?.code !== "stop-condition" || life.accidents.length > 0) return [];
  return ending.recovered === undefined || !entries.some((entry) => entry.type === "phase" && entry.phase === "recover")
    ? ["it was aborted, and left without watching the recovery"]
    : [];
}
