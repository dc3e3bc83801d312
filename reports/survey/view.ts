// A survey as the grids, findings and graph that every format shows.
import type {
  Cause,
  CellState,
  PlannedCell,
  SurveyCell,
  SurveyPlan,
  SurveyResult,
  SurveyService,
} from "../../runner/campaigns/index.ts";
import { byName, listed } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import { quoted } from "../../scenarios/shell.ts";
import { causeWords } from "../words/survey-causes.ts";
import { askedLines, failedRequests, measureNotes, shallowEvidence } from "../words/survey-requests.ts";
import {
  cellDescription,
  cellLabel,
  cellTitle,
  dependencyHeads,
  dependencyRow,
  failureTitle,
  serviceDetail,
  skipWords,
  strengthLabel,
  strengthMeanings,
  surveyWords,
  symptom,
  unexplainedWords,
} from "../words/survey.ts";
import { isSelected, isUndecided, isWeakness } from "../data/survey-cells.ts";
import { zoneNotes } from "../words/survey-zones.ts";
import { nothing } from "../words/times.ts";
import { anchorOf } from "./controls.ts";
import type { Finding, Step } from "./findings.ts";
import type { GraphEdge, GraphNode } from "./graph-drawing.ts";
import type { Grid, GridCell, GridRow, Tone } from "./grid.ts";
import { lookOf, type Look } from "../words/looks.ts";
import type { Dependency } from "../words/survey-dependencies.ts";

const kinds = ["workload", "group", "etcd"];

const tones: Readonly<Record<CellState, Tone>> = {
  held: "held",
  broken: "broken",
  "forecast-down": "predicted",
  blocked: "predicted",
  inconclusive: "inconclusive",
  aborted: "inconclusive",
  "not-run": "not-run",
};

export function surveyLook({ cells, exitCode, unfinished }: SurveyResult): Look {
  if (exitCode === 1 || exitCode === 6 || cells.some(isWeakness)) return lookOf({ value: "broken" });
  return lookOf({
    value: exitCode === 0 && !unfinished && cells.some(({ state }) => state === "held") ? "held" : "inconclusive",
    qualifications: cells.flatMap(({ qualifications = [] }) => qualifications),
  });
}

/** Always relative, whatever the folder is called. */
export function reportOf({ run }: SurveyCell): string | undefined {
  return run ? `./${run.toWellFormed().split("/").map(encodeURIComponent).join("/")}/report.html` : undefined;
}

/** The services that `--only` leaves, each with its cells. */
export function cellsByService<Cell extends PlannedCell>({
  services,
  cells,
}: SurveyPlan<Cell>): { service: SurveyService; cells: Cell[] }[] {
  const grouped = Map.groupBy(cells, ({ service }) => service);
  return services
    .map((service) => ({ service, cells: grouped.get(service.id) ?? [] }))
    .filter((row) => row.cells.some(isSelected))
    .sort((a, b) => kinds.indexOf(a.service.kind) - kinds.indexOf(b.service.kind) || byName(a.service, b.service));
}

/** One grid for each kind of service, since each has its own failures. */
function gridsOf<Cell extends PlannedCell>(
  plan: SurveyPlan<Cell>,
  cellOf: (cell: Cell, service: SurveyService) => GridCell,
  restOf?: (service: SurveyService, cells: readonly Cell[]) => Partial<GridRow>,
): Grid[] {
  return [...Map.groupBy(cellsByService(plan), ({ service }) => service.kind)].map(([kind, own]) => {
    const used = new Set(own.flatMap(({ cells }) => cells.filter(isSelected).map(({ failure }) => failure)));
    const failures = plan.failures.filter((failure) => used.has(failure));
    const rows = own.map(({ service, cells }) => ({
      name: service.id,
      detail: serviceDetail(service),
      asked: askedLines(service, cells),
      cells: failures
        .map((failure) => cells.find((cell) => cell.failure === failure))
        .map((cell) => cell && cellOf(cell, service)),
      ...restOf?.(service, cells),
    }));
    return {
      title: kind === "etcd" ? "cluster" : kind,
      columns: failures.map((failure) => failureTitle(failure, kind)),
      askedTitle: surveyWords.asked,
      notesTitle: rows.some(({ notes }) => notes?.length) ? "depends on" : undefined,
      rows: rows.sort((a, b) => urgency(b) - urgency(a)),
    };
  });
}

function urgency({ isBroken, cells }: GridRow): number {
  return isBroken ? 2 : Number(cells.some((cell) => cell?.tone === "inconclusive"));
}

export function planGrids(plan: SurveyPlan): Grid[] {
  const cellOf = ({ skipped, forecast, estimatedMs = 0 }: PlannedCell): GridCell =>
    skipped
      ? { tone: "not-run", label: skipWords(skipped).label }
      : { tone: forecast ? "predicted" : "planned", label: `${forecast ? "! " : ""}${roughTime(estimatedMs)}` };
  return gridsOf(plan, cellOf);
}

/** @param explained where the page says more about a cell without a run */
export function resultGrids(result: SurveyResult, explained: readonly CellFinding[] = []): Grid[] {
  const pairs = explained.flatMap((finding) => finding.cellIds.map((id) => ({ id, finding })));
  const byCell = Map.groupBy(pairs, ({ id }) => id);
  const links = new Map([...byCell].map(([id, [first]]) => [id, `#${first!.finding.anchor}`]));
  const dependencies = Map.groupBy(dependenciesOf(result), ({ service }) => service);
  const cellOf = (cell: SurveyCell, service: SurveyService): GridCell => ({
    ...gridCell(cell, service),
    href: reportOf(cell) ?? links.get(cell.id),
  });
  return gridsOf(result, cellOf, ({ id }, cells) => {
    const weak = cells.find((cell) => isWeakness(cell) || cell.causes.length > 0);
    const own = dependencies.get(id) ?? [];
    const broken = new Set<string | undefined>(cells.filter(({ state }) => state === "broken").map((cell) => cell.id));
    return {
      isBroken: weak !== undefined,
      href: weak && links.get(weak.id),
      keywords: [
        ...cells.flatMap((cell) => byCell.get(cell.id) ?? []).flatMap(({ finding }) => finding.label ?? []),
        ...own.map(({ name }) => name),
      ],
      notes: own.map(({ name, strength, cell, start }) => ({
        text: `${broken.has(cell) || broken.has(start?.cell) ? "✗ " : ""}${name} (${strengthLabel(strength)})`,
        look: strength,
        href: `#${anchorOf("service", id)}`,
      })),
    };
  });
}

function toneOf(cell: SurveyCell, service: SurveyService): GridCell["tone"] {
  if (cell.state !== "held") return tones[cell.state];
  if (shallowEvidence(service, cell)) return "qualified";
  return failedRequests(cell) > 0 ? "lossy" : "held";
}

function gridCell(cell: SurveyCell, service: SurveyService): GridCell {
  const tone = toneOf(cell, service);
  return { tone, label: cellLabel(cell, service), description: cellDescription(cell), href: reportOf(cell) };
}

/** What goes below the grids where there is no legend. */
export function gridNotes(result: SurveyResult, grids: readonly Grid[]): string[] {
  const shown = new Set(grids.flatMap(({ rows }) => rows.flatMap(({ cells }) => cells.map((cell) => cell?.tone))));
  const signs = surveyWords.legend.flatMap(([tone, sign, meaning]) =>
    (tone === "lossy" || tone === "qualified") && shown.has(tone) ? `${sign} ${meaning}` : [],
  );
  return [...signs, ...zoneNotes(result), ...measureNotes(result)];
}

export interface CellFinding extends Finding {
  readonly cellIds: readonly string[];
  readonly label?: string;
}

export interface ServiceFinding extends CellFinding {
  readonly service: string;
  /** `no preStop` */
  readonly label: string;
}

/** Each cause once for each service, then what broke without a known cause, then what ended without a verdict. */
export function findingsOf(result: SurveyResult): ServiceFinding[] {
  const rows = cellsByService(result);
  const unexplained = (matches: (cell: SurveyCell) => boolean): ServiceFinding[] =>
    rows.flatMap(({ service, cells }) =>
      cells
        .filter((cell) => matches(cell) && cell.causes.length === 0)
        .map((cell) => withoutCause(result, service, cell)),
    );
  const explained = rows.flatMap(({ service, cells }) => {
    const pairs = cells.flatMap((cell) => cell.causes.map((cause) => ({ cell, cause })));
    return [...Map.groupBy(pairs, ({ cause }) => keyOf(cause)).values()].map((same) =>
      withCause(result, service, same),
    );
  });
  return [...explained, ...unexplained(isWeakness), ...unexplained(isUndecided)];
}

/** Two containers with the same flaw each need their own fix. */
function keyOf(cause: Cause): string {
  return [cause.code, "container" in cause && cause.container, "budget" in cause && cause.budget]
    .filter(Boolean)
    .join(".");
}

function withCause(
  result: SurveyResult,
  service: SurveyService,
  same: readonly { cell: SurveyCell; cause: Cause }[],
): ServiceFinding {
  const cells = [...new Set(same.map(({ cell }) => cell))];
  // The last failure is the hardest, so its fix covers the most, unless another showed a second cause.
  const { cause } = same.findLast((one) => one.cause.fix.isJoint) ?? same.at(-1)!;
  const words = causeWords(
    cause,
    same.every((one) => one.cause.suspected),
  );
  const { commands, manifest = [] } = cause.fix;
  return {
    ...about(service, cells, words.label),
    anchor: anchorOf("cause", `${service.id}.${keyOf(cause)}`),
    tone: "broken",
    summary: `${symptom(service, cells)}: ${words.cause}.`,
    evidence: [words.evidence],
    steps: [
      { label: "fix", advice: words.fix, commands },
      ...manifest.map(({ object, yaml }): Step => ({
        label: "yaml",
        commands: `# ${object}\n${yaml}`.trimEnd().split("\n"),
      })),
      checkStep(result, cells),
    ],
  };
}

function withoutCause(result: SurveyResult, service: SurveyService, cell: SurveyCell): ServiceFinding {
  const { label, summary, advice } = unexplainedWords(result, service, cell);
  return {
    ...about(service, [cell], label),
    anchor: anchorOf("cell", cell.id),
    tone: tones[cell.state],
    summary,
    verdicts: cell.headline ? [{ summary: cellDescription(cell), fields: cell.fields }] : [],
    evidence: [],
    steps: [advice === undefined ? checkStep(result, [cell]) : { label: "fix", advice, commands: [] }],
  };
}

function about(service: SurveyService, cells: readonly SurveyCell[], label: string) {
  return {
    service: service.id,
    label,
    keywords: [label],
    cellIds: cells.map((cell) => cell.id),
    cells: cells.map((cell) => ({
      ...gridCell(cell, service),
      label: `${cellTitle(cell, service)}: ${cellLabel(cell, service)}`,
    })),
  };
}

function checkStep({ command }: SurveyResult, cells: readonly SurveyCell[]): Step {
  return { label: "check", commands: [[command, ...cells.map(({ id }) => `--only ${quoted(id)}`)].join(" ")] };
}

/** The cells that don't run, grouped by the reason. */
export function skipsOf(plan: SurveyPlan, maxNames = 6): CellFinding[] {
  // A cell is listed under each of its obstacles.
  const skipped = plan.cells
    .filter((cell) => cell.skipped && isSelected(cell))
    .flatMap((cell) => [cell, ...(cell.moreObstacles ?? []).map((more) => ({ ...cell, skipped: more }))]);
  return [...Map.groupBy(skipped, (cell) => skipWords(cell.skipped!).reason)]
    .sort(([, a], [, b]) => b.length - a.length)
    .map(([reason, cells]) => {
      const names = [...Map.groupBy(cells, ({ service }) => service)].flatMap(([service, own]) =>
        own.length > 2 ? [`${service} (${own.length} cells)`] : own.map(({ id }) => id),
      );
      const commands = [
        ...new Set(
          cells.flatMap(({ skipped: why }) => (why?.code === "not-opted-in" && why.command?.split("\n")) || []),
        ),
      ];
      return {
        anchor: anchorOf("skipped", reason),
        tone: "not-run",
        summary: surveyWords.skipped(cells.length, reason, !("exitCode" in plan)),
        cells: [],
        cellIds: cells.map(({ id }) => id),
        evidence: [listed(names, maxNames)],
        keywords: names,
        steps: commands.length > 0 ? [{ label: "allow", commands }] : [],
      };
    });
}

/** Hard ones first, and none that `--only` left out. */
export function dependenciesOf({ dependencies = [], cells }: SurveyResult): Dependency[] {
  const leftOut = new Set(cells.filter((cell) => !isSelected(cell)).map(({ id }) => id));
  const order = Object.keys(strengthMeanings);
  return dependencies
    .filter(({ cell, start }) => !leftOut.has(cell) || (start !== undefined && !leftOut.has(start.cell)))
    .sort((a, b) => order.indexOf(a.strength) - order.indexOf(b.strength));
}

/** The last columns of its row, where they are known. The graph itself shows the first three. */
function dependencyFacts(dependency: Dependency): string[] {
  return dependencyRow(dependency).flatMap((text, column) =>
    column < 3 || [nothing, "unknown", "not tried"].includes(text) ? [] : `${dependencyHeads[column]}: ${text}`,
  );
}

export function edgesOf(result: SurveyResult): GraphEdge[] {
  const reports = new Map(result.cells.map((cell) => [cell.id, reportOf(cell)]));
  const nodes = new Map<string, GraphNode>();
  // Two namespaces may each have a `db`, so what isn't surveyed goes by its address.
  const nodeOf = (name: string, address?: string): GraphNode => {
    const anchor = address === undefined ? anchorOf("service", name) : anchorOf("external", `${name} ${address}`);
    if (!nodes.has(anchor)) nodes.set(anchor, { anchor, name, isExternal: address !== undefined });
    return nodes.get(anchor)!;
  };
  return dependenciesOf(result).map((dependency) => {
    const { service, provider, name, to, strength, cell } = dependency;
    return {
      from: nodeOf(service),
      to: provider === undefined ? nodeOf(name, to.service ?? "") : nodeOf(provider),
      strength,
      label: strengthLabel(strength),
      facts: dependencyFacts(dependency),
      href: reports.get(cell),
    };
  });
}

/** The services that have each cause, the commonest first. */
export function servicesByCause(findings: readonly ServiceFinding[]): [label: string, services: string[]][] {
  return [...Map.groupBy(findings, ({ label }) => label)]
    .map(([label, own]): [string, string[]] => [label, [...new Set(own.map(({ service }) => service))]])
    .sort(([, a], [, b]) => b.length - a.length);
}
