/** From the runs that each took one zone away to a cell for each service. */
import { exitCodes, mostSevere } from "../../core/index.ts";
import type { JudgedRun, RunPart } from "../../judging/index.ts";
import { wasRefused } from "../engine/run-source.ts";
import type { GateOutcome } from "../gate/gate.ts";
import { cellOfRun, skippedCell, type CellRun } from "./outcome.ts";
import type { CellState, PlannedCell, SkipReason, SurveyCell, SurveyPlan, SurveyService } from "./result.ts";

/** Whether a cell is to be judged from the zones' runs. */
export const isZoneRun = ({ failure, entry }: PlannedCell): boolean => failure === "zone-outage" && entry !== undefined;

/** Which cell each probe and SLO of a zone's drill belongs to, by its name in that drill. */
export interface Owners {
  /** `name` is the probe's name in the cell's own drill. Probes that all cells share are not listed. */
  readonly probes: ReadonlyMap<string, { readonly cell: string; readonly name: string }>;
  readonly slos: ReadonlyMap<string, string>;
}

const noOwners: Owners = { probes: new Map(), slos: new Map() };

/** The id of a zone's run among a survey's drills. No service is called like a failure. */
export const zoneRunId = (zone: string): string => `zone-outage/${zone}`;

/** A zone's run that is refused only shows that the platform doesn't allow it, which fails no survey. */
export function exitCodeOfRuns({ zoneOutage }: SurveyPlan, { runs, stopped, exitCode }: GateOutcome): number {
  const ids = zoneOutage?.zones.map(zoneRunId) ?? [];
  const counted = runs.filter((run) => !ids.includes(run.drill.id) || !wasRefused(run));
  return counted.length === runs.length
    ? exitCode
    : mostSevere([...counted, ...(stopped ? [stopped] : [])].map((one) => one.exitCode));
}

export interface ZoneSources {
  /** Empty if the run left no journal. */
  judgeParts(run: string, parts: readonly RunPart[]): readonly JudgedRun[];
}

export class ZoneCells {
  readonly #plan: SurveyPlan;
  readonly #sources: ZoneSources;
  /** By the id of a cell, and then by zone. Null where its service had nothing to lose. */
  readonly #results: ReadonlyMap<string, Map<string, SurveyCell | null>>;
  readonly #cells: readonly PlannedCell[];
  #current = { zone: "", members: [] as readonly PlannedCell[], owners: noOwners };

  constructor(plan: SurveyPlan, sources: ZoneSources) {
    this.#plan = plan;
    this.#sources = sources;
    this.#cells = plan.cells.filter(isZoneRun);
    this.#results = new Map(this.#cells.map(({ id }) => [id, new Map()]));
  }

  /** Whether this is the id of the run that has begun last. */
  isCurrent(id: string): boolean {
    return id === zoneRunId(this.#current.zone);
  }

  /** @param leftOut by the id of each cell that takes no part: why, unless its service has nothing there */
  begin(zone: string, leftOut: ReadonlyMap<string, SkipReason | undefined>, owners = noOwners): void {
    this.#current = { zone, owners, members: this.#cells.filter(({ id }) => !leftOut.has(id)) };
    for (const cell of this.#cells.filter(({ id }) => leftOut.has(id))) {
      const reason = leftOut.get(cell.id);
      this.#results.get(cell.id)!.set(zone, reason ? skippedCell(cell, reason) : null);
    }
  }

  /** For a zone whose run couldn't be planned. */
  fail(zone: string, detail: string): void {
    this.begin(zone, new Map(this.#cells.map(({ id }) => [id, { code: "stopped", detail }])));
  }

  /** @param explain adds the causes */
  async end(ended: CellRun, explain: (cell: SurveyCell, run: JudgedRun) => Promise<SurveyCell>): Promise<void> {
    const { zone, members, owners } = this.#current;
    const serviceOf = ({ service }: PlannedCell) => this.#plan.services.find(({ id }) => id === service)!;
    const parts = members.map((cell) => partOf(cell, serviceOf(cell), owners));
    const judged = ended.judged ? this.#sources.judgeParts(ended.run, parts) : [];
    for (const [index, planned] of members.entries()) {
      const own = ownRun(ended, judged[index], owners);
      const cell = cellOfRun(planned, own, this.#plan.entryUrls);
      const results = this.#results.get(planned.id)!;
      const isSpared = cell.state === "held" && own.judged!.faults.every(({ targets }) => targets.length === 0);
      // A retry finds the zone empty, and says nothing about the replicas that the first attempt hit.
      if (results.get(zone) && (isSpared || wasRefused(ended))) continue;
      if (isSpared) results.set(zone, null);
      else if (cell.skipped?.code === "refused")
        results.set(zone, { ...cell, skipped: { code: "not-applicable", detail: cell.skipped.detail } });
      else results.set(zone, own.judged && !cell.skipped ? await explain(cell, own.judged) : cell);
    }
  }

  /** What the run that has ended last did to each of its services. */
  latest(): SurveyCell[] {
    const { zone, members } = this.#current;
    return members.flatMap(({ id }) => this.#results.get(id)!.get(zone) ?? []).map((cell) => ({ ...cell, zone }));
  }

  /** @param pending why the remaining zones aren't taken */
  get(cell: PlannedCell, pending: SkipReason): SurveyCell {
    const known = this.#results.get(cell.id)!;
    const results = this.#plan.zoneOutage!.zones.flatMap((zone) => {
      const result = known.has(zone) ? known.get(zone) : skippedCell(cell, pending);
      return result ? [[zone, result] as const] : [];
    });
    // Not about a run: why there was none.
    const detail = "the service had nothing in the zones that were taken away";
    return worstZone(new Map(results)) ?? skippedCell(cell, { code: "not-applicable", detail });
  }

  /** Whether no cell is left without a verdict that it could have got. */
  isComplete(): boolean {
    return this.#cells
      .map((cell) => this.get(cell, { code: "pending" }))
      .every(({ state, skipped }) => state === "held" || state === "broken" || skipped?.code === "not-applicable");
  }
}

/** A service's own probes and targets, and those that are nobody's own, such as entry URLs and nodes. */
function partOf(cell: PlannedCell, service: SurveyService, { probes, slos }: Owners): RunPart {
  return {
    hasSlo: ({ name }) => slos.get(name) === cell.id,
    hasProbe: (name) => !probes.has(name) || probes.get(name)!.cell === cell.id,
    hasTarget: ({ kind, namespace, workload, group }) =>
      service.kind === "workload"
        ? kind === "node" || (namespace === service.namespace && workload === service.workload)
        : kind === "instance" && group === service.name,
  };
}

/** A cell's part of a run, as if the run had been its own. */
function ownRun(ended: CellRun, part: JudgedRun | undefined, owners: Owners): CellRun {
  if (!part) return { ...ended, judged: null };
  const plain = (name: string): string => owners.probes.get(name)?.name ?? name;
  const byVerdict: readonly number[] = [exitCodes.held, exitCodes.broken, exitCodes.inconclusive];
  const hasEndedWell = byVerdict.includes(ended.exitCode) && ended.judged?.verdict.exitCode === ended.exitCode;
  return {
    ...ended,
    exitCode: hasEndedWell ? part.verdict.exitCode : ended.exitCode,
    judged: {
      ...part,
      probes: part.probes.map((probe) => ({ ...probe, name: plain(probe.name) })),
      slos: part.slos.map((slo) => ({ ...slo, probe: plain(slo.probe) })),
      faults: part.faults.map((fault) => ({ ...fault, targets: fault.targets.filter(({ kind }) => kind !== "node") })),
    },
  };
}

const worstFirst: readonly CellState[] = ["broken", "aborted", "inconclusive", "not-run", "held"];

/**
 * The result of its worst zone. A zone whose turn never came keeps the cell from being green; one that may not be taken
 * from this service doesn't, and is listed.
 *
 * @param results by zone, without those in which the service had nothing
 */
function worstZone(results: ReadonlyMap<string, SurveyCell>): SurveyCell | undefined {
  const rankOf = ({ state, skipped }: SurveyCell): number =>
    skipped?.code === "not-applicable" ? worstFirst.length : worstFirst.indexOf(state);
  const [worst] = [...results].sort(
    ([, a], [, b]) =>
      rankOf(a) - rankOf(b) ||
      (b.outage?.max ?? 0) - (a.outage?.max ?? 0) ||
      (b.requests?.failed ?? 0) - (a.requests?.failed ?? 0),
  );
  if (!worst) return undefined;
  const [zone, cell] = worst;
  const zones = [...results].map(([name, { state, run, requests, skipped }]) => ({
    zone: name,
    state,
    ...(run && { run }),
    ...(requests && { requests }),
    ...(skipped && { skipped }),
  }));
  return { ...cell, ...(!cell.skipped && { zone }), zones };
}
