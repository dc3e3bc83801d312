import assert from "node:assert/strict";
import type { EtcdHistory } from "../../runner/consistency/etcd-history.ts";
import { EtcdHistoryReader } from "../../runner/consistency/read-history.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { catalogueSeed, drillsFor, patienceFor, type SabotagedDrill } from "../e2e/catalogue-drills.ts";
import { judge } from "../judged.ts";
import { checked } from "../reports/invariants.ts";
import { catalogue, withParameters } from "./catalogue.ts";
import { quickCluster, quickPlatform, type DrawnDrill, type DrawnPlatform } from "./life.ts";
import { fair, live } from "./live.ts";
import type { DrawnPolicy } from "./policy.ts";

const kinds = await loadKinds();

const clusters = {
  none: undefined,
  plain: undefined,
  kubernetes: quickCluster,
  specimen: { ...quickCluster, hasMesh: true, hasVault: true },
  events: { ...quickCluster, hasMesh: true, hasEvents: true },
};

export async function judged(
  drill: DrawnDrill,
  its: Partial<DrawnPlatform>,
  seed = catalogueSeed,
  policy?: DrawnPolicy,
): Promise<JudgedRun> {
  const { journal, recorded, ending } = await live(
    {
      seed,
      drill,
      hasWatchdog: false,
      accidents: [],
      platform: { ...quickPlatform, ...its },
      weather: fair,
      ...(policy && { policy }),
    },
    kinds,
  );
  assert.equal(ending.how, "ended", JSON.stringify(ending));
  const entries = parseJournal(journal, "journal");
  const histories = entries.flatMap((entry) =>
    entry.type === "history" ? [[entry.probe, historyIn(recorded)] as const] : [],
  );
  return checked(judge(entries, { recorded: new Map(histories) }));
}

function historyIn(text: string): EtcdHistory {
  const reader = new EtcdHistoryReader("what was recorded");
  for (const [index, line] of text.split("\n").entries()) reader.take(line, index + 1, false);
  return reader.end();
}

/** Waits as long as the lab tests do for what won't recover. */
export function impatient({ drill: { name }, failures }: SabotagedDrill): DrawnDrill {
  const { limit: usual, timeoutMs, undoTimeoutMs } = patienceFor(failures);
  const timeout = formatDuration(timeoutMs);
  // The command line may set a recovery timeout below the drill's limits, but a file may not.
  const limit = undoTimeoutMs === undefined ? usual : timeout;
  const drill = withParameters(withParameters(catalogue.get(name)!, "-after", "2s"), "-within", limit);
  const slos = drill.slos.map((slo) =>
    "recoversWithin" in slo && !String(slo.recoversWithin).startsWith("$") ? { ...slo, recoversWithin: limit } : slo,
  );
  const recovery = {
    ...(drill["recovery"] as object),
    timeout,
    ...(undoTimeoutMs === undefined ? {} : { undoTimeout: formatDuration(undoTimeoutMs) }),
  };
  return { ...drill, slos, recovery };
}

const sorts = ["none", "plain", "kubernetes", "specimen", "events"] as const;
export const drills = await Promise.all(
  sorts.map(async (sort) => ({
    of: (await drillsFor(sort)).filter(({ name }) => catalogue.has(name)),
    cluster: clusters[sort],
  })),
);
