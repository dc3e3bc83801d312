import assert from "node:assert/strict";
import { parseReport, reportOf } from "../../cli/results/judged-run.ts";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { judge } from "../judged.ts";
import { savedJournals, unpack } from "../released/stored-runs.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { contradictionsIn, invariants } from "./invariants.ts";
import { journalOfWrites, payments } from "../runner/judging/sample-writes.ts";
import { verdictJournals } from "./verdict-journals.ts";

/** The report as 0.2.0 wrote it. */
const released = (name: string): JudgedRun => parseReport(textAt(unpack(name, tempFolder()), "report.json"));

/** Today's report, with its JSON edited. */
async function edited(name: string, ...edits: (readonly [RegExp, string])[]): Promise<JudgedRun> {
  const { run } = await reportOf(unpack(name, tempFolder()));
  return parseReport(edits.reduce((text, [from, to]) => text.replaceAll(from, to), JSON.stringify(run)));
}

const contradictions: Record<keyof typeof invariants, () => JudgedRun | Promise<JudgedRun>> = {
  laneIsNotGoodDuringOutage: () => released("etcd-zone-plus-one"),
  outageHasBadAnswerOrIsStall: () => released("etcd-zone-plus-one"),
  estimateIsWithinErrorBar: () => released("etcd-zone-plus-one"),
  failedOnlyWithBadAnswer: () => edited("frozen-pod", [/no etcd write failed/g, "1 of 22 etcd writes failed"]),
  noneFailedOnlyWithoutBadAnswer: () => edited("frozen-pod", [/"bad":0/g, '"bad":1']),
  heldVerdictGivesOutageLength: () => edited("outage-ended-by-undo", [/; the outage lasted [^"]*/g, ""]),
  writesAreCalledEtcdWrites: () => edited("etcd-zone-plus-one", [/etcd writes failed/g, "writes failed"]),
  quietObserverSawNoOutage: () => edited("zones-split", [/only from eu-west-1c/g, "only from eu-west-1a"]),
  outageFitsIntoRecovery: () => edited("zones-split", [/lasted about 16 s/g, "lasted about 26 s"]),
  heldSloHasNoLongerOutage: () => edited("outage-too-long", [/"broken"/g, '"held"']),
  heldSloHasNoLongerGap: () => edited("zones-split", [/"longestUnknownMs":0/g, '"longestUnknownMs":6000']),
  heldRunHasOnlyHeldSlos: () => edited("outage-too-long", [/"value":"broken"/g, '"value":"held"']),
  downTargetIsNotDrawnAsUp: async () => ({
    ...(await edited("etcd-zone-plus-one")),
    lives: released("etcd-zone-plus-one").lives,
  }),
  tableAgreesWithRecord: () => edited("frozen-pod", [/"whole":\{.*?\}/g, '"whole":{"min":0,"max":0}']),
  heldRunHasEverythingBack: () =>
    edited("member-not-replaced", [/"inconclusive"/g, '"held"'], [/"rules":2/g, '"rules":3']),
  heldVerdictNamesLosses: () => edited("frozen-pod", [/"state":"back"/g, '"state":"gone-for-good"']),
  verdictNamesLostWrites: () => ({
    ...judge(journalOfWrites(payments((ms) => ms === 100 && { copies: 0 }))),
    verdict: judge(journalOfWrites(payments())).verdict,
  }),
  sentenceIsShort: () => edited("frozen-pod", [/No etcd write failed\./g, "No etcd write failed. ".repeat(7)]),
  faultLastedAsLongAsSaid: () => edited("frozen-pod", [/was frozen at/g, "was frozen for 45 s, starting at"]),
  recoveredOnlyAfterUndo: () => edited("frozen-pod", [/had recovered \S+/g, "had recovered 1.6"]),
  lossIsNotCalledRecovered: () => edited("frozen-pod", [/"state":"back"/g, '"state":"gone-for-good"']),
  recoveredOnlyWithEverythingBack: () => edited("frozen-pod", [/"whole":\{.*?\}/g, '"whole":{"min":9000,"max":9000}']),
  recoveredOnlyAfterLastOutage: () => edited("zones-split", [/had recovered \S+/g, "had recovered 10"]),
};

describe("the invariants of a report", () => {
  it("hold for every saved journal", async () => {
    for (const path of savedJournals(tempFolder()))
      assert.deepEqual([path, ...contradictionsIn((await reportOf(path)).run)], [path]);
  });

  it("hold for every kind of verdict", () => {
    for (const [name, entries] of Object.entries(verdictJournals))
      assert.deepEqual([name, ...contradictionsIn(judge(entries))], [name]);
  });

  for (const [name, check] of Object.entries(invariants))
    it(`catch a contradiction: ${name}`, async () => {
      assert.notDeepEqual(check(await contradictions[name as keyof typeof invariants]()), []);
    });
});
