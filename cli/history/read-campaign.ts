import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ListedCampaign } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { readRecord } from "../gate/record.ts";

/** Reads a folder without a run's journal as a gate or a game day; undefined if it is neither. */
export function readCampaign(out: string, folder: string): ListedCampaign | undefined {
  const has = (file: string): boolean => existsSync(join(out, folder, file));
  const page = has("report.html") ? "report.html" : null;
  if (has("day.ndjson"))
    return {
      kind: "game day",
      folder,
      says: page ? "the minutes are in its report" : "under way, or killed before its report was written",
      page,
    };
  if (has("gate.json")) return { kind: "gate", folder, says: saysGate(out, folder), page };
  // A gate writes its record at its end.
  return /^\d{8}T\d{6}Z-gate-[0-9a-f]{4}$/.test(folder)
    ? { kind: "gate", folder, says: "under way, or killed", page }
    : undefined;
}

function saysGate(out: string, gate: string): string {
  try {
    const { headline, exitCode } = readRecord(out, gate);
    return exitCode === undefined ? headline : `${headline} (exit ${exitCode})`;
  } catch (error) {
    if (error instanceof ExpectedError) return error.message;
    throw error;
  }
}
