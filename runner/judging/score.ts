import type { ScoreFacts, SloFacts, VerdictValue } from "./judged-run.ts";

type Scored = Pick<SloFacts, "name" | "verdict" | "used">;

/** Misses by more than the whole limit all score the same. */
const lowest = -1;

/**
 * The margin of a drill's worst SLO, as a share of its limit. Nothing outweighs a broken SLO, and an unknown one makes
 * the score unknown unless another is broken.
 *
 * @param verdict of the whole run
 */
export function scoreOf(slos: readonly Scored[], verdict: VerdictValue): ScoreFacts {
  const broken = slos.filter((slo) => slo.verdict === "broken");
  if (broken.length > 0) return leastOf(broken.map(marginOf), broken.length < slos.length && slos.some(isUnknown));
  const unknown = slos.find(isUnknown);
  if (unknown) return { value: null, slo: unknown.name, basis: "slo-unknown" };
  if (slos.length === 0) return { value: null, slo: null, basis: "no-slo" };
  if (verdict !== "held") return { value: null, slo: null, basis: "unproven" };
  return leastOf(slos.map(marginOf), false);
}

function isUnknown({ verdict, used }: Scored): boolean {
  return verdict === "inconclusive" || (verdict === "held" && used === null);
}

interface Margin {
  readonly slo: string;
  /** The share of the limit that is left. */
  readonly value: number;
}

function marginOf({ name, verdict, used }: Scored): Margin {
  const left = Math.max(lowest, 1 - (used ?? 1));
  return { slo: name, value: verdict === "broken" ? Math.min(0, left) : Math.max(0, left) };
}

function leastOf(margins: readonly Margin[], orLess: boolean): ScoreFacts {
  const { slo, value } = margins.reduce((least, one) => (one.value < least.value ? one : least));
  return { value: Math.round(value * 1_000) / 1_000, slo, basis: orLess ? "margin-at-most" : "margin" };
}

export interface ScoredRun {
  readonly drill: string;
  readonly tags: readonly string[];
  /** UTC, ISO 8601. */
  readonly startedAt: string;
  readonly score: Pick<ScoreFacts, "value">;
}

export interface AreaScore {
  readonly area: string;
  readonly value: number | null;
  readonly drill: string;
  readonly drills: number;
}

/**
 * For each tag, in alphabetical order, the worst of its drills by their newest runs. An unknown score makes the area
 * unknown, unless another drill is broken.
 *
 * @param keyOf a run replaces earlier ones with the same key
 */
export function areaScores<Run extends ScoredRun>(runs: readonly Run[], keyOf = (run: Run) => run.drill): AreaScore[] {
  const newest = new Map<string, ScoredRun>();
  for (const run of runs) {
    const before = newest.get(keyOf(run));
    if (!before || before.startedAt < run.startedAt) newest.set(keyOf(run), run);
  }
  const counted = [...newest.values()];
  const areasOf = ({ tags }: ScoredRun): readonly string[] => (tags.length > 0 ? tags : ["untagged"]);
  const runsIn = (area: string): ScoredRun[] => counted.filter((run) => areasOf(run).includes(area));
  return [...new Set(counted.flatMap(areasOf))].sort().map((area) => areaOf(area, runsIn(area)));
}

function areaOf(area: string, runs: readonly ScoredRun[]): AreaScore {
  const known = runs.filter(({ score }) => score.value !== null).sort((a, b) => a.score.value! - b.score.value!);
  const worst = known[0];
  const unknown = runs.find(({ score }) => score.value === null);
  const decides = worst && (worst.score.value! <= 0 || !unknown) ? worst : unknown!;
  return {
    area,
    value: decides.score.value,
    drill: decides.drill,
    drills: new Set(runs.map(({ drill }) => drill)).size,
  };
}
