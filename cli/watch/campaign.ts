import { existsSync } from "node:fs";
import { join } from "node:path";
import { judgeDay, progressOf, readDay } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { partsOfRunName } from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { readGateProgress } from "../gate/progress.ts";

/**
 * What the drills in a folder of runs are part of at the moment, and which comes next; empty when no game day and no
 * gate is under way.
 */
export async function campaignNow(out: string): Promise<string> {
  // By their names: there may be thousands of runs, and this is asked each second.
  for (const name of (await runNames(out)).filter((one) =>
    ["gate", "gameday"].includes(partsOfRunName(one)?.drill ?? ""),
  )) {
    const folder = join(out, name);
    if (existsSync(join(folder, "day.ndjson"))) return dayNow(folder);
    const gate = readGateProgress(folder);
    if (gate) {
      const next = gate.next === null ? "" : `; next: ${gate.next}`;
      return existsSync(join(folder, "gate.json"))
        ? ""
        : `Gate ${gate.suite}: ${gate.done} of ${gate.all} runs done${next}`;
    }
  }
  return "";
}

async function dayNow(folder: string): Promise<string> {
  try {
    const entries = await readDay(folder);
    const { day, drills } = judgeDay(entries);
    const started = entries[0];
    if (day.outcome !== null || started?.type !== "day.started") return "";
    const { next, cutOff } = progressOf(entries);
    const { steps } = started;
    const coming = steps
      .slice(cutOff && cutOff.step >= next ? cutOff.step + 1 : next)
      .find(({ kind }) => kind === "drill");
    const step = Math.min(steps.length, (cutOff?.step ?? next) + 1);
    return `Game day ${day.title}: step ${step} of ${steps.length}, ${drills.filter(({ state }) => state === "run").length} of ${drills.length} drills done${coming?.kind === "drill" ? `; next: ${coming.title}` : ""}`;
  } catch (error) {
    // It has only just begun, and its first line is incomplete.
    if (error instanceof ExpectedError) return "";
    throw error;
  }
}
