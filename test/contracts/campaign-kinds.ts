/** The five kinds of campaign, each with enough to do for at least three runs, behind one function. */
import { monologue } from "../../cli/gameday/conversation.ts";
import { People } from "../../cli/gameday/people.ts";
import { closingLines, dayWords } from "../../reports/words/day-lines.ts";
import { gateInWords, stopInWords, whyOf } from "../../reports/words/gate.ts";
import { marginInWords } from "../../reports/words/margin.ts";
import { slotRunWords } from "../../reports/words/status.ts";
import { progressWords } from "../../reports/words/survey-progress.ts";
import {
  conclude,
  concludeMargin,
  conduct,
  dayVersion,
  parseRange,
  planDay,
  runGate,
  runMargin,
  runSlot,
  SurveyCells,
  surveyExitCode,
  valuesIn,
  type Campaign,
  type CampaignHost,
  type DayEntry,
  type DayJournal,
  type Reporter,
  type Slot,
  type StateFile,
} from "../../runner/campaigns/index.ts";
import { recordSchema, type ScheduleRecord } from "../../runner/campaigns/schedule/state.ts";
import type { Clock } from "../../runner/core/index.ts";
import { loadGameday } from "../../scenarios/gameday.ts";
import { judgeDay } from "../judged.ts";
import { gateDrill } from "../runner/campaigns/gate/sample-gate.ts";
import { planOf } from "../runner/campaigns/survey/three-cells.ts";

export interface Setting {
  readonly host: CampaignHost;
  readonly reporter: Reporter;
  /** Whole minutes of the wall clock: a game day and a slot have hours in place of a budget. */
  readonly untilMs?: number | undefined;
  /** What earlier campaigns of this kind have recorded. */
  readonly records: { readonly day: DayEntry[]; readonly schedule: ScheduleRecord[] };
}

export interface CampaignKind {
  readonly retries: number;
  /** It remembers what it left unhealthy when it is started again. */
  readonly continues?: true;
  /** @returns its exit code, and what it tells its user */
  run(campaign: Campaign, setting: Setting): Promise<{ exitCode: number; says: string }>;
}

const names = ["a", "b", "c"];
export const healthyWithinMs = 60_000;

function budgetOf({ host, untilMs }: Setting): number | undefined {
  return untilMs && untilMs - host.clock.wall();
}

function gamedayOf({ untilMs }: Setting) {
  const hours = untilMs ? `windows: [{ from: '00:00', to: '${new Date(untilMs).toISOString().slice(11, 16)}' }]` : "";
  const drills = JSON.stringify(names.map((drill) => ({ drill })));
  return loadGameday(`name: d\ntitle: D\ntimeZone: UTC\nonBroken: go-on\ndrills: ${drills}\n${hours}`, "day.yaml");
}

function gateInput(setting: Setting) {
  const calls = new Map(names.map((drill) => [gateDrill(drill), { drill, set: [] }]));
  return { calls, seed: 1, retries: 2, withinMs: budgetOf(setting), healthyWithinMs };
}

const timeOf = (clock: Clock): string => new Date(clock.wall()).toISOString();

export const campaignKinds: Readonly<Record<string, CampaignKind>> = {
  "a gate": {
    retries: 2,
    async run(campaign, setting) {
      const outcome = await runGate(campaign, { ...gateInput(setting), reporters: [setting.reporter] });
      const { exitCode, headline, runs } = gateInWords(outcome, conclude(outcome, null), null);
      return { exitCode, says: [headline, ...runs.map(whyOf), outcome.stopped && stopInWords(outcome.stopped)].join() };
    },
  },

  "a survey": {
    retries: 2,
    async run(campaign, setting) {
      const plan = planOf();
      const cells = new SurveyCells(plan, {
        clock: setting.host.clock,
        version: "1",
        words: { ...progressWords, stopped: (stop) => stopInWords(stop, "survey") },
        fingerprint: async () => ({ hash: "1" }),
        judgeParts: () => [],
        causes: async () => [],
        judge: async () => undefined,
        warn() {},
      });
      const outcome = await runGate(campaign, { ...gateInput(setting), reporters: [cells, setting.reporter] });
      const all = cells.all(outcome.stopped);
      return { exitCode: surveyExitCode({ ...plan, cells: all }, outcome.exitCode), says: JSON.stringify(all) };
    },
  },

  "a game day": {
    retries: 0,
    continues: true,
    async run(campaign, setting) {
      const { clock } = setting.host;
      const entries = setting.records.day;
      const journal: DayJournal = {
        folder: "day",
        entries,
        append: async (type, body) =>
          void entries.push({ seq: entries.length, at: timeOf(clock), t: clock.now(), type, ...body } as DayEntry),
        async close() {},
      };
      const gameday = gamedayOf(setting);
      const steps = planDay(gameday, { named: (drill) => ({ drill, title: drill, tags: [] }), catalogue: [] }, 1);
      const who = { by: "kim@desk", command: "firedrill gameday run", unattended: true };
      const where = { day: "d", file: "day.yaml", environment: "staging", platform: {} };
      const versions = { version: dayVersion, firedrill: "1", node: "24" };
      if (entries.length > 0) await journal.append("day.resumed", who);
      else await journal.append("day.started", { ...who, ...where, ...versions, seed: 1, gameday, steps });
      const conversation = monologue({ write: () => true } as Partial<NodeJS.WriteStream> as NodeJS.WriteStream);
      const shared = { journal, clock, unattended: true };
      const toStop = { interrupt: campaign.signal, stopCommand: "firedrill stop", stopWhere: "here" };
      await conduct(campaign, {
        ...shared,
        people: new People({ ...shared, ...toStop, conversation }),
        words: dayWords(
          () => "",
          () => "firedrill recover",
        ),
        reporter: setting.reporter,
        judged: async () => null,
        async onStep() {},
      });
      const day = judgeDay(entries);
      return { exitCode: day.exitCode, says: closingLines(day, "").join() };
    },
  },

  "a schedule's slot": {
    retries: 0,
    continues: true,
    async run(campaign, setting) {
      const { clock } = setting.host;
      const records = setting.records.schedule;
      const state: StateFile = {
        records,
        append: async (record) => records[records.push(recordSchema.parse({ ...record, at: timeOf(clock) })) - 1]!,
        async close() {},
      };
      const notes: string[] = [];
      const end = await runSlot(campaign, { key: "weekly@now", of: "weekly" } as Slot, {
        drills: names.map((drill) => ({ drill, set: [], seed: 1 })),
        state,
        clock,
        out: "runs",
        calendar: gamedayOf(setting),
        betweenKillsMs: undefined,
        platform: "staging",
        failFast: false,
        words: slotRunWords,
        reporter: setting.reporter,
        note: (text) => void notes.push(text),
        async notify() {},
      });
      if ("skipped" in end) notes.push(end.skipped);
      else await state.append({ type: "ended", slot: "weekly@now", ...end });
      return {
        exitCode: end.exit ?? 0,
        says: [...notes, ...records.map((one) => ("says" in one ? one.says : ""))].join(),
      };
    },
  },

  "a margin": {
    retries: 0,
    async run(campaign, setting) {
      const range = parseRange("pick=1..9");
      const outcome = await runMargin(campaign, {
        call: { drill: "a", name: "a", set: [] },
        seed: 1,
        values: valuesIn(range),
        isLoad: false,
        proposal: null,
        earlier: [],
        mostRuns: 12,
        withinMs: budgetOf(setting),
        healthyWithinMs,
        launch: setting.host.launch,
        reporter: setting.reporter,
        save() {},
      });
      const names = { margin: "m", drill: "a", title: "A", environment: "staging", command: "", startedAt: "" };
      const allowed = { upTo: range.to, refusals: [] };
      const question = { ...names, range, loads: [], allowed, peak: null, proposal: null };
      const { exitCode, ending } = marginInWords(concludeMargin(question, outcome, 0));
      return { exitCode, says: ending ?? "" };
    },
  },
};
