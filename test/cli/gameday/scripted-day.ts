import type { Conversation } from "../../../cli/gameday/conversation.ts";
import { People } from "../../../cli/gameday/people.ts";
import { dayReporter } from "../../../cli/gameday/progress.ts";
import { dayWords } from "../../../reports/words/day-lines.ts";
import {
  conduct,
  dayVersion,
  openDay,
  planDay,
  readDay,
  type ApprovalState,
  type CampaignHost,
  type DayBodies,
  type DayRun,
  type JudgedDay,
} from "../../../runner/campaigns/index.ts";
import { createMask } from "../../../runner/core/mask.ts";
import type { Entry, EntryBodies, EntryType } from "../../../runner/journal/entries.ts";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { loadGameday } from "../../../scenarios/gameday.ts";
import { judgeDay } from "../../judged.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { allowedPlan, fakeHost, inCampaign } from "../../runner/campaigns/fake-host.ts";
import { simulatedClock, type SimulatedClock } from "../../runner/simulated-clock.ts";
import { sampleEnvironment } from "../../runner/sample-platform.ts";
import { sampleScenario } from "../../runner/sample-scenario.ts";
import { tempFolder } from "../../scratch.ts";

/** A scripted drill: how it ends, and what happens while it runs. */
interface ScriptedDrill {
  readonly look?: { readonly code?: number; readonly said?: readonly string[]; readonly takesMs?: number };
  /** Polled. */
  readonly approval?: () => Pick<ApprovalState, "by" | "lacks">;
  readonly end?: Partial<DayBodies["drill.ended"]>;
  during?(day: ScriptedDay, events: { onEntry(entry: Entry): void }): Promise<void>;
}

/** The answer to the next question; a function can do something else instead. */
export type Reply = string | null | ((day: ScriptedDay) => Promise<string | null> | string | null);

/** A day with scripted people and drills, on a manual clock. */
export class ScriptedDay {
  readonly clock: SimulatedClock;
  readonly folder = tempFolder();
  readonly said: string[] = [];
  readonly asked: string[] = [];
  /** The drills that were planned and run, in order. */
  readonly done: string[] = [];
  readonly interrupt = new AbortController();
  readonly drills = new Map<string, ScriptedDrill>();
  /** What each run's journal says by now. */
  readonly since = new Map<string, DayRun>();
  /** The answer to the question of who leads. */
  leader = "Kim";
  /** The prompts shown so far. */
  readonly prompts: string[] = [];
  /** The status line. */
  status: () => string = () => "";
  unattended = false;
  note: (line: string) => void = () => {};
  readonly #when: { readonly says: RegExp; readonly task: () => void }[] = [];
  #replies: Reply[] = [];
  #runs = 0;

  constructor(wallMs = Date.UTC(2026, 0, 2, 3, 4, 5)) {
    this.clock = simulatedClock(1_000, wallMs);
  }

  /** Starts a day, given without its name and title, and conducts it with these replies. */
  async run(text: string, ...replies: Reply[]): Promise<JudgedDay> {
    const seed = 7;
    const gameday = loadGameday(`name: day\ntitle: A day\n${text}`, "day.yaml");
    const steps = planDay(
      gameday,
      { named: (drill) => ({ drill, title: `Lose ${drill}`, tags: [] }), catalogue: [] },
      seed,
    );
    const journal = await openDay({ folder: this.folder, clock: this.clock, mask: createMask() });
    await journal.append("day.started", {
      version: dayVersion,
      day: "the-day",
      firedrill: "0.1.0",
      node: "24.0.0",
      command: "firedrill gameday run day.yaml",
      seed,
      gameday,
      file: "day.yaml",
      environment: "staging",
      platform: { env: "staging.yaml" },
      by: "kim@desk",
      steps,
      unattended: this.unattended,
    });
    await journal.close();
    return this.resume(...replies);
  }

  /** Conducts the rest of the day, and judges it. */
  async resume(...replies: Reply[]): Promise<JudgedDay> {
    this.#replies = replies;
    const journal = await openDay({ folder: this.folder, clock: this.clock, mask: createMask(), again: true });
    const conversation = this.#conversation();
    const shared = { journal, clock: this.clock, unattended: this.unattended };
    const toStop = { interrupt: this.interrupt.signal, stopCommand: "firedrill stop", stopWhere: "on ops-1" };
    const people = new People({ ...shared, ...toStop, conversation });
    try {
      await this.clock.until(
        inCampaign(this.#host(), (campaign) =>
          conduct(campaign, {
            ...shared,
            people,
            words: dayWords(
              ({ scenario }) => `it would hit ${scenario.name}`,
              (run) => `firedrill recover ${run ?? ""}`.trim(),
            ),
            reporter: dayReporter(people, conversation, this.clock),
            judged: async (run) => this.since.get(run) ?? ranAs(run, { ended: false, open: ["cut"] }),
            onStep: async () => {},
          }),
        ),
      );
    } finally {
      await journal.close();
    }
    return judgeDay(await readDay(this.folder));
  }

  /** Makes a journal entry for the run in progress. */
  entry<T extends EntryType>(type: T, body: Partial<EntryBodies[T]>): Entry {
    return { seq: 0, at: new Date(this.clock.wall()).toISOString(), t: 0, type, ...body } as unknown as Entry;
  }

  /** Runs a task once this text is shown. Time passes while files are written, so a timer would be unreliable. */
  when(says: RegExp, task: () => void): void {
    this.#when.push({ says, task });
  }

  text(): string {
    return this.said.join("\n");
  }

  #conversation(): Conversation {
    return {
      say: (text) => {
        this.said.push(text);
        for (const { says, task } of this.#when) if (says.test(text)) task();
      },
      ask: async (prompt, stop) => {
        stop.throwIfAborted();
        if (prompt.startsWith("Who is leading")) return this.leader;
        this.asked.push(prompt);
        const reply = this.#replies.shift();
        if (reply === undefined) throw new Error(`nobody has an answer to: ${this.said.at(-1)} ${prompt}`);
        const line = typeof reply === "function" ? await reply(this) : reply;
        stop.throwIfAborted();
        return line;
      },
      prompt: (text) => void this.prompts.push(text),
      status: (line) => void (this.status = line ?? (() => "")),
      onLine: (listener) => void (this.note = listener),
      close() {},
    };
  }

  #host(): CampaignHost {
    return fakeHost(this.clock, {
      environments: new Map([[null, sampleEnvironment({ requireApproval: { signatures: 0 } })]]),
      plan: async ({ drill }) => {
        this.done.push(`look ${drill}`);
        const { code = 0, said = [], takesMs = 600_000 } = this.drills.get(drill)?.look ?? {};
        return { ...allowedPlan(drill, takesMs), exitCode: code, error: said.join() };
      },
      approval: async ({ drill, plan }) => {
        const { lacks = [], ...approver } = this.drills.get(drill)?.approval?.() ?? {};
        const how = { command: `firedrill approve ${plan} ${drill}`, file: `runs/${plan}.approval` };
        return { lacks, refusals: lacks, ...how, ...approver };
      },
      launch: async ({ drill, plan }, { onEntry = () => {} }) => {
        this.done.push(`run ${drill} as ${plan}`);
        this.#runs += 1;
        const id = `run-${this.#runs}`;
        const { during, end = {} } = this.drills.get(drill) ?? {};
        onEntry(
          this.entry("run.started", { run: id, scenario: sampleScenario(), seed: 1, environment: sampleEnvironment() }),
        );
        await during?.(this, { onEntry });
        const { code = 0, signal, said = [], run = ranAs(id) } = end;
        return {
          exitCode: code ?? 137,
          ...(signal && { killedBy: signal }),
          judged: run && judgedAs(run),
          error: said.join(),
        };
      },
    });
  }
}

/** A run of which a day would keep this record. */
function judgedAs({ verdict, slos, open, ended, ...run }: DayRun): JudgedRun {
  const { figure: _, ...held } = heldRun.verdict;
  return {
    ...heldRun,
    run: { ...heldRun.run, ...run, outcome: ended ? "finished" : null },
    verdict: { ...held, ...verdict },
    slos: slos.map((slo) => ({ ...heldRun.slos[0]!, ...slo })),
    faults: open.map((id) => ({ ...heldRun.faults[0]!, id, open: true })),
  };
}

/** A day's record of a run that held. */
export function ranAs(id: string, changes: Partial<DayRun> = {}): DayRun {
  return {
    id,
    startedAt: "2026-01-02T03:04:05.000Z",
    endedAt: "2026-01-02T03:06:05.000Z",
    firstFaultAt: null,
    ended: true,
    open: [],
    verdict: { value: "held", exitCode: 0, headline: "Held: writes were down for 1.24 s." },
    slos: [
      {
        name: "writes are back within 5 s",
        verdict: "held",
        objective: "longest outage at most 5 s",
        measured: "1.24 s ± 0.02 s",
        margin: "3.76 s to spare",
        reason: "",
      },
    ],
    ...changes,
  };
}

export function brokenAs(id: string): DayRun {
  const held = ranAs(id);
  return {
    ...held,
    verdict: { value: "broken", exitCode: 1, headline: "Broken: “writes are back within 5 s”: 12 s." },
    slos: held.slos.map((slo) => ({ ...slo, verdict: "broken" as const, measured: "12 s" })),
  };
}
