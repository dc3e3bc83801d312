import { count } from "../../runner/core/counts.ts";
import type { PhaseName } from "../../runner/journal/index.ts";
import type { JudgedRun, JudgedSlo } from "../../runner/judging/index.ts";
import { axisOf } from "../page/lanes.ts";
import { html, name, type Markup } from "../page/markup.ts";
import { timeline } from "../page/timeline.ts";
import { sign, usedBar } from "../page/verdict.ts";
import { phaseInWords } from "../words/live.ts";
import { cut } from "../data/cut.ts";
import { wallWords } from "../words/status.ts";
import { stepName } from "../words/recoveries.ts";

/** Times are on the run's clock, in milliseconds. */
export interface WallState {
  /** Undefined before the baseline. */
  readonly phase: PhaseName | undefined;
  /** The run breaks nothing, but measures what others do. */
  readonly measures?: boolean;
  readonly faults: readonly {
    readonly id: string;
    readonly says: string;
    readonly stays: boolean;
    readonly atMs: number;
    readonly state: "under way" | "injected" | "failed" | "undone";
  }[];
  /** Targets that aren't back yet, with their last state and the next expected step. */
  readonly missing: readonly { readonly name: string; readonly last: string; readonly waitsFor: string | undefined }[];
  readonly streams: readonly {
    readonly name: string;
    readonly value: "g" | "b" | "u";
    readonly why: string;
    readonly isAlert?: true;
  }[];
  readonly ended: boolean;
}

/** The phase in one word, for the wall's largest letters. */
export function phaseWord({ phase, ended, measures }: Pick<WallState, "phase" | "ended" | "measures">): string {
  if (ended) return "ended";
  return phase === undefined ? "starting" : phaseInWords(phase, measures === true);
}

/** Current faults, missing targets and probe results. Redrawn often, so it must be cheap. */
export function nowMarkup(state: WallState): Markup {
  const bad = state.streams.filter(({ value }) => value !== "g");
  const broken = state.faults.filter((fault) => !isOver(fault, state.missing.length > 0));
  const over = state.faults.length - broken.length;
  const { shown, more } = cut(state.missing, mostLines);
  return html`<div class="now-part"><h2>${state.measures ? "Measured now" : "Active faults"}</h2>
${broken.length === 0 ? html`<p class="quiet">${state.faults.length === 0 ? "nothing yet" : "nothing any more"}</p>` : html`<ul class="hits">${broken.slice(0, mostLines).map((fault) => faultLine(fault, state.measures))}</ul>`}
${over > 0 && html`<p class="faint">${count(over, "fault")} over or undone</p>`}</div>
<div class="now-part"><h2>Not recovered yet</h2>
${
  state.missing.length === 0
    ? html`<p class="quiet">${wallWords.noneDown(state.faults.length)}</p>`
    : html`<ul class="hits">${shown.map(
        ({ name: who, last, waitsFor }) =>
          html`<li><b>${name(who)}</b> <span>${waitsFor === undefined ? name(last) : html`next: ${name(stepName(waitsFor))}`}</span></li>`,
      )}${more > 0 && html`<li>and ${more} more</li>`}</ul>`
}</div>
<div class="now-part"><h2>Probes</h2>
<p class="tally">${state.streams.length - bad.length} of ${state.streams.length} good</p>
<ul class="hits">${bad
    .slice(0, mostLines)
    .map(({ name: who, value, why, isAlert }) =>
      isAlert && value === "b"
        ? html`<li><b>${name(who)}</b> <span>${name(why)}</span></li>`
        : html`<li class="${value === "b" ? "is-bad" : "is-unknown"}"><b>${name(who)}</b> <span>${value === "b" ? "bad" : "unknown"}${why !== "" && html`: ${name(why)}`}</span></li>`,
    )}${bad.length > mostLines && html`<li>and ${bad.length - mostLines} more</li>`}</ul></div>`;
}

const mostLines = 4;
const faultWords = { "under way": "being injected", injected: "for", failed: "failed", undone: "restored" } as const;

/** A kill has nothing to restore: it is over when all that was hit is back. */
function isOver({ state, stays }: WallState["faults"][number], isMissing: boolean): boolean {
  return state === "undone" || (state === "injected" && !stays && !isMissing);
}

/** The page's script counts how long it has been broken. */
function faultLine({ id, says, state, atMs }: WallState["faults"][number], measures = false): Markup {
  const lasts = state === "injected" || (measures && state === "under way");
  return html`<li class="${!measures && "is-bad"}"><b>${name(id)}</b> <em>${lasts ? faultWords.injected : faultWords[state]}${lasts && html` <i data-since="${Math.round(atMs)}"></i>`}</em> <span>${name(says)}</span></li>`;
}

/** The first limit that will be exceeded if nothing changes, on the run's clock. */
export function nextLimit(
  run: JudgedRun,
  badProbes: ReadonlySet<string>,
): { readonly atMs: number; readonly of: string } | null {
  const limits = run.slos.flatMap(({ slo, name: of, probe }) => {
    if (!badProbes.has(probe)) return [];
    const begun = run.faults
      .filter(({ id }) => slo.from === undefined || id === slo.from)
      .flatMap(({ injectedMs }) => (injectedMs === null ? [] : [injectedMs]));
    const downSince = run.probes
      .filter((one) => one.name === probe)
      .flatMap(({ streams }) =>
        streams.flatMap(({ outages }) => outages.flatMap(({ start, end }) => (end === null ? [start.max] : []))),
      );
    return [
      ...(slo.recoversWithin !== undefined && begun.length > 0
        ? [{ atMs: Math.min(...begun) + slo.recoversWithin, of }]
        : []),
      ...(slo.longestOutage !== undefined && downSince.length > 0
        ? [{ atMs: Math.min(...downSince) + slo.longestOutage, of }]
        : []),
    ];
  });
  return limits.toSorted((a, b) => a.atMs - b.atMs)[0] ?? null;
}

export type Standing = "broken" | "at risk" | "fine so far" | "not known yet";

/** An SLO is at risk once it has used this share of its limit. */
const riskyPart = 0.5;

/** @param badProbes those that aren't good right now */
export function standingOf(
  { verdict, used, probe }: JudgedSlo,
  badProbes: ReadonlySet<string>,
  isBroken: boolean,
): Standing {
  if (verdict === "broken") return "broken";
  if (isBroken && ((used ?? 0) >= riskyPart || badProbes.has(probe))) return "at risk";
  return verdict === "held" ? "fine so far" : "not known yet";
}

const signOf = {
  broken: "broken",
  "at risk": "inconclusive",
  "fine so far": "held",
  "not known yet": undefined,
} as const;
const rank: readonly Standing[] = ["broken", "at risk", "not known yet", "fine so far"];

/** The judge lets no SLO hold before the run has ended. */
function soFar(slo: JudgedSlo): JudgedSlo {
  const { basis } = slo;
  if (basis?.code !== "unwatched" || basis.hasEnded) return slo;
  return { ...slo, verdict: "held", used: basis.usedSoFar ?? null };
}

/** The SLOs, worst first. */
export function slosMarkup(run: JudgedRun, badProbes: ReadonlySet<string>): Markup {
  const isBroken = run.faults.length > 0;
  const ended = run.run.outcome !== null;
  const all = run.slos
    .map(soFar)
    .map((slo) => ({ slo, standing: standingOf(slo, ended ? new Set() : badProbes, isBroken && !ended) }))
    .sort((a, b) => rank.indexOf(a.standing) - rank.indexOf(b.standing));
  return html`<ul class="slo-list">${all.map(({ slo, standing }) => {
    const look = signOf[standing];
    return html`<li class="standing ${standing.replaceAll(" ", "-")}"><span class="badge ${look ?? "open"}">${look && sign(look)}${ended ? slo.verdict : standing}</span>
<b>${name(slo.name)}</b><span class="measured">${name(slo.measured)}</span>${usedBar(slo)}</li>`;
  })}</ul>`;
}

/** The report's charts so far. */
export function chartsMarkup(run: JudgedRun): Markup {
  return timeline(run, { axis: axisOf(run), gridId: "wall-grid" });
}
