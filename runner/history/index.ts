/** Earlier runs: their summaries, baselines and trends, and whether two differ by more than chance. */
export {
  drillBaseline,
  environmentNameOf,
  formerMeasuresOf,
  measureOf,
  otherPlatform,
  parseBaseline,
  printBaseline,
  rounded,
  samplesOf,
  stepOf,
  type Baseline,
  type DrillBaseline,
  type NotCompared,
} from "./baseline.ts";
export {
  compareRuns,
  stepsOf,
  type BaselineSide,
  type Change,
  type ComparedFigure,
  type ComparedRow,
  type ComparedSide,
  type ComparisonNote,
  type RunsComparison,
  type Side,
} from "./compare.ts";
export { counterpartsOf, expectedOf, type Learned } from "./expected.ts";
export {
  differences,
  fewestRuns,
  grownStep,
  median,
  tolerance,
  type Difference,
  type GrownStep,
  type Sample,
} from "./statistics.ts";
export type { Manifest } from "./store/manifest.ts";
export { linesIn, RunStore, type StoredRuns } from "./store/run-store.ts";
export { askedOf, luckyRuns, subjectKey, subjectLabels, subjectOf, type Hit, type Subject } from "./subject.ts";
export {
  listingOf,
  summaryOf,
  trendOf,
  type Filter,
  type ListedCampaign,
  type ListedRun,
  type Listing,
  type RunSummary,
  type SummedTime,
  type Trend,
  type TrendPoint,
  type TrendSeries,
} from "./summary.ts";
