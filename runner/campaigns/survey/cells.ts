/** The cells of a survey while it runs. */
import { exitCodes, forEachConcurrently, hashOf, messageOf, type Clock } from "../../core/index.ts";
import type { JudgedRun } from "../../judging/index.ts";
import type { Reporter, Stop } from "../engine/contract.ts";
import type { EndedRun, PlannedRun } from "../gate/result.ts";
import type { Cause } from "./causes/cause.ts";
import { leavesUnknown } from "./dependencies/judge.ts";
import type { Fingerprint } from "./fingerprint.ts";
import { cellOfRun, skippedCell, type CellRun } from "./outcome.ts";
import type { PlannedCell, SkipReason, SurveyCell, SurveyPlan, SurveyService } from "./result.ts";
import { isZoneRun, ZoneCells, zoneRunId, type ZoneSources } from "./zone-cells.ts";

interface CellsCheckpoint {
  readonly isComplete: boolean;
  readonly cells: { id: string; run: string; tookMs: number; hash?: string | undefined }[];
  readonly lastRunMs: Record<string, number>;
}

export interface CellSources extends ZoneSources {
  readonly clock: Clock;
  fingerprint(service: SurveyService): Promise<Fingerprint | undefined>;
  causes(service: SurveyService, cell: SurveyCell, run: JudgedRun | undefined): Promise<readonly Cause[]>;
  /** Undefined if its journal is gone. */
  judge(run: string): Promise<JudgedRun | undefined>;
  /** A result of another version of firedrill is not kept. */
  readonly version: string;
  readonly words: {
    stopped(stop: Stop): string;
    noCauses(cell: string, why: string): string;
    noFingerprint(service: string, why: string): string;
  };
  warn(text: string): void;
}

const maxConcurrentReads = 8;

export class SurveyCells implements Reporter<PlannedRun> {
  /** By the id of their cell or zone, including those that were kept. */
  readonly runs = new Map<string, CellRun>();
  readonly zones: ZoneCells;
  readonly #plan: SurveyPlan;
  readonly #sources: CellSources;
  readonly #cells = new Map<string, SurveyCell>();
  readonly #finished: CellsCheckpoint["cells"] = [];
  readonly #lastRunMs = new Map<string, number>();
  /** Of the service whose cell is running. */
  #before: Fingerprint | undefined;

  constructor(plan: SurveyPlan, sources: CellSources) {
    this.#plan = plan;
    this.#sources = sources;
    this.zones = new ZoneCells(plan, sources);
  }

  /**
   * Keeps the earlier results that still apply.
   * @returns the cells whose results don't
   */
  async resume({ cells, lastRunMs }: Pick<CellsCheckpoint, "cells" | "lastRunMs">): Promise<string[]> {
    const earlier = new Map(cells.map((one) => [one.id, one]));
    // A surge also depends on the autoscaler, quotas and nodes, which no fingerprint covers.
    const candidates = this.#plan.cells.filter(
      ({ id, entry, failure }) => entry && earlier.has(id) && failure !== "surge",
    );
    await forEach([...Map.groupBy(candidates, ({ service }) => service)], async ([service, own]) => {
      const now = await this.#fingerprint(own[0]!);
      const lastMs = lastRunMs[service] ?? 0;
      if (!now || Date.parse(now.restartedAt ?? "") > lastMs) return;
      this.#lastRunMs.set(service, lastMs);
      for (const cell of own) {
        const { run, tookMs, hash } = earlier.get(cell.id)!;
        const judged = hash === this.#hashFor(cell, now) && (await this.#sources.judge(run));
        if (judged) await this.#add(cell, { run, tookMs, judged, exitCode: judged.verdict.exitCode, error: "" }, now);
      }
    });
    return candidates.flatMap(({ id }) => (this.runs.has(id) ? [] : id));
  }

  /** Finds the causes of the weaknesses that need no run. */
  async explainSkipped(): Promise<void> {
    const skipped = this.all().filter((cell) => cell.skipped && cell.state !== "not-run");
    await forEach(skipped, (cell) => this.#explain(cell, undefined));
  }

  /** Reads the cell's service right before its run. */
  async onBegin({ drill }: PlannedRun): Promise<void> {
    if (this.zones.isCurrent(drill.id)) return;
    const cell = this.#plan.cells.find(({ id }) => id === drill.id)!;
    this.#before = await this.#fingerprint(cell);
    if (Date.parse(this.#before?.restartedAt ?? "") > (this.#lastRunMs.get(cell.service) ?? Infinity))
      for (const one of this.#finished) if (this.get(one.id).service === cell.service) delete one.hash;
  }

  /** Looks for causes right after the run. */
  onEnd(ended: EndedRun): Promise<void> {
    if (this.zones.isCurrent(ended.drill.id)) {
      this.runs.set(ended.drill.id, ended);
      return this.zones.end(ended, (cell, run) => this.#withCauses(cell, run));
    }
    const cell = this.#plan.cells.find(({ id }) => id === ended.drill.id)!;
    this.#lastRunMs.set(cell.service, this.#sources.clock.wall());
    return this.#add(cell, ended, this.#before);
  }

  /** For a cell whose run has ended. */
  get(id: string): SurveyCell {
    return this.#cells.get(id)!;
  }

  /** @param stopped why the remaining ones won't run */
  all(stopped?: Stop | null): SurveyCell[] {
    const reason = this.#reasonOf(stopped);
    return this.#plan.cells.map((cell) =>
      isZoneRun(cell)
        ? this.zones.get(cell, reason)
        : (this.#cells.get(cell.id) ?? skippedCell(cell, cell.skipped ?? reason)),
    );
  }

  checkpoint(): CellsCheckpoint {
    const wanted = this.#plan.cells.filter(({ entry, skipped }) => entry ?? skipped?.code === "unhealthy");
    return {
      isComplete: this.#finished.length === wanted.filter((cell) => !isZoneRun(cell)).length && this.zones.isComplete(),
      cells: this.#finished,
      lastRunMs: Object.fromEntries(this.#lastRunMs),
    };
  }

  async #add(planned: PlannedCell, ended: CellRun, before: Fingerprint | undefined): Promise<void> {
    const ran = cellOfRun(planned, ended, this.#plan.entryUrls);
    const isOpen = ran.state === "held" && leavesUnknown(this.#plan, ran.id, ended.judged!);
    const cell: SurveyCell = isOpen ? { ...ran, state: "inconclusive" } : ran;
    const { id, state } = cell;
    this.runs.set(id, ended);
    if ((state === "held" || state === "broken") && ended.exitCode !== exitCodes.notUndone)
      this.#finished.push({ id, run: ended.run, tookMs: ended.tookMs, hash: before && this.#hashFor(planned, before) });
    this.#cells.set(id, cell);
    if (ended.judged && !cell.skipped) await this.#explain(cell, ended.judged);
  }

  async #explain(cell: SurveyCell, run: JudgedRun | undefined): Promise<void> {
    this.#cells.set(cell.id, await this.#withCauses(cell, run));
  }

  async #withCauses(cell: SurveyCell, run: JudgedRun | undefined): Promise<SurveyCell> {
    try {
      return { ...cell, causes: await this.#sources.causes(this.#serviceOf(cell), cell, run) };
    } catch (error) {
      this.#sources.warn(this.#sources.words.noCauses(cell.id, messageOf(error)));
      return cell;
    }
  }

  #fingerprint(cell: PlannedCell): Promise<Fingerprint | undefined> {
    return this.#sources
      .fingerprint(this.#serviceOf(cell))
      .catch(
        (error: unknown) => void this.#sources.warn(this.#sources.words.noFingerprint(cell.service, messageOf(error))),
      );
  }

  #serviceOf({ service }: PlannedCell): SurveyService {
    return this.#plan.services.find(({ id }) => id === service)!;
  }

  #hashFor({ entry }: PlannedCell, { hash }: Fingerprint): string {
    return hashOf([hash, entry, this.#sources.version]);
  }

  #reasonOf(stopped: Stop | null | undefined): SkipReason {
    if (!stopped) return { code: "pending" };
    if (stopped.code === "out-of-time" || stopped.code === "interrupted") return { code: stopped.code };
    return { code: "stopped", detail: this.#sources.words.stopped(stopped) };
  }
}

const settleWithinMs = 60_000;
const replanEveryMs = 3_000;

/** An interrupted cell doesn't wait for its service to recover, which would then be left out as unhealthy. */
export async function settledPlan(
  replan: () => Promise<SurveyPlan>,
  lastCell: string | undefined,
  { clock, signal, onWait }: { clock: Clock; signal: AbortSignal; onWait(service: string): void },
): Promise<SurveyPlan> {
  const untilMs = clock.now() + settleWithinMs;
  for (let isFirst = true; ; isFirst = false) {
    const plan = await replan();
    // A zone's run may have hit any service.
    const isZone = lastCell?.startsWith(zoneRunId(""));
    const last = plan.cells.find(({ id, skipped }) => (isZone || id === lastCell) && skipped?.code === "unhealthy");
    if (!last || signal.aborted || clock.now() >= untilMs) return plan;
    if (isFirst) onWait(last.service);
    await clock.sleep(replanEveryMs);
  }
}

async function forEach<T extends object>(all: readonly T[], act: (one: T) => Promise<void>): Promise<void> {
  const failures = await forEachConcurrently(all, maxConcurrentReads, act);
  if (failures.length > 0) throw failures[0];
}
